// Hashes.
#include <algorithm>
#include <cmath>
#include <utility>

#include "commands/command_table.h"
#include "commands/name_scan.h"
#include "commands/value_rules.h"
#include "core/base/text.h"

namespace henge {
namespace {

bool MayReadHash(CommandCall& call) { return call.FindToRead(call.key(), KeyType::kHash).has_value(); }

std::optional<std::string_view> FieldNamedAt(CommandCall& call, size_t at) {
  return call.keys.Field(call.key(), call.words[at]);
}

std::optional<Keyspace::FieldList> ReadAllFields(CommandCall& call) {
  if (!MayReadHash(call) || !call.Spend(kStepsOfElement * call.keys.FieldCount(call.key()))) return std::nullopt;
  return call.keys.Fields(call.key());
}

// Returns the number of new fields.
std::optional<int64_t> SetFields(CommandCall& call) {
  if (call.words.size() % 2 != 0) {
    call.reply.Error(WrongArity(call.spec.name));
    return std::nullopt;
  }
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kHash);
  if (!exists) return std::nullopt;
  int64_t created = 0;
  for (size_t at = 2; at < call.words.size() && !call.keys.aborted(); at += 2) {
    if (!FieldNamedAt(call, at)) ++created;
    call.keys.SetField(call.key(), call.words[at], call.words[at + 1]);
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

void ReplyWithNamedFields(CommandCall& call) {
  for (size_t at = 2; at < call.words.size() && call.Spend(1); ++at) {
    const std::optional<std::string_view> value = FieldNamedAt(call, at);
    value ? call.reply.Bulk(*value) : call.reply.Null();
  }
}

void RunHGet(CommandCall& call) {
  if (MayReadHash(call)) ReplyWithNamedFields(call);
}

void RunHMGet(CommandCall& call) {
  if (!MayReadHash(call)) return;
  call.reply.Array(call.words.size() - 2);
  ReplyWithNamedFields(call);
}

void RunHExists(CommandCall& call) {
  if (MayReadHash(call)) call.reply.Integer(FieldNamedAt(call, 2).has_value());
}

void RunHStrLen(CommandCall& call) {
  if (MayReadHash(call)) call.reply.Integer(std::ssize(FieldNamedAt(call, 2).value_or("")));
}

void RunHLen(CommandCall& call) {
  if (MayReadHash(call)) call.reply.Integer(static_cast<int64_t>(call.keys.FieldCount(call.key())));
}

void ReplyWithAllFields(CommandCall& call, bool names, bool values) {
  const std::optional<Keyspace::FieldList> fields = ReadAllFields(call);
  if (!fields) return;
  (names && values) ? call.reply.Map(fields->size()) : call.reply.Array(fields->size());
  for (const auto& [name, value] : *fields) {
    if (names) call.reply.Bulk(name);
    if (values) call.reply.Bulk(value);
  }
}

void RunHGetAll(CommandCall& call) { ReplyWithAllFields(call, /*names=*/true, /*values=*/true); }
void RunHKeys(CommandCall& call) { ReplyWithAllFields(call, /*names=*/true, /*values=*/false); }
void RunHVals(CommandCall& call) { ReplyWithAllFields(call, /*names=*/false, /*values=*/true); }

void RunHDel(CommandCall& call) {
  if (!call.FindToWrite(call.key(), KeyType::kHash)) return;
  int64_t deleted = 0;
  for (size_t at = 2; at < call.words.size(); ++at) {
    if (!FieldNamedAt(call, at)) continue;
    call.keys.DeleteField(call.key(), call.words[at]);
    ++deleted;
  }
  call.reply.Integer(deleted);
  if (deleted == 0) return;
  call.Notify('h', "hdel", call.key());
  if (call.keys.TypeOf(call.key()) == KeyType::kNone) call.Notify('g', "del", call.key());
}

void RunHIncrBy(CommandCall& call) {
  const std::optional<int64_t> delta = call.Integer(3);
  const std::optional<bool> exists = delta ? call.FindToWrite(call.key(), KeyType::kHash) : std::nullopt;
  if (!exists) return;
  const std::optional<int64_t> old = ParseRedisInteger(FieldNamedAt(call, 2).value_or("0"));
  if (!old) return call.reply.Error("ERR hash value is not an integer");
  const std::optional<int64_t> sum = IntegerSum(call, *old, *delta);
  if (!sum) return;
  call.keys.AddToField(call.key(), call.words[2], *delta);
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
  std::optional<std::string> sum = FloatSum(call, *old, *delta);
  if (!sum) return;
  call.reply.Bulk(*sum);
  call.keys.SetField(call.key(), call.words[2], std::move(*sum));
  call.NotifyWrite(*exists, 'h', "hincrbyfloat");
}

// A negative `count` allows repeats.
void ReplyWithRandomFields(CommandCall& call, Keyspace::FieldList fields, int64_t count, bool with_values) {
  const bool repeats = count < 0 && !fields.empty();
  const size_t wanted = repeats ? -count : std::min<size_t>(count, fields.size());
  const bool nested = with_values && call.reply.protocol() == RespVersion::kThree;
  call.reply.Array(with_values && !nested ? 2 * wanted : wanted);
  for (size_t i = 0; i < wanted && call.Spend(kStepsOfElement); ++i) {
    if (!repeats && wanted < fields.size()) std::swap(fields[i], fields[i + call.keys.Random() % (fields.size() - i)]);
    const auto& [name, value] = fields[repeats ? call.keys.Random() % fields.size() : i];
    if (nested) call.reply.Array(2);
    call.reply.Bulk(name);
    if (with_values) call.reply.Bulk(value);
  }
}

void RunHRandField(CommandCall& call) {
  const bool counted = call.words.size() > 2;
  const std::optional<int64_t> count = counted ? call.Integer(2, -INT64_MAX, INT64_MAX) : 1;
  if (!count) return;
  const bool with_values = call.words.size() == 4 && IsWord(call.words[3], "withvalues");
  if (call.words.size() > 3 && !with_values) return call.reply.Error(kSyntaxError);
  if (with_values && std::abs(*count) > INT64_MAX / 2) return call.reply.Error("ERR value is out of range");
  std::optional<Keyspace::FieldList> fields = ReadAllFields(call);
  if (!fields) return;
  if (counted) return ReplyWithRandomFields(call, std::move(*fields), *count, with_values);
  fields->empty() ? call.reply.Null() : call.reply.Bulk((*fields)[call.keys.Random() % fields->size()].first);
}

void RunHScan(CommandCall& call) {
  if (!ParseScanCursor(call.words[2])) return call.reply.Error("ERR invalid cursor");
  const std::optional<Keyspace::FieldList> fields = ReadAllFields(call);
  if (!fields) return;
  if (fields->empty()) return BeginScanReply(0, 0, call.reply);
  const absl::StatusOr<ScanArguments> scan = ParseScanArguments(call.words, 2);
  if (!scan.ok()) return call.reply.Error(StdText(scan.status().message()));
  std::vector<std::string_view> names;
  names.reserve(fields->size());
  for (const auto& field : *fields) names.push_back(field.first);
  const std::optional<NamePage> page = ScanNames(call, names, *scan);
  if (!page) return;
  BeginScanReply(page->cursor, 2 * page->matches.size(), call.reply);
  for (const size_t i : page->matches) {
    call.reply.Bulk(names[i]);
    call.reply.Bulk((*fields)[i].second);
  }
}

constexpr CommandRow kHashRows[] = {
    {{"hdel", -3, "write fast", kOneKey, Role::kWrite, "key field [field ...]", "Deletes fields."}, RunHDel},
    {{"hexists", 3, "readonly fast", kOneKey, Role::kRead, "key field", "Says whether a field exists."}, RunHExists},
    {{"hget", 3, "readonly fast", kOneKey, Role::kRead, "key field", "Returns the value of a field."}, RunHGet},
    {{"hgetall", 2, "readonly", kOneKey, Role::kRead, "key", "Returns all fields with their values."}, RunHGetAll},
    {{"hincrby", 4, "write denyoom fast", kOneKey, Role::kWrite, "key field increment",
      "Adds to the integer in a field."},
     RunHIncrBy},
    {{"hincrbyfloat", 4, "write denyoom fast", kOneKey, Role::kWrite, "key field increment",
      "Adds to the decimal number in a field."},
     RunHIncrByFloat},
    {{"hkeys", 2, "readonly", kOneKey, Role::kRead, "key", "Returns the names of all fields."}, RunHKeys},
    {{"hlen", 2, "readonly fast", kOneKey, Role::kRead, "key", "Counts the fields."}, RunHLen},
    {{"hmget", -3, "readonly fast", kOneKey, Role::kRead, "key field [field ...]",
      "Returns the values of several fields."},
     RunHMGet},
    {{"hmset", -4, "write denyoom fast", kOneKey, Role::kWrite, "key field value [field value ...]", "Sets fields."},
     RunHMSet},
    {{"hrandfield", -2, "readonly", kOneKey, Role::kRead, "key [count [WITHVALUES]]", "Returns random fields."},
     RunHRandField},
    {{"hscan", -3, "readonly", kOneKey, Role::kRead, "key cursor [MATCH pattern] [COUNT count]",
      "Returns a page of fields with their values."},
     RunHScan},
    {{"hset", -4, "write denyoom fast", kOneKey, Role::kWrite, "key field value [field value ...]",
      "Sets fields and counts the new ones."},
     RunHSet},
    {{"hsetnx", 4, "write denyoom fast", kOneKey, Role::kWrite, "key field value", "Sets a field if it is absent."},
     RunHSetNx},
    {{"hstrlen", 3, "readonly fast", kOneKey, Role::kRead, "key field", "Returns the length of a field's value."},
     RunHStrLen},
    {{"hvals", 2, "readonly", kOneKey, Role::kRead, "key", "Returns the values of all fields."}, RunHVals},
};

}  // namespace

std::span<const CommandRow> HashRows() { return kHashRows; }

}  // namespace henge
