#include "node/frontend/sockets/port_worker.h"

#include <chrono>

namespace henge {
namespace {

constexpr size_t kReadBytes = size_t{128} << 10;
// Enough for the largest value, so that many large commands don't all lie half read in memory.
constexpr int kReadsOfTurnMax = 10;
// A late tick shows that the loop has stood still.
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
    if (slots_.empty()) return EndAll();
    for (auto& [id, slot] : slots_) {
      slot.connection->Finish();
      ServeSoon(id, slot);
    }
    loop_.RunAt(deadline, [this] { EndAll(); });
  });
  return finished;
}

void PortWorker::EndAll() {
  if (std::exchange(state_, State::kFinished) == State::kFinished) return;
  slots_.clear();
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
  Slot& slot = slots_[id];
  slot.connection = std::make_unique<PortConnection>(port_, *this, index_, id, listener, std::move(socket));
  SocketWatcher& watcher = *this;
  slot.watch = std::make_unique<SocketWatch>(loop_.poller(), slot.connection->descriptor(), watcher, id);
  figures_.connections = slots_.size();
  SweepLater();
  Serve(id, slot);
}

void PortWorker::Remove(uint64_t id) {
  slots_.erase(id);
  figures_.connections = slots_.size();
  if (state_ == State::kFinishing && slots_.empty()) EndAll();
}

void PortWorker::SweepLater() {
  if (slots_.empty() || std::exchange(sweep_armed_, true)) return;
  sweep_at_ = port_.clock.Now() + kPortTickInterval;
  loop_.RunAt(sweep_at_, [this] {
    sweep_armed_ = false;
    const MonotonicTime now = port_.clock.Now();
    const bool sweeps = ++ticks_ % kTicksOfPortSweep == 0;
    if (!std::exchange(awaits_clients_, false) && !sweeps) return SweepLater();
    for (auto& [id, slot] : slots_) {
      if (sweeps) slot.connection->Sweep(now);
      if (slot.connection->is_over() || slot.connection->awaits_client()) ServeSoon(id, slot);
    }
    SweepLater();
  });
}

PortWorker::Slot* PortWorker::Find(uint64_t id) {
  const auto at = slots_.find(id);
  return at == slots_.end() ? nullptr : &at->second;
}

void PortWorker::OnReady(uint64_t id, uint32_t events) {
  Slot* slot = Find(id);
  if (slot == nullptr) return;
  PortConnection& connection = *slot->connection;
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
  Serve(id, *slot);
}

void PortWorker::Serve(uint64_t id, Slot& slot) {
  PortConnection& connection = *slot.connection;
  if (connection.Turn()) ServeSoon(id, slot);
  if (connection.awaits_client()) awaits_clients_ = true;
  const uint32_t events = (connection.wants_input() ? EPOLLIN : 0U) | (connection.is_blocked() ? EPOLLOUT : 0U) |
                          (connection.held_input().has_hung_up() ? 0U : EPOLLRDHUP);
  if (connection.is_over() || !slot.watch->Want(events)) Remove(id);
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
    // Counted before the close, since the client may ask another thread for the reason at once.
    if (slots_.contains(id)) ++figures_.evicted;
    Remove(id);
  }
}

// A timer runs once in a turn, so that a long pipeline leaves the loop to others in between.
void PortWorker::ServeSoon(uint64_t id, Slot& slot) {
  if (std::exchange(slot.due, true)) return;
  if (due_.empty()) loop_.RunAt(port_.clock.Now(), [this] { ServeDue(); });
  due_.push_back(id);
}

void PortWorker::ServeDue() {
  for (const uint64_t id : std::exchange(due_, {})) {
    Slot* slot = Find(id);
    if (slot == nullptr) continue;
    slot->due = false;
    Serve(id, *slot);
  }
}

void PortWorker::Resume(uint64_t session, Step step) {
  loop_.Post([this, session, step = std::move(step)]() mutable {
    Slot* slot = Find(session);
    if (slot == nullptr) return;
    step(slot->connection->session());
    Serve(session, *slot);
  });
}

void PortWorker::Submit(uint64_t session, Pass<CommandRequest> pass) {
  const int shard = port_.node.ShardFor(pass.request());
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
    Slot* slot = Find(session);
    if (slot == nullptr) continue;
    slot->connection->session().OnReply(std::move(answer));
    Serve(session, *slot);
  }
}

void PortWorker::VisitAll(std::function<void(PortSession&)> visit, Closure done) {
  team_.front()->VisitFromHere(std::move(visit), std::move(done));
}

void PortWorker::VisitFromHere(std::function<void(PortSession&)> visit, Closure done) {
  loop_.Post([this, visit = std::move(visit), done = std::move(done)]() mutable {
    for (auto& [id, slot] : slots_) {
      if (!slot.connection->is_over()) visit(slot.connection->session());
      if (slot.connection->is_over()) ServeSoon(id, slot);
    }
    if (index_ + 1 == team_.size()) return done();
    team_[index_ + 1]->VisitFromHere(std::move(visit), std::move(done));
  });
}

}  // namespace henge
