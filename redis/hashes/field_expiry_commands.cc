// The commands for hash fields that expire: HEXPIRE and its family as in Redis 7.4, and HSETEX, HGETEX and HGETDEL as
// in Valkey.
#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "redis/command_table.h"
#include "redis/member_access.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

// The latest expiry of a field, the same as in Redis.
constexpr int64_t kFieldExpiryMsMax = (int64_t{1} << 46) - 1;

// The integer codes that the replies give for each field.
constexpr int64_t kNoSuchField = -2;
constexpr int64_t kNoFieldExpiry = -1;
constexpr int64_t kConditionUnmet = 0;
constexpr int64_t kFieldChanged = 1;
constexpr int64_t kFieldDeleted = 2;

using Words = std::span<const std::string>;

const Element* FindField(CommandCall& call, std::string_view name) { return call.keys.Members(call.key()).Find(name); }

void NotifyOfFields(CommandCall& call, bool any, std::string_view event) {
  if (!any) return;
  call.Notify('h', event, call.key());
  if (call.keys.TypeOf(call.key()) == KeyType::kNone) call.Notify('g', "del", call.key());
}

// Parses "FIELDS count field ..." from word `at` to the end. Returns the fields, or none after an error reply.
Words ReadFieldList(CommandCall& call, size_t at, const char* bad_count) {
  const int64_t count = ParseRedisInteger(call.words[at + 1]).value_or(0);
  if (!IsWord(call.words[at], "fields")) {
    call.reply.Error("ERR Mandatory argument FIELDS is missing or not at the right position");
  } else if (count < 1) {
    call.reply.Error(bad_count);
  } else if (std::cmp_not_equal(count, call.words.size() - at - 2)) {
    call.reply.Error("ERR The `numfields` parameter must match the number of arguments");
  } else {
    return Words(call.words).subspan(at + 2);
  }
  return {};
}

std::optional<int64_t> ReadFieldExpiry(CommandCall& call, size_t at, TimeForm form) {
  const std::optional<int64_t> at_ms = ReadExpiry(call, at, form, 0);
  if (!at_ms || *at_ms <= kFieldExpiryMsMax) return at_ms;
  call.reply.Error(absl::StrCat("ERR invalid expire time in '", AbslText(call.spec.name), "' command"));
  return std::nullopt;
}

// Returns whether the condition NX, XX, GT or LT allows the new expiry. An empty condition always does.
bool AllowsFieldExpiry(std::string_view condition, int64_t old_ms, int64_t new_ms) {
  if (IsWord(condition, "nx")) return old_ms == 0;
  if (IsWord(condition, "xx")) return old_ms != 0;
  if (IsWord(condition, "gt")) return old_ms != 0 && new_ms > old_ms;
  return !IsWord(condition, "lt") || old_ms == 0 || new_ms < old_ms;
}

// Sets the expiry of an existing field, or deletes the field if that time has passed. Returns the reply's code.
int64_t ExpireField(CommandCall& call, std::string_view name, int64_t at_ms) {
  if (at_ms <= call.keys.now_ms()) {
    call.keys.DeleteMember(call.key(), name);
    return kFieldDeleted;
  }
  call.keys.SetFieldExpiry(call.key(), name, at_ms);
  return kFieldChanged;
}

template <const TimeForm& Form>
void RunFieldExpire(CommandCall& call) {
  if (!call.FindToWrite(call.key(), KeyType::kHash)) return;
  if (ParseRedisInteger(call.words[2]).value_or(0) < 0)
    return call.reply.Error("ERR invalid expire time, must be >= 0");
  const std::optional<int64_t> at_ms = ReadFieldExpiry(call, 2, Form);
  if (!at_ms) return;
  const std::string_view third = call.words[3];
  const bool has_condition = IsWord(third, "nx") || IsWord(third, "xx") || IsWord(third, "gt") || IsWord(third, "lt");
  const Words names = ReadFieldList(call, has_condition ? 4 : 3, "ERR Parameter `numFields` should be greater than 0");
  if (names.empty()) return;
  bool changed = false;
  call.reply.Array(names.size());
  for (const std::string& name : names) {
    if (!call.Spend(kStepsOfMemberWrite)) return;
    const Element* const field = FindField(call, name);
    int64_t outcome = field == nullptr ? kNoSuchField : kConditionUnmet;
    if (field != nullptr && AllowsFieldExpiry(has_condition ? third : "", field->expires_at_ms(), *at_ms)) {
      outcome = ExpireField(call, name, *at_ms);
      changed = true;
    }
    call.reply.Integer(outcome);
  }
  NotifyOfFields(call, changed, *at_ms <= call.keys.now_ms() ? "hdel" : "hexpire");
}

constexpr char kBadFieldCount[] = "ERR Number of fields must be a positive integer";

// Replies with each field's TTL or expiry. Seconds are rounded up.
template <const TimeForm& Form>
void RunFieldTtl(CommandCall& call) {
  if (!call.FindToRead(call.key(), KeyType::kHash)) return;
  const Words names = ReadFieldList(call, 2, kBadFieldCount);
  if (!names.empty()) call.reply.Array(names.size());
  for (const std::string& name : names) {
    if (!call.Spend(kStepsOfMemberSearch)) return;
    const Element* const field = FindField(call, name);
    if (field == nullptr || field->expires_at_ms() == 0) {
      call.reply.Integer(field == nullptr ? kNoSuchField : kNoFieldExpiry);
      continue;
    }
    const int64_t ms = field->expires_at_ms() - (Form.absolute ? 0 : call.keys.now_ms());
    call.reply.Integer((ms + Form.unit_ms - 1) / Form.unit_ms);
  }
}

void RunFieldPersist(CommandCall& call) {
  if (!call.FindToWrite(call.key(), KeyType::kHash)) return;
  const Words names = ReadFieldList(call, 2, kBadFieldCount);
  if (!names.empty()) call.reply.Array(names.size());
  bool changed = false;
  for (const std::string& name : names) {
    if (!call.Spend(kStepsOfMemberWrite)) return;
    const Element* const field = FindField(call, name);
    if (field == nullptr || field->expires_at_ms() == 0) {
      call.reply.Integer(field == nullptr ? kNoSuchField : kNoFieldExpiry);
      continue;
    }
    call.keys.SetFieldExpiry(call.key(), name, 0);
    call.reply.Integer(kFieldChanged);
    changed = true;
  }
  NotifyOfFields(call, changed, "hpersist");
}

struct FieldOptions {
  std::optional<TimeForm> form;
  size_t time_at = 0;
  bool keeps = false;
  bool persists = false;
  std::optional<bool> key_exists;    // Set by NX or XX: whether the key must exist.
  std::optional<bool> fields_exist;  // Set by FNX or FXX: whether the fields must exist.
  Words rest;                        // The words after the count of fields.
  std::optional<int64_t> at_ms;
};

// Sets `*condition`. Returns false if an earlier option has set it to the opposite.
bool SetCondition(bool wanted, std::optional<bool>* condition) {
  return std::exchange(*condition, wanted).value_or(wanted) == wanted;
}

// Parses the option at `*at`, and leaves `*at` at its last word. Returns false on a syntax error.
bool TakeFieldOption(Words words, bool sets, size_t* at, FieldOptions* options) {
  const std::string& word = words[*at];
  if (const std::optional<TimeForm> form = TimeFormNamed(word)) {
    options->time_at = ++*at;
    return *at < words.size() && std::exchange(options->form, form).value_or(*form) == *form;
  }
  if (!sets) return TakeFlag(word, "persist", &options->persists);
  if (IsWord(word, "nx") || IsWord(word, "xx")) return SetCondition(IsWord(word, "xx"), &options->key_exists);
  if (IsWord(word, "fnx") || IsWord(word, "fxx")) return SetCondition(IsWord(word, "fxx"), &options->fields_exist);
  return TakeFlag(word, "keepttl", &options->keeps);
}

// Parses the options of HSETEX if `sets` is true, and otherwise those of HGETEX and HGETDEL.
std::optional<FieldOptions> ReadFieldOptions(CommandCall& call, bool sets) {
  const Words words = call.words;
  const auto fields_at = static_cast<size_t>(
      std::find_if(words.begin() + 2, words.end() - 1, [](const std::string& word) { return IsWord(word, "fields"); }) -
      words.begin());
  FieldOptions options;
  bool is_sound = true;
  const bool has_list = fields_at + 1 < words.size();
  for (size_t at = 2; has_list && at < fields_at && is_sound; ++at) {
    is_sound = TakeFieldOption(words.first(fields_at), sets, &at, &options);
  }
  if (!is_sound || (options.form && (options.keeps || options.persists))) {
    call.reply.Error(kSyntaxError);
    return std::nullopt;
  }
  const std::optional<int64_t> count = has_list ? call.Integer(fields_at + 1) : 0;
  if (!count) return std::nullopt;
  if (has_list) options.rest = words.subspan(fields_at + 2);
  const size_t step = sets ? 2 : 1;
  if (*count < 1 || options.rest.size() % step != 0 || std::cmp_not_equal(*count, options.rest.size() / step)) {
    call.reply.Error("ERR numfields should be greater than 0 and match the provided number of fields");
    return std::nullopt;
  }
  if (!call.FindToWrite(call.key(), KeyType::kHash)) return std::nullopt;
  if (options.form) options.at_ms = ReadFieldExpiry(call, options.time_at, *options.form);
  if (options.form && !options.at_ms) return std::nullopt;
  return options;
}

bool MaySetFields(CommandCall& call, const FieldOptions& options, bool exists) {
  if (options.key_exists.value_or(exists) != exists) return false;
  for (size_t at = 0; options.fields_exist && at < options.rest.size(); at += 2) {
    if ((FindField(call, options.rest[at]) != nullptr) != *options.fields_exist) return false;
  }
  return true;
}

void RunHSetEx(CommandCall& call) {
  const std::optional<FieldOptions> options = ReadFieldOptions(call, /*sets=*/true);
  if (!options) return;
  const bool existed = call.keys.TypeOf(call.key()) != KeyType::kNone;
  const bool may_set = MaySetFields(call, *options, existed);
  call.reply.Integer(may_set ? 1 : 0);
  if (!may_set) return;
  for (size_t at = 0; at < options->rest.size() && call.Spend(2 * kStepsOfMemberWrite); at += 2) {
    const std::string& name = options->rest[at];
    const Element* const old = options->keeps ? FindField(call, name) : nullptr;
    const int64_t kept_ms = old == nullptr ? 0 : old->expires_at_ms();
    call.keys.SetMember(call.key(), KeyType::kHash, name, options->rest[at + 1], Keyspace::Winner::kNewest);
    if (options->at_ms || kept_ms != 0) ExpireField(call, name, options->at_ms.value_or(kept_ms));
  }
  call.NotifyWrite(existed, 'h', "hset");
  if (!options->at_ms) return;
  call.Notify('h', "hexpire", call.key());
  NotifyOfFields(call, *options->at_ms <= call.keys.now_ms(), "hexpired");
}

void RunHGetEx(CommandCall& call) {
  const std::optional<FieldOptions> options = ReadFieldOptions(call, /*sets=*/false);
  if (!options) return;
  const bool deletes = call.spec.name == "hgetdel";
  if (deletes && (options->form || options->persists)) return call.reply.Error(kSyntaxError);
  bool changed = false;
  call.reply.Array(options->rest.size());
  for (const std::string& name : options->rest) {
    if (!call.Spend(kStepsOfMemberWrite)) return;
    const Element* const field = FindField(call, name);
    if (field == nullptr) {
      if (deletes) call.keys.DeleteExpiredField(call.key(), name);
      call.reply.Null();
      continue;
    }
    call.reply.Bulk(field->value());
    const bool persists = options->persists && field->expires_at_ms() != 0;
    if (persists) call.keys.SetFieldExpiry(call.key(), name, 0);
    if (deletes || options->at_ms) ExpireField(call, name, options->at_ms.value_or(0));
    changed = changed || persists || deletes || options->at_ms;
  }
  std::string_view event = deletes ? "hdel" : "hpersist";
  if (options->at_ms) event = *options->at_ms <= call.keys.now_ms() ? "hexpired" : "hexpire";
  NotifyOfFields(call, changed, event);
}

// clang-format off
constexpr CommandRow kFieldExpiryRows[] = {
    {{"hexpire", -6, "write denyoom fast", kOneKey, Role::kWrite,
      "key seconds [NX | XX | GT | LT] FIELDS count field [field ...]", "Sets the TTL of fields in seconds."},
     RunFieldExpire<kInSeconds>},
    {{"hexpireat", -6, "write denyoom fast", kOneKey, Role::kWrite,
      "key unix-seconds [NX | XX | GT | LT] FIELDS count field [field ...]", "Sets the second at which fields expire."},
     RunFieldExpire<kAtSecond>},
    {{"hexpiretime", -5, "readonly fast", kOneKey, Role::kRead, "key FIELDS count field [field ...]",
      "Returns the second at which each field expires."}, RunFieldTtl<kAtSecond>},
    {{"hgetdel", -5, "write fast", kOneKey, Role::kWrite, "key FIELDS count field [field ...]",
      "Returns the values of fields and deletes them."}, RunHGetEx},
    {{"hgetex", -5, "write fast", kOneKey, Role::kWrite,
      "key [EX seconds | PX milliseconds | EXAT unix-seconds | PXAT unix-milliseconds | PERSIST] "
      "FIELDS count field [field ...]", "Returns the values of fields and changes their expiry."}, RunHGetEx},
    {{"hpersist", -5, "write fast", kOneKey, Role::kWrite, "key FIELDS count field [field ...]",
      "Removes the expiry of fields."}, RunFieldPersist},
    {{"hpexpire", -6, "write denyoom fast", kOneKey, Role::kWrite,
      "key milliseconds [NX | XX | GT | LT] FIELDS count field [field ...]", "Sets the TTL of fields in milliseconds."},
     RunFieldExpire<kInMilliseconds>},
    {{"hpexpireat", -6, "write denyoom fast", kOneKey, Role::kWrite,
      "key unix-milliseconds [NX | XX | GT | LT] FIELDS count field [field ...]",
      "Sets the millisecond at which fields expire."}, RunFieldExpire<kAtMillisecond>},
    {{"hpexpiretime", -5, "readonly fast", kOneKey, Role::kRead, "key FIELDS count field [field ...]",
      "Returns the millisecond at which each field expires."}, RunFieldTtl<kAtMillisecond>},
    {{"hpttl", -5, "readonly fast", kOneKey, Role::kRead, "key FIELDS count field [field ...]",
      "Returns the TTL of each field in milliseconds."}, RunFieldTtl<kInMilliseconds>},
    {{"hsetex", -6, "write denyoom fast", kOneKey, Role::kWrite,
      "key [NX | XX] [FNX | FXX] [EX seconds | PX milliseconds | EXAT unix-seconds | PXAT unix-milliseconds | KEEPTTL] "
      "FIELDS count field value [field value ...]", "Sets fields with their expiry."}, RunHSetEx},
    {{"httl", -5, "readonly fast", kOneKey, Role::kRead, "key FIELDS count field [field ...]",
      "Returns the TTL of each field in seconds."}, RunFieldTtl<kInSeconds>},
};
// clang-format on

}  // namespace

std::span<const CommandRow> FieldExpiryRows() { return kFieldExpiryRows; }

}  // namespace henge
