#include "redis/streams/stream_format.h"

#include <algorithm>
#include <bit>

#include "core/base/byte_codec.h"

namespace henge {
namespace {

void AppendOrderedNumber(uint64_t number, std::string* bytes) {
  const int size = (static_cast<int>(std::bit_width(number)) + 7) / 8;
  bytes->push_back(static_cast<char>(size));
  for (int i = size; i-- > 0;) bytes->push_back(static_cast<char>(number >> (8 * i)));
}

uint64_t TakeOrderedNumber(ByteReader& reader) {
  uint64_t number = 0;
  for (const char byte : reader.Raw(reader.Byte())) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

int64_t TakeOrderedCount(ByteReader& reader) {
  return static_cast<int64_t>(std::min<uint64_t>(TakeOrderedNumber(reader), INT64_MAX));
}

StreamId TakeStreamId(ByteReader& reader) { return {TakeOrderedNumber(reader), TakeOrderedNumber(reader)}; }

}  // namespace

std::string StreamPrefix(StreamMember kind, std::initializer_list<std::string_view> strings) {
  std::string prefix(1, static_cast<char>(kind));
  for (const std::string_view text : strings) ByteWriter(&prefix).String(text);
  return prefix;
}

std::string WithStreamId(std::string prefix, StreamId id) {
  AppendOrderedNumber(id.ms, &prefix);
  AppendOrderedNumber(id.sequence, &prefix);
  return prefix;
}

StreamId DecodeStreamId(std::string_view bytes) {
  ByteReader reader(bytes);
  return TakeStreamId(reader);
}

std::string StreamFacts::Encode() const {
  std::string bytes = WithStreamId("", last);
  AppendOrderedNumber(added, &bytes);
  return WithStreamId(bytes, greatest_deleted);
}

StreamFacts StreamFacts::Decode(std::string_view bytes) {
  ByteReader reader(bytes);
  return {TakeStreamId(reader), TakeOrderedCount(reader), TakeStreamId(reader)};
}

std::string GroupCursor::Encode() const {
  std::string bytes = WithStreamId("", last);
  if (read) AppendOrderedNumber(*read, &bytes);
  return bytes;
}

GroupCursor GroupCursor::Decode(std::string_view bytes) {
  ByteReader reader(bytes);
  GroupCursor cursor{TakeStreamId(reader), std::nullopt};
  if (reader.remaining() > 0) cursor.read = TakeOrderedCount(reader);
  return cursor;
}

std::string PendingEntry::Encode() const {
  std::string bytes;
  AppendOrderedNumber(delivered_at_ms, &bytes);
  AppendOrderedNumber(deliveries, &bytes);
  ByteWriter(&bytes).String(consumer);
  return bytes;
}

PendingEntry PendingEntry::Decode(StreamId id, std::string_view bytes) {
  ByteReader reader(bytes);
  return {id, TakeOrderedCount(reader), TakeOrderedCount(reader), reader.String()};
}

std::string ConsumerTimes::Encode() const {
  std::string bytes = EncodeSeenTime(seen_at_ms);
  if (active_at_ms != seen_at_ms) AppendOrderedNumber(static_cast<uint64_t>(active_at_ms) + 1, &bytes);
  return bytes;
}

ConsumerTimes ConsumerTimes::Decode(std::string_view bytes) {
  ByteReader reader(bytes);
  const int64_t seen_at_ms = TakeOrderedCount(reader);
  return {seen_at_ms, reader.remaining() > 0 ? TakeOrderedCount(reader) - 1 : seen_at_ms};
}

std::string EncodeSeenTime(int64_t at_ms) {
  std::string bytes;
  AppendOrderedNumber(at_ms, &bytes);
  return bytes;
}

int64_t DecodeSeenTime(std::string_view bytes) {
  ByteReader reader(bytes);
  return TakeOrderedCount(reader);
}

std::string EncodeEntryFields(std::span<const std::string> words) {
  std::string bytes;
  for (const std::string& word : words) ByteWriter(&bytes).String(word);
  return bytes;
}

std::vector<std::string_view> DecodeEntryFields(std::string_view bytes) {
  std::vector<std::string_view> words;
  for (ByteReader reader(bytes); reader.remaining() > 0 || words.size() % 2 != 0;) words.push_back(reader.String());
  return words;
}

}  // namespace henge
