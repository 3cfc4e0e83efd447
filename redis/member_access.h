// What the commands of hashes, sets and sorted sets share: they find, list, sample, scan and remove members alike.
//
// Each function counts its work. One that fails has replied or aborted; a list is empty after an abort.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "redis/command_call.h"
#include "redis/pop_arguments.h"

namespace henge {

using ElementList = std::vector<const Element*>;

// The steps of finding a member by its name or its rank.
inline constexpr size_t kStepsOfMemberSearch = 60;
// `bytes` are those of all texts that are compared.
constexpr size_t StepsToSort(size_t count, size_t bytes) {
  return (3 * count + StepsToCopy(bytes)) * std::bit_width(count);
}

// The class of its events in notify-keyspace-events.
constexpr char EventClassOfMembers(KeyType type) {
  return type == KeyType::kHash ? 'h' : type == KeyType::kSet ? 's' : 'z';
}

// Empty if the key is absent; null if it has another type.
const MemberIndex* MembersToRead(CommandCall& call, std::string_view key, KeyType type);
const MemberIndex* MembersToWrite(CommandCall& call, std::string_view key, KeyType type);

// At most `count` of the ranks, after `offset`. Both count from the end if `backwards`.
RankSpan LimitRanks(RankSpan ranks, uint64_t offset, uint64_t count, bool backwards);

ElementList MembersByRank(CommandCall& call, const MemberIndex& index, RankSpan ranks, bool backwards = false);
// In the order that clients see: a hash by creation, a sorted set by score, a small set of integers ascending.
ElementList AllMembersInOrder(CommandCall& call, const MemberIndex& index);
// Leaves the members of any other set as they are.
void SortIfFewIntegers(ElementList* members);
// At most `count` different ones. Each choice is equally likely.
ElementList SampleMembers(CommandCall& call, const MemberIndex& index, uint64_t count);

enum class MemberReply : uint8_t {
  kNames,
  kSet,
  kValues,
  kMap,
  kFlatPairs,
  kNestedPairs,
  kPairs,  // flat in RESP2, nested in RESP3
};
void ReplyWithMembers(CommandCall& call, const ElementList& members, MemberReply shape);

// With `event`, unless there are none.
void RemoveMembers(CommandCall& call, std::string_view key, const ElementList& members, std::string_view event);

// Whole commands, such as HLEN, HDEL, HGET, HMGET, HRANDFIELD and HSCAN. For a set the "value" is 1 or 0.
void RunMemberCount(CommandCall& call, KeyType type);
void RunMemberRemoval(CommandCall& call, KeyType type);
void RunMemberValue(CommandCall& call, KeyType type);
void RunMemberValues(CommandCall& call, KeyType type);
void RunRandomMembers(CommandCall& call, KeyType type);
void RunMemberScan(CommandCall& call, KeyType type);

// Makes a row's handler of a function with further arguments.
template <auto Function, auto... Arguments>
void RunWith(CommandCall& call) {
  Function(call, Arguments...);
}

}  // namespace henge
