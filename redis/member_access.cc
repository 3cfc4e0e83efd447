#include "redis/member_access.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "core/base/text.h"
#include "redis/glob.h"
#include "redis/model/types/double_text.h"
#include "redis/name_scan.h"

namespace henge {
namespace {

// The default of Redis's set-max-intset-entries.
constexpr size_t kSortedIntegersOfSet = 512;

// A scan's reply stays below this size, unless its first member alone is larger. Each member counts with its own size
// plus kScannedMemberBytes.
constexpr size_t kMemberScanBytesMax = size_t{2} << 20;
constexpr size_t kScannedMemberBytes = 16;

// Sorts the members by `number_of`, which is computed once per member, and then by name.
template <typename Number>
void SortMembersBy(Number (*number_of)(const Element&), ElementList* members) {
  std::vector<std::pair<Number, const Element*>> numbered;
  numbered.reserve(members->size());
  for (const Element* member : *members) numbered.emplace_back(number_of(*member), member);
  std::sort(numbered.begin(), numbered.end(), [](const auto& a, const auto& b) {
    return a.first != b.first ? a.first < b.first : a.second->name() < b.second->name();
  });
  for (size_t i = 0; i < numbered.size(); ++i) (*members)[i] = numbered[i].second;
}

void SortAsClientsSee(CommandCall& call, KeyType type, ElementList* members) {
  if (type == KeyType::kSet) return SortIfFewIntegers(members);
  size_t name_bytes = 0;
  for (const Element* member : *members) name_bytes += member->name().size();
  if (!call.Spend(StepsToSort(members->size(), name_bytes))) return members->clear();
  if (type == KeyType::kHash)
    return SortMembersBy<uint64_t>([](const Element& field) { return field.place(); }, members);
  SortMembersBy<double>([](const Element& member) { return member.score(); }, members);
}

void ReplyWithValueOf(const Element& member, ReplyWriter& reply) {
  member.type() == KeyType::kSortedSet ? reply.Double(FormatRedisDouble(member.score())) : reply.Bulk(member.value());
}

void ReplyWithNamedValues(CommandCall& call, const MemberIndex& index, KeyType type) {
  for (size_t at = 2; at < call.words.size() && call.Spend(kStepsOfMemberSearch); ++at) {
    const Element* member = index.Find(call.words[at]);
    if (type == KeyType::kSet) {
      call.reply.Integer(member != nullptr);
    } else {
      member != nullptr ? ReplyWithValueOf(*member, call.reply) : call.reply.Null();
    }
  }
}

void NotifyOfRemovedMembers(CommandCall& call, std::string_view key, KeyType type, std::string_view event) {
  call.Notify(EventClassOfMembers(type), event, key);
  if (call.keys.TypeOf(key) == KeyType::kNone) call.Notify('g', "del", key);
}

ElementList SampleWithRepeats(CommandCall& call, const MemberIndex& index, uint64_t count) {
  if (index.empty() || !call.SpendAtOnce(kStepsOfElement * std::min<uint64_t>(count, kStepsMax))) return {};
  ElementList members(count);
  for (const Element*& member : members) {
    if (!call.Spend(kStepsOfMemberSearch - kStepsOfElement)) return {};
    member = &index.At(call.keys.Random() % index.size());
  }
  return members;
}

size_t CountWithinScanPage(const ElementList& members) {
  size_t bytes = 0;
  for (size_t i = 0; i < members.size(); ++i) {
    bytes += members[i]->name().size() + members[i]->value().size() + kScannedMemberBytes;
    if (i > 0 && bytes > kMemberScanBytesMax) return i;
  }
  return members.size();
}

}  // namespace

const MemberIndex* MembersToRead(CommandCall& call, std::string_view key, KeyType type) {
  return call.FindToRead(key, type).has_value() ? &call.keys.Members(key) : nullptr;
}

const MemberIndex* MembersToWrite(CommandCall& call, std::string_view key, KeyType type) {
  return call.FindToWrite(key, type).has_value() ? &call.keys.Members(key) : nullptr;
}

RankSpan LimitRanks(RankSpan ranks, uint64_t offset, uint64_t count, bool backwards) {
  offset = std::min<uint64_t>(offset, ranks.size());
  count = std::min<uint64_t>(count, ranks.size() - offset);
  const size_t first = backwards ? ranks.end - offset - count : ranks.begin + offset;
  return {first, first + count};
}

ElementList MembersByRank(CommandCall& call, const MemberIndex& index, RankSpan ranks, bool backwards) {
  ElementList members;
  if (ranks.empty() || !call.Spend(kStepsOfElement * ranks.size())) return members;
  members.reserve(ranks.size());
  index.Walk(backwards ? ranks.end - 1 : ranks.begin, backwards, [&](const Element& member) {
    members.push_back(&member);
    return members.size() < ranks.size();
  });
  return members;
}

ElementList AllMembersInOrder(CommandCall& call, const MemberIndex& index) {
  ElementList members = MembersByRank(call, index, {0, index.size()});
  if (index.type() == KeyType::kHash || index.type() == KeyType::kSet) SortAsClientsSee(call, index.type(), &members);
  return members;
}

void SortIfFewIntegers(ElementList* members) {
  const auto is_integer = [](const Element* member) { return ParseRedisInteger(member->name()).has_value(); };
  if (members->size() > kSortedIntegersOfSet || !std::ranges::all_of(*members, is_integer)) return;
  SortMembersBy<int64_t>([](const Element& member) { return *ParseRedisInteger(member.name()); }, members);
}

// Runs the first `count` steps of a Fisher-Yates shuffle of the ranks, and stores only the ranks that have moved.
ElementList SampleMembers(CommandCall& call, const MemberIndex& index, uint64_t count) {
  if (count >= index.size()) return AllMembersInOrder(call, index);
  if (!call.Spend((kStepsOfMemberSearch + kStepsOfElement) * count)) return {};
  absl::flat_hash_map<size_t, size_t> moved_ranks;
  const auto rank_at = [&](size_t place) { return moved_ranks.contains(place) ? moved_ranks[place] : place; };
  ElementList members(count);
  for (size_t i = 0; i < count; ++i) {
    const size_t place = i + call.keys.Random() % (index.size() - i);
    members[i] = &index.At(rank_at(place));
    moved_ranks.insert_or_assign(place, rank_at(i));
  }
  return members;
}

void ReplyWithMembers(CommandCall& call, const ElementList& members, MemberReply shape) {
  using enum MemberReply;
  if (shape == kPairs) shape = call.reply.protocol() == RespVersion::kThree ? kNestedPairs : kFlatPairs;
  if (shape == kSet) {
    call.reply.Set(members.size());
  } else if (shape == kMap) {
    call.reply.Map(members.size());
  } else {
    call.reply.Array(members.size() * (shape == kFlatPairs ? 2 : 1));
  }
  for (const Element* member : members) {
    if (!call.Spend(kStepsOfElement)) return;
    if (shape == kNestedPairs) call.reply.Array(2);
    if (shape != kValues) call.reply.Bulk(member->name());
    if (shape != kNames && shape != kSet) ReplyWithValueOf(*member, call.reply);
  }
}

void RemoveMembers(CommandCall& call, std::string_view key, const ElementList& members, std::string_view event) {
  if (members.empty() || !call.Spend(kStepsOfMemberWrite * members.size())) return;
  for (const Element* member : members) {
    if (!call.Spend(StepsToCopy(member->bytes()))) return;
    call.keys.DeleteMember(key, member->name());
  }
  NotifyOfRemovedMembers(call, key, members.front()->type(), event);
}

void RunMemberCount(CommandCall& call, KeyType type) {
  if (const MemberIndex* index = MembersToRead(call, call.key(), type)) call.reply.Integer(std::ssize(*index));
}

void RunMemberRemoval(CommandCall& call, KeyType type) {
  if (!call.FindToWrite(call.key(), type)) return;
  int64_t removed = 0;
  for (size_t at = 2; at < call.words.size() && call.Spend(kStepsOfMemberWrite); ++at) {
    if (call.keys.Members(call.key()).Find(call.words[at]) == nullptr) {
      if (type == KeyType::kHash) call.keys.DeleteExpiredField(call.key(), call.words[at]);
      continue;
    }
    call.keys.DeleteMember(call.key(), call.words[at]);
    ++removed;
  }
  call.reply.Integer(removed);
  if (removed > 0) NotifyOfRemovedMembers(call, call.key(), type, call.spec.name);
}

void RunMemberValue(CommandCall& call, KeyType type) {
  if (const MemberIndex* index = MembersToRead(call, call.key(), type)) ReplyWithNamedValues(call, *index, type);
}

void RunMemberValues(CommandCall& call, KeyType type) {
  const MemberIndex* index = MembersToRead(call, call.key(), type);
  if (index == nullptr) return;
  call.reply.Array(call.words.size() - 2);
  ReplyWithNamedValues(call, *index, type);
}

void RunRandomMembers(CommandCall& call, KeyType type) {
  const bool counted = call.words.size() > 2;
  const bool with_values = call.words.size() > 3;
  if (with_values && type == KeyType::kSet) return call.reply.Error(kSyntaxError);
  const std::optional<int64_t> count = counted ? call.Integer(2, -INT64_MAX, INT64_MAX) : -1;
  if (!count) return;
  const std::string_view option = type == KeyType::kHash ? "withvalues" : "withscores";
  if (with_values && (call.words.size() > 4 || !IsWord(call.words[3], option))) return call.reply.Error(kSyntaxError);
  if (with_values && std::abs(*count) > INT64_MAX / 2) return call.reply.Error("ERR value is out of range");
  const MemberIndex* index = MembersToRead(call, call.key(), type);
  if (index == nullptr) return;
  const ElementList members =
      *count < 0 ? SampleWithRepeats(call, *index, -*count) : SampleMembers(call, *index, *count);
  if (counted) return ReplyWithMembers(call, members, with_values ? MemberReply::kPairs : MemberReply::kNames);
  members.empty() ? call.reply.Null() : call.reply.Bulk(members.front()->name());
}

void RunMemberScan(CommandCall& call, KeyType type) {
  if (!ParseScanCursor(call.words[2])) return call.reply.Error("ERR invalid cursor");
  const MemberIndex* index = MembersToRead(call, call.key(), type);
  if (index == nullptr) return;
  if (index->empty()) return BeginScanReply(0, 0, call.reply);
  const absl::StatusOr<ScanArguments> scan = ParseScanArguments(call.words, 2);
  if (!scan.ok()) return call.reply.Error(StdText(scan.status().message()));
  if (scan->no_values && type != KeyType::kHash)
    return call.reply.Error("ERR NOVALUES option can only be used in HSCAN");
  if (scan->no_scores && type != KeyType::kSortedSet) {
    return call.reply.Error("ERR NOSCORES option can only be used in ZSCAN");
  }
  const bool only_names = type == KeyType::kSet || scan->no_values || scan->no_scores;
  size_t count = index->size() <= std::max<size_t>(kNamesOfOnePage, scan->count) ? index->size() : scan->count;
  count = std::min(count, kMemberScanBytesMax / kScannedMemberBytes);
  if (!call.Spend(kStepsOfElement * count)) return;
  ElementList members;
  uint64_t cursor = index->Scan(scan->cursor, count, &members);
  if (const size_t fitting = CountWithinScanPage(members); fitting < members.size()) {
    count = fitting;
    members.clear();
    cursor = index->Scan(scan->cursor, count, &members);
  }
  Glob glob(scan->pattern);
  std::erase_if(members, [&](const Element* member) {
    const int64_t before = glob.steps();
    const bool matches = !call.keys.aborted() && glob.Matches(member->name());
    return !call.Spend(glob.steps() - before) || !matches;
  });
  if (glob.too_costly()) return call.keys.Abort(std::string(kGlobTooCostly));
  if (count == index->size()) SortAsClientsSee(call, type, &members);
  BeginScanReply(cursor, members.size() * (only_names ? 1 : 2), call.reply);
  for (const Element* member : members) {
    if (!call.Spend(kStepsOfElement)) return;
    call.reply.Bulk(member->name());
    if (only_names) continue;
    if (type == KeyType::kHash) call.reply.Bulk(member->value());
    if (type == KeyType::kSortedSet) call.reply.Bulk(FormatRedisDouble(member->score()));
  }
}

}  // namespace henge
