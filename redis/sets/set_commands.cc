// The commands on sets. A set's member has an empty value.
#include <cstdint>
#include <optional>
#include <string_view>

#include "redis/command_table.h"
#include "redis/member_access.h"
#include "redis/pop_arguments.h"
#include "redis/sets/set_algebra.h"

namespace henge {
namespace {

// Adds the words from `first` on as members, and publishes the events. Returns how many were new.
int64_t AddWordsToSet(CommandCall& call, std::string_view key, size_t first) {
  if (call.keys.TypeOf(key) == KeyType::kNone) call.Notify('n', "new", key);
  int64_t added = 0;
  for (size_t at = first; at < call.words.size() && call.Spend(kStepsOfMemberWrite); ++at) {
    const bool is_new = call.keys.Members(key).Find(call.words[at]) == nullptr;
    if (!is_new && !call.keys.others_write()) continue;
    call.keys.SetMember(key, KeyType::kSet, call.words[at], "", Keyspace::Winner::kNewest);
    if (is_new) ++added;
  }
  if (added > 0) call.Notify('s', "sadd", key);
  return added;
}

void RunSAdd(CommandCall& call) {
  if (call.FindToWrite(call.key(), KeyType::kSet)) call.reply.Integer(AddWordsToSet(call, call.key(), 2));
}

void RunSMembers(CommandCall& call) {
  const MemberIndex* set = MembersToRead(call, call.key(), KeyType::kSet);
  if (set != nullptr) ReplyWithMembers(call, AllMembersInOrder(call, *set), MemberReply::kSet);
}

void RunSMove(CommandCall& call) {
  const std::string_view destination = call.words[2];
  call.keys.TypeOf(destination);  // Touch the destination early, so that both keys are loaded together.
  const MemberIndex* source = MembersToWrite(call, call.key(), KeyType::kSet);
  if (source == nullptr || (!source->empty() && !call.FindToWrite(destination, KeyType::kSet))) return;
  const Element* member = source->Find(call.words[3]);
  call.reply.Integer(member != nullptr);
  if (member == nullptr || destination == call.key()) return;
  RemoveMembers(call, call.key(), {member}, "srem");
  AddWordsToSet(call, destination, 3);
}

void RunSPop(CommandCall& call) {
  if (call.words.size() > 3) return call.reply.Error(kSyntaxError);
  const bool counted = call.words.size() == 3;
  const std::optional<int64_t> count = counted ? ReadCount(call, 2, 0, kNotPositive) : 1;
  const MemberIndex* set = count ? MembersToWrite(call, call.key(), KeyType::kSet) : nullptr;
  if (set == nullptr) return;
  const ElementList members = SampleMembers(call, *set, *count);
  RemoveMembers(call, call.key(), members, "spop");
  if (counted) return ReplyWithMembers(call, members, MemberReply::kSet);
  members.empty() ? call.reply.Null() : call.reply.Bulk(members.front()->name());
}

constexpr CommandRow kSetRows[] = {
    {{"sadd", -3, "write denyoom fast", kOneKey, Role::kWrite, "key member [member ...]",
      "Adds members and counts the new ones."},
     RunSAdd},
    {{"scard", 2, "readonly fast", kOneKey, Role::kRead, "key", "Counts the members."},
     RunWith<RunMemberCount, KeyType::kSet>},
    {{"sdiff", -2, "readonly", kOnlyKeys, Role::kRead, "key [key ...]",
      "Returns the members that only the first set has."},
     RunWith<RunSetAlgebra, SetOperation::kDifference, SetResult::kReturn>},
    {{"sdiffstore", -3, "write denyoom", kOnlyKeys, Role::kWrite, "destination key [key ...]",
      "Stores the members that only the first set has."},
     RunWith<RunSetAlgebra, SetOperation::kDifference, SetResult::kStore>},
    {{"sinter", -2, "readonly", kOnlyKeys, Role::kRead, "key [key ...]", "Returns the members that all sets have."},
     RunWith<RunSetAlgebra, SetOperation::kIntersection, SetResult::kReturn>},
    {{"sintercard",
      -3,
      "readonly movablekeys",
      {.counted_at = 1},
      Role::kRead,
      "numkeys key [key ...] [LIMIT limit]",
      "Counts the members that all sets have."},
     RunWith<RunSetAlgebra, SetOperation::kIntersection, SetResult::kCount>},
    {{"sinterstore", -3, "write denyoom", kOnlyKeys, Role::kWrite, "destination key [key ...]",
      "Stores the members that all sets have."},
     RunWith<RunSetAlgebra, SetOperation::kIntersection, SetResult::kStore>},
    {{"sismember", 3, "readonly fast", kOneKey, Role::kRead, "key member", "Says whether a member exists.",
      CommandSpec::kSharesRead},
     RunWith<RunMemberValue, KeyType::kSet>},
    {{"smembers", 2, "readonly", kOneKey, Role::kRead, "key", "Returns all members.", CommandSpec::kSharesRead},
     RunSMembers},
    {{"smismember", -3, "readonly fast", kOneKey, Role::kRead, "key member [member ...]",
      "Says of each member whether it exists."},
     RunWith<RunMemberValues, KeyType::kSet>},
    {{"smove", 4, "write fast", kTwoKeys, Role::kWrite, "source destination member", "Moves a member to another set.",
      CommandSpec::kConsumes},
     RunSMove},
    {{"spop", -2, "write fast", kOneKey, Role::kWrite, "key [count]", "Removes random members and returns them.",
      CommandSpec::kConsumes},
     RunSPop},
    {{"srandmember", -2, "readonly", kOneKey, Role::kRead, "key [count]", "Returns random members."},
     RunWith<RunRandomMembers, KeyType::kSet>},
    {{"srem", -3, "write fast", kOneKey, Role::kWrite, "key member [member ...]", "Removes members.",
      CommandSpec::kConsumes},
     RunWith<RunMemberRemoval, KeyType::kSet>},
    {{"sscan", -3, "readonly", kOneKey, Role::kRead, "key cursor [MATCH pattern] [COUNT count]",
      "Returns a page of members."},
     RunWith<RunMemberScan, KeyType::kSet>},
    {{"sunion", -2, "readonly", kOnlyKeys, Role::kRead, "key [key ...]", "Returns the members that any set has."},
     RunWith<RunSetAlgebra, SetOperation::kUnion, SetResult::kReturn>},
    {{"sunionstore", -3, "write denyoom", kOnlyKeys, Role::kWrite, "destination key [key ...]",
      "Stores the members that any set has."},
     RunWith<RunSetAlgebra, SetOperation::kUnion, SetResult::kStore>},
};

}  // namespace

std::span<const CommandRow> SetRows() { return kSetRows; }

}  // namespace henge
