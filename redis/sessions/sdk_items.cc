// The commands for the SDKs' transactions and reads of several keys (coordinator/typed/typed_items.h). The Redis port
// doesn't offer them.
#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "absl/strings/str_cat.h"
#include "redis/command_table.h"
#include "redis/sessions/sdk_commands.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

// One item of kSdkTransact.
struct SdkItem {
  const std::string& key;
  const std::string& kind;
  const std::string& argument;
  const std::string& ttl;
  const std::string& condition;
};

// Returns the items, or none if the words are malformed.
std::vector<SdkItem> ReadSdkItems(const CommandWords& words) {
  if (words.size() % kSdkItemWords != 1) return {};
  std::vector<SdkItem> items;
  for (size_t at = 1; at < words.size(); at += kSdkItemWords) {
    const SdkItem item{words[at], words[at + 1], words[at + 2], words[at + 3], words[at + 4]};
    const bool has_kind = item.kind == kSdkPut || item.kind == kSdkDelete || item.kind == kSdkCheck ||
                          (item.kind == kSdkAdd && ParseRedisInteger(item.argument).has_value());
    const bool has_ttl =
        item.ttl.empty() || static_cast<uint64_t>(ParseRedisInteger(item.ttl).value_or(-1)) <= kTtlMsMax;
    const bool has_condition =
        item.condition.empty() || item.condition == kSdkIfAbsent || ParseRedisInteger(item.condition).has_value();
    if (!has_kind || !has_ttl || !has_condition) return {};
    items.push_back(item);
  }
  return items;
}

// Returns the error code that keeps `item` from being applied, or null.
const char* ObstacleOf(const SdkItem& item, Keyspace& keys) {
  const KeyType type = keys.TypeOf(item.key);
  if (item.condition == kSdkIfAbsent && type != KeyType::kNone) return kSdkPresent;
  const std::optional<int64_t> version = ParseRedisInteger(item.condition);
  if (version.has_value() && keys.HasChanged(item.key, *version)) return kSdkChanged;
  if (item.kind != kSdkAdd || type == KeyType::kNone) return nullptr;
  if (type != KeyType::kString) return kSdkWrongType;
  constexpr size_t kIntegerBytesMax = 20;
  const std::optional<int64_t> old =
      keys.TextSize(item.key) > kIntegerBytesMax ? std::nullopt : ParseRedisInteger(keys.Text(item.key));
  if (!old.has_value()) return kSdkNoInteger;
  int64_t sum = 0;
  return __builtin_add_overflow(*old, ParseRedisInteger(item.argument).value_or(0), &sum) ? kSdkOverflow : nullptr;
}

// A new key has the bucket's TTL, which the item may replace or remove.
void SetExpiryOfItem(CommandCall& call, const SdkItem& item) {
  const std::optional<int64_t> ttl_ms = ParseRedisInteger(item.ttl);
  if (!ttl_ms.has_value()) return;
  if (*ttl_ms != 0) return call.Expire(item.key, call.keys.now_ms() + *ttl_ms);
  if (call.keys.ExpiresAt(item.key) != 0) call.keys.SetExpiry(item.key, 0);
}

// Returns the sum of an increment, and otherwise 0.
int64_t ApplyItem(CommandCall& call, const SdkItem& item) {
  const bool exists = call.keys.TypeOf(item.key) != KeyType::kNone;
  if (item.kind == kSdkPut) {
    call.Replace(item.key, item.argument);
    call.Notify('$', "set", item.key);
    SetExpiryOfItem(call, item);
  } else if (item.kind == kSdkDelete) {
    exists ? call.Remove(item.key) : call.keys.DeleteExpired(item.key);
  } else if (item.kind == kSdkAdd) {
    const int64_t old = exists ? ParseRedisInteger(call.keys.Text(item.key)).value_or(0) : 0;
    const int64_t delta = ParseRedisInteger(item.argument).value_or(0);
    call.keys.Add(item.key, delta);
    if (!exists) call.Notify('n', "new", item.key);
    call.Notify('$', "incrby", item.key);
    if (!exists) SetExpiryOfItem(call, item);
    return old + delta;
  }
  return 0;
}

void RunSdkTransact(CommandCall& call) {
  const std::vector<SdkItem> items = ReadSdkItems(call.words);
  std::vector<std::string_view> keys;
  keys.reserve(items.size());
  for (const SdkItem& item : items) keys.emplace_back(item.key);
  std::ranges::sort(keys);
  if (items.empty() || std::ranges::adjacent_find(keys) != keys.end()) return call.reply.Error(kSyntaxError);
  // All items are checked even after an obstacle, so that the sequencer learns in one run which keys it must load.
  std::string refusal;
  for (size_t i = 0; i < items.size(); ++i) {
    const char* const obstacle = ObstacleOf(items[i], call.keys);
    if (obstacle != nullptr && refusal.empty()) refusal = absl::StrCat(obstacle, " ", i + 1);
  }
  if (!refusal.empty()) return call.reply.Error(refusal);
  call.reply.Array(2 * items.size());
  for (const SdkItem& item : items) {
    const int64_t number = ApplyItem(call, item);
    call.reply.Integer(call.keys.VersionOf(item.key));
    call.reply.Integer(number);
  }
}

void RunSdkGetMany(CommandCall& call) {
  const auto keys = std::span(call.words).subspan(1);
  size_t bytes = 0;
  for (const std::string& key : keys) bytes += call.keys.TypeOf(key) == KeyType::kString ? call.keys.TextSize(key) : 0;
  // One reply is as large as a transaction at most. On a slow link, a client would take a longer wait for a dead node.
  if (bytes > kTransactionBytesMax) return call.reply.Error(kSdkTooLarge);
  call.reply.Array(3 * keys.size());
  for (const std::string& key : keys) {
    call.reply.Integer(call.keys.VersionOf(key));
    call.reply.Integer(call.keys.ExpiresAt(key));
    const std::optional<bool> exists = call.FindToRead(key, KeyType::kString);
    if (exists.has_value()) *exists ? call.reply.Bulk(call.keys.Text(key)) : call.reply.Null();
  }
}

constexpr KeyPlaces kKeysOfItems = {1, -static_cast<int>(kSdkItemWords), static_cast<int>(kSdkItemWords)};

constexpr CommandRow kSdkItemRows[] = {
    {{kSdkGetMany,
      -2,
      "readonly noscript",
      {1, -1, 1},
      Role::kRead,
      "key [key ...]",
      "Returns the version, the expiry and the value of each key."},
     RunSdkGetMany},
    {{kSdkTransact, -6, "write noscript", kKeysOfItems, Role::kWrite, "key kind argument ttl condition [key ...]",
      "Applies all items or none.", CommandSpec::kAddsEachTime},
     RunSdkTransact},
};

}  // namespace

std::span<const CommandRow> SdkItemRows() { return kSdkItemRows; }

}  // namespace henge
