#include "redis/pop_arguments.h"

namespace henge {

std::optional<int64_t> ReadCount(CommandCall& call, size_t at, int64_t least, std::string_view error) {
  const std::optional<int64_t> number = ParseRedisInteger(call.words[at]);
  if (number && *number >= least) return number;
  call.reply.Error(error);
  return std::nullopt;
}

RankSpan RanksOf(IndexRange range, size_t size) {
  const IndexRange within = range.Within(static_cast<int64_t>(size));
  if (within.first > within.last || range.last < -static_cast<int64_t>(size)) return {};
  return {static_cast<size_t>(within.first), static_cast<size_t>(within.last) + 1};
}

std::optional<MultiPop> ReadMultiPop(CommandCall& call, size_t at, std::string_view front, std::string_view back) {
  const CommandWords& words = call.words;
  const std::optional<int64_t> keys = ReadCount(call, at, 1, "ERR numkeys should be greater than 0");
  if (!keys) return std::nullopt;
  size_t next = at + 1 + static_cast<size_t>(*keys);
  if (next < words.size() && (IsWord(words[next], front) || IsWord(words[next], back))) {
    MultiPop pop{std::span(words).subspan(at + 1, *keys), IsWord(words[next++], back)};
    if (next + 1 < words.size() && IsWord(words[next], "count")) {
      const std::optional<int64_t> count = ReadCount(call, next + 1, 1, "ERR count should be greater than 0");
      if (!count) return std::nullopt;
      pop.count = *count;
      next += 2;
    }
    if (next == words.size()) return pop;
  }
  call.reply.Error(kSyntaxError);
  return std::nullopt;
}

}  // namespace henge
