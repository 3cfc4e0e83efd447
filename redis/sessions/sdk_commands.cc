// The commands for the SDKs' conditional writes and increments on keys of typed buckets
// (coordinator/typed/typed_operation.h). The Redis port doesn't offer them.
#include "redis/sessions/sdk_commands.h"

#include <optional>

#include "redis/command_table.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

struct SdkExpiry {
  enum class Kind : uint8_t { kOfBucket, kNever, kAt } kind = Kind::kOfBucket;
  int64_t at_ms = 0;
};

// Parses the optional expiry in the words from `at` on. Returns nullopt after an error reply.
std::optional<SdkExpiry> ReadSdkExpiry(CommandCall& call, size_t at) {
  const size_t count = call.words.size() - at;
  if (count == 0) return SdkExpiry();
  const std::string& word = call.words[at];
  if (count == 1 && word == "persist") return SdkExpiry{SdkExpiry::Kind::kNever};
  if (count != 2 || (word != "px" && word != "pxat")) {
    call.reply.Error(kSyntaxError);
    return std::nullopt;
  }
  const std::optional<int64_t> at_ms = ReadExpiry(call, at + 1, word == "px" ? kInMilliseconds : kAtMillisecond, 1);
  if (!at_ms.has_value()) return std::nullopt;
  return SdkExpiry{SdkExpiry::Kind::kAt, *at_ms};
}

void SetSdkExpiry(CommandCall& call, const SdkExpiry& expiry) {
  if (expiry.kind == SdkExpiry::Kind::kAt) return call.Expire(call.key(), expiry.at_ms);
  if (expiry.kind == SdkExpiry::Kind::kOfBucket || call.keys.ExpiresAt(call.key()) == 0) return;
  call.keys.SetExpiry(call.key(), 0);
  call.Notify('g', "persist", call.key());
}

// Returns whether the condition in words 2 and 3 holds. If it doesn't, replies with the key's value or null.
bool SdkConditionHolds(CommandCall& call) {
  const std::optional<bool> exists = call.FindToRead(call.key(), KeyType::kString);
  if (!exists.has_value()) return false;
  const bool wants_value = call.words[2] == kSdkIfEqual;
  if (!*exists) {
    if (wants_value) call.reply.Null();
    return !wants_value;
  }
  const std::string_view held = call.keys.Text(call.key());
  if (wants_value && held == call.words[3]) return true;
  call.reply.Bulk(held);
  return false;
}

void RunSdkSetIf(CommandCall& call) {
  const std::optional<SdkExpiry> expiry = ReadSdkExpiry(call, 5);
  if (!expiry.has_value() || !call.Fits(call.words[4].size()) || !SdkConditionHolds(call)) return;
  call.Replace(call.key(), call.words[4]);
  call.Notify('$', "set", call.key());
  SetSdkExpiry(call, *expiry);
  call.reply.Integer(1);
}

void RunSdkDeleteIf(CommandCall& call) {
  if (!SdkConditionHolds(call)) return;
  if (call.keys.TypeOf(call.key()) != KeyType::kNone) call.Remove(call.key());
  call.reply.Integer(1);
}

void RunSdkIncrement(CommandCall& call) {
  const std::optional<int64_t> delta = call.Integer(2);
  const std::optional<SdkExpiry> expiry = delta.has_value() ? ReadSdkExpiry(call, 3) : std::nullopt;
  if (!delta.has_value() || !expiry.has_value()) return;
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kString);
  if (!exists.has_value()) return;
  const std::optional<int64_t> old = *exists ? ParseRedisInteger(call.keys.Text(call.key())) : 0;
  if (!old.has_value()) return call.reply.Error(kSdkNoInteger);
  int64_t sum = 0;
  if (__builtin_add_overflow(*old, *delta, &sum)) return call.reply.Error(kSdkOverflow);
  call.keys.Add(call.key(), *delta);
  call.NotifyWrite(*exists, '$', "incrby");
  if (!*exists) SetSdkExpiry(call, *expiry);
  call.reply.Integer(sum);
}

constexpr CommandRow kSdkRows[] = {
    {{kSdkDeleteIf, 4, "write noscript", kOneKey, Role::kWrite, "key absent|equal expected",
      "Deletes a string if the condition holds."},
     RunSdkDeleteIf},
    {{kSdkIncrement, -3, "write denyoom noscript", kOneKey, Role::kWrite, "key delta [px ms | pxat ms | persist]",
      "Adds to an integer. Only a new key gets the expiry.", CommandSpec::kAddsEachTime},
     RunSdkIncrement},
    {{kSdkSetIf, -5, "write denyoom noscript", kOneKey, Role::kWrite,
      "key absent|equal expected value [px ms | pxat ms | persist]", "Sets a string if the condition holds."},
     RunSdkSetIf},
};

}  // namespace

std::span<const CommandRow> SdkRows() { return kSdkRows; }

}  // namespace henge
