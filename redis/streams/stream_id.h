// The id of a stream's entry, and its syntax in commands. A function that takes a CommandCall has written the error
// reply if it fails.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "redis/command_call.h"

namespace henge {

struct StreamId {
  uint64_t ms = 0;
  uint64_t sequence = 0;

  auto operator<=>(const StreamId&) const = default;
  // Return the adjacent id, or nullopt after the greatest id or before the least.
  std::optional<StreamId> Next() const;
  std::optional<StreamId> Previous() const;
  std::string Text() const;
};

inline constexpr StreamId kLeastStreamId{};
inline constexpr StreamId kGreatestStreamId{UINT64_MAX, UINT64_MAX};

// A range of ids that includes both ends.
struct StreamIdRange {
  StreamId first = kLeastStreamId;
  StreamId last = kGreatestStreamId;

  static StreamIdRange After(StreamId id) {
    return id.Next() ? StreamIdRange{*id.Next()} : StreamIdRange{kGreatestStreamId, kLeastStreamId};
  }
};

// Returns the least id that is above `last` and not before the millisecond `ms`, or nullopt if there is none. With a
// `writer`, the upper 32 bits of the sequence must equal it, so that two sequencers of one stream make different ids.
std::optional<StreamId> NewStreamId(StreamId last, uint64_t ms, std::optional<uint32_t> writer);
// Returns the lowest writer number (the upper 32 bits of an id's sequence) that `writer` may use and that is not below
// the writer number in `last`. This serves XADD "ms-*" for a millisecond in which another site, which served the stream
// before, has made greater ids.
uint32_t LaterWriterOfIds(uint32_t writer, StreamId last);

// These parse "ms-sequence", or a bare "ms", which gets the given `sequence`.
std::optional<StreamId> ParseStreamId(std::string_view text, uint64_t sequence = 0);
std::optional<StreamId> ReadStreamId(CommandCall& call, std::string_view text, uint64_t sequence = 0);
// Like ReadStreamId, but also accepts "-" and "+" for the least and the greatest id.
std::optional<StreamId> ReadStreamIdOrEnd(CommandCall& call, std::string_view text, uint64_t sequence = 0);
// Parses two bounds like ReadStreamIdOrEnd. A bound may also be "(id", which excludes that id.
std::optional<StreamIdRange> ReadStreamIdRange(CommandCall& call, std::string_view first, std::string_view last);
// Parses all words from `at` on as ids.
std::optional<std::vector<StreamId>> ReadStreamIds(CommandCall& call, size_t at);

}  // namespace henge
