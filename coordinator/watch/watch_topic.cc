#include "coordinator/watch/watch_topic.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace {

using std::chrono::milliseconds;

// How long the first read of the watched keys waits for members that don't answer the subscription. If such a member
// answers later, the keys are read again.
constexpr Duration kSubscribeTime = milliseconds(200);
constexpr size_t kTopicReadsMax = 32;
constexpr Duration kTopicReadTimeout = std::chrono::seconds(1);
constexpr Duration kTopicScanTimeout = std::chrono::seconds(3);
constexpr Duration kTopicFailurePause = milliseconds(100);
// The watch ends once its reads have failed for this long. Its clients are then better off at another node.
constexpr Duration kTopicFailingMax = std::chrono::seconds(3);
// Minimum delay before an expiring key is read again. The clock that decides the expiry may lag behind the clock that
// reported it.
constexpr int64_t kExpiryReadPauseMsMin = 10;
// Maximum delay before an expiring key is read again. A wall clock that jumps forward makes a value expire early.
constexpr int64_t kExpiryReadPauseMsMax = 60'000;

size_t BytesOfStale(const std::string& key) { return 2 * (key.size() + 64); }

}  // namespace

WatchTopic::WatchTopic(const WatchSources& sources, WatchScope scope, const Bucket& bucket,
                       std::function<void()> on_news)
    : sources_(sources), scope_(std::move(scope)), bucket_(bucket), on_news_(std::move(on_news)) {}

template <class Step>
void WatchTopic::After(Duration pause, Step step) {
  sources_.env.executor.RunAt(sources_.env.clock.Now() + pause, [weak = weak_from_this(), step] {
    if (const std::shared_ptr<WatchTopic> self = weak.lock()) {
      step(*self);
      self->GoOn();
    }
  });
}

void WatchTopic::UpdateRing(RingPtr ring) {
  if (!status_.ok()) return;
  if (ring_ == nullptr) After(kSubscribeTime, [](WatchTopic& topic) { topic.begun_ = true; });
  ring_ = std::move(ring);
  const PartitionId before = bucket_.tablets.PartitionOfKey(scope_.key);
  if (const Bucket* const bucket = ring_->state().FindBucket(bucket_.id)) bucket_.tablets = bucket->tablets;
  const bool has_split = !scope_.prefix && bucket_.tablets.PartitionOfKey(scope_.key) != before;
  const auto is_wanted = [this](MemberId member) {
    return scope_.prefix ? ring_->state().FindMember(member) != nullptr
                         : ring_->Holds(StoredKey(bucket_, scope_.key).partition, member);
  };
  for (auto at = feeds_.begin(); at != feeds_.end();) {
    const auto feed = at++;
    if (is_wanted(feed->first) && !has_split) continue;
    // This member's last notifications may not have arrived, so all watched keys are read again.
    scan_wanted_ = true;
    feed->second->End();
    feeds_.erase(feed);
  }
  for (const Member& member : ring_->state().members) {
    if (is_wanted(member.id) && !feeds_.contains(member.id)) Subscribe(member.id);
  }
  GoOn();
}

void WatchTopic::Subscribe(MemberId member) {
  const auto on_signals = [this](const std::vector<std::string>& keys) {
    for (const std::string& stored : keys) {
      const std::string key(ClientKey(bucket_, stored));
      if (scope_.prefix ? key.starts_with(scope_.key) : key == scope_.key) MarkStale(key);
    }
    GoOn();
  };
  const auto on_gap = [this] {
    scan_wanted_ = true;
    GoOn();
  };
  WatchScope stored{scope_.bucket, scope_.prefix, StoredKey(bucket_, scope_.key).key};
  if (scope_.prefix && bucket_.tablets.is_ranged()) stored.key = InAnyTablet(stored.key);
  feeds_[member] = std::make_shared<SignalFeed>(sources_.env, sources_.members, member, std::move(stored),
                                                SignalFeed::Listener{on_signals, on_gap});
  feeds_[member]->Poll();
}

void WatchTopic::End(absl::Status why) {
  if (!status_.ok()) return;
  status_ = std::move(why);
  for (const auto& [member, feed] : std::exchange(feeds_, {})) feed->End();
  if (expiry_timer_.has_value()) sources_.env.executor.Cancel(expiry_timer_->second);
  keys_ = WatchedKeys();
  for (std::set<std::string>* keys : {&unseen_, &stale_, &owed_}) keys->clear();
  expiries_.clear();
  expiries_by_time_.clear();
  listed_bytes_ = 0;
}

void WatchTopic::MarkStale(const std::string& key) {
  if (stale_.insert(key).second) listed_bytes_ += BytesOfStale(key);
}

// Starts the scan or the reads that are due. A scan never overlaps with reads of single keys, so an older value can't
// replace a newer one.
void WatchTopic::GoOn() {
  if (!status_.ok()) return;
  const std::shared_ptr<WatchTopic> self = shared_from_this();
  begun_ = begun_ || std::ranges::all_of(feeds_, [](const auto& feed) { return feed.second->tried(); });
  const bool may_read = begun_ && !paused_ && !scanning_;
  // The keys that one scan has left to be read individually (`owed_`) are read before the next scan starts. Otherwise
  // frequent rescans would starve these reads.
  if (may_read && scan_wanted_ && reading_.empty() && owed_.empty()) {
    scan_wanted_ = false;
    const std::vector<std::string> known = scope_.prefix ? keys_.Keys() : std::vector{scope_.key};
    unseen_ = {known.begin(), known.end()};
    scanning_ = true;
    scope_.prefix ? Scan("") : EndScan();
  }
  const bool scan_is_next = scan_wanted_ && owed_.empty();
  for (size_t left = stale_.size();
       may_read && !scanning_ && !scan_is_next && left > 0 && reading_.size() < kTopicReadsMax; --left) {
    const auto next = stale_.upper_bound(read_last_);
    read_last_ = next == stale_.end() ? *stale_.begin() : *next;
    if (!reading_.contains(read_last_)) Read(read_last_);
  }
  ready_ = ready_ || (scanned_ && owed_.empty());
  on_news_();
}

void WatchTopic::Scan(std::string cursor) {
  ScanQuery query{.bucket = bucket_.name,
                  .cursor = std::move(cursor),
                  .prefix = scope_.key,
                  .budget = kTopicScanTimeout,
                  .strict = true,
                  .with_expired = bucket_.linearizable(),
                  .reads_pages = false,
                  .of_majority = true};
  auto done = [weak = weak_from_this(), asked = sources_.env.clock.Now()](absl::StatusOr<ScanResultPage> page) {
    const std::shared_ptr<WatchTopic> self = weak.lock();
    if (self == nullptr || !self->status_.ok()) return;
    if (page.ok()) {
      self->OnPage(*std::move(page));
    } else {
      self->scanning_ = false;
      self->scan_wanted_ = true;
      self->OnFailure(page.status(), asked);
    }
    self->GoOn();
  };
  sources_.scan(std::move(query), std::move(done));
}

void WatchTopic::OnPage(ScanResultPage page) {
  for (ScanRecord& record : page.records) {
    unseen_.erase(record.key);
    if (!bucket_.linearizable()) {
      Take(record.key, {std::move(record.values)}, record.expires_at_ms, page.now_ms);
      continue;
    }
    // A linearizable key is read through its sequencer: a scan may show a write that no quorum holds, and only the
    // sequencer knows when a value expires.
    const WatchedValue* const known = keys_.Find(record.key);
    if (known == nullptr || known->version != record.version || !record.expires_at_ms.empty()) MarkStale(record.key);
  }
  if (!page.done) return Scan(std::move(page.cursor));
  failing_since_.reset();
  EndScan();
}

void WatchTopic::EndScan() {
  for (const std::string& key : std::exchange(unseen_, {})) MarkStale(key);
  owed_ = stale_;
  scanning_ = false;
  scanned_ = true;
}

void WatchTopic::Read(const std::string& key) {
  reading_.insert(stale_.extract(key));
  listed_bytes_ -= BytesOfStale(key);
  // The read asks a majority of the owners and accepts no fallback nodes, whatever the bucket's defaults are, so that
  // no later read returns an older value (P14).
  const auto majority = static_cast<uint32_t>(ring_->Owners(PartitionOf(key)).size() / 2 + 1);
  ClientRequest get{
      .bucket = bucket_.name,
      .key = key,
      .consistency = {majority, /*has_quorum=*/!bucket_.linearizable() && !bucket_.typed, QuorumMode::kStrict},
      .budget = kTopicReadTimeout};
  sources_.get(std::move(get), [weak = weak_from_this(), key, asked = sources_.env.clock.Now()](ClientReply reply) {
    const std::shared_ptr<WatchTopic> self = weak.lock();
    if (self == nullptr || !self->status_.ok()) return;
    self->reading_.erase(key);
    const bool absent = absl::IsNotFound(reply.status) && reply.outcome != MutationOutcome::kNotApplied;
    // A watcher sees only the strings of a typed bucket.
    const bool other_type =
        reply.facts.typed && absl::IsFailedPrecondition(reply.status) && reply.outcome == MutationOutcome::kApplied;
    if (reply.status.ok() || absent || other_type) {
      self->failing_since_.reset();
      self->owed_.erase(key);
      self->Take(key, {std::move(reply.values), reply.version}, reply.expires_at_ms, reply.now_ms);
    } else {
      self->MarkStale(key);
      self->OnFailure(reply.status, asked);
    }
    self->GoOn();
  });
}

void WatchTopic::Take(const std::string& key, WatchedValue value, const std::vector<int64_t>& expires_at_ms,
                      int64_t now_ms) {
  keys_.Set(key, std::move(value));
  if (const auto known = expiries_.find(key); known != expiries_.end()) {
    expiries_by_time_.erase({known->second, key});
    expiries_.erase(known);
  }
  int64_t first_ms = INT64_MAX;
  for (const int64_t at_ms : expires_at_ms) first_ms = at_ms == 0 ? first_ms : std::min(first_ms, at_ms);
  if (first_ms == INT64_MAX) return;
  const int64_t left_ms = std::clamp<int64_t>(first_ms - now_ms + 1, kExpiryReadPauseMsMin, kExpiryReadPauseMsMax);
  expiries_by_time_.emplace(expiries_[key] = sources_.env.clock.Now() + milliseconds(left_ms), key);
  ArmExpiry();
}

void WatchTopic::ArmExpiry() {
  if (expiries_by_time_.empty()) return;
  const MonotonicTime first = expiries_by_time_.begin()->first;
  if (expiry_timer_.has_value() && expiry_timer_->first <= first) return;
  if (expiry_timer_.has_value()) sources_.env.executor.Cancel(expiry_timer_->second);
  const TimerId timer = sources_.env.executor.RunAt(first, [weak = weak_from_this()] {
    const std::shared_ptr<WatchTopic> self = weak.lock();
    if (self == nullptr) return;
    self->expiry_timer_.reset();
    auto& due = self->expiries_by_time_;
    for (; !due.empty() && due.begin()->first <= self->sources_.env.clock.Now(); due.erase(due.begin())) {
      self->MarkStale(due.begin()->second);
      self->expiries_.erase(due.begin()->second);
    }
    self->ArmExpiry();
    self->GoOn();
  });
  expiry_timer_ = {first, timer};
}

void WatchTopic::OnFailure(const absl::Status& why, MonotonicTime asked) {
  failing_since_ = failing_since_.value_or(asked);
  if (sources_.env.clock.Now() - *failing_since_ >= kTopicFailingMax) {
    End(absl::UnavailableError(absl::StrCat("this node can't read the watched keys: ", why.message())));
    return on_news_();
  }
  if (!std::exchange(paused_, true)) After(kTopicFailurePause, [](WatchTopic& topic) { topic.paused_ = false; });
}

}  // namespace henge
