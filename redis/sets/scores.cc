#include "redis/sets/scores.h"

#include <charconv>
#include <cmath>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "redis/member_access.h"
#include "redis/model/types/double_text.h"

namespace henge {
namespace {

// Below this magnitude, doubles add integers exactly.
constexpr double kExactScores = 0x1p53;

bool IsExactInteger(double score) { return std::abs(score) < kExactScores && score == std::trunc(score); }

void WriteScore(CommandCall& call, const ScoredName& given, const Element* old, double score,
                const ScoreOptions& options) {
  if (options.increment && IsExactInteger(given.score) && IsExactInteger(score) &&
      (old == nullptr || (IsExactInteger(old->score()) && ParseRedisInteger(old->value())))) {
    call.keys.AddToMember(call.key(), KeyType::kSortedSet, given.name, static_cast<int64_t>(given.score));
    return;
  }
  const std::string stored = StoredScore(score);
  if (options.increment && call.keys.AddUpTo(call.key(), KeyType::kSortedSet, given.name, stored)) return;
  Keyspace::Winner winner = Keyspace::Winner::kNewest;
  if (options.only_new) winner = Keyspace::Winner::kFirst;
  if (options.only_greater) winner = Keyspace::Winner::kHighest;
  if (options.only_less) winner = Keyspace::Winner::kLowest;
  call.keys.SetMember(call.key(), KeyType::kSortedSet, given.name, stored, winner);
}

}  // namespace

std::string StoredScore(double score) {
  if (IsExactInteger(score)) return absl::StrCat(static_cast<int64_t>(score));
  char digits[32];
  return {digits, std::to_chars(digits, std::end(digits), score).ptr};
}

std::optional<double> ReadDouble(CommandCall& call, size_t at, std::string_view error) {
  const std::optional<double> number = ParseRedisDouble(call.words[at]);
  call.Spend(StepsToRead(call.words[at].size()));
  if (!number) call.reply.Error(error);
  return number;
}

bool ScoreOptions::TakeBasic(std::string_view word) {
  return TakeFlag(word, "nx", &only_new) || TakeFlag(word, "xx", &only_existing) ||
         TakeFlag(word, "ch", &count_changes);
}

bool ScoreOptions::Take(std::string_view word) {
  return TakeBasic(word) || TakeFlag(word, "gt", &only_greater) || TakeFlag(word, "lt", &only_less) ||
         TakeFlag(word, "incr", &increment);
}

void AddScores(CommandCall& call, std::span<const ScoredName> members, const ScoreOptions& options) {
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kSortedSet);
  if (!exists || !call.Spend(kStepsOfMemberWrite * members.size())) return;
  int64_t added = 0;
  int64_t written = 0;
  std::optional<double> accepted;
  for (const ScoredName& member : members) {
    if (call.keys.aborted()) return;
    const Element* old = call.keys.Members(call.key()).Find(member.name);
    if (old != nullptr ? options.only_new : options.only_existing) continue;
    // A new member gets NaN as its old score. No comparison with NaN is true, so neither GT nor LT skips it.
    const double before = old != nullptr ? old->score() : NAN;
    const double score = old != nullptr && options.increment ? before + member.score : member.score;
    if (std::isnan(score)) return call.reply.Error("ERR resulting score is not a number (NaN)");
    if ((options.only_greater && score <= before) || (options.only_less && score >= before)) continue;
    accepted = score;
    if (score != before || (!options.increment && call.keys.others_write()))
      WriteScore(call, member, old, score, options);
    if (score == before) continue;
    ++written;
    if (old == nullptr) ++added;
  }
  if (written > 0) call.NotifyWrite(*exists, 'z', options.increment ? "zincr" : "zadd");
  if (!options.increment) return call.reply.Integer(options.count_changes ? written : added);
  accepted ? call.reply.Double(FormatRedisDouble(*accepted)) : call.reply.Null();
}

bool ClearDestination(CommandCall& call, std::string_view key, size_t members) {
  if (call.keys.aborted()) return false;
  call.reply.Integer(static_cast<int64_t>(members));
  if (call.keys.TypeOf(key) != KeyType::kNone) {
    members > 0 ? call.keys.Delete(key) : call.Remove(key);
  } else {
    call.keys.DeleteUnseen(key);
    if (members > 0) call.Notify('n', "new", key);
  }
  return members > 0;
}

void StoreMembers(CommandCall& call, std::string_view key, KeyType type, std::span<const ScoredName> members,
                  std::string_view event) {
  if (!call.Spend(kStepsOfMemberWrite * members.size()) || !ClearDestination(call, key, members.size())) return;
  for (const auto& [score, name] : members) {
    if (!call.Spend(StepsToCopy(name.size()))) return;
    call.keys.SetMember(key, type, name, type == KeyType::kSet ? "" : StoredScore(score), Keyspace::Winner::kNewest);
  }
  call.Notify(EventClassOfMembers(type), event, key);
}

}  // namespace henge
