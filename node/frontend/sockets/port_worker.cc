#include "node/frontend/sockets/port_worker.h"

#include <chrono>
#include "core/base/check.h"

namespace henge {
namespace {

constexpr size_t kReadBytes = size_t{128} << 10;
// The maximum number of reads of one socket in one round of the loop. They suffice for a whole large value, so that few
// commands sit half read in memory.
constexpr int kReadsOfTurnMax = 10;
// The interval of the worker's timer. A late tick reveals that the loop has stalled.
constexpr Duration kPortTickInterval = std::chrono::milliseconds(200);
constexpr uint64_t kTicksOfPortSweep = 5;

}  // namespace

PortWorker::PortWorker(SocketPort& port, const Team& team, size_t index, LoopExecutor& loop)
    : port_(port),
      team_(team),
      index_(index),
      figures_(port.metrics(index)),
      loop_(loop),
      requests_(static_cast<size_t>(port.node.shard_count())),
      buffer_(kReadBytes),
      replies_(requests_.size()) {}

std::future<void> PortWorker::Finish(MonotonicTime deadline) {
  std::future<void> finished = finished_.get_future();
  loop_.Post([this, deadline] {
    state_ = State::kFinishing;
    if (connections_.empty()) return EndAll();
    for (auto& [id, entry] : connections_) {
      entry.connection->Finish();
      ServeSoon(id, entry);
    }
    loop_.RunAt(deadline, [this] { EndAll(); });
  });
  return finished;
}

void PortWorker::EndAll() {
  if (std::exchange(state_, State::kFinished) == State::kFinished) return;
  connections_.clear();
  finished_.set_value();
}

void PortWorker::Adopt(uint64_t id, size_t listener, absl::StatusOr<OpenSocket> socket) {
  loop_.Post([this, id, listener, socket = std::move(socket)]() mutable {
    if (state_ != State::kOpen) return;
    ++figures_.accepted;
    if (absl::IsUnauthenticated(socket.status())) ++figures_.broken;
    if (socket.ok()) Add(id, listener, *std::move(socket));
  });
}

void PortWorker::Add(uint64_t id, size_t listener, OpenSocket socket) {
  Entry& entry = connections_[id];
  entry.connection = std::make_unique<PortConnection>(port_, *this, index_, id, listener, std::move(socket));
  SocketWatcher& watcher = *this;
  entry.watch = std::make_unique<SocketWatch>(loop_.poller(), entry.connection->descriptor(), watcher, id);
  figures_.connections = connections_.size();
  SweepLater();
  Serve(id, entry);
}

void PortWorker::Remove(uint64_t id) {
  connections_.erase(id);
  figures_.connections = connections_.size();
  if (state_ == State::kFinishing && connections_.empty()) EndAll();
}

void PortWorker::SweepLater() {
  if (connections_.empty() || std::exchange(sweep_armed_, true)) return;
  sweep_at_ = port_.clock.Now() + kPortTickInterval;
  loop_.RunAt(sweep_at_, [this] {
    sweep_armed_ = false;
    const MonotonicTime now = port_.clock.Now();
    const bool sweeps = ++ticks_ % kTicksOfPortSweep == 0;
    if (!std::exchange(awaits_clients_, false) && !sweeps) return SweepLater();
    for (auto& [id, entry] : connections_) {
      if (sweeps) entry.connection->Sweep(now);
      if (entry.connection->is_over() || entry.connection->awaits_client()) ServeSoon(id, entry);
    }
    SweepLater();
  });
}

PortWorker::Entry* PortWorker::Find(uint64_t id) {
  const auto at = connections_.find(id);
  return at == connections_.end() ? nullptr : &at->second;
}

void PortWorker::OnReady(uint64_t id, uint32_t events) {
  Entry* entry = Find(id);
  if (entry == nullptr) return;
  PortConnection& connection = *entry->connection;
  if ((events & (EPOLLERR | EPOLLHUP)) != 0) connection.session().Abort();
  if ((events & EPOLLOUT) != 0) connection.NoteWritable();
  if ((events & EPOLLRDHUP) != 0) connection.held_input().NoteHangUp(port_.clock.Now());
  if ((events & EPOLLIN) != 0) {
    const MonotonicTime now = port_.clock.Now();
    connection.held_input().NoteReadable(now, /*stalled_for=*/now - sweep_at_);
    for (int reads = 0; reads < kReadsOfTurnMax && connection.wants_input() && connection.Read(buffer_); ++reads) {
      connection.Turn();
    }
  }
  Serve(id, *entry);
}

void PortWorker::Serve(uint64_t id, Entry& entry) {
  PortConnection& connection = *entry.connection;
  if (connection.Turn()) ServeSoon(id, entry);
  if (connection.awaits_client()) awaits_clients_ = true;
  const uint32_t events = (connection.wants_input() ? EPOLLIN : 0U) | (connection.is_blocked() ? EPOLLOUT : 0U) |
                          (connection.held_input().has_hung_up() ? 0U : EPOLLRDHUP);
  if (connection.is_over() || !entry.watch->Want(events)) Remove(id);
  if (has_evicted_.load(std::memory_order_relaxed)) CloseEvicted();
}

void PortWorker::Evict(uint64_t session) {
  {
    const std::lock_guard lock(mutex_);
    evicted_.push_back(session);
    has_evicted_ = true;
  }
  loop_.Post([this] { CloseEvicted(); });
}

void PortWorker::CloseEvicted() {
  std::vector<uint64_t> evicted;
  {
    const std::lock_guard lock(mutex_);
    evicted.swap(evicted_);
    has_evicted_ = false;
  }
  for (const uint64_t id : evicted) {
    // The eviction is counted before the close, because the client may at once ask another thread for the metric.
    if (connections_.contains(id)) ++figures_.evicted;
    Remove(id);
  }
}

// Schedules the connection to be served again. It uses a timer, because timers fire only once in each round of the
// loop. Other work can then run between the parts of a long pipeline.
void PortWorker::ServeSoon(uint64_t id, Entry& entry) {
  if (std::exchange(entry.due, true)) return;
  if (due_.empty()) loop_.RunAt(port_.clock.Now(), [this] { ServeDue(); });
  due_.push_back(id);
}

void PortWorker::ServeDue() {
  for (const uint64_t id : std::exchange(due_, {})) {
    Entry* entry = Find(id);
    if (entry == nullptr) continue;
    entry->due = false;
    Serve(id, *entry);
  }
}

void PortWorker::Resume(uint64_t session, Step step) {
  loop_.Post([this, session, step = std::move(step)]() mutable {
    Entry* entry = Find(session);
    if (entry == nullptr) return;
    step(entry->connection->session());
    Serve(session, *entry);
  });
}

void PortWorker::Submit(uint64_t session, Pass<CommandRequest> pass) {
  const int shard = port_.node.ShardFor(pass.request());
  HENGE_CHECK(shard >= 0 && shard < std::ssize(requests_));
  if (requests_[shard].empty()) loop_.Post([this, shard] { HandOver(shard); });
  requests_[shard].emplace_back(session, std::move(pass));
}

void PortWorker::HandOver(int shard) {
  const size_t count = requests_[shard].size();
  auto serve = [this, shard, batch = std::exchange(requests_[shard], {})]() mutable {
    for (auto& [id, pass] : batch) {
      port_.node.shard(shard).HandleCommands(
          std::move(pass), [this, shard, id = id](CommandReply reply) { Return(shard, id, std::move(reply)); });
    }
  };
  requests_[shard].reserve(count);
  if (static_cast<size_t>(shard) == index_) return serve();
  port_.node.executor(shard).Post(std::move(serve));
}

void PortWorker::Return(int shard, uint64_t id, CommandReply reply) {
  replies_[shard].emplace_back(id, std::move(reply));
  if (replies_[shard].size() > 1) return;
  port_.node.executor(shard).AtTurnEnd(TurnPhase::kSend, [this, shard] {
    OfSessions<CommandReply> batch = std::exchange(replies_[shard], {});
    if (static_cast<size_t>(shard) == index_) return Deliver(std::move(batch));
    loop_.Post([this, batch = std::move(batch)]() mutable { Deliver(std::move(batch)); });
  });
}

void PortWorker::Deliver(OfSessions<CommandReply> replies) {
  for (auto& [session, answer] : replies) {
    Entry* entry = Find(session);
    if (entry == nullptr) continue;
    entry->connection->session().OnReply(std::move(answer));
    Serve(session, *entry);
  }
}

void PortWorker::VisitAll(std::function<void(PortSession&)> visit, Closure done) {
  team_.front()->VisitFromHere(std::move(visit), std::move(done));
}

void PortWorker::VisitFromHere(std::function<void(PortSession&)> visit, Closure done) {
  loop_.Post([this, visit = std::move(visit), done = std::move(done)]() mutable {
    for (auto& [id, entry] : connections_) {
      if (!entry.connection->is_over()) visit(entry.connection->session());
      if (entry.connection->is_over()) ServeSoon(id, entry);
    }
    if (index_ + 1 == team_.size()) return done();
    team_[index_ + 1]->VisitFromHere(std::move(visit), std::move(done));
  });
}

}  // namespace henge
