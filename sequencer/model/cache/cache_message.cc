#include "sequencer/model/cache/cache_message.h"

#include <algorithm>
#include <iterator>

#include "core/base/fields.h"
#include "core/base/limits.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

constexpr uint8_t kCacheQuestionVersion = 1;
constexpr uint8_t kRecentQuestionVersion = 2;
constexpr uint8_t kFlushFlag = 1;
constexpr uint8_t kPreviousFlag = 2;
constexpr uint8_t kNewChangeFlag = 1;
constexpr uint8_t kPatchFlag = 2;

uint32_t ReadCacheNumber(ByteReader* in) { return static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)); }

std::string ReadCacheKey(PartitionId partition, ByteReader* in) {
  const std::string_view key = in->String();
  if (key.empty() || key.size() > kStoredKeyBytesMax || PartitionOf(key) != partition) in->Fail();
  return std::string(key);
}

CacheChange ReadCacheChange(PartitionId partition, ByteReader* in) {
  CacheChange change{ReadCacheKey(partition, in), std::string(in->String()),
                     static_cast<int64_t>(in->VarintUpTo(INT64_MAX)), in->Byte()};
  const uint64_t flags = in->VarintUpTo(kNewChangeFlag | kPatchFlag);
  change.is_new = (flags & kNewChangeFlag) != 0;
  if ((flags & kPatchFlag) == 0) return change;
  ReadFields(in, change.patch);
  if (change.patch.count == 0) in->Fail();
  return change;
}

}  // namespace

size_t CachePatch::bytes() const {
  size_t sum = 0;
  for (const CachePage& page : pages) sum += sizeof(page) + page.members.size();
  return sum;
}

bool CachePatch::IsWellFormed() const {
  return std::ranges::all_of(pages, [this](const CachePage& page) { return page.number < count; });
}

std::string CachePatch::Encode() const { return EncodeMessage(*this); }

absl::StatusOr<CachePatch> CachePatch::Decode(std::string_view bytes) {
  return DecodeMessage<CachePatch>(bytes, "a message about a cache");
}

std::string CachePageQuestion::Encode() const { return EncodeMessage(*this); }

absl::StatusOr<CachePageQuestion> CachePageQuestion::Decode(std::string_view bytes) {
  return DecodeMessage<CachePageQuestion>(bytes, "a message about a cache");
}

void CacheBatch::Write(ByteWriter* out) const {
  out->Fixed64(ballot);
  out->Varint(processes.size());
  for (const uint64_t process : processes) out->Fixed64(process);
  out->Varint(writes.size());
  for (const CacheWrites& of_cache : writes) {
    out->Varint(of_cache.bucket.value());
    out->Byte((of_cache.flushes ? kFlushFlag : 0) | (of_cache.previous.has_value() ? kPreviousFlag : 0));
    if (of_cache.previous.has_value()) out->Fixed64(*of_cache.previous);
    out->Varint(of_cache.changes.size());
    for (const CacheChange& change : of_cache.changes) {
      out->String(change.key);
      out->String(change.item);
      out->Varint(static_cast<uint64_t>(change.expires_at_ms));
      out->Byte(change.frequency);
      out->Byte((change.is_new ? kNewChangeFlag : 0) | (change.patch.count > 0 ? kPatchFlag : 0));
      if (change.patch.count > 0) WriteFields(out, change.patch);
    }
  }
}

CacheBatch CacheBatch::Read(PartitionId partition, ByteReader* in) {
  CacheBatch batch{.ballot = in->Fixed64()};
  batch.processes.resize(in->Count(sizeof(uint64_t)));
  for (uint64_t& process : batch.processes) process = in->Fixed64();
  batch.writes.resize(in->VarintUpTo(kBucketsMax));
  if (batch.writes.empty()) in->Fail();
  for (CacheWrites& of_cache : batch.writes) {
    of_cache.bucket = BucketId(ReadCacheNumber(in));
    const uint64_t flags = in->VarintUpTo(kFlushFlag | kPreviousFlag);
    of_cache.flushes = (flags & kFlushFlag) != 0;
    if ((flags & kPreviousFlag) != 0) of_cache.previous = in->Fixed64();
    for (size_t left = in->Count(1); left > 0 && in->ok(); --left) {
      of_cache.changes.push_back(ReadCacheChange(partition, in));
    }
  }
  return batch;
}

std::string CacheKeys::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Varint(keys.size());
  for (const Key& key : keys) {
    out.Varint(key.name.bucket.value());
    out.String(key.name.key);
    out.Varint(key.number);
  }
  return bytes;
}

absl::StatusOr<CacheKeys> CacheKeys::Decode(std::string_view bytes, PartitionId partition) {
  ByteReader in(bytes);
  CacheKeys message;
  for (size_t left = in.Count(1); left > 0 && in.ok(); --left) {
    message.keys.push_back({{partition, BucketId(ReadCacheNumber(&in)), ReadCacheKey(partition, &in)}, in.Varint()});
  }
  if (!in.AtEnd()) return CorruptMessage("a message about a cache");
  return message;
}

std::string CacheCopies::Encode() const { return EncodeMessage(*this); }

absl::StatusOr<CacheCopies> CacheCopies::Decode(std::string_view bytes) {
  return DecodeMessage<CacheCopies>(bytes, "a message about a cache");
}

std::string CacheQuestion::Encode() const {
  if (recent_s == 0) return EncodeMessage(kCacheQuestionVersion, *this);
  return EncodeMessage(kRecentQuestionVersion, bucket, recent_s);
}

absl::StatusOr<CacheQuestion> CacheQuestion::Decode(std::string_view bytes) {
  if (!bytes.starts_with(char{kRecentQuestionVersion}))
    return DecodeMessage<CacheQuestion>(bytes, kCacheQuestionVersion, "a message about a cache");
  ByteReader in(bytes.substr(1));
  CacheQuestion question;
  ReadFields(&in, question.bucket, question.recent_s);
  if (!in.AtEnd() || question.recent_s == 0) return CorruptMessage("a message about a cache");
  return question;
}

void CacheContents::Add(CacheContents other) {
  count += other.count;
  end = std::min(end, other.end);
  std::ranges::move(other.keys, std::back_inserter(keys));
  std::ranges::copy(other.partitions, std::back_inserter(partitions));
  std::ranges::copy(other.recent, std::back_inserter(recent));
  if (version != other.version) version = StateVersion();
}

std::string CacheContents::Encode() const {
  return recent.empty() ? EncodeMessage(*this) : EncodeMessage(*this, recent);
}

absl::StatusOr<CacheContents> CacheContents::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  CacheContents contents;
  ReadFields(&in, contents);
  if (in.remaining() > 0) {
    ReadFields(&in, contents.recent);
    if (contents.recent.empty()) in.Fail();
  }
  if (!in.AtEnd()) return CorruptMessage("a message about a cache");
  return contents;
}

}  // namespace henge
