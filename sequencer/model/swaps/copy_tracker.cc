#include "sequencer/model/swaps/copy_tracker.h"

#include <algorithm>
#include <utility>

#include "core/model/tablets/split_changes.h"

namespace henge {
namespace {

constexpr Duration kSlowdownTime = std::chrono::seconds(5);
constexpr Duration kChangeDelayMin = std::chrono::microseconds(50);
constexpr Duration kChangeDelayMax = std::chrono::seconds(2);
// Above this value the delay of writes grows only slowly, because the delay also hurts clients that write single keys.
constexpr Duration kNoticedChangeDelay = std::chrono::milliseconds(4);
// While too many changes wait to be copied, their number must fall by this much between two NameChanges() calls.
// Otherwise writes are delayed further.
constexpr size_t kBacklogFallMin = 256;

absl::Status CopyUnknownError() { return absl::FailedPreconditionError("it has restarted, so the copy begins again"); }

template <class Copies, class Name>
auto* FindTrackedCopy(Copies& copies, Name name) {
  const auto found = copies.find(name);
  return found == copies.end() ? nullptr : &found->second;
}

}  // namespace

void CopyTracker::UpdateState(const ClusterState& state) {
  std::erase_if(conversions_, [&state](const auto& one) { return state.FindSwap(one.first) == nullptr; });
  if (FindSplit(state, split_name_) == nullptr) split_.clear();
}

CopyTracker::Copy* CopyTracker::Find(const SwapCall& call) {
  if (!call.split.has_value()) return FindTrackedCopy(conversions_, call.source);
  return FindTrackedCopy(split_, call.partition.value_or(PartitionId()));
}

CopyTracker::Copy* CopyTracker::FindSource(const ClusterState& state, const RecordKey& key) {
  const Bucket* const bucket = empty() ? nullptr : state.FindBucket(ListedBucketOf(key.bucket));
  if (bucket == nullptr || !bucket->tablets.Uses(key.partition)) return nullptr;
  if (bucket->tablets.split() == nullptr) return FindTrackedCopy(conversions_, bucket->id);
  return FindTrackedCopy(split_, key.partition);
}

void CopyTracker::Note(const ClusterState& state, const RecordKey& key) {
  Copy* const copy = FindSource(state, key);
  if (copy == nullptr) return;
  copy->was_flushed = copy->was_flushed || key.key.empty();
  copy->changes.Note(key);
}

Duration CopyTracker::DelayOf(const ClusterState& state, const RecordKey& route, MonotonicTime now) {
  const Copy* const copy = FindSource(state, route);
  return copy != nullptr && now < copy->slows_until ? copy->delay : Duration{0};
}

Duration CopyTracker::LongestDelay(MonotonicTime now) const {
  Duration longest{0};
  const auto note = [&](const Copy& copy) {
    if (now < copy.slows_until) longest = std::max(longest, copy.delay);
  };
  for (const auto& [bucket, copy] : conversions_) note(copy);
  for (const auto& [partition, copy] : split_) note(copy);
  return longest;
}

bool CopyTracker::Begin(const SwapCall& call) {
  if (const Copy* const known = Find(call); known != nullptr && known->changes.attempt() == call.number) return false;
  if (call.split.has_value()) {
    split_name_ = *call.split;
    split_.insert_or_assign(call.partition.value_or(PartitionId()), Copy{ChangedRecords(call.number)});
  } else {
    conversions_.insert_or_assign(call.source, Copy{ChangedRecords(call.number)});
  }
  return true;
}

absl::StatusOr<SwapAnswer> CopyTracker::NameChanges(const SwapCall& call, MonotonicTime now) {
  Copy* const copy = Find(call);
  if (copy == nullptr) return CopyUnknownError();
  if (copy->was_flushed) return absl::FailedPreconditionError("the cache was flushed, so the copy begins again");
  absl::StatusOr<SwapAnswer> answer = copy->changes.Name(call.number, call.taken);
  if (!answer.ok()) return answer;
  const size_t before = std::exchange(copy->backlog, copy->changes.size());
  if (copy->backlog <= call.backlog_max.value_or(UINT64_MAX)) {
    copy->delay = copy->delay * 3 / 4;
  } else if (copy->backlog + kBacklogFallMin > before) {
    const Duration more = copy->delay < kNoticedChangeDelay ? copy->delay / 2 : copy->delay / 16;
    copy->delay = std::clamp(copy->delay + more, kChangeDelayMin, kChangeDelayMax);
  }
  copy->slows_until = now + kSlowdownTime;
  return answer;
}

absl::Status CopyTracker::AdmitItems(const SwapCall& call) {
  Copy* const copy = Find(call);
  if (copy == nullptr || copy->changes.attempt() != call.number) return CopyUnknownError();
  if (call.taken < copy->last_store) return absl::AbortedError("a later call has come first");
  copy->last_store = call.taken;
  return absl::OkStatus();
}

}  // namespace henge
