// The commands on ranges of sorted sets. A range of scores or names is first converted into ranks, so that counting or
// skipping members needs no iteration over them.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "redis/command_table.h"
#include "redis/member_access.h"
#include "redis/sets/scores.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

enum class RangeBy : uint8_t { kRank, kScore, kName };
enum class RangeOrder : uint8_t { kAscending, kDescending };

// One end of a range: the point just before or just after a rank, a score or a name.
struct RangeBound {
  bool after = false;
  int64_t rank = 0;  // A negative rank counts from the end.
  double score = 0;
  std::optional<std::string_view> name = {};  // Nullopt means before or after all names.
};

std::optional<RangeBound> ReadRangeBound(CommandCall& call, size_t at, RangeBy by, bool upper) {
  const std::string_view word = call.words[at];
  const bool open = word.starts_with('(');
  if (by == RangeBy::kRank) {
    if (const std::optional<int64_t> rank = call.Integer(at)) return RangeBound{.after = upper, .rank = *rank};
  } else if (by == RangeBy::kScore) {
    call.Spend(StepsToRead(word.size()));
    const std::optional<double> score = ParseLenientDouble(word.substr(open ? 1 : 0));
    if (score) return RangeBound{.after = upper != open, .score = *score};
    call.reply.Error("ERR min or max is not a float");
  } else {
    if (word == "-" || word == "+") return RangeBound{.after = word == "+"};
    if (open || word.starts_with('[')) return RangeBound{.after = upper != open, .name = word.substr(1)};
    call.reply.Error("ERR min or max not valid string range item");
  }
  return std::nullopt;
}

size_t MembersBeforeBound(CommandCall& call, const MemberIndex& index, RangeBy by, const RangeBound& bound) {
  if (by == RangeBy::kRank) {
    const int64_t rank = bound.rank < 0 ? bound.rank + std::ssize(index) : bound.rank;
    return rank < 0 ? 0 : std::min(static_cast<size_t>(rank) + (bound.after ? 1 : 0), index.size());
  }
  if (by == RangeBy::kScore) return bound.after ? index.CountUpTo(bound.score) : index.CountBelow(bound.score, "");
  if (!bound.name) return bound.after ? index.size() : 0;
  // Search the ranks by name. As in Redis, the result is meaningful only if the names ascend with the ranks.
  RankSpan open{0, index.size()};
  while (!open.empty() && call.Spend(kStepsOfMemberSearch + StepsToCopy(bound.name->size()))) {
    const size_t middle = open.begin + open.size() / 2;
    const std::string_view name = index.At(middle).name();
    const bool before = bound.after ? name <= *bound.name : name < *bound.name;
    open = before ? RankSpan{middle + 1, open.end} : RankSpan{open.begin, middle};
  }
  return open.begin;
}

struct SortedRange {
  const MemberIndex* index = nullptr;
  RankSpan ranks;
};

// Parses the key at `key_at` and the two bounds after it, and finds their ranks. `find` is MembersToRead or
// MembersToWrite.
std::optional<SortedRange> FindSortedRange(CommandCall& call, size_t key_at, RangeBy by, bool backwards,
                                           decltype(&MembersToRead) find) {
  const bool swapped = backwards && by != RangeBy::kRank;
  const std::optional<RangeBound> lower = ReadRangeBound(call, key_at + (swapped ? 2 : 1), by, /*upper=*/false);
  const auto upper = lower ? ReadRangeBound(call, key_at + (swapped ? 1 : 2), by, /*upper=*/true) : std::nullopt;
  const MemberIndex* index = upper ? find(call, call.words[key_at], KeyType::kSortedSet) : nullptr;
  if (index == nullptr || !call.Spend(2 * kStepsOfMemberSearch)) return std::nullopt;
  const size_t begin = MembersBeforeBound(call, *index, by, *lower);
  const size_t end = std::max(begin, MembersBeforeBound(call, *index, by, *upper));
  if (backwards && by == RangeBy::kRank) return SortedRange{index, {index->size() - end, index->size() - begin}};
  return SortedRange{index, {begin, end}};
}

struct RangeQuery {
  // The command's name may fix `by` and `order`. Otherwise they are nullopt, and the options choose them.
  std::optional<RangeBy> by = {};
  std::optional<RangeOrder> order = {};
  bool stores = false;
  bool with_scores = false;
  int64_t offset = 0;  // A negative offset skips all members.
  int64_t count = -1;  // A negative count takes all members.
};

bool ReadRangeOptions(CommandCall& call, size_t at, RangeQuery* query) {
  for (; at < call.words.size(); ++at) {
    const std::string_view word = call.words[at];
    if (IsWord(word, "limit") && at + 2 < call.words.size()) {
      if (!ReadLimit(call, at + 1, &query->offset, &query->count)) return false;
      at += 2;
    } else if (!query->order && IsWord(word, "rev")) {
      query->order = RangeOrder::kDescending;
    } else if (!query->by && (IsWord(word, "byscore") || IsWord(word, "bylex"))) {
      query->by = IsWord(word, "byscore") ? RangeBy::kScore : RangeBy::kName;
    } else if (query->stores || !TakeFlag(word, "withscores", &query->with_scores)) {
      return call.Refuse(kSyntaxError);
    }
  }
  if (!query->by) query->by = RangeBy::kRank;
  if (query->by == RangeBy::kRank && query->count != -1) {
    return call.Refuse("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  }
  return query->by != RangeBy::kName || !query->with_scores ||
         call.Refuse("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
}

void AnswerRangeQuery(CommandCall& call, RangeQuery query) {
  const size_t key_at = query.stores ? 2 : 1;
  if (!ReadRangeOptions(call, key_at + 3, &query)) return;
  const bool backwards = query.order == RangeOrder::kDescending;
  std::optional<SortedRange> range = FindSortedRange(call, key_at, *query.by, backwards, MembersToRead);
  if (!range) return;
  if (query.by != RangeBy::kRank) range->ranks = LimitRanks(range->ranks, query.offset, query.count, backwards);
  const ElementList members = MembersByRank(call, *range->index, range->ranks, backwards);
  if (!query.stores)
    return ReplyWithMembers(call, members, query.with_scores ? MemberReply::kPairs : MemberReply::kNames);
  std::vector<ScoredName> scored;
  scored.reserve(members.size());
  for (const Element* member : members) scored.push_back({member->score(), member->name()});
  StoreMembers(call, call.key(), KeyType::kSortedSet, scored, call.spec.name);
}

void RunZRange(CommandCall& call) { AnswerRangeQuery(call, {}); }
void RunZRangeStore(CommandCall& call) { AnswerRangeQuery(call, {.stores = true}); }
void RunZRangeBy(CommandCall& call, RangeBy by, RangeOrder order) { AnswerRangeQuery(call, {by, order}); }

void RunZCount(CommandCall& call, RangeBy by) {
  const std::optional<SortedRange> range = FindSortedRange(call, 1, by, /*backwards=*/false, MembersToRead);
  if (range) call.reply.Integer(std::ssize(range->ranks));
}

void RunZRemRange(CommandCall& call, RangeBy by) {
  const std::optional<SortedRange> range = FindSortedRange(call, 1, by, /*backwards=*/false, MembersToWrite);
  if (!range) return;
  RemoveMembers(call, call.key(), MembersByRank(call, *range->index, range->ranks), call.spec.name);
  call.reply.Integer(std::ssize(range->ranks));
}

constexpr CommandRow kSortedRangeRows[] = {
    {{"zcount", 4, "readonly fast", kOneKey, Role::kRead, "key min max", "Counts the members between two scores."},
     RunWith<RunZCount, RangeBy::kScore>},
    {{"zlexcount", 4, "readonly fast", kOneKey, Role::kRead, "key min max", "Counts the members between two names."},
     RunWith<RunZCount, RangeBy::kName>},
    {{"zrange", -4, "readonly", kOneKey, Role::kRead,
      "key start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]",
      "Returns the members between two ranks, scores or names.", CommandSpec::kSharesRead},
     RunZRange},
    {{"zrangebylex", -4, "readonly", kOneKey, Role::kRead, "key min max [LIMIT offset count]",
      "Returns the members between two names."},
     RunWith<RunZRangeBy, RangeBy::kName, RangeOrder::kAscending>},
    {{"zrangebyscore", -4, "readonly", kOneKey, Role::kRead, "key min max [WITHSCORES] [LIMIT offset count]",
      "Returns the members between two scores."},
     RunWith<RunZRangeBy, RangeBy::kScore, RangeOrder::kAscending>},
    {{"zrangestore", -5, "write denyoom", kTwoKeys, Role::kWrite,
      "destination source start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count]", "Stores the result of ZRANGE."},
     RunZRangeStore},
    {{"zremrangebylex", 4, "write", kOneKey, Role::kWrite, "key min max", "Removes the members between two names.",
      CommandSpec::kConsumes},
     RunWith<RunZRemRange, RangeBy::kName>},
    {{"zremrangebyrank", 4, "write", kOneKey, Role::kWrite, "key start stop", "Removes the members between two ranks.",
      CommandSpec::kConsumes},
     RunWith<RunZRemRange, RangeBy::kRank>},
    {{"zremrangebyscore", 4, "write", kOneKey, Role::kWrite, "key min max", "Removes the members between two scores.",
      CommandSpec::kConsumes},
     RunWith<RunZRemRange, RangeBy::kScore>},
    {{"zrevrange", -4, "readonly", kOneKey, Role::kRead, "key start stop [WITHSCORES]",
      "As ZRANGE, from the highest score down.", CommandSpec::kSharesRead},
     RunWith<RunZRangeBy, RangeBy::kRank, RangeOrder::kDescending>},
    {{"zrevrangebylex", -4, "readonly", kOneKey, Role::kRead, "key max min [LIMIT offset count]",
      "As ZRANGEBYLEX, backwards."},
     RunWith<RunZRangeBy, RangeBy::kName, RangeOrder::kDescending>},
    {{"zrevrangebyscore", -4, "readonly", kOneKey, Role::kRead, "key max min [WITHSCORES] [LIMIT offset count]",
      "As ZRANGEBYSCORE, backwards."},
     RunWith<RunZRangeBy, RangeBy::kScore, RangeOrder::kDescending>},
};

}  // namespace

std::span<const CommandRow> SortedRangeRows() { return kSortedRangeRows; }

}  // namespace henge
