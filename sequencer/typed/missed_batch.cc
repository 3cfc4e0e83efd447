#include "sequencer/typed/missed_batch.h"

#include <algorithm>
#include <utility>

namespace henge {
namespace {

// Limits the bytes of the hints that wait to be written to disk. Records beyond the limit get no hint. Anti-entropy
// repairs them, as it does records whose hints fail.
constexpr size_t kUnstoredHintBytesMax = size_t{32} << 20;

}  // namespace

MissedBatch::MissedBatch(SequencerCore& core, const VoteRequest& vote, std::vector<ScannedRecord> records)
    : core_(core), epoch_(vote.epoch), era_(vote.era), records_(std::move(records)) {
  std::erase_if(records_, [&core](const ScannedRecord& record) {
    const Bucket* const bucket = core.ring->state().FindBucket(ListedBucketOf(record.key.bucket));
    return bucket == nullptr || bucket->tablets.is_per_slot();
  });
}

void MissedBatch::NoteMissed(MemberId holder) {
  if (std::ranges::count(missed_, holder) > 0) return;
  missed_.push_back(holder);
  if (committed_) StoreHints(holder);
}

void MissedBatch::NoteCommitted() {
  committed_ = true;
  for (const MemberId holder : missed_) StoreHints(holder);
}

void MissedBatch::StoreHints(MemberId holder) {
  for (const auto& [key, object] : records_) {
    if (core_.unstored_hint_bytes > kUnstoredHintBytesMax || !core_.ring->IsOwner(key.partition, holder)) return;
    const size_t bytes = sizeof(PeerRequest) + key.key.size() + object.size();
    core_.unstored_hint_bytes += bytes;
    core_.ask_replica(HintRequest{.key = key, .epoch = epoch_, .target = holder, .object = object, .era = era_},
                      MonotonicTime::max(),
                      [&core = core_, bytes](const absl::StatusOr<PeerReply>&) { core.unstored_hint_bytes -= bytes; });
  }
}

}  // namespace henge
