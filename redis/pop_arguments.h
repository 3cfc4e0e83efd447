// Arguments that the ordered collections share: counts, ranks and pops from several keys. A function that fails has
// replied.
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

// Word `at` as an integer from `least` on. Anything else gets `error`.
std::optional<int64_t> ReadCount(CommandCall& call, size_t at, int64_t least, std::string_view error);

// `end` doesn't belong to it, and is at least `begin`.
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

// The words from `at` on: numkeys key [key ...] `front`|`back` [COUNT count].
std::optional<MultiPop> ReadMultiPop(CommandCall& call, size_t at, std::string_view front, std::string_view back);

}  // namespace henge
