// The commands on sorted sets for single members, pops and combinations. sorted_range_commands.cc has those for ranges.
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "redis/command_table.h"
#include "redis/member_access.h"
#include "redis/model/types/double_text.h"
#include "redis/pop_arguments.h"
#include "redis/sets/scores.h"
#include "redis/sets/set_algebra.h"

namespace henge {
namespace {

enum class ScoreEnd : uint8_t { kLowest, kHighest };

void AddScoresOfWords(CommandCall& call, ScoreOptions options) {
  size_t at = 2;
  while (at < call.words.size() && options.Take(call.words[at])) ++at;
  const size_t left = call.words.size() - at;
  if (left == 0 || left % 2 != 0) return call.reply.Error(kSyntaxError);
  if (options.only_new && options.only_existing) {
    return call.reply.Error("ERR XX and NX options at the same time are not compatible");
  }
  if (options.only_new + options.only_greater + options.only_less > 1) {
    return call.reply.Error("ERR GT, LT, and/or NX options at the same time are not compatible");
  }
  if (options.increment && left > 2)
    return call.reply.Error("ERR INCR option supports a single increment-element pair");
  std::vector<ScoredName> members;
  for (; at < call.words.size(); at += 2) {
    const std::optional<double> score = ReadDouble(call, at);
    if (!score) return;
    members.push_back({*score, call.words[at + 1]});
  }
  AddScores(call, members, options);
}

void RunZAdd(CommandCall& call) { AddScoresOfWords(call, {}); }
void RunZIncrBy(CommandCall& call) { AddScoresOfWords(call, {.increment = true}); }

void RunZRank(CommandCall& call, ScoreEnd from) {
  if (call.words.size() > 4) return call.reply.Error(WrongArity(call.spec.name));
  const bool with_score = call.words.size() == 4;
  if (with_score && !IsWord(call.words[3], "withscore")) return call.reply.Error(kSyntaxError);
  const MemberIndex* index = MembersToRead(call, call.key(), KeyType::kSortedSet);
  if (index == nullptr || !call.Spend(2 * kStepsOfMemberSearch)) return;
  const Element* member = index->Find(call.words[2]);
  if (member == nullptr && with_score) return call.reply.NullArray();
  if (member == nullptr) return call.reply.Null();
  const size_t rank = index->RankOf(*member);
  if (with_score) call.reply.Array(2);
  call.reply.Integer(static_cast<int64_t>(from == ScoreEnd::kLowest ? rank : index->size() - 1 - rank));
  if (with_score) call.reply.Double(FormatRedisDouble(member->score()));
}

ElementList PopByScore(CommandCall& call, std::string_view key, ScoreEnd end, int64_t count) {
  const MemberIndex& index = call.keys.Members(key);
  const bool highest = end == ScoreEnd::kHighest;
  ElementList members = MembersByRank(call, index, LimitRanks({0, index.size()}, 0, count, highest), highest);
  RemoveMembers(call, key, members, highest ? "zpopmax" : "zpopmin");
  return members;
}

void RunZPop(CommandCall& call, ScoreEnd end) {
  if (call.words.size() > 3) return call.reply.Error(kSyntaxError);
  const bool counted = call.words.size() == 3;
  const std::optional<int64_t> count = counted ? ReadCount(call, 2, 0, kNotPositive) : 1;
  if (!count || !call.FindToWrite(call.key(), KeyType::kSortedSet)) return;
  ReplyWithMembers(call, PopByScore(call, call.key(), end, *count),
                   counted ? MemberReply::kPairs : MemberReply::kFlatPairs);
}

// Pops from the first of the keys that exists. Without a `count`, the reply is a flat array of key, member and score.
void PopFirstSortedSet(CommandCall& call, std::span<const std::string> keys, ScoreEnd end, std::optional<int64_t> count,
                       std::optional<int64_t> timeout_ms) {
  for (const std::string& key : keys) {
    if (!call.has_waited && !call.FindToWrite(key, KeyType::kSortedSet)) return;
    if (call.keys.TypeOf(key) != KeyType::kSortedSet) continue;
    const ElementList members = PopByScore(call, key, end, count.value_or(1));
    if (members.empty()) return;  // The run was aborted.
    call.reply.Array(count ? 2 : 3);
    call.reply.Bulk(key);
    if (count) return ReplyWithMembers(call, members, MemberReply::kNestedPairs);
    call.reply.Bulk(members.front()->name());
    return call.reply.Double(FormatRedisDouble(members.front()->score()));
  }
  call.reply.NullArray();
  if (timeout_ms) call.Block({.keys = {keys.begin(), keys.end()}, .timeout_ms = *timeout_ms});
}

void RunBZPop(CommandCall& call, ScoreEnd end) {
  const std::optional<int64_t> timeout_ms = call.Timeout(call.words.size() - 1);
  if (timeout_ms)
    PopFirstSortedSet(call, std::span(call.words).subspan(1, call.words.size() - 2), end, std::nullopt, timeout_ms);
}

// Runs ZMPOP and BZMPOP. BZMPOP has a timeout before its number of keys.
void RunZMPop(CommandCall& call) {
  const std::optional<MultiPop> pop = ReadMultiPop(call, call.spec.keys.counted_at, "min", "max");
  if (!pop) return;
  const bool blocks = call.spec.keys.counted_at > 1;
  const std::optional<int64_t> timeout_ms = blocks ? call.Timeout(1) : std::nullopt;
  if (blocks && !timeout_ms) return;
  PopFirstSortedSet(call, pop->keys, pop->from_back ? ScoreEnd::kHighest : ScoreEnd::kLowest, pop->count, timeout_ms);
}

constexpr CommandRow kSortedSetRows[] = {
    {{"bzmpop",
      -5,
      "write blocking movablekeys",
      {.counted_at = 2},
      Role::kWrite,
      "timeout numkeys key [key ...] MIN|MAX [COUNT count]",
      "As ZMPOP, but waits for a member.",
      CommandSpec::kBlocks | CommandSpec::kConsumes},
     RunZMPop},
    {{"bzpopmax",
      -3,
      "write blocking fast",
      {1, -2, 1},
      Role::kWrite,
      "key [key ...] timeout",
      "Pops the member with the highest score, or waits for one.",
      CommandSpec::kBlocks | CommandSpec::kConsumes},
     RunWith<RunBZPop, ScoreEnd::kHighest>},
    {{"bzpopmin",
      -3,
      "write blocking fast",
      {1, -2, 1},
      Role::kWrite,
      "key [key ...] timeout",
      "Pops the member with the lowest score, or waits for one.",
      CommandSpec::kBlocks | CommandSpec::kConsumes},
     RunWith<RunBZPop, ScoreEnd::kLowest>},
    {{"zadd", -4, "write denyoom fast", kOneKey, Role::kWrite,
      "key [NX|XX] [GT|LT] [CH] [INCR] score member [score member ...]", "Sets scores and counts the new members."},
     RunZAdd},
    {{"zcard", 2, "readonly fast", kOneKey, Role::kRead, "key", "Counts the members."},
     RunWith<RunMemberCount, KeyType::kSortedSet>},
    {{"zdiff",
      -3,
      "readonly movablekeys",
      {.counted_at = 1},
      Role::kRead,
      "numkeys key [key ...] [WITHSCORES]",
      "Returns the members that only the first key has."},
     RunWith<RunSortedSetAlgebra, SetOperation::kDifference, SetResult::kReturn>},
    {{"zdiffstore",
      -4,
      "write denyoom movablekeys",
      {1, 1, 1, 2},
      Role::kWrite,
      "destination numkeys key [key ...]",
      "Stores the members that only the first key has."},
     RunWith<RunSortedSetAlgebra, SetOperation::kDifference, SetResult::kStore>},
    {{"zincrby", 4, "write denyoom fast", kOneKey, Role::kWrite, "key increment member", "Adds to a score.",
      CommandSpec::kAddsEachTime},
     RunZIncrBy},
    {{"zinter",
      -3,
      "readonly movablekeys",
      {.counted_at = 1},
      Role::kRead,
      "numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX|COUNT] [WITHSCORES]",
      "Returns the members that all keys have."},
     RunWith<RunSortedSetAlgebra, SetOperation::kIntersection, SetResult::kReturn>},
    {{"zintercard",
      -3,
      "readonly movablekeys",
      {.counted_at = 1},
      Role::kRead,
      "numkeys key [key ...] [LIMIT limit]",
      "Counts the members that all keys have."},
     RunWith<RunSortedSetAlgebra, SetOperation::kIntersection, SetResult::kCount>},
    {{"zinterstore",
      -4,
      "write denyoom movablekeys",
      {1, 1, 1, 2},
      Role::kWrite,
      "destination numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX|COUNT]",
      "Stores the members that all keys have."},
     RunWith<RunSortedSetAlgebra, SetOperation::kIntersection, SetResult::kStore>},
    {{"zmpop",
      -4,
      "write movablekeys",
      {.counted_at = 1},
      Role::kWrite,
      "numkeys key [key ...] MIN|MAX [COUNT count]",
      "Pops members from the first key that exists.",
      CommandSpec::kConsumes},
     RunZMPop},
    {{"zmscore", -3, "readonly fast", kOneKey, Role::kRead, "key member [member ...]", "Returns several scores."},
     RunWith<RunMemberValues, KeyType::kSortedSet>},
    {{"zpopmax", -2, "write fast", kOneKey, Role::kWrite, "key [count]", "Pops the members with the highest scores.",
      CommandSpec::kConsumes},
     RunWith<RunZPop, ScoreEnd::kHighest>},
    {{"zpopmin", -2, "write fast", kOneKey, Role::kWrite, "key [count]", "Pops the members with the lowest scores.",
      CommandSpec::kConsumes},
     RunWith<RunZPop, ScoreEnd::kLowest>},
    {{"zrandmember", -2, "readonly", kOneKey, Role::kRead, "key [count [WITHSCORES]]", "Returns random members."},
     RunWith<RunRandomMembers, KeyType::kSortedSet>},
    {{"zrank", -3, "readonly fast", kOneKey, Role::kRead, "key member [WITHSCORE]",
      "Returns a rank, counted from the lowest score.", CommandSpec::kSharesRead},
     RunWith<RunZRank, ScoreEnd::kLowest>},
    {{"zrem", -3, "write fast", kOneKey, Role::kWrite, "key member [member ...]", "Removes members.",
      CommandSpec::kConsumes},
     RunWith<RunMemberRemoval, KeyType::kSortedSet>},
    {{"zrevrank", -3, "readonly fast", kOneKey, Role::kRead, "key member [WITHSCORE]",
      "Returns a rank, counted from the highest score.", CommandSpec::kSharesRead},
     RunWith<RunZRank, ScoreEnd::kHighest>},
    {{"zscan", -3, "readonly", kOneKey, Role::kRead, "key cursor [MATCH pattern] [COUNT count] [NOSCORES]",
      "Returns a page of members with their scores."},
     RunWith<RunMemberScan, KeyType::kSortedSet>},
    {{"zscore", 3, "readonly fast", kOneKey, Role::kRead, "key member", "Returns a score.", CommandSpec::kSharesRead},
     RunWith<RunMemberValue, KeyType::kSortedSet>},
    {{"zunion",
      -3,
      "readonly movablekeys",
      {.counted_at = 1},
      Role::kRead,
      "numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX|COUNT] [WITHSCORES]",
      "Returns the members that any key has."},
     RunWith<RunSortedSetAlgebra, SetOperation::kUnion, SetResult::kReturn>},
    {{"zunionstore",
      -4,
      "write denyoom movablekeys",
      {1, 1, 1, 2},
      Role::kWrite,
      "destination numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX|COUNT]",
      "Stores the members that any key has."},
     RunWith<RunSortedSetAlgebra, SetOperation::kUnion, SetResult::kStore>},
};

}  // namespace

std::span<const CommandRow> SortedSetRows() { return kSortedSetRows; }

}  // namespace henge
