#include "node/frontend/sockets/port_worker.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "platform/net/listen_address.h"
#include "platform/os/thread_name.h"

namespace henge {
namespace {

// No connection has this id.
constexpr uint64_t kWakeId = 0;
constexpr size_t kEventsOfTurnMax = 256;
constexpr size_t kReadBytes = size_t{128} << 10;
// Enough for the largest value, so that many large commands don't all lie half read in memory.
constexpr int kReadsOfTurnMax = 10;
constexpr Duration kPortSweepInterval = std::chrono::seconds(1);

bool SetEvents(const FileDescriptor& epoll, int operation, int descriptor, uint64_t id, uint32_t events) {
  epoll_event event{.events = events, .data = {.u64 = id}};
  return epoll_ctl(epoll.get(), operation, descriptor, &event) == 0;
}

}  // namespace

PortWorker::PortWorker(SocketPort& port, const Team& team, size_t index)
    : port_(port),
      team_(team),
      index_(index),
      figures_(port.metrics(index)),
      requests_(static_cast<size_t>(port.node.shard_count())),
      buffer_(kReadBytes),
      replies_(requests_.size()) {}

absl::Status PortWorker::Start() {
  epoll_ = FileDescriptor(epoll_create1(EPOLL_CLOEXEC));
  wake_ = FileDescriptor(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  // Each write is an edge, so the counter is never read.
  if (!epoll_.valid() || !wake_.valid() || !SetEvents(epoll_, EPOLL_CTL_ADD, wake_.get(), kWakeId, EPOLLIN | EPOLLET)) {
    return ListenFailure(port_.address, errno);
  }
  thread_ = std::thread([this] { Run(); });
  return absl::OkStatus();
}

void PortWorker::Finish(MonotonicTime deadline) {
  Post([this, deadline] {
    ends_at_ = deadline;
    for (auto& [id, slot] : slots_) {
      slot.connection->Finish();
      ServeSoon(id, slot);
    }
  });
}

void PortWorker::Join() {
  if (thread_.joinable()) thread_.join();
}

void PortWorker::Post(Closure closure) {
  std::unique_lock lock(mutex_);
  inbox_.push_back(std::move(closure));
  if (!std::exchange(sleeping_, false)) return;
  lock.unlock();
  eventfd_write(wake_.get(), 1);
}

void PortWorker::Adopt(uint64_t id, FileDescriptor socket) {
  Post([this, id, socket = std::move(socket)]() mutable {
    if (!SetEvents(epoll_, EPOLL_CTL_ADD, socket.get(), id, EPOLLIN)) return;
    Slot& slot = slots_[id] = {std::make_unique<PortConnection>(port_, *this, index_, id, std::move(socket)), EPOLLIN};
    ++figures_.accepted;
    figures_.connections = slots_.size();
    Serve(id, slot);
  });
}

void PortWorker::Run() {
  NameThisThread(absl::StrCat("henge-", port_.name, "-", index_));
  while (!ends_at_.has_value() || (!slots_.empty() && port_.clock.Now() < *ends_at_)) {
    Poll();
    if (const MonotonicTime now = port_.clock.Now(); now >= sweeps_at_) {
      sweeps_at_ = now + kPortSweepInterval;
      for (auto& [id, slot] : slots_) {
        slot.connection->Sweep(now);
        if (slot.connection->is_over()) ServeSoon(id, slot);
      }
    }
    for (const uint64_t id : std::exchange(due_, {})) {
      Slot* slot = Find(id);
      if (slot == nullptr) continue;
      slot->due = false;
      Serve(id, *slot);
    }
    HandOver();
  }
  slots_.clear();
}

void PortWorker::Poll() {
  const Duration rest = std::max<Duration>(ends_at_.value_or(sweeps_at_) - port_.clock.Now(), Duration{0});
  int wait_ms = slots_.empty() ? -1 : static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(rest).count());
  {
    const std::lock_guard lock(mutex_);
    sleeping_ = inbox_.empty() && due_.empty();
    if (!sleeping_) wait_ms = 0;
  }
  std::array<epoll_event, kEventsOfTurnMax> events;
  const int count = epoll_wait(epoll_.get(), events.data(), events.size(), wait_ms);
  std::vector<Closure> posted;
  {
    const std::lock_guard lock(mutex_);
    sleeping_ = false;
    posted.swap(inbox_);
  }
  for (Closure& closure : posted) std::exchange(closure, nullptr)();
  for (int i = 0; i < count; ++i) OnEvent(events[i].data.u64, events[i].events);
}

PortWorker::Slot* PortWorker::Find(uint64_t id) {
  const auto at = slots_.find(id);
  return at == slots_.end() ? nullptr : &at->second;
}

void PortWorker::OnEvent(uint64_t id, uint32_t events) {
  Slot* slot = Find(id);
  if (slot == nullptr) return;
  PortConnection& connection = *slot->connection;
  if ((events & (EPOLLERR | EPOLLHUP)) != 0) connection.session().Abort();
  if ((events & EPOLLOUT) != 0) connection.NoteWritable();
  if ((events & EPOLLIN) != 0) {
    for (int reads = 0; reads < kReadsOfTurnMax && connection.wants_input() && connection.Read(buffer_); ++reads) {
      connection.Turn();
    }
  }
  Serve(id, *slot);
}

void PortWorker::Serve(uint64_t id, Slot& slot) {
  PortConnection& connection = *slot.connection;
  if (connection.Turn()) ServeSoon(id, slot);
  const uint32_t events = (connection.wants_input() ? EPOLLIN : 0U) | (connection.is_blocked() ? EPOLLOUT : 0U);
  const bool changed = std::exchange(slot.events, events) != events;
  if (connection.is_over() || (changed && !SetEvents(epoll_, EPOLL_CTL_MOD, connection.descriptor(), id, events))) {
    slots_.erase(id);
    figures_.connections = slots_.size();
  }
  if (has_evicted_.load(std::memory_order_relaxed)) CloseEvicted();
}

void PortWorker::Evict(uint64_t session) {
  {
    const std::lock_guard lock(mutex_);
    evicted_.push_back(session);
    has_evicted_ = true;
  }
  Post([this] { CloseEvicted(); });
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
    slots_.erase(id);
  }
  figures_.connections = slots_.size();
}

void PortWorker::ServeSoon(uint64_t id, Slot& slot) {
  if (!std::exchange(slot.due, true)) due_.push_back(id);
}

void PortWorker::Resume(uint64_t session, Step step) {
  Post([this, session, step = std::move(step)]() mutable {
    Slot* slot = Find(session);
    if (slot == nullptr) return;
    step(slot->connection->session());
    Serve(session, *slot);
  });
}

void PortWorker::Submit(uint64_t session, Pass<CommandRequest> pass) {
  const int shard = port_.node.ShardFor(pass.request());
  requests_[shard].emplace_back(session, std::move(pass));
}

void PortWorker::HandOver() {
  for (int shard = 0; shard < port_.node.shard_count(); ++shard) {
    const size_t count = requests_[shard].size();
    if (count == 0) continue;
    port_.node.executor(shard).PostAndHelp(count, [this, shard, batch = std::exchange(requests_[shard], {})]() mutable {
      for (auto& [id, pass] : batch) {
        port_.node.shard(shard).HandleCommands(
            std::move(pass), [this, shard, id = id](CommandReply reply) { Return(shard, id, std::move(reply)); });
      }
    });
    requests_[shard].reserve(count);
  }
}

void PortWorker::Return(int shard, uint64_t id, CommandReply reply) {
  replies_[shard].emplace_back(id, std::move(reply));
  if (replies_[shard].size() > 1) return;
  port_.node.executor(shard).AtTurnEnd(TurnPhase::kSend, [this, shard] {
    Post([this, batch = std::exchange(replies_[shard], {})]() mutable {
      for (auto& [session, answer] : batch) {
        Slot* slot = Find(session);
        if (slot == nullptr) continue;
        slot->connection->session().OnReply(std::move(answer));
        Serve(session, *slot);
      }
    });
  });
}

void PortWorker::VisitAll(std::function<void(PortSession&)> visit, Closure done) {
  team_.front()->VisitFromHere(std::move(visit), std::move(done));
}

void PortWorker::VisitFromHere(std::function<void(PortSession&)> visit, Closure done) {
  Post([this, visit = std::move(visit), done = std::move(done)]() mutable {
    for (auto& [id, slot] : slots_) {
      if (!slot.connection->is_over()) visit(slot.connection->session());
      if (slot.connection->is_over()) ServeSoon(id, slot);
    }
    if (index_ + 1 == team_.size()) return done();
    team_[index_ + 1]->VisitFromHere(std::move(visit), std::move(done));
  });
}

}  // namespace henge
