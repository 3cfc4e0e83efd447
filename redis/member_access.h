// Helpers that the commands of hashes, sets and sorted sets share to find, list, sample, scan and remove members.
//
// Each function charges the command's work budget. A function that fails has written an error reply or aborted the
// command. Once the command is aborted, a returned list is empty.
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

// The cost in work steps of finding a member by its name or its rank.
inline constexpr size_t kStepsOfMemberSearch = 60;
// Returns the cost of sorting `count` items. `bytes` is the total size of the texts that are compared.
constexpr size_t StepsToSort(size_t count, size_t bytes) {
  return (3 * count + StepsToCopy(bytes)) * std::bit_width(count);
}

// Returns the letter of the type's event class in notify-keyspace-events.
constexpr char EventClassOfMembers(KeyType type) {
  return type == KeyType::kHash ? 'h' : type == KeyType::kSet ? 's' : 'z';
}

// Return the key's members, which are none if the key is absent. Return null after WRONGTYPE if it has another type.
const MemberIndex* MembersToRead(CommandCall& call, std::string_view key, KeyType type);
const MemberIndex* MembersToWrite(CommandCall& call, std::string_view key, KeyType type);

// Skips `offset` ranks, and returns at most `count` of the rest. Both count from the end if `backwards`.
RankSpan LimitRanks(RankSpan ranks, uint64_t offset, uint64_t count, bool backwards);

ElementList MembersByRank(CommandCall& call, const MemberIndex& index, RankSpan ranks, bool backwards = false);
// Returns all members in the order that clients see: a hash by creation, a sorted set by score, and a small set of
// integers ascending.
ElementList AllMembersInOrder(CommandCall& call, const MemberIndex& index);
// Sorts the members of a small set of integers by value, as Redis does. Leaves any other set as it is.
void SortIfFewIntegers(ElementList* members);
// Returns up to `count` distinct random members. Each choice is equally likely.
ElementList SampleMembers(CommandCall& call, const MemberIndex& index, uint64_t count);

enum class MemberReply : uint8_t {
  kNames,
  kSet,
  kValues,
  kMap,
  kFlatPairs,
  kNestedPairs,
  kPairs,  // Flat pairs in RESP2, and nested pairs in RESP3.
};
void ReplyWithMembers(CommandCall& call, const ElementList& members, MemberReply shape);

// Removes the members from the key and publishes `event`. Does nothing if `members` is empty.
void RemoveMembers(CommandCall& call, std::string_view key, const ElementList& members, std::string_view event);

// These run whole commands, such as HLEN, HDEL, HGET, HMGET, HRANDFIELD and HSCAN. For a set, a member's "value" is 1
// if it exists and 0 if not.
void RunMemberCount(CommandCall& call, KeyType type);
void RunMemberRemoval(CommandCall& call, KeyType type);
void RunMemberValue(CommandCall& call, KeyType type);
void RunMemberValues(CommandCall& call, KeyType type);
void RunRandomMembers(CommandCall& call, KeyType type);
void RunMemberScan(CommandCall& call, KeyType type);

// Turns a function with further arguments into a handler for a CommandRow.
template <auto Function, auto... Arguments>
void RunWith(CommandCall& call) {
  Function(call, Arguments...);
}

}  // namespace henge
