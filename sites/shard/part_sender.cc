#include "sites/shard/part_sender.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// A record counts as large if its size is at least the part size divided by this number. It is then worth a round trip
// to ask which of its chunks the other site already has.
constexpr size_t kLargeRecordsOfPart = 32;
// Minimum size of a record that is sent as a patch, without the chunks that the other site has. For a smaller record,
// the chunk hashes and the patch would cost about as much as the compressed record.
constexpr size_t kPatchedRecordBytesMin = 256;
constexpr size_t kChunksOfPart = 256;
// How long a record is sent whole after its patch has failed. If the other site keeps changing the same bytes, each
// patch would fail and hold up the later cuts.
constexpr Duration kPauseAfterFailedPatch = std::chrono::seconds(5);
constexpr Duration kStagingNewsPause = std::chrono::milliseconds(250);
constexpr Duration kStagingNewsHolds = std::chrono::seconds(1);

CutPart WithRecords(CutPart* part, std::vector<SharedRecord> records) {
  std::vector<SharedRecord> own = std::exchange(part->parcel.records, {});
  CutPart other = *part;
  part->parcel.records = std::move(own);
  other.parcel.records = std::move(records);
  return other;
}

}  // namespace

bool PartSender::IsLarge(const SharedRecord& record) const {
  return record.object.size() >= std::max(core_.options.cut_part_bytes / kLargeRecordsOfPart, kPatchedRecordBytesMin);
}

Completion<CutPart::End> PartSender::Send(CutPtr cut, CutPart part) {
  const auto is_large = [this](const SharedRecord& record) { return IsLarge(record); };
  const bool is_plain = part.is_whole() && std::ranges::none_of(part.parcel.records, is_large);
  if (is_plain && !partitions_.contains(part.parcel.partition)) return calls_.Send(std::move(part));
  Completion<CutPart::End> done;
  tasks_.Spawn(SendInTurn(std::move(cut), std::move(part), done));
  return done;
}

Task<void> PartSender::SendInTurn(CutPtr cut, CutPart part, Completion<CutPart::End> done) {
  const PartitionId id = part.parcel.partition;
  const uint64_t number = part.cut;
  const bool is_staged = !part.is_whole();
  Partition& partition = partitions_[id];
  if (partition.parts++ == 0) partition.last_has_left.Set(true);
  Completion<bool> has_left;
  const Completion<bool> turn = std::exchange(partition.last_has_left, has_left);
  while (is_staged && !cut->has_ended && FollowsOtherOwner(id, *cut)) {
    cut->has_waited = true;
    co_await SleepUntil(core_.env.executor, core_.now() + kStagingNewsPause);
  }
  if (is_staged) {
    ++partition.staging_parts;
    partition.staging_began = cut->began;
    if (!std::exchange(tells_, true)) tasks_.Spawn(TellOtherOwners());
  }
  Comparison comparison;
  CutPart::End end = co_await Compare(cut.get(), &part, &comparison);
  const bool former_has_left = co_await turn;
  // If the previous part has not left, the site would drop this part because of the gap.
  if (!former_has_left && (part.index > 0 || part.after != 0)) end.answer = CutPart::Answer::kFailed;
  if (cut->has_ended) end.answer = CutPart::Answer::kLost;
  const bool leaves = end.answer == CutPart::Answer::kDone;
  core_.env.executor.Post([has_left, leaves]() mutable { has_left.Set(leaves); });
  if (leaves) end = co_await SendPatched(&part, &comparison);
  if (is_staged) --partition.staging_parts;
  std::erase_if(partition.ahead, [number](const auto& record) { return record.second.cut == number; });
  HENGE_CHECK(partition.parts > 0);
  if (--partition.parts == 0) partitions_.erase(id);
  done.Set(std::move(end));
}

Task<CutPart::End> PartSender::Compare(Cut* cut, CutPart* part, Comparison* comparison) {
  Partition& partition = partitions_.at(part->parcel.partition);
  CutPart::End end{.answer = CutPart::Answer::kDone};
  std::erase_if(unpatched_until_, [now = core_.now()](const auto& record) { return record.second <= now; });
  part->chunk_bytes = static_cast<uint32_t>(core_.options.cut_part_bytes / kChunksOfPart);
  part->record_bytes = static_cast<uint32_t>(part->parcel.bytes());
  const bool compares_all = !part->is_whole() && (cut->meets_leftovers || cut->has_waited);
  std::vector<SharedRecord> outlines;
  std::vector<uint64_t> asked;
  for (const SharedRecord& record : part->parcel.records) {
    std::vector<RecordChunk>& chunks = comparison->chunks.emplace_back();
    const uint64_t name = HashOfName(record);
    const bool may_be_left_over = compares_all && record.object.size() >= kPatchedRecordBytesMin;
    if (!may_be_left_over && (!IsLarge(record) || unpatched_until_.contains(name))) {
      partition.ahead.erase(name);
      continue;
    }
    chunks = ChunksOf(record, part->chunk_bytes);
    std::vector<uint64_t> hashes(chunks.size());
    std::ranges::transform(chunks, hashes.begin(), &RecordChunk::hash);
    Ahead former;
    if (part->is_whole()) former = std::exchange(partition.ahead[name], {part->cut, hashes});
    comparison->at_site.insert(former.chunks.begin(), former.chunks.end());
    if (former.cut != 0) continue;
    outlines.push_back(OutlineOf(record, chunks));
    asked.insert(asked.end(), hashes.begin(), hashes.end());
  }
  if (outlines.empty()) co_return end;
  Task<CutPart::End> asking = calls_.AskAboutOutline(WithRecords(part, std::move(outlines)));
  end = co_await asking;
  if (end.answer == CutPart::Answer::kDone) cut->meets_leftovers = end.has_leftovers;
  for (const uint32_t number : end.known) {
    if (number < asked.size()) comparison->at_site.insert(asked[number]);
  }
  co_return end;
}

Task<CutPart::End> PartSender::SendPatched(CutPart* part, const Comparison* comparison) {
  if (!comparison->at_site.empty()) {
    std::vector<SharedRecord> patches(part->parcel.records.size());
    for (size_t i = 0; i < patches.size(); ++i)
      patches[i] = PatchOf(part->parcel.records[i], comparison->chunks[i], comparison->at_site);
    const Completion<CutPart::End> sent = calls_.Send(WithRecords(part, std::move(patches)));
    CutPart::End end = co_await sent;
    if (end.answer != CutPart::Answer::kUnpatched) co_return end;
    for (const SharedRecord& record : part->parcel.records) {
      if (IsLarge(record)) unpatched_until_[HashOfName(record)] = core_.now() + kPauseAfterFailedPatch;
    }
  }
  const Completion<CutPart::End> sent = calls_.Send(std::move(*part));
  co_return co_await sent;
}

// ---- The other owners ----

void PartSender::Take(MemberId from, const StagingNews& news) {
  const MonotonicTime now = core_.now();
  std::erase_if(others_, [now](const auto& other) { return other.second.heard_at + kStagingNewsHolds < now; });
  others_[{news.partition, from}] = {now - std::chrono::milliseconds(news.age_ms), now};
}

// Returns true if `cut` should wait because another owner has announced that it is sending an older cut of the same
// partition. A waiting cut isn't announced, so two owners never wait for each other.
bool PartSender::FollowsOtherOwner(PartitionId id, const Cut& cut) const {
  return core_.IsOpen(feed_) && std::ranges::any_of(others_, [&](const auto& entry) {
           const auto& [name, other] = entry;
           return name.first == id && other.began < cut.began && core_.now() < other.heard_at + kStagingNewsHolds;
         });
}

Task<void> PartSender::TellOtherOwners() {
  while (!partitions_.empty()) {
    for (const auto& [id, partition] : partitions_) {
      // An owner whose shipments are failing doesn't ask the other owners to wait, because one of them may be able to
      // reach the site.
      if (partition.staging_parts == 0 || !core_.IsOpen(feed_) || feed_.failing_since.has_value()) continue;
      const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(core_.now() - partition.staging_began);
      const StagingNews news{feed_.site, id, static_cast<uint32_t>(std::min<int64_t>(age.count(), INT32_MAX))};
      for (const MemberId holder : HoldersOf(*core_.ring, id)) {
        if (holder == core_.self) continue;
        core_.env.transport.Call(holder, MemberRequest(news), core_.now() + kStagingNewsHolds,
                                 [](const absl::StatusOr<PeerReply>&) {});
      }
    }
    co_await SleepUntil(core_.env.executor, core_.now() + kStagingNewsPause);
  }
  tells_ = false;
}

}  // namespace henge
