// A thread of a port, with its connections.
//
// A turn reads the sockets that are ready, runs what other threads have posted, and answers. Then it gives each shard
// the requests of all connections at once. A shard returns the replies of its own turn at once, too. So under load a
// batch of commands costs one recv and one send, and threads are seldom woken.
//
// Owned by the PortServer. It outlives the node's loops, whose closures refer to it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "node/frontend/sockets/port_connection.h"

namespace henge {

class PortWorker final : public SessionHost {
 public:
  using Team = std::vector<std::unique_ptr<PortWorker>>;

  // It is `team[index]`.
  PortWorker(SocketPort& port, const Team& team, size_t index);

  absl::Status Start();
  // Any thread.
  void Adopt(uint64_t id, FileDescriptor socket);
  // Ends each connection after its replies, or else at `deadline`, and then the thread. Any thread.
  void Finish(MonotonicTime deadline);
  // Needed after Start(), and only after Finish().
  void Join();

  void Submit(uint64_t session, Pass<CommandRequest> pass) override;
  void Resume(uint64_t session, Step step) override;
  void Visit(uint64_t session, Step step) override { team_[session % team_.size()]->Resume(session, std::move(step)); }
  void Evict(uint64_t session) override;
  void VisitAll(std::function<void(PortSession&)> visit, Closure done) override;

 private:
  struct Slot {
    std::unique_ptr<PortConnection> connection;
    uint32_t events = 0;  // that epoll reports
    bool due = false;     // it is in due_
  };
  template <class Item>
  using OfSessions = std::vector<std::pair<uint64_t, Item>>;

  void Run();
  void Poll();
  void OnEvent(uint64_t id, uint32_t events);
  void Post(Closure closure);
  // Null if the connection has ended.
  Slot* Find(uint64_t id);
  // Gives a connection its turn, and may destroy it or others.
  void Serve(uint64_t id, Slot& slot);
  void ServeSoon(uint64_t id, Slot& slot);
  void CloseEvicted();
  void HandOver();
  // On the loop of `shard`.
  void Return(int shard, uint64_t id, CommandReply reply);
  void VisitFromHere(std::function<void(PortSession&)> visit, Closure done);

  SocketPort& port_;
  const Team& team_;
  const size_t index_;
  const SocketMetrics figures_;
  FileDescriptor epoll_;
  FileDescriptor wake_;

  // The thread's:
  absl::flat_hash_map<uint64_t, Slot> slots_;
  std::vector<uint64_t> due_;
  std::vector<OfSessions<Pass<CommandRequest>>> requests_;  // by shard
  std::vector<char> buffer_;
  MonotonicTime sweeps_at_;
  std::optional<MonotonicTime> ends_at_;

  std::vector<OfSessions<CommandReply>> replies_;  // by shard; each belongs to that shard's loop

  std::mutex mutex_;
  // Protected by mutex_:
  std::vector<Closure> inbox_;
  bool sleeping_ = false;
  std::vector<uint64_t> evicted_;
  std::atomic<bool> has_evicted_ = false;  // also read without it

  std::thread thread_;
};

}  // namespace henge
