#include "redis/sets/set_algebra.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/text.h"
#include "redis/member_access.h"
#include "redis/model/types/double_text.h"
#include "redis/pop_arguments.h"
#include "redis/sets/scores.h"

namespace henge {
namespace {

double ZeroIfNan(double score) { return std::isnan(score) ? 0 : score; }

// Runs one union, intersection or difference. A method that returns false has written the error reply.
class SetCombination {
 public:
  SetCombination(CommandCall& call, KeyType type, SetOperation operation, SetResult result)
      : call_(call), type_(type), operation_(operation), result_(result) {}

  bool FindInputs(size_t first, size_t count) {
    for (size_t at = first; at < first + count; ++at) {
      const std::string_view key = call_.words[at];
      const MemberIndex* index =
          MembersToRead(call_, key, call_.keys.TypeOf(key) == KeyType::kSet ? KeyType::kSet : type_);
      if (index == nullptr) return false;
      inputs_.push_back({index});
    }
    return true;
  }

  bool ReadOptions(size_t at) {
    const bool weighs = operation_ != SetOperation::kDifference && result_ != SetResult::kCount;
    for (; at < call_.words.size(); ++at) {
      const std::string_view word = call_.words[at];
      const size_t left = call_.words.size() - at - 1;
      if (weighs && IsWord(word, "weights") && left >= inputs_.size()) {
        for (Input& input : inputs_) {
          const std::optional<double> weight = ReadDouble(call_, ++at, "ERR weight value is not a float");
          if (!weight) return false;
          input.weight = *weight;
        }
      } else if (weighs && IsWord(word, "aggregate") && left >= 1) {
        const std::string_view name = call_.words[++at];
        aggregate_ = IsWord(name, "min") ? Aggregate::kMin : IsWord(name, "max") ? Aggregate::kMax : Aggregate::kSum;
        counts_ = IsWord(name, "count");
        if (aggregate_ == Aggregate::kSum && !counts_ && !IsWord(name, "sum")) return call_.Refuse(kSyntaxError);
      } else if (result_ == SetResult::kCount && IsWord(word, "limit") && left >= 1) {
        const std::optional<int64_t> limit = ReadCount(call_, ++at, 0, "ERR LIMIT can't be negative");
        if (!limit) return false;
        limit_ = *limit == 0 ? SIZE_MAX : *limit;
      } else if (result_ != SetResult::kReturn || !TakeFlag(word, "withscores", &with_scores_)) {
        return call_.Refuse(kSyntaxError);
      }
    }
    return true;
  }

  void Run() {
    // Sort a union's inputs by size too: Redis adds scores in this order, and the order decides how a sum is rounded.
    if (operation_ != SetOperation::kDifference) {
      std::ranges::stable_sort(inputs_, {}, [](const Input& input) { return input.index->size(); });
    }
    operation_ == SetOperation::kUnion ? Unite() : FilterFirstInput();
    if (result_ == SetResult::kCount) return call_.reply.Integer(std::ssize(scored_));
    if (result_ == SetResult::kStore) return StoreMembers(call_, call_.key(), type_, scored_, call_.spec.name);
    if (type_ == KeyType::kSortedSet) return ReplyByScore();
    SortIfFewIntegers(&members_);
    ReplyWithMembers(call_, members_, MemberReply::kSet);
  }

 private:
  enum class Aggregate : uint8_t { kSum, kMin, kMax };
  struct Input {
    const MemberIndex* index = nullptr;
    double weight = 1;
  };

  double ScoreOf(const Input& input, const Element& member) const {
    return counts_ || member.type() == KeyType::kSet ? input.weight : input.weight * member.score();
  }

  double Combined(double so_far, double next) const {
    if (aggregate_ == Aggregate::kSum) return ZeroIfNan(so_far + next);
    return aggregate_ == Aggregate::kMin ? std::min(so_far, next) : std::max(so_far, next);
  }

  bool SpendOnSearch(const Element& member) {
    return call_.Spend(kStepsOfMemberSearch + StepsToCopy(2 * member.bytes()));
  }

  void Keep(const Element& member, double score) {
    members_.push_back(&member);
    scored_.push_back({score, member.name()});
    name_bytes_ += member.name().size();
  }

  void Unite() {
    absl::flat_hash_map<std::string_view, size_t> place_of_name;
    for (const Input& input : inputs_) {
      input.index->Walk(0, /*backwards=*/false, [&](const Element& member) {
        if (!SpendOnSearch(member)) return false;
        const double score = ZeroIfNan(ScoreOf(input, member));
        const size_t place = place_of_name.try_emplace(member.name(), scored_.size()).first->second;
        if (place == scored_.size()) {
          Keep(member, score);
        } else {
          scored_[place].score = Combined(scored_[place].score, score);
        }
        return true;
      });
    }
  }

  // Keeps each member of the first input that all other inputs have (intersection), or that none has (difference).
  void FilterFirstInput() {
    HENGE_CHECK(!inputs_.empty());
    inputs_[0].index->Walk(0, /*backwards=*/false, [this](const Element& member) {
      if (!call_.Spend(kStepsOfElement)) return false;
      double score = ZeroIfNan(ScoreOf(inputs_[0], member));
      for (size_t i = 1; i < inputs_.size(); ++i) {
        if (!SpendOnSearch(member)) return false;
        const Element* other = inputs_[i].index->Find(member.name());
        if ((other != nullptr) != (operation_ == SetOperation::kIntersection)) return true;
        if (other != nullptr) score = Combined(score, ScoreOf(inputs_[i], *other));
      }
      Keep(member, score);
      return scored_.size() < limit_;
    });
  }

  void ReplyByScore() {
    if (!call_.Spend(StepsToSort(scored_.size(), name_bytes_))) return;
    std::ranges::sort(scored_, {}, [](const ScoredName& member) { return std::tie(member.score, member.name); });
    const bool nested = with_scores_ && call_.reply.protocol() == RespVersion::kThree;
    call_.reply.Array(scored_.size() * (with_scores_ && !nested ? 2 : 1));
    for (const auto& [score, name] : scored_) {
      if (!call_.Spend(kStepsOfElement)) return;
      if (nested) call_.reply.Array(2);
      call_.reply.Bulk(name);
      if (with_scores_) call_.reply.Double(FormatRedisDouble(score));
    }
  }

  CommandCall& call_;
  KeyType type_;
  SetOperation operation_;
  SetResult result_;
  std::vector<Input> inputs_;
  Aggregate aggregate_ = Aggregate::kSum;
  bool counts_ = false;  // AGGREGATE COUNT: each score counts as 1.
  bool with_scores_ = false;
  size_t limit_ = SIZE_MAX;

  // The result: `members_` as found in the inputs, and `scored_` with the combined scores, in the same order.
  ElementList members_;
  std::vector<ScoredName> scored_;
  size_t name_bytes_ = 0;
};

}  // namespace

void RunSetAlgebra(CommandCall& call, SetOperation operation, SetResult result) {
  const size_t first = result == SetResult::kReturn ? 1 : 2;
  const auto left = static_cast<int64_t>(call.words.size() - first);
  const std::optional<int64_t> count =
      result == SetResult::kCount ? ReadCount(call, 1, 1, "ERR numkeys should be greater than 0") : left;
  if (!count) return;
  if (*count > left) return call.reply.Error("ERR Number of keys can't be greater than number of args");
  SetCombination combination(call, KeyType::kSet, operation, result);
  if (combination.ReadOptions(first + *count) && combination.FindInputs(first, *count)) combination.Run();
}

void RunSortedSetAlgebra(CommandCall& call, SetOperation operation, SetResult result) {
  const int64_t first = result == SetResult::kStore ? 3 : 2;
  const std::optional<int64_t> count = call.Integer(first - 1);
  if (!count) return;
  if (*count < 1) {
    return call.reply.Error(
        absl::StrCat("ERR at least 1 input key is needed for '", AbslText(call.spec.name), "' command"));
  }
  if (*count > std::ssize(call.words) - first) return call.reply.Error(kSyntaxError);
  SetCombination combination(call, KeyType::kSortedSet, operation, result);
  if (combination.FindInputs(first, *count) && combination.ReadOptions(first + *count)) combination.Run();
}

}  // namespace henge
