#include "storage/model/entry.h"

#include <algorithm>
#include <utility>

#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/bucket.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace {

constexpr uint8_t kEntryVersion = 1;
constexpr size_t kEntryHeaderBytesMax = 64;

void WriteBatchName(const BatchName& name, ByteWriter* out) {
  out->Varint(name.id);
  if (!name.empty()) out->Varint(name.era.value());
}

BatchName ReadBatchName(uint64_t ballot, ByteReader* in) {
  BatchName name{.id = in->VarintUpTo(ballot)};
  if (!name.empty()) name.era = Era(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)));
  return name;
}

// Parses an entry record, and returns whether it is valid. `body` then points into `record`.
bool ReadEntryRecord(const Object& record, EntryHeader* header, std::string_view* body) {
  if (record.siblings().size() != 1) return false;
  ByteReader in(record.siblings()[0].value);
  if (in.Byte() != kEntryVersion) return false;
  *header = EntryHeader::Read(&in);
  *body = in.String();
  return in.AtEnd() && header->ballot == record.MaxHlc() && header->batch.empty() == body->empty();
}

}  // namespace

// The first entry of a term (`opens`) proves nothing about earlier batches. Until a majority has stored that entry, a
// later term may still adopt any of the older entries that it was meant to replace.
bool EntryHeader::IsSettledBefore(Era era) const {
  return !opens && (batch.empty() || batch.era >= era) && (previous.empty() || previous.era >= era);
}

EntryHeader EntryHeader::Next(uint64_t next_ballot) const {
  return {.ballot = next_ballot, .index = index + 1, .previous = batch};
}

void EntryHeader::Write(ByteWriter* out) const {
  out->Varint(ballot);
  out->Varint(index);
  out->Byte(opens ? 1 : 0);
  WriteBatchName(batch, out);
  WriteBatchName(previous, out);
}

EntryHeader EntryHeader::Read(ByteReader* in) {
  EntryHeader header;
  header.ballot = in->VarintUpTo(BallotOf(kTermMax, UINT32_MAX));
  header.index = in->Varint();
  header.opens = in->VarintUpTo(1) == 1;
  header.batch = ReadBatchName(header.ballot, in);
  header.previous = ReadBatchName(header.ballot, in);
  return header;
}

EntryHeader EntryHeader::Of(const Object& record) {
  EntryHeader header;
  std::string_view body;
  return ReadEntryRecord(record, &header, &body) ? header : EntryHeader();
}

const EntryHeader* EntryWindow::Find(const BatchName& batch) const {
  const auto* const found = std::ranges::find(headers, batch, &EntryHeader::batch);
  return batch.empty() || found == headers.end() ? nullptr : found;
}

void EntryWindow::Merge(const EntryHeader& header) {
  EntryHeader& stored = headers[header.position()];
  if (header.ballot > stored.ballot) stored = header;
}

std::string Entry::ToRecord(PartitionId partition) const {
  Sibling version;
  version.value.reserve(kEntryHeaderBytesMax + body.size());
  ByteWriter out(&version.value);
  out.Byte(kEntryVersion);
  header.Write(&out);
  out.String(body);
  // The record's version id (its dot) is built from the ballot, the partition and a bucket. The partition's promise
  // record may have the same ballot, so entries use a bucket that doesn't exist, which keeps the two dots distinct.
  const RecordKey minter{partition, BucketId(kPageBucketBit), ""};
  return RecordUnder(header.ballot, minter, std::move(version)).Encode();
}

absl::StatusOr<Entry> Entry::FromRecord(std::string_view bytes) {
  HENGE_ASSIGN_OR_RETURN(const Object record, Object::Decode(bytes));
  Entry entry;
  std::string_view body;
  if (!ReadEntryRecord(record, &entry.header, &body)) return absl::DataLossError("cannot parse the record as an entry");
  entry.body = body;
  return entry;
}

RecordKey EntryRecordKey(PartitionId partition, size_t position) {
  RecordKey key{partition, kPromiseBucket, std::string(PartitionTag(partition))};
  key.key.push_back(static_cast<char>('0' + position));
  return key;
}

bool IsSlot(BucketId bucket, std::string_view key) {
  return bucket == kPromiseBucket && key.size() == kPartitionTagBytes + 1;
}

// Clears `previous` in the result if no member of the majority still stores that batch. Only the entry two indexes
// later can have overwritten the batch, and that entry is sent only after the batch was applied.
EntryHeader EntryToAdopt(std::span<const EntryWindow> majority) {
  EntryHeader newest;
  for (const EntryWindow& window : majority) {
    if (window.newest().ballot > newest.ballot) newest = window.newest();
  }
  const auto has_previous = [&newest](const EntryWindow& window) { return window.Find(newest.previous) != nullptr; };
  if (std::ranges::none_of(majority, has_previous)) newest.previous = {};
  return newest;
}

}  // namespace henge
