#include "sequencer/model/cache/cache_message.h"

#include <algorithm>
#include <iterator>

#include "core/base/limits.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

constexpr uint8_t kCacheQuestionVersion = 1;

uint32_t ReadCacheNumber(ByteReader* in) { return static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)); }

std::string ReadCacheKey(PartitionId partition, ByteReader* in) {
  const std::string_view key = in->String();
  if (key.empty() || key.size() > kKeyBytesMax || PartitionOf(key) != partition) in->Fail();
  return std::string(key);
}

template <class Message>
absl::StatusOr<Message> WholeCacheMessage(const ByteReader& in, Message message) {
  if (in.AtEnd()) return message;
  return absl::InvalidArgumentError("cannot parse the message as one about a cache");
}

}  // namespace

void CacheBatch::Write(ByteWriter* out) const {
  out->Fixed64(ballot);
  out->Varint(processes.size());
  for (const uint64_t process : processes) out->Fixed64(process);
  out->Varint(writes.size());
  for (const CacheWrites& of_cache : writes) {
    out->Varint(of_cache.bucket.value());
    out->Byte(of_cache.flushes ? 1 : 0);
    out->Varint(of_cache.changes.size());
    for (const CacheChange& change : of_cache.changes) {
      out->String(change.key);
      out->String(change.item);
      out->Varint(static_cast<uint64_t>(change.expires_at_ms));
      out->Byte(change.frequency);
      out->Byte(change.is_new ? 1 : 0);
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
    of_cache = {BucketId(ReadCacheNumber(in)), in->VarintUpTo(1) == 1};
    for (size_t left = in->Count(1); left > 0 && in->ok(); --left) {
      of_cache.changes.push_back({ReadCacheKey(partition, in), std::string(in->String()),
                                  static_cast<int64_t>(in->VarintUpTo(INT64_MAX)), in->Byte(), in->VarintUpTo(1) == 1});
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
  return WholeCacheMessage(in, std::move(message));
}

std::string CacheCopies::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Varint(copies.size());
  for (const CacheCopy& copy : copies) {
    out.Varint(copy.ballot);
    out.Varint(static_cast<uint64_t>(copy.expires_at_ms));
    out.String(copy.item);
    out.Byte(copy.has_older ? 1 : 0);
  }
  return bytes;
}

absl::StatusOr<CacheCopies> CacheCopies::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  CacheCopies message;
  for (size_t left = in.Count(1); left > 0 && in.ok(); --left) {
    message.copies.push_back(
        {in.Varint(), static_cast<int64_t>(in.VarintUpTo(INT64_MAX)), std::string(in.String()), in.VarintUpTo(1) == 1});
  }
  if (message.copies.empty()) in.Fail();
  return WholeCacheMessage(in, std::move(message));
}

std::string CacheQuestion::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kCacheQuestionVersion);
  out.Varint(bucket.value());
  out.Varint(from);
  out.Varint(keys);
  out.Byte(asks_partitions ? 1 : 0);
  return bytes;
}

absl::StatusOr<CacheQuestion> CacheQuestion::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.Byte() != kCacheQuestionVersion) in.Fail();
  const CacheQuestion question{BucketId(ReadCacheNumber(&in)), ReadCacheNumber(&in),
                               static_cast<uint32_t>(in.VarintUpTo(kKeysMax)), in.VarintUpTo(1) == 1};
  return WholeCacheMessage(in, question);
}

void CacheContents::Add(CacheContents other) {
  count += other.count;
  end = std::min(end, other.end);
  std::ranges::move(other.keys, std::back_inserter(keys));
  std::ranges::copy(other.partitions, std::back_inserter(partitions));
  if (version != other.version) version = StateVersion();
}

std::string CacheContents::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Varint(count);
  out.Varint(end);
  out.Varint(keys.size());
  for (const std::string& key : keys) out.String(key);
  out.Varint(partitions.size());
  for (const PartitionId partition : partitions) out.Varint(partition.value());
  out.Varint(version.value());
  return bytes;
}

absl::StatusOr<CacheContents> CacheContents::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  CacheContents contents{.count = in.Varint(), .end = ReadCacheNumber(&in)};
  for (size_t left = in.Count(2); left > 0 && in.ok(); --left) contents.keys.emplace_back(in.String());
  contents.partitions.resize(in.VarintUpTo(kPartitionCount));
  for (PartitionId& one : contents.partitions)
    one = PartitionId(static_cast<uint16_t>(in.VarintUpTo(kPartitionCount - 1)));
  contents.version = StateVersion(in.Varint());
  return WholeCacheMessage(in, std::move(contents));
}

}  // namespace henge
