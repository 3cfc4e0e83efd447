// The connections of a port that one shard's loop owns.
//
// A turn reads the sockets that are ready, and then gives each shard the requests of all connections at once. The
// replies leave at the end of the turn in which they come. So a batch of commands costs one recv and one send, and it
// meets another thread only if its keys belong to another shard.
//
// Owned by the PortServer. It outlives the node's loops, whose closures refer to it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <future>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "node/frontend/sockets/port_connection.h"

namespace henge {

class PortWorker final : public SessionHost, private SocketWatcher {
 public:
  using Team = std::vector<std::unique_ptr<PortWorker>>;

  // It is `team[index]`, and `loop` is that of the shard `index`.
  PortWorker(SocketPort& port, const Team& team, size_t index, LoopExecutor& loop);

  // An error is that of a handshake, and is only counted. Any thread.
  void Adopt(uint64_t id, size_t listener, absl::StatusOr<OpenSocket> socket);
  // Ends each connection after its replies, or else at `deadline`. The result is then ready. Once; any thread.
  std::future<void> Finish(MonotonicTime deadline);

  void Submit(uint64_t session, Pass<CommandRequest> pass) override;
  void Resume(uint64_t session, Step step) override;
  void Visit(uint64_t session, Step step) override { team_[session % team_.size()]->Resume(session, std::move(step)); }
  void Evict(uint64_t session) override;
  void VisitAll(std::function<void(PortSession&)> visit, Closure done) override;

 private:
  enum class State : uint8_t { kOpen, kFinishing, kFinished };
  struct Slot {
    std::unique_ptr<PortConnection> connection;
    std::unique_ptr<SocketWatch> watch;
    bool due = false;  // it is in due_
  };
  template <class Item>
  using OfSessions = std::vector<std::pair<uint64_t, Item>>;

  void OnReady(uint64_t id, uint32_t events) override;
  void Add(uint64_t id, size_t listener, OpenSocket socket);
  void Remove(uint64_t id);
  void SweepLater();
  void EndAll();
  // Null if the connection has ended.
  Slot* Find(uint64_t id);
  // Gives a connection its turn, and may destroy it or others.
  void Serve(uint64_t id, Slot& slot);
  void ServeSoon(uint64_t id, Slot& slot);
  void ServeDue();
  void CloseEvicted();
  void HandOver(int shard);
  // On the loop of `shard`.
  void Return(int shard, uint64_t id, CommandReply reply);
  void Deliver(OfSessions<CommandReply> replies);
  void VisitFromHere(std::function<void(PortSession&)> visit, Closure done);

  SocketPort& port_;
  const Team& team_;
  const size_t index_;
  const SocketMetrics figures_;
  LoopExecutor& loop_;

  // The loop's:
  absl::flat_hash_map<uint64_t, Slot> slots_;
  std::vector<uint64_t> due_;
  std::vector<OfSessions<Pass<CommandRequest>>> requests_;  // by shard
  std::vector<char> buffer_;
  bool sweep_armed_ = false;
  MonotonicTime sweep_at_;
  uint64_t ticks_ = 0;
  bool awaits_clients_ = false;  // some connection needs a turn at the next tick
  State state_ = State::kOpen;
  std::promise<void> finished_;

  std::vector<OfSessions<CommandReply>> replies_;  // by shard; each belongs to that shard's loop

  std::mutex mutex_;
  // Protected by mutex_:
  std::vector<uint64_t> evicted_;
  std::atomic<bool> has_evicted_ = false;  // also read without it
};

}  // namespace henge
