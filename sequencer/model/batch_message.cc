#include "sequencer/model/batch_message.h"

#include "core/base/byte_codec.h"
#include "core/base/fields.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

constexpr size_t kBatchKeyBytesMin = 3;
constexpr uint8_t kArrivedBatchFlag = 2;
constexpr uint8_t kPublishingBatchFlag = 4;
constexpr size_t kBatchItemHeaderBytes = 24;

void WriteBatchKey(const RecordKey& key, ByteWriter* out) {
  out->Varint(key.bucket.value());
  out->String(key.key);
}

RecordKey ReadBatchKey(PartitionId partition, ByteReader* in) {
  RecordKey key{partition, BucketId(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX))), std::string(in->String())};
  if (PartitionOf(key.key) != partition) in->Fail();
  return key;
}

template <class Message>
absl::StatusOr<Message> IfReadWhole(const ByteReader& in, Message message) {
  if (in.AtEnd()) return message;
  return absl::InvalidArgumentError("cannot parse the message as a vote on typed keys");
}

}  // namespace

std::string RecordBatch::Encode() const {
  size_t size = kBatchItemHeaderBytes * (1 + records.size() + results.size()) + published.Bytes();
  for (const ScannedRecord& record : records) size += record.key.key.size() + record.object.size();
  for (const auto& [id, result] : results) size += result.size();
  std::string bytes;
  bytes.reserve(size);
  ByteWriter out(&bytes);
  out.Varint(number);
  const bool publishes = !published.messages.empty();
  out.Byte((stores ? 1 : 0) + (arrived ? kArrivedBatchFlag : 0) + (publishes ? kPublishingBatchFlag : 0));
  out.Varint(records.size());
  for (const ScannedRecord& record : records) {
    WriteBatchKey(record.key, &out);
    out.String(record.object);
  }
  out.Varint(results.size());
  for (const auto& [id, result] : results) {
    out.Fixed64(id.high);
    out.Fixed64(id.low);
    out.String(result);
  }
  if (publishes) published.Write(&out);
  if (!caches.writes.empty()) caches.Write(&out);
  return bytes;
}

absl::StatusOr<RecordBatch> RecordBatch::Decode(std::string_view bytes, PartitionId partition) {
  ByteReader in(bytes);
  RecordBatch batch{.number = in.Varint()};
  const uint64_t flags = in.VarintUpTo(1 + kArrivedBatchFlag + kPublishingBatchFlag);
  batch.stores = flags % kArrivedBatchFlag == 1;
  batch.arrived = (flags & kArrivedBatchFlag) != 0;
  const size_t records = in.Count(kBatchItemHeaderBytes);
  // Reserve one more place, because the receiver appends the entry record, in which it stores the batch itself.
  if (records > 0) batch.records.reserve(records + 1);
  batch.records.resize(records);
  for (ScannedRecord& record : batch.records) record = {ReadBatchKey(partition, &in), std::string(in.String())};
  batch.results.resize(in.Count(sizeof(OpId)));
  for (auto& [id, result] : batch.results) {
    id = {in.Fixed64(), in.Fixed64()};
    result = in.String();
  }
  if ((flags & kPublishingBatchFlag) != 0) {
    batch.published.ReadInPlace(&in);
    if (batch.published.partition != partition) in.Fail();
  }
  if (in.remaining() > 0) batch.caches = CacheBatch::Read(partition, &in);
  return IfReadWhole(in, std::move(batch));
}

std::string LoadRequest::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Varint(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    WriteBatchKey(keys[i], &out);
    out.Fixed64(digests[i]);
  }
  return bytes;
}

absl::StatusOr<LoadRequest> LoadRequest::Decode(std::string_view bytes, PartitionId partition) {
  ByteReader in(bytes);
  LoadRequest request;
  for (size_t left = in.VarintUpTo(kLoadKeysMax); left > 0; --left) {
    request.keys.push_back(ReadBatchKey(partition, &in));
    request.digests.push_back(in.Fixed64());
  }
  return IfReadWhole(in, std::move(request));
}

std::string LoadReply::Encode() const { return EncodeMessage(*this); }

absl::StatusOr<LoadReply> LoadReply::Decode(std::string_view bytes) {
  return DecodeMessage<LoadReply>(bytes, "an answer to a load");
}

std::string RecallReply::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Fixed64(root);
  out.Byte(static_cast<uint8_t>(trace));
  out.Varint(term.value());
  out.Varint(former.value());
  out.String(result);
  out.Varint(in_doubt.size());
  for (const RecordKey& key : in_doubt) WriteBatchKey(key, &out);
  for (const uint64_t ballot : cache_ballots) out.Varint(ballot);
  return bytes;
}

absl::StatusOr<RecallReply> RecallReply::Decode(std::string_view bytes, PartitionId partition) {
  ByteReader in(bytes);
  RecallReply reply{.root = in.Fixed64(),
                    .trace = static_cast<JobTrace>(in.VarintUpTo(static_cast<uint64_t>(JobTrace::kCommitted))),
                    .term = Term(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX))),
                    .former = Term(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX))),
                    .result = std::string(in.String())};
  for (size_t left = in.Count(kBatchKeyBytesMin); left > 0 && in.ok(); --left) {
    reply.in_doubt.push_back(ReadBatchKey(partition, &in));
  }
  if (in.remaining() > 0) reply.cache_ballots.resize(reply.in_doubt.size());
  for (uint64_t& ballot : reply.cache_ballots) ballot = in.Varint();
  return IfReadWhole(in, std::move(reply));
}

}  // namespace henge
