// Pure functions that encode the names and values of a stream's members (docs/internals/FORMAT.md).
//
//   member     name                                    value
//   facts      0                                       id(last) number(added) id(greatest deleted)
//   group      1 group                                 id(last delivered) [number(entries read)]
//   consumer   2 string(group) consumer                number(seen at) [number(active at + 1)]
//   entry      3 id                                    (string(field) string(value))+
//   pending    4 string(group) id                      number(delivered at) number(deliveries) string(consumer)
//   owned      5 string(group) string(consumer) id     empty
//   stray      6 id                                    empty; stream_marks.h explains this and the next four
//   owed       7 string(group) id                      empty
//   given      8 string(group) id                      empty
//   start      9 string(group) id                      number(created at)
//   taken      10 string(group) id                     empty
//
//   id := number(ms) number(sequence)      string := varint(size) bytes
//   number := its size in one byte, then its bytes, big-endian and without leading zeros
//
// Numbers and ids thus compare as bytes, and the first 8 bytes of an entry's name hold its whole millisecond. The
// decoders accept any bytes: a missing part counts as zero.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "redis/streams/stream_id.h"

namespace henge {

enum class StreamMember : uint8_t {
  kFacts = 0,
  kGroup = 1,
  kConsumer = 2,
  kEntry = 3,
  kPending = 4,
  kOwned = 5,
  kStray = 6,
  kOwed = 7,
  kGiven = 8,
  kStart = 9,
  kTaken = 10,
};

std::string StreamPrefix(StreamMember kind, std::initializer_list<std::string_view> strings = {});
std::string WithStreamId(std::string prefix, StreamId id);
StreamId DecodeStreamId(std::string_view bytes);

struct StreamFacts {
  StreamId last;
  int64_t added = 0;  // How many entries were ever added.
  StreamId greatest_deleted;

  std::string Encode() const;
  static StreamFacts Decode(std::string_view bytes);
};

struct GroupCursor {
  StreamId last;
  std::optional<int64_t> read;  // How many entries were ever added up to `last`, if that is known.

  std::string Encode() const;
  static GroupCursor Decode(std::string_view bytes);
};

// An entry that was delivered to a consumer, and is not yet acknowledged.
struct PendingEntry {
  StreamId id;
  int64_t delivered_at_ms = 0;
  int64_t deliveries = 0;
  std::string_view consumer;

  std::string Encode() const;
  static PendingEntry Decode(StreamId id, std::string_view bytes);
};

struct ConsumerTimes {
  static constexpr int64_t kNever = -1;

  int64_t seen_at_ms = 0;    // When the consumer last asked for entries.
  int64_t active_at_ms = 0;  // When the consumer last got an entry that became pending, or kNever.

  // Encodes `active_at_ms` only if it differs from `seen_at_ms`.
  std::string Encode() const;
  static ConsumerTimes Decode(std::string_view bytes);
};

std::string EncodeSeenTime(int64_t at_ms);
int64_t DecodeSeenTime(std::string_view bytes);

std::string EncodeEntryFields(std::span<const std::string> words);
std::vector<std::string_view> DecodeEntryFields(std::string_view bytes);

}  // namespace henge
