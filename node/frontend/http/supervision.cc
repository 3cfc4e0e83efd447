#include "node/frontend/http/supervision.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr Duration kPauseMax = std::chrono::seconds(10);
// The next message comes long before this is over.
constexpr auto kStartExtension = std::chrono::microseconds(std::chrono::seconds(60));

}  // namespace

void AskForTime(const ServiceManager& manager) {
  manager.Notify(absl::StrCat("EXTEND_TIMEOUT_USEC=", kStartExtension.count()));
}

Supervision::Supervision(const ServiceManager& manager, AdminHttp& http)
    : manager_(manager), http_(http), thread_([this] { Run(); }) {
  // Once, before there is a node: its own messages follow.
  manager_.Notify("STATUS=opening the store");
}

Supervision::~Supervision() {
  {
    std::lock_guard lock(mutex_);
    ended_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void Supervision::Started() {
  // First, so that no message about the running node overtakes it.
  const bool heard = manager_.Notify("READY=1");
  std::lock_guard lock(mutex_);
  ready_heard_ = heard;
  started_ = true;
}

void Supervision::Run() {
  const Duration pause = std::min(kPauseMax, manager_.watchdog().value_or(kPauseMax) / 3);
  std::string said;
  std::unique_lock lock(mutex_);
  while (!ended_) {
    const bool started = started_;
    // A busy manager's queue refuses messages. Without this one it would end the node when the start times out.
    if (started && !ready_heard_) ready_heard_ = manager_.Notify("READY=1");
    const bool ready_heard = ready_heard_;
    lock.unlock();
    if (!started) {
      AskForTime(manager_);
    } else if (ready_heard) {
      const NodeCondition now = http_.Condition();
      // The node tells each change of its service itself, at once (ServiceNotice).
      if (now.text != said && manager_.Notify(absl::StrCat("STATUS=", now.text))) said = now.text;
      if (now.live.ok()) manager_.Notify("WATCHDOG=1");
    }
    lock.lock();
    changed_.wait_for(lock, pause, [this] { return ended_; });
  }
}

}  // namespace henge
