#include "tests/sim/workloads/sim_watcher.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

constexpr Duration kWatcherPollInterval = std::chrono::milliseconds(100);
constexpr Duration kSlowWatcherPauseMean = std::chrono::milliseconds(300);

}  // namespace

SimWatcher::SimWatcher(WatchQuery query, SimRandom random, SequencedPlace place)
    : query_(std::move(query)), place_(place), random_(std::move(random)), slow_(random_.OneIn(3)) {}

void SimWatcher::Start() {
  place_.scheduler.After(kWatcherPollInterval, [this] { Start(); });
  // A real node ends its clients' watches once it has left the cluster, so this watcher leaves such a node too.
  if (NodeLives() && node_->node().door().Check().ok()) return;
  current_ = false;
  ++watches_;
  node_ = place_.nodes[random_.Below(place_.nodes.size())].get();
  starts_ = node_->running() ? node_->starts() : 0;
  OnLoop(&SimWatcher::Open);
}

void SimWatcher::OnLoop(void (SimWatcher::*step)()) {
  if (!NodeLives()) return;
  node_->node().executor(0).Post([this, step, watch = watches_] {
    if (watch == watches_ && node_ != nullptr) (this->*step)();
  });
}

void SimWatcher::Open() {
  const absl::StatusOr<Pass<WatchQuery>> pass = node_->node().door().Admit({"simulated", ""}, query_);
  const auto wake = [this, watch = watches_] {
    if (watch == watches_) OnLoop(&SimWatcher::Read);
  };
  const absl::StatusOr<WatcherId> id = pass.ok() ? node_->node().OpenWatch(*pass, wake) : pass.status();
  if (!id.ok()) {
    node_ = nullptr;
    return;
  }
  id_ = *id;
  versions_.clear();
  Read();
}

void SimWatcher::Read() {
  const absl::StatusOr<WatchNews> news = node_->node().NextOfWatch(id_, /*bytes_max=*/slow_ ? 1 : 1024);
  if (!news.ok()) {
    std::exchange(node_, nullptr)->node().CloseWatch(id_);
    current_ = false;
    return;
  }
  if (news->empty()) return;
  Take(*news);
  place_.scheduler.After(slow_ ? random_.Exponential(kSlowWatcherPauseMean) : Duration{0}, [this, watch = watches_] {
    if (watch == watches_) OnLoop(&SimWatcher::Read);
  });
}

void SimWatcher::Take(const WatchNews& news) {
  if (news.begins_snapshot) {
    current_ = false;
    for (const auto& [key, value] : keys_) unnamed_.insert(key);
  }
  for (const std::shared_ptr<const WatchedKey>& change : news.changes) {
    ++place_.counts.watched_changes;
    unnamed_.erase(change->key);
    keys_.erase(change->key);
    if (change->value.values.empty()) continue;
    keys_[change->key] = change->value;
    if (std::exchange(versions_[change->key], change->value.version) <= change->value.version) continue;
    violations_.push_back(
        {"I29", absl::StrCat("a watcher saw ", change->key, " go back to version ", change->value.version)});
  }
  if (!news.ends_snapshot) return;
  for (const std::string& key : std::exchange(unnamed_, {})) keys_.erase(key);
  current_ = true;
}

}  // namespace henge::sim
