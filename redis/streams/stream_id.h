// The id of a stream's entry, and how commands spell it. A function that takes a call and fails has replied.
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
  // Nothing beyond the ends.
  std::optional<StreamId> Next() const;
  std::optional<StreamId> Previous() const;
  std::string Text() const;
};

inline constexpr StreamId kLeastStreamId{};
inline constexpr StreamId kGreatestStreamId{UINT64_MAX, UINT64_MAX};

// Both ends belong to it.
struct StreamIdRange {
  StreamId first = kLeastStreamId;
  StreamId last = kGreatestStreamId;

  static StreamIdRange After(StreamId id) {
    return id.Next() ? StreamIdRange{*id.Next()} : StreamIdRange{kGreatestStreamId, kLeastStreamId};
  }
};

// The least id above `last` from the millisecond `ms` on, if there is one. With a `writer` it takes only
// sequences with that number in their upper half, so two sequencers of one stream make different ids.
std::optional<StreamId> NewStreamId(StreamId last, uint64_t ms, std::optional<uint32_t> writer);
// Returns the first number of `writer` that is not below that of `last`. It serves a client that insists on a
// millisecond in which a former home has greater ids.
uint32_t LaterWriterOfIds(uint32_t writer, StreamId last);

// "ms-sequence", or "ms" with the given sequence.
std::optional<StreamId> ParseStreamId(std::string_view text, uint64_t sequence = 0);
std::optional<StreamId> ReadStreamId(CommandCall& call, std::string_view text, uint64_t sequence = 0);
// Also "-" and "+".
std::optional<StreamId> ReadStreamIdOrEnd(CommandCall& call, std::string_view text, uint64_t sequence = 0);
// Also "(id", which leaves that id out.
std::optional<StreamIdRange> ReadStreamIdRange(CommandCall& call, std::string_view first, std::string_view last);
// The words from `at` on.
std::optional<std::vector<StreamId>> ReadStreamIds(CommandCall& call, size_t at);

}  // namespace henge
