// Parses the arguments that lists and sorted sets share: counts, ranks, and pops from several keys. A function that
// fails has written the error reply.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "redis/command_call.h"
#include "redis/value_rules.h"

namespace henge {

// Parses word `at` as an integer of at least `least`. Otherwise replies with `error`.
std::optional<int64_t> ReadCount(CommandCall& call, size_t at, int64_t least, std::string_view error);

// The half-open range of ranks [begin, end). `end` is at least `begin`.
struct RankSpan {
  size_t begin = 0;
  size_t end = 0;

  size_t size() const { return end - begin; }
  bool empty() const { return begin == end; }
};

RankSpan RanksOf(IndexRange range, size_t size);

struct MultiPop {
  std::span<const std::string> keys;
  bool from_back = false;
  int64_t count = 1;
};

// Parses the words from `at` on as: numkeys key [key ...] `front`|`back` [COUNT count].
std::optional<MultiPop> ReadMultiPop(CommandCall& call, size_t at, std::string_view front, std::string_view back);

}  // namespace henge
