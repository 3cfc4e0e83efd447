// The commands on hashes, except those for fields that expire.
#include <cmath>

#include "redis/command_table.h"
#include "redis/member_access.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

std::optional<std::string_view> FieldNamedAt(CommandCall& call, size_t at) {
  const Element* field = call.keys.Members(call.key()).Find(call.words[at]);
  return field != nullptr ? std::optional(field->value()) : std::nullopt;
}

void SetFieldNamedAt(CommandCall& call, size_t at, std::string_view value) {
  call.keys.SetMember(call.key(), KeyType::kHash, call.words[at], value, Keyspace::Winner::kNewest);
}

// Sets the fields that the command lists. Returns how many are new, or nullopt after an error reply.
std::optional<int64_t> SetFields(CommandCall& call) {
  if (call.words.size() % 2 != 0) {
    call.reply.Error(WrongArity(call.spec.name));
    return std::nullopt;
  }
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kHash);
  if (!exists) return std::nullopt;
  int64_t created = 0;
  for (size_t at = 2; at < call.words.size() && call.Spend(kStepsOfMemberWrite); at += 2) {
    if (!FieldNamedAt(call, at)) ++created;
    SetFieldNamedAt(call, at, call.words[at + 1]);
  }
  call.NotifyWrite(*exists, 'h', "hset");
  return created;
}

void RunHSet(CommandCall& call) {
  if (const std::optional<int64_t> created = SetFields(call)) call.reply.Integer(*created);
}

void RunHMSet(CommandCall& call) {
  if (SetFields(call)) call.reply.Ok();
}

void RunHSetNx(CommandCall& call) {
  if (!call.FindToWrite(call.key(), KeyType::kHash)) return;
  FieldNamedAt(call, 2) ? call.reply.Integer(0) : RunHSet(call);
}

void RunHExists(CommandCall& call) {
  if (call.FindToRead(call.key(), KeyType::kHash)) call.reply.Integer(FieldNamedAt(call, 2).has_value());
}

void RunHStrLen(CommandCall& call) {
  if (call.FindToRead(call.key(), KeyType::kHash)) call.reply.Integer(std::ssize(FieldNamedAt(call, 2).value_or("")));
}

void RunAllFields(CommandCall& call, MemberReply shape) {
  const MemberIndex* hash = MembersToRead(call, call.key(), KeyType::kHash);
  if (hash != nullptr) ReplyWithMembers(call, AllMembersInOrder(call, *hash), shape);
}

void RunHIncrBy(CommandCall& call) {
  const std::optional<int64_t> delta = call.Integer(3);
  const std::optional<bool> exists = delta ? call.FindToWrite(call.key(), KeyType::kHash) : std::nullopt;
  if (!exists) return;
  const std::optional<int64_t> old = ParseRedisInteger(FieldNamedAt(call, 2).value_or("0"));
  if (!old) return call.reply.Error("ERR hash value is not an integer");
  const std::optional<int64_t> sum = IntegerSum(call, *old, *delta);
  if (!sum) return;
  call.keys.AddToMember(call.key(), KeyType::kHash, call.words[2], *delta);
  call.NotifyWrite(*exists, 'h', "hincrby");
  call.reply.Integer(*sum);
}

void RunHIncrByFloat(CommandCall& call) {
  const std::optional<long double> delta = ParseRedisFloat(call.words[3]);
  if (!delta) return call.reply.Error(kNotAFloat);
  if (std::isinf(*delta)) return call.reply.Error("ERR value is NaN or Infinity");
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kHash);
  if (!exists) return;
  const std::optional<long double> old = ParseRedisFloat(FieldNamedAt(call, 2).value_or("0"));
  if (!old) return call.reply.Error("ERR hash value is not a float");
  const std::optional<std::string> sum = FloatSum(call, *old, *delta);
  if (!sum) return;
  call.reply.Bulk(*sum);
  const Element* const field = call.keys.Members(call.key()).Find(call.words[2]);
  const int64_t expires_at_ms = field == nullptr ? 0 : field->expires_at_ms();
  if (!call.keys.AddUpTo(call.key(), KeyType::kHash, call.words[2], *sum)) SetFieldNamedAt(call, 2, *sum);
  if (expires_at_ms != 0) call.keys.SetFieldExpiry(call.key(), call.words[2], expires_at_ms);
  call.NotifyWrite(*exists, 'h', "hincrbyfloat");
}

constexpr CommandRow kHashRows[] = {
    {{"hdel", -3, "write fast", kOneKey, Role::kWrite, "key field [field ...]", "Deletes fields."},
     RunWith<RunMemberRemoval, KeyType::kHash>},
    {{"hexists", 3, "readonly fast", kOneKey, Role::kRead, "key field", "Says whether a field exists."}, RunHExists},
    {{"hget", 3, "readonly fast", kOneKey, Role::kRead, "key field", "Returns the value of a field.",
      CommandSpec::kSharesRead},
     RunWith<RunMemberValue, KeyType::kHash>},
    {{"hgetall", 2, "readonly", kOneKey, Role::kRead, "key", "Returns all fields with their values.",
      CommandSpec::kSharesRead},
     RunWith<RunAllFields, MemberReply::kMap>},
    {{"hincrby", 4, "write denyoom fast", kOneKey, Role::kWrite, "key field increment",
      "Adds to the integer in a field.", CommandSpec::kAddsEachTime},
     RunHIncrBy},
    {{"hincrbyfloat", 4, "write denyoom fast", kOneKey, Role::kWrite, "key field increment",
      "Adds to the decimal number in a field.", CommandSpec::kAddsEachTime},
     RunHIncrByFloat},
    {{"hkeys", 2, "readonly", kOneKey, Role::kRead, "key", "Returns the names of all fields."},
     RunWith<RunAllFields, MemberReply::kNames>},
    {{"hlen", 2, "readonly fast", kOneKey, Role::kRead, "key", "Counts the fields."},
     RunWith<RunMemberCount, KeyType::kHash>},
    {{"hmget", -3, "readonly fast", kOneKey, Role::kRead, "key field [field ...]",
      "Returns the values of several fields.", CommandSpec::kSharesRead},
     RunWith<RunMemberValues, KeyType::kHash>},
    {{"hmset", -4, "write denyoom fast", kOneKey, Role::kWrite, "key field value [field value ...]", "Sets fields."},
     RunHMSet},
    {{"hrandfield", -2, "readonly", kOneKey, Role::kRead, "key [count [WITHVALUES]]", "Returns random fields."},
     RunWith<RunRandomMembers, KeyType::kHash>},
    {{"hscan", -3, "readonly", kOneKey, Role::kRead, "key cursor [MATCH pattern] [COUNT count] [NOVALUES]",
      "Returns a page of fields with their values."},
     RunWith<RunMemberScan, KeyType::kHash>},
    {{"hset", -4, "write denyoom fast", kOneKey, Role::kWrite, "key field value [field value ...]",
      "Sets fields and counts the new ones."},
     RunHSet},
    {{"hsetnx", 4, "write denyoom fast", kOneKey, Role::kWrite, "key field value", "Sets a field if it is absent."},
     RunHSetNx},
    {{"hstrlen", 3, "readonly fast", kOneKey, Role::kRead, "key field", "Returns the length of a field's value."},
     RunHStrLen},
    {{"hvals", 2, "readonly", kOneKey, Role::kRead, "key", "Returns the values of all fields."},
     RunWith<RunAllFields, MemberReply::kValues>},
};

}  // namespace

std::span<const CommandRow> HashRows() { return kHashRows; }

}  // namespace henge
