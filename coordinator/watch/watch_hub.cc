#include "coordinator/watch/watch_hub.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/stored_key.h"

namespace henge {

WatchHub::WatchHub(WatchLimits limits, WatchSources sources, RingPtr ring)
    : limits_(limits), sources_(std::move(sources)), ring_(std::move(ring)) {}

absl::StatusOr<WatcherId> WatchHub::Open(const WatchQuery& query, std::function<void()> wake) {
  if (stopped_) return absl::UnavailableError("this node is shutting down: watch at another one");
  if (!query.prefix || !query.key.empty()) HENGE_RETURN_IF_ERROR(CheckKey(query.key));
  // A node with a new disk knows neither the cluster's version nor its buckets yet. It replies UNAVAILABLE, because
  // clients retry that error instead of ending the watch.
  if (ring_->version() == StateVersion(1)) {
    return absl::UnavailableError("this node has not met the other members yet: try again, or watch at another one");
  }
  HENGE_RETURN_IF_ERROR(CheckFeature("a watch", kLevelOfTerms, ring_->state().level));
  const Bucket* const bucket = ring_->state().FindBucket(query.bucket.empty() ? "default" : query.bucket);
  if (bucket == nullptr) return NoSuchBucket(ring_->state(), query.bucket);
  HENGE_RETURN_IF_ERROR(CheckIsStored(*bucket, "be watched: use CLIENT TRACKING on the Redis port"));
  if (bucket->tablets.is_together()) HENGE_RETURN_IF_ERROR(CheckKey(StoredKey(*bucket, query.key).key));
  const WatchScope scope{bucket->id, query.prefix, query.key};
  const bool is_new = !groups_.contains(scope);
  if (watchers_.size() >= limits_.watchers_max || (is_new && groups_.size() >= limits_.topics_max)) {
    return absl::ResourceExhaustedError(
        absl::StrCat("this node has ", watchers_.size(), " watchers of ", groups_.size(),
                     " keys and prefixes, and takes no more: watch one prefix in the place of many keys"));
  }
  if (is_new) groups_[scope] = std::make_shared<Group>(Group{.scope = scope});
  const std::shared_ptr<Group> group = groups_[scope];
  ++group->watchers;
  const WatcherId id(++opened_);
  watchers_[id] = {.group = group, .wake = std::move(wake)};
  if (!is_new) return id;
  group->topic = std::make_shared<WatchTopic>(sources_, scope, *bucket, [this, weak = std::weak_ptr(group)] {
    if (const std::shared_ptr<Group> still = weak.lock()) OnNews(still);
  });
  group->topic->UpdateRing(ring_);
  return id;
}

absl::StatusOr<WatchNews> WatchHub::Next(WatcherId watcher, size_t bytes_max) {
  Watcher& known = watchers_.at(watcher);
  const WatchTopic& topic = *known.group->topic;
  HENGE_RETURN_IF_ERROR(topic.status());
  WatchNews news = topic.ready() ? topic.keys().Next(&known.cursor, bytes_max) : WatchNews();
  if (news.empty()) known.group->asleep.insert(watcher);
  metrics_.changes += news.changes.size();
  metrics_.snapshots += news.begins_snapshot ? 1 : 0;
  return news;
}

void WatchHub::Close(WatcherId watcher) {
  const std::shared_ptr<Group> group = std::move(watchers_.at(watcher).group);
  watchers_.erase(watcher);
  group->asleep.erase(watcher);
  HENGE_CHECK(group->watchers > 0);
  if (--group->watchers == 0) End(group, absl::CancelledError("nobody watches"));
}

void WatchHub::End(std::shared_ptr<Group> group, absl::Status why) {
  group->topic->End(std::move(why));
  OnNews(group);
}

void WatchHub::OnNews(const std::shared_ptr<Group>& group) {
  const WatchTopic& topic = *group->topic;
  bytes_ = bytes_ - std::exchange(group->bytes, topic.bytes()) + topic.bytes();
  const auto listed = groups_.find(group->scope);
  if (!topic.status().ok() && listed != groups_.end() && listed->second == group) groups_.erase(listed);
  while (bytes_ > limits_.bytes_max) {
    End(std::ranges::max_element(groups_, {}, [](const auto& one) { return one.second->bytes; })->second,
        absl::FailedPreconditionError(absl::StrCat("the watched keys and values of this node take more than ",
                                                   limits_.bytes_max >> 20,
                                                   " MiB, and this watch takes most: watch a longer prefix")));
  }
  // `news` counts the changes of the watched keys, plus 1 once their first snapshot is loaded. The watchers therefore
  // wake for that snapshot even if it has no keys.
  const uint64_t news = topic.ready() ? topic.keys().changes() + 1 : 0;
  if (topic.status().ok() && std::exchange(group->told, news) == news) return;
  for (const WatcherId id : std::exchange(group->asleep, {})) {
    // The callback is copied first, because it may close its watcher and so destroy the original.
    if (const auto still = watchers_.find(id); still != watchers_.end()) std::function(still->second.wake)();
  }
}

void WatchHub::UpdateRing(RingPtr ring) {
  const RingPtr before = std::exchange(ring_, std::move(ring));
  for (const auto& [scope, group] : std::map(groups_)) {
    const Bucket* const watched = before->state().FindBucket(scope.bucket);
    const Bucket* const named = watched == nullptr ? nullptr : ring_->state().FindBucket(watched->name);
    if (named != nullptr && named->id != watched->id && named->lasting_id() == watched->lasting_id()) {
      End(group, absl::UnavailableError("the watched bucket was flushed or converted: watch again"));
    } else if (ring_->state().FindBucket(scope.bucket) == nullptr) {
      End(group, absl::NotFoundError("the watched bucket was dropped"));
    } else {
      group->topic->UpdateRing(ring_);
    }
  }
}

void WatchHub::Stop() {
  stopped_ = true;
  for (const auto& [scope, group] : std::map(groups_)) {
    End(group, absl::UnavailableError("this node is shutting down: watch at another one"));
  }
}

WatchMetrics WatchHub::metrics() const {
  WatchMetrics metrics = metrics_;
  metrics.watchers = watchers_.size();
  metrics.topics = groups_.size();
  metrics.bytes = bytes_;
  return metrics;
}

}  // namespace henge
