// The commands that set, read and remove the expiry of a key.
#include "redis/command_table.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

struct ExpiryConditions {
  bool if_none = false;
  bool if_any = false;
  bool if_later = false;
  bool if_earlier = false;

  bool Allow(int64_t old_ms, int64_t new_ms) const {
    if (old_ms == 0) return !if_any && !if_later;
    return !if_none && (!if_later || new_ms > old_ms) && (!if_earlier || new_ms < old_ms);
  }
};

bool ReadExpiryConditions(CommandCall& call, ExpiryConditions* only) {
  for (const std::string& word : std::span(call.words).subspan(3)) {
    if (IsWord(word, "nx")) {
      only->if_none = true;
    } else if (IsWord(word, "xx")) {
      only->if_any = true;
    } else if (IsWord(word, "gt")) {
      only->if_later = true;
    } else if (IsWord(word, "lt")) {
      only->if_earlier = true;
    } else {
      return call.Refuse("ERR Unsupported option " + word.substr(0, word.find('\0')));
    }
  }
  if (only->if_none && (only->if_any || only->if_later || only->if_earlier)) {
    return call.Refuse("ERR NX and XX, GT or LT options at the same time are not compatible");
  }
  return !(only->if_later && only->if_earlier) ||
         call.Refuse("ERR GT and LT options at the same time are not compatible");
}

template <const TimeForm& Form>
void RunExpire(CommandCall& call) {
  ExpiryConditions conditions;
  if (!ReadExpiryConditions(call, &conditions)) return;
  const std::optional<int64_t> at_ms = ReadExpiry(call, 2, Form, INT64_MIN);
  if (!at_ms) return;
  const std::string& key = call.key();
  const bool applies = call.keys.TypeOf(key) != KeyType::kNone && conditions.Allow(call.keys.ExpiresAt(key), *at_ms);
  if (applies) call.Expire(key, *at_ms);
  const bool deletes_in_any_case = call.words.size() == 3 && *at_ms <= call.keys.now_ms();
  if (!applies && deletes_in_any_case) call.keys.DeleteUnseen(key);
  call.reply.Integer(applies);
}

template <const TimeForm& Form>
void RunTtl(CommandCall& call) {
  if (call.Peek(call.key()) == KeyType::kNone) return call.reply.Integer(-2);
  const int64_t at_ms = call.keys.ExpiresAt(call.key());
  if (at_ms == 0) return call.reply.Integer(-1);
  const uint64_t ms = std::max<int64_t>(0, at_ms - (Form.absolute ? 0 : call.keys.now_ms()));
  call.reply.Integer(static_cast<int64_t>((ms + Form.unit_ms / 2) / Form.unit_ms));
}

void RunPersist(CommandCall& call) {
  const std::string& key = call.key();
  if (call.keys.TypeOf(key) == KeyType::kNone || call.keys.ExpiresAt(key) == 0) return call.reply.Integer(0);
  call.keys.SetExpiry(key, 0);
  call.Notify('g', "persist", key);
  call.reply.Integer(1);
}

constexpr CommandRow kExpiryRows[] = {
    {{"expire", -3, "write fast", kOneKey, Role::kWrite, "key seconds [NX | XX | GT | LT]", "Sets a TTL in seconds."},
     RunExpire<kInSeconds>},
    {{"expireat", -3, "write fast", kOneKey, Role::kWrite, "key unix-seconds [NX | XX | GT | LT]",
      "Sets the second at which a key expires."},
     RunExpire<kAtSecond>},
    {{"expiretime", 2, "readonly fast", kOneKey, Role::kRead, "key", "Returns the second at which a key expires.",
      CommandSpec::kMetadataOnly},
     RunTtl<kAtSecond>},
    {{"persist", 2, "write fast", kOneKey, Role::kWrite, "key", "Removes the expiry."}, RunPersist},
    {{"pexpire", -3, "write fast", kOneKey, Role::kWrite, "key milliseconds [NX | XX | GT | LT]",
      "Sets a TTL in milliseconds."},
     RunExpire<kInMilliseconds>},
    {{"pexpireat", -3, "write fast", kOneKey, Role::kWrite, "key unix-milliseconds [NX | XX | GT | LT]",
      "Sets the millisecond at which a key expires."},
     RunExpire<kAtMillisecond>},
    {{"pexpiretime", 2, "readonly fast", kOneKey, Role::kRead, "key", "Returns the millisecond at which a key expires.",
      CommandSpec::kMetadataOnly},
     RunTtl<kAtMillisecond>},
    {{"pttl", 2, "readonly fast", kOneKey, Role::kRead, "key", "Returns the TTL in milliseconds.",
      CommandSpec::kMetadataOnly},
     RunTtl<kInMilliseconds>},
    {{"ttl", 2, "readonly fast", kOneKey, Role::kRead, "key", "Returns the TTL in seconds.",
      CommandSpec::kMetadataOnly},
     RunTtl<kInSeconds>},
};

}  // namespace

std::span<const CommandRow> ExpiryRows() { return kExpiryRows; }

}  // namespace henge
