#include "sequencer/sites/patch_sources.h"

#include <algorithm>
#include <unordered_set>

#include "redis/model/types/typed_record.h"
#include "sites/model/patches.h"
#include "sites/model/shared_records.h"

namespace henge {
namespace {

constexpr size_t kRangeEndsKept = 256;
// Limits the bytes that are read from an interrupted transfer in search of the records of one new part. Beyond this
// limit, it is cheaper to have the other site resend the records.
constexpr size_t kLeftoverBytesReadMax = size_t{8} << 20;

bool IsTypedRecord(const SharedRecord& record) {
  const absl::StatusOr<Object> object = Object::Decode(record.object);
  return object.ok() && HasOnlyHeads(*object);
}

}  // namespace

Completion<absl::StatusOr<std::vector<std::string>>> ReadOwnRecords(SequencerCore& core, PartitionId partition,
                                                                    std::vector<RecordKey> keys) {
  Completion<absl::StatusOr<std::vector<std::string>>> read;
  core.batches.ReadAll({partition, core.ring->Epoch(partition), core.reaping.eras.Now(partition)}, std::move(keys),
                       [read](auto objects) mutable { read.Set(std::move(objects)); });
  return read;
}

Task<absl::StatusOr<CutPart::End>> PatchSources::AnswerOutline(const CutPart* outline) {
  const absl::StatusOr<Found> found = co_await Find(outline);
  if (!found.ok()) co_return found.status();
  CutPart::End end{.answer = CutPart::Answer::kDone, .has_leftovers = found->has_leftovers};
  end.known = KnownChunks(found->records, outline->chunk_bytes).Find(outline->parcel.records);
  co_return end;
}

Task<absl::StatusOr<bool>> PatchSources::Rebuild(CutPart* part) {
  const absl::StatusOr<Found> found = co_await Find(part);
  if (!found.ok()) co_return found.status();
  const KnownChunks known(found->records, part->chunk_bytes);
  size_t capacity = std::min<size_t>(part->record_bytes, kSocketFrameBytesMax);
  for (SharedRecord& record : part->parcel.records) {
    if (!IsPatch(record)) continue;
    std::optional<std::string> object = known.Rebuild(record, capacity);
    if (!object.has_value()) co_return false;
    capacity -= object->size();
    record.object = *std::move(object);
    record.digest = 0;
  }
  co_return std::ranges::all_of(part->parcel.records, IsTypedRecord);
}

Task<absl::StatusOr<PatchSources::Found>> PatchSources::Find(const CutPart* part) {
  Found found;
  std::vector<RecordKey> names;
  std::unordered_set<uint64_t> named;
  for (const SharedRecord& record : part->parcel.records) {
    std::optional<RecordKey> name = LocalName(core_.ring->state(), partition_, record);
    if (!name.has_value() || (!part->is_outline && !IsPatch(record))) continue;
    if (!named.insert(HashOfName(record)).second) continue;
    names.push_back(*std::move(name));
    found.records.push_back({record.share, record.is_page, record.key});
  }
  const auto reading = ReadOwnRecords(core_, partition_, std::move(names));
  absl::StatusOr<std::vector<std::string>> own = co_await reading;
  if (!own.ok()) co_return own.status();
  for (size_t i = 0; i < own->size(); ++i) found.records[i].object = std::move((*own)[i]);
  const std::vector<StagedCut> leftovers = LeftoversFor(*part);
  for (const StagedCut& leftover : leftovers) {
    Task<void> searching = SearchLeftover(leftover, part, &found);
    co_await searching;
  }
  co_return found;
}

std::vector<StagedCut> PatchSources::LeftoversFor(const CutPart& part) const {
  std::vector<StagedCut> leftovers;
  if (part.is_whole()) return leftovers;
  for (const StagedCut& cut : staged_) {
    if (cut.site != part.site || cut.cut == part.cut || cut.parts == 0 || cut.is_complete) continue;
    const auto follows = [&cut](const StagedCut& other) {
      return other.site == cut.site && other.is_complete && other.changed_at_ms > cut.changed_at_ms;
    };
    if (std::ranges::none_of(staged_, follows)) leftovers.push_back(cut);
  }
  return leftovers;
}

// Searches `leftover`, the stored parts of an interrupted transfer, for the records that `part` names, and adds them to
// `found`. A binary search works because the parts have ascending key ranges.
Task<void> PatchSources::SearchLeftover(StagedCut leftover, const CutPart* part, Found* found) {
  uint32_t first = 0;
  for (uint32_t end = leftover.parts; first < end;) {
    const uint32_t middle = first + (end - first) / 2;
    const std::pair name(leftover.cut, middle);
    if (!ends_.contains(name)) co_await ReadPart(&leftover, middle);
    const auto known = ends_.find(name);
    if (known != ends_.end() && known->second < part->range.first) {
      first = middle + 1;
    } else {
      end = middle;
    }
  }
  std::unordered_set<uint64_t> wanted;
  for (const SharedRecord& record : part->parcel.records) wanted.insert(HashOfName(record));
  size_t bytes = 0;
  for (uint32_t index = first; index < leftover.parts && bytes < kLeftoverBytesReadMax; ++index) {
    std::optional<CutPart> staged = co_await ReadPart(&leftover, index);
    found->has_leftovers = true;
    if (!staged.has_value()) break;
    bytes += staged->parcel.bytes();
    for (SharedRecord& record : staged->parcel.records) {
      if (wanted.contains(HashOfName(record))) found->records.push_back(std::move(record));
    }
    if (staged->range.last >= part->range.last) break;
  }
}

Task<std::optional<CutPart>> PatchSources::ReadPart(const StagedCut* cut, uint32_t index) {
  const auto reading = ReadOwnRecords(core_, partition_, std::vector(1, StagedPartKey(partition_, *cut, index)));
  const absl::StatusOr<std::vector<std::string>> own = co_await reading;
  if (!own.ok()) co_return std::nullopt;
  const absl::StatusOr<Object> record = Object::Decode(own->front());
  if (!record.ok() || record->siblings().empty()) co_return std::nullopt;
  std::optional<CutPart> part = DecodeFields<CutPart>(record->siblings().front().value);
  if (!part.has_value() || part->cut != cut->cut) co_return std::nullopt;
  if (ends_.size() == kRangeEndsKept) ends_.clear();
  ends_[{cut->cut, index}] = part->range.last;
  co_return part;
}

}  // namespace henge
