// The part of ScanCoordinator that assembles large hashes and bitmaps. Such a value is stored as a main record, the
// *head*, and further records, its *pages*. The scan reads these records directly, so it needs no sequencer and takes
// no memory there. Each write that changes a page also changes the head. So if the head is unchanged after the pages
// were read, the pages form a consistent snapshot.
#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "coordinator/scan/scan_parts.h"
#include "core/base/status_macros.h"
#include "core/model/ring/scan_position.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "redis/model/types/text_pieces.h"
#include "redis/model/types/typed_key.h"

namespace henge {
namespace {

// The overhead that each field counts in addition to its name and value.
constexpr size_t kScannedFieldBytes = 16;
// Maximum number of pages (extra records of a large value) that are read for one key. A hash that is small enough for a
// reply has more pages only if it was once larger.
constexpr uint32_t kScannedPagesMax = 8192;
// The least and the greatest number of a hash's pages that are read at once. The number starts low and doubles, because
// each page may hold a large value.
constexpr uint32_t kHashWindowMin = 4;
constexpr uint32_t kHashWindowMax = 64;

size_t ScannedBytesOf(const TypedValue& hash) {
  size_t bytes = hash.text.size();
  for (const auto& [name, value] : hash.fields) bytes += name.size() + value.size() + kScannedFieldBytes;
  return bytes;
}

absl::Status FailureOfHash(const std::string& key, const absl::Status& why) {
  constexpr size_t kShownBytesMax = 200;
  return {why.code(), absl::StrCat("key '", absl::CHexEscape(key.substr(0, kShownBytesMax)), "': ", why.message())};
}

}  // namespace

// Collects the fields of a hash, or the pieces of a bitmap, as its pages arrive.
class ScannedHash {
 public:
  // Starts with `head`, the key's main record. The key must have further records (pages).
  absl::Status Begin(const Object& head, int64_t now_ms) {
    bytes_ = head.EncodedSize();
    return key_.AbsorbHead(head, now_ms).status();
  }

  absl::Status Add(uint32_t first, const std::vector<Object>& pages) {
    for (const Object& page : pages) {
      HENGE_RETURN_IF_ERROR(key_.collection->Absorb(first++, page, key_.collection->news()).status());
      bytes_ += page.EncodedSize();
    }
    if (!IsTooLarge()) return absl::OkStatus();
    // The encoded size overestimates the hash: its records also hold timestamps, and perhaps the members of a deleted
    // collection. So the sizes of the live fields are summed exactly.
    bytes_ = 0;
    for (const Element* field : All()) bytes_ += field->name().size() + field->value().size();
    return absl::OkStatus();
  }

  // Returns true if any field has an expiry, which a ScanRecord can't represent.
  bool HasExpiringFields() const { return key_.collection->members().expiring() > 0; }
  std::string Text() const { return ReadOfText(key_, 0, SizeOfText(key_)); }

  bool IsTooLarge() const {
    if (HasPieces(key_)) return SizeOfText(key_) > kScannedValueBytesMax;
    return bytes_ + key_.collection->members().size() * kScannedFieldBytes > kScannedValueBytesMax;
  }

  // Returns the fields in the order of their creation.
  std::vector<std::pair<std::string, std::string>> Fields() const {
    using Placed = std::pair<uint64_t, const Element*>;
    std::vector<Placed> all;
    all.reserve(key_.collection->members().size());
    for (const Element* field : All()) all.emplace_back(field->place(), field);
    std::ranges::stable_sort(all, {}, &Placed::first);
    std::vector<std::pair<std::string, std::string>> fields;
    fields.reserve(all.size());
    for (const auto& [place, field] : all) fields.emplace_back(field->name(), field->value());
    return fields;
  }

 private:
  std::vector<const Element*> All() const {
    std::vector<const Element*> all;
    key_.collection->members().Walk(0, /*backwards=*/false, [&all](const Element& field) {
      all.push_back(&field);
      return true;
    });
    return all;
  }

  TypedKey key_;
  size_t bytes_ = 0;  // An upper bound on the size of all names and values.
};

Task<absl::Status> ScanCoordinator::FillHashes(const Scan* scan, ScanResultPage* page) {
  std::vector<ScanRecord> found = std::exchange(page->records, {});
  std::string last;  // The stored key of the last finished record.
  size_t bytes = 0;
  for (ScanRecord& record : found) {
    std::string stored = std::string(scan->tag) + record.key;
    std::optional<ScanRecord> shown = std::move(record);
    bool ends = false;
    if ((shown->type == KeyType::kHash || shown->type == KeyType::kString) && shown->members_omitted) {
      absl::StatusOr<std::optional<TypedValue>> whole = absl::ResourceExhaustedError("the page is full");
      RecordKey key{PartitionOf(stored), scan->bucket, stored};
      if (bytes < scan->bytes_max) whole = co_await ReadWhole(scan, std::move(key));
      ends = !whole.ok();
      if (ends && last.empty()) co_return FailureOfHash(shown->key, whole.status());
      if (!ends && whole->has_value() && ScannedBytesOf(**whole) <= kScannedValueBytesMax) {
        const int64_t now_ms = clock_.WallNow().time_since_epoch().count();
        if ((*whole)->expires_at_ms != 0) page->now_ms = now_ms;
        // The context is older than the value, so a write in between fails a condition with it.
        std::string context = std::move(shown->context);
        shown = ShowTyped(**std::move(whole), now_ms, scan->with_expired);
        if (shown.has_value()) {
          shown->key = stored.substr(scan->tag.size());
          shown->context = std::move(context);
        }
      }
    }
    if (shown.has_value()) bytes += WireBytesOf(*shown);
    if (ends || (bytes > kPageWireBytesMax && !last.empty())) {
      EndPage(*scan, {PartitionOf(last).value(), ScanPositionOf(scan->bucket, last)}, page);
      break;
    }
    if (shown.has_value()) page->records.push_back(*std::move(shown));
    last = std::move(stored);
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::optional<TypedValue>>> ScanCoordinator::ReadWhole(const Scan* scan, RecordKey key) {
  const int64_t now_ms = clock_.WallNow().time_since_epoch().count();
  const absl::StatusOr<std::vector<Object>> before = co_await ReadRecords(scan, key, 0, 1);
  if (!before.ok()) co_return before.status();
  const Object& head = before->front();
  absl::StatusOr<TypedValue> value = ReadTypedValue(head, now_ms);
  if (!value.ok()) co_return value.status();
  if (!value->in_pieces && (value->type != KeyType::kHash || value->pages == 0))
    co_return std::optional(*std::move(value));
  if (value->pages > kScannedPagesMax) co_return std::optional<TypedValue>();
  ScannedHash hash;
  if (absl::Status begun = hash.Begin(head, now_ms); !begun.ok()) co_return begun;
  for (uint32_t done = 0; done < value->pages;) {
    const uint32_t count = std::min(std::clamp(done, kHashWindowMin, kHashWindowMax), value->pages - done);
    absl::StatusOr<std::vector<Object>> more = co_await ReadRecords(scan, key, done + 1, count);
    if (!more.ok()) co_return more.status();
    if (absl::Status added = hash.Add(done + 1, *more); !added.ok()) co_return added;
    if (hash.IsTooLarge() || hash.HasExpiringFields()) co_return std::optional<TypedValue>();
    done += count;
  }
  const absl::StatusOr<std::vector<Object>> after = co_await ReadRecords(scan, key, 0, 1);
  if (!after.ok()) co_return after.status();
  const Bucket* const bucket = ring_->state().FindBucket(key.bucket);
  // A bitmap that has changed during the read is returned anyway. Its pieces may then come from different moments.
  if (value->in_pieces && ReadTypedValue(after->front(), now_ms).value_or(TypedValue()).in_pieces) {
    value->text = hash.Text();
    value->in_pieces = false;
  } else if (after->front() == head) {
    value->fields = hash.Fields();
  } else if (read_busy_hash_ && bucket != nullptr && clock_.Now() < scan->deadline) {
    Task<absl::StatusOr<TypedValue>> reading =
        read_busy_hash_(bucket->name, key.key.substr(scan->tag.size()), scan->deadline - clock_.Now());
    value = co_await std::move(reading);
  } else {
    value = absl::UnavailableError("a hash has changed while it was read: try again");
  }
  if (!value.ok()) co_return value.status();
  value->pages = 0;  // All pages have been read.
  co_return std::optional(*std::move(value));
}

Task<absl::StatusOr<std::vector<Object>>> ScanCoordinator::ReadRecords(const Scan* scan, RecordKey head, uint32_t first,
                                                                       uint32_t count) {
  if (clock_.Now() >= scan->deadline) {
    co_return absl::DeadlineExceededError("the time ran out within a large hash: give the scan a longer timeout");
  }
  std::vector<Completion<absl::StatusOr<Object>>> reads(count);
  for (uint32_t i = 0; i < count; ++i) tasks_.Spawn(ReadRecord(scan, PageKey(head, first + i), reads[i]));
  std::vector<Object> records;
  absl::Status status;
  for (const Completion<absl::StatusOr<Object>>& read : reads) {
    absl::StatusOr<Object> record = co_await read;
    status.Update(record.status());
    if (record.ok()) records.push_back(*std::move(record));
  }
  if (!status.ok()) co_return status;
  co_return records;
}

Task<void> ScanCoordinator::ReadRecord(const Scan* scan, RecordKey key, Completion<absl::StatusOr<Object>> result) {
  const PartitionId partition = key.partition;
  PeerRequest request = ReadRequest{.key = std::move(key), .epoch = ring_->Epoch(partition)};
  const absl::StatusOr<Answers> answers = co_await AskQuorum(scan, partition, std::move(request));
  absl::Status status = answers.status();
  Object merged;
  for (size_t i = 0; status.ok() && i < answers->replies.size(); ++i) {
    const auto* const read = std::get_if<ReadReply>(&answers->replies[i].second);
    absl::StatusOr<Object> copy = absl::InternalError("another kind of reply");
    if (read != nullptr) copy = read->found ? Object::Decode(read->object) : Object();
    status = copy.status();
    if (copy.ok()) MergeRecord(ConflictPolicy::kSiblings, &merged, *std::move(copy));
  }
  result.Set(status.ok() ? absl::StatusOr<Object>(std::move(merged)) : status);
}

}  // namespace henge
