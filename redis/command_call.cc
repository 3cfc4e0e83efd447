#include "redis/command_call.h"

#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/base/text.h"
#include "core/model/messages/key_events.h"

namespace henge {
namespace {

std::optional<bool> ExistsAs(KeyType found, KeyType wanted, ReplyWriter& reply) {
  if (found == wanted || found == KeyType::kNone) return found == wanted;
  reply.Error("WRONGTYPE Operation against a key holding the wrong kind of value");
  return std::nullopt;
}

std::string StringTooLong(size_t bytes_max) {
  return absl::StrCat("ERR string exceeds maximum allowed size (", bytes_max >> 20, " MiB)");
}

}  // namespace

bool CommandCall::Refuse(std::string_view error) {
  reply.Error(error);
  return false;
}

std::optional<int64_t> CommandCall::Integer(size_t at) {
  const std::optional<int64_t> number = ParseRedisInteger(words[at]);
  if (!number) reply.Error(kNotAnInteger);
  return number;
}

std::optional<int64_t> CommandCall::Integer(size_t at, int64_t least, int64_t most) {
  const std::optional<int64_t> number = Integer(at);
  if (!number || (*number >= least && *number <= most)) return number;
  reply.Error(OutOfRange(least, most));
  return std::nullopt;
}

std::optional<int> CommandCall::Database(size_t at) {
  const absl::StatusOr<int> number = ParseDatabase(words[at]);
  if (number.ok()) return *number;
  reply.Error(StdText(number.status().message()));
  return std::nullopt;
}

bool CommandCall::Permitted() { return keys.database().role >= spec.role || Refuse(NoPermission(spec.name)); }

bool CommandCall::Select(int number) { return SelectOrAbort(number, keys); }

KeyType CommandCall::Peek(std::string_view key) {
  KeyType type = keys.TypeOf(key);
  if (keys.is_cache()) {
    if (keys.MarksOf(key).hidden()) type = KeyType::kNone;
    if (!spec.Has(CommandSpec::kMetadataOnly)) keys.NoteRead(key, type != KeyType::kNone);
  }
  if (type == KeyType::kNone) Notify('m', "keymiss", key);
  return type;
}

std::optional<bool> CommandCall::FindToRead(std::string_view key, KeyType type) {
  return ExistsAs(Peek(key), type, reply);
}

std::optional<bool> CommandCall::FindToWrite(std::string_view key, KeyType type) {
  return ExistsAs(keys.TypeOf(key), type, reply);
}

std::vector<std::string> CommandCall::AllKeys() {
  std::vector<std::string> all = keys.AllKeys();
  size_t steps = 0;
  for (const std::string& name : all) steps += kStepsOfElement + StepsToCopy(name.size());
  if (!Spend(steps)) all.clear();
  return all;
}

bool CommandCall::Fits(uint64_t bytes) {
  return bytes <= keys.value_bytes_max() || Refuse(StringTooLong(keys.value_bytes_max()));
}

bool CommandCall::MayGrowTo(uint64_t bytes) {
  return bytes <= keys.text_bytes_max() || Refuse(StringTooLong(keys.text_bytes_max()));
}

void CommandCall::Replace(std::string_view key, std::string text) {
  if (keys.TypeOf(key) == KeyType::kNone) {
    Notify('n', "new", key);
  } else {
    keys.Delete(key);
  }
  keys.SetText(key, std::move(text));
}

void CommandCall::Remove(std::string_view key) {
  keys.Delete(key);
  Notify('g', "del", key);
}

void CommandCall::Expire(std::string_view key, int64_t at_ms) {
  if (at_ms <= keys.now_ms()) return Remove(key);
  keys.SetExpiry(key, at_ms);
  Notify('g', "expire", key);
}

void CommandCall::Notify(char letter, std::string_view event, std::string_view key) {
  PublishKeyEvent(letter, event, key, keys);
}

void CommandCall::NotifyWrite(bool existed, char letter, std::string_view event) {
  if (!existed) Notify('n', "new", key());
  Notify(letter, event, key());
}

std::optional<int64_t> CommandCall::Timeout(size_t at) {
  const std::optional<long double> seconds = ParseRedisFloat(words[at]);
  const long double ms = std::ceil(seconds.value_or(0) * 1000);
  if (seconds && ms >= 0 && ms < static_cast<long double>(INT64_MAX - keys.now_ms())) return static_cast<int64_t>(ms);
  reply.Error(!seconds ? "ERR timeout is not a float or out of range"
              : ms < 0 ? "ERR timeout is negative"
                       : "ERR timeout is out of range");
  return std::nullopt;
}

bool CommandCall::Spend(uint64_t steps) {
  if (keys.aborted()) return false;
  if (budget.SpendOnKeys(steps) && reply.size() - reply_begin <= ReplyBytesMaxOf(budget.length())) return true;
  keys.Exceed(std::string(budget.exhausted() ? kTooMuchWork : ReplyTooLargeFor(budget.length())));
  return false;
}

bool CommandCall::SpendAtOnce(uint64_t steps) {
  if (steps > kStepsMax) keys.Abort(std::string(kTooMuchWork));
  return Spend(steps);
}

void PublishKeyEvent(char letter, std::string_view event, std::string_view key, Keyspace& keys) {
  const uint32_t wanted = keys.database().key_events;
  if (wanted == 0 || (wanted & KeyEventBit(letter)) == 0) return;
  const int number = keys.database().number;
  if (number < 0) return;
  const auto publish = [&](const char* prefix, std::string_view subject, std::string_view payload) {
    keys.Publish({.channel = absl::StrCat(prefix, number, "__:", AbslText(subject)),
                  .payload = std::string(payload),
                  .database = number});
  };
  if ((wanted & KeyEventBit('K')) != 0) publish("__keyspace@", key, event);
  if ((wanted & KeyEventBit('E')) != 0) publish("__keyevent@", event, key);
}

bool SelectOrAbort(int number, Keyspace& keys) {
  if (number == keys.database().number || (number >= 0 && number < kRedisDatabases && keys.Select(number))) return true;
  keys.Abort(absl::StrCat("ERR database ", number,
                          " lies in another partition: one command, transaction or script can't use both databases; "
                          "spread ones need the same tablets"));
  return false;
}

std::string NoPermission(std::string_view command) {
  return absl::StrCat("NOPERM this user has no permissions to run the '", AbslText(command), "' command");
}

}  // namespace henge
