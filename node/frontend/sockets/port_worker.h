// A PortWorker serves those connections of a port that belong to one shard's loop.
//
// Each turn reads the ready sockets, and then passes each shard the requests of all connections at once. Replies are
// sent at the end of the turn in which they arrive. A batch of commands thus costs one recv and one send, and involves
// another thread only if its keys belong to another shard.
//
// The PortServer owns it. It outlives the node's loops, whose closures refer to it.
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

  // The worker must become `team[index]`, and `loop` must be the loop of shard `index`.
  PortWorker(SocketPort& port, const Team& team, size_t index, LoopExecutor& loop);

  // Takes over a new connection. If `socket` is the error of a failed handshake, only counts it. Any thread may call
  // it.
  void Adopt(uint64_t id, size_t listener, absl::StatusOr<OpenSocket> socket);
  // Closes each connection after its replies, or at `deadline` at the latest. The future is ready once all are closed.
  // May be called once, from any thread.
  std::future<void> Finish(MonotonicTime deadline);

  void Submit(uint64_t session, Pass<CommandRequest> pass) override;
  void Resume(uint64_t session, Step step) override;
  void Visit(uint64_t session, Step step) override { team_[session % team_.size()]->Resume(session, std::move(step)); }
  void Evict(uint64_t session) override;
  void VisitAll(std::function<void(PortSession&)> visit, Closure done) override;

 private:
  enum class State : uint8_t { kOpen, kFinishing, kFinished };
  struct Entry {
    std::unique_ptr<PortConnection> connection;
    std::unique_ptr<SocketWatch> watch;
    bool due = false;  // True while the connection is in due_.
  };
  template <class Item>
  using OfSessions = std::vector<std::pair<uint64_t, Item>>;

  void OnReady(uint64_t id, uint32_t events) override;
  void Add(uint64_t id, size_t listener, OpenSocket socket);
  void Remove(uint64_t id);
  void SweepLater();
  void EndAll();
  // Returns null if the connection has ended.
  Entry* Find(uint64_t id);
  // Lets a connection run its commands and send its replies. This may destroy that connection or others.
  void Serve(uint64_t id, Entry& entry);
  void ServeSoon(uint64_t id, Entry& entry);
  void ServeDue();
  void CloseEvicted();
  void HandOver(int shard);
  // Queues a reply for this worker until the end of the turn. Runs on the loop of `shard`.
  void Return(int shard, uint64_t id, CommandReply reply);
  void Deliver(OfSessions<CommandReply> replies);
  void VisitFromHere(std::function<void(PortSession&)> visit, Closure done);

  SocketPort& port_;
  const Team& team_;
  const size_t index_;
  const SocketMetrics figures_;
  LoopExecutor& loop_;

  // Only loop_ uses the members from here to finished_.
  absl::flat_hash_map<uint64_t, Entry> connections_;
  std::vector<uint64_t> due_;
  std::vector<OfSessions<Pass<CommandRequest>>> requests_;  // by shard
  std::vector<char> buffer_;
  bool sweep_armed_ = false;
  MonotonicTime sweep_at_;
  uint64_t ticks_ = 0;
  // True if some connection must be served at the timer's next tick, to check whether its client has left.
  bool awaits_clients_ = false;
  State state_ = State::kOpen;
  std::promise<void> finished_;

  std::vector<OfSessions<CommandReply>> replies_;  // Indexed by shard. Each element is used only on that shard's loop.

  std::mutex mutex_;
  // Protected by mutex_:
  std::vector<uint64_t> evicted_;
  std::atomic<bool> has_evicted_ = false;  // may be read without mutex_
};

}  // namespace henge
