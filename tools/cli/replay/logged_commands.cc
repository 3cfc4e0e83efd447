#include "tools/cli/replay/logged_commands.h"

#include <algorithm>
#include <initializer_list>
#include <span>

#include "core/base/check.h"
#include "redis/model/rdb/rdb_format.h"
#include "redis/streams/consumer_group.h"
#include "redis/value_rules.h"

namespace henge::cli {
namespace {

bool IsOneOf(std::string_view word, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(names, [word](std::string_view name) { return IsWord(word, name); });
}

// Returns the index of the first word from `at` on that is one of `names`, or words.size() if there is none.
size_t PlaceOf(const CommandWords& words, size_t at, std::initializer_list<std::string_view> names) {
  while (at < words.size() && !IsOneOf(words[at], names)) ++at;
  return std::min(at, words.size());
}

void EraseWords(CommandWords& words, size_t at, size_t count) {
  words.erase(words.begin() + static_cast<ptrdiff_t>(at),
              words.begin() + static_cast<ptrdiff_t>(std::min(at + count, words.size())));
}

// Returns the index just past a counted list. words[at] is the number of items, and each item has `step` words. Returns
// nullopt if the count is invalid.
std::optional<size_t> EndOfCounted(const CommandWords& words, size_t at, size_t step) {
  if (at >= words.size()) return std::nullopt;
  const auto count = static_cast<size_t>(ParseRedisInteger(words[at]).value_or(0));
  if (count == 0 || count > (words.size() - at - 1) / step) return std::nullopt;
  return at + 1 + count * step;
}

// Removes the options of XADD and XTRIM that the replay doesn't need. Redis logs an approximate trim as the exact trim
// that it made, but leaves the LIMIT option in.
void SimplifyStreamOptions(CommandWords& words) {
  for (size_t at = 2; at < words.size();) {
    if (IsOneOf(words[at], {"limit", "idmpauto"})) {
      EraseWords(words, at, 2);
    } else if (IsWord(words[at], "idmp")) {
      EraseWords(words, at, 3);
    } else if (IsOneOf(words[at], {"maxlen", "minid"}) && at + 1 < words.size()) {
      at += IsOneOf(words[at + 1], {"=", "~"}) ? 3 : 2;
    } else if (IsOneOf(words[at], {"nomkstream", "keepref", "delref", "acked"})) {
      ++at;
    } else {
      return;
    }
  }
}

// Moves the FIELDS list to the end of the command, since Redis 8 also accepts options after it.
void PutFieldsLast(CommandWords& words, size_t words_of_field) {
  const size_t at = PlaceOf(words, 2, {"fields"});
  if (const std::optional<size_t> end = EndOfCounted(words, at + 1, words_of_field)) {
    std::rotate(words.begin() + static_cast<ptrdiff_t>(at), words.begin() + static_cast<ptrdiff_t>(*end), words.end());
  }
}

// MSETEX count key value ... [NX | XX] [PXAT time | KEEPTTL]
void ReplayMSetEx(CommandCall& call) {
  const CommandWords& words = call.words;
  const std::optional<size_t> end = EndOfCounted(words, 1, 2);
  if (!end) return call.reply.Error(kSyntaxError);
  std::optional<int64_t> at_ms = 0;
  for (size_t at = *end; at + 1 < words.size(); ++at) {
    if (const std::optional<TimeForm> form = TimeFormNamed(words[at])) at_ms = ReadExpiry(call, at + 1, *form, 1);
  }
  if (!at_ms) return;
  const bool keeps = PlaceOf(words, *end, {"keepttl"}) < words.size();
  for (size_t at = 2; at < *end; at += 2) {
    const int64_t expires_at_ms = keeps ? call.keys.ExpiresAt(words[at]) : *at_ms;
    call.Replace(words[at], words[at + 1]);
    call.keys.SetExpiry(words[at], expires_at_ms);
  }
}

// XNACK key group <SILENT | FAIL | FATAL> IDS count id ... [RETRYCOUNT count] [FORCE]
void ReplayXNack(CommandCall& call) {
  const CommandWords& words = call.words;
  if (!call.FindToWrite(call.key(), KeyType::kStream)) return;
  const ConsumerGroup group({call, call.key()}, words[2]);
  if (!group.Exists()) return call.reply.Error(NoSuchStreamOrGroup(group));
  const size_t count_at = PlaceOf(words, 4, {"ids"}) + 1;
  const std::optional<size_t> end = EndOfCounted(words, count_at, 1);
  if (!end) return call.reply.Error(kSyntaxError);
  const bool forces = PlaceOf(words, 4, {"force"}) < words.size();
  const size_t retries_at = PlaceOf(words, 4, {"retrycount"}) + 1;
  for (size_t at = count_at + 1; at < *end; ++at) {
    const std::optional<StreamId> id = ReadStreamId(call, words[at]);
    if (!id) return;
    const std::optional<PendingEntry> pending = group.FindPending(*id);
    if (!pending && (!forces || group.stream().Entry(*id).member == nullptr)) continue;
    int64_t deliveries = pending ? pending->deliveries : 0;
    if (IsWord(words[3], "silent")) --deliveries;
    if (IsWord(words[3], "fatal")) deliveries = INT64_MAX;
    if (retries_at < words.size()) deliveries = ParseRedisInteger(words[retries_at]).value_or(0);
    group.SetPending({*id, /*delivered_at_ms=*/0, std::max<int64_t>(deliveries, 0), kConsumerOfReleased});
  }
}

// BITOP <DIFF | DIFF1 | ANDOR | ONE> destination key ...
void ReplayNewerBitOp(CommandCall& call) {
  std::vector<std::string_view> sources;
  size_t size = 0;
  for (const std::string& key : std::span(call.words).subspan(3)) {
    if (!call.FindToRead(key, KeyType::kString)) return;
    size = std::max(size, sources.emplace_back(call.TextOrEmpty(key)).size());
  }
  // Each operation keeps some of three kinds of bits: bits set only in the first source key, bits set only in the other
  // source keys, and bits set both in the first and in another.
  const std::string& operation = call.words[1];
  const bool is_one = IsWord(operation, "one");
  const bool keeps_only_first = is_one || IsWord(operation, "diff");
  const bool keeps_only_others = is_one || IsWord(operation, "diff1");
  const bool keeps_shared = IsWord(operation, "andor");
  std::string result(size, '\0');
  for (size_t at = 0; at < size; ++at) {
    const auto byte_of = [at](std::string_view text) { return at < text.size() ? static_cast<uint8_t>(text[at]) : 0U; };
    const unsigned first = byte_of(sources[0]);
    unsigned others = 0;
    unsigned repeated = 0;
    for (const std::string_view source : std::span(sources).subspan(1)) {
      repeated |= others & byte_of(source);
      others |= byte_of(source);
    }
    unsigned bits = keeps_shared ? first & others : 0;
    if (keeps_only_first) bits |= first & ~others;
    if (keeps_only_others) bits |= others & ~first;
    result[at] = static_cast<char>(is_one ? bits & ~repeated : bits);
  }
  if (result.empty()) return call.keys.Delete(call.words[2]);
  call.Replace(call.words[2], std::move(result));
}

constexpr CommandRow kMSetExRow = {{"msetex", -4, "write", kNoKeys, Role::kWrite}, ReplayMSetEx};
constexpr CommandRow kXNackRow = {{"xnack", -7, "write", kOneKey, Role::kWrite}, ReplayXNack};
constexpr CommandRow kNewerBitOpRow = {{"bitop", -4, "write", {2, -1, 1}, Role::kWrite}, ReplayNewerBitOp};

}  // namespace

bool HasNoKeptEffect(std::string_view name) {
  return IsOneOf(name, {"ping", "replconf", "publish", "spublish", "pfdebug", "xcfgset", "xidmprecord"});
}

bool WritesOnlyFirstKey(std::string_view name) {
  if (IsOneOf(name, {"json.mset", "ts.madd", "ts.createrule", "ts.deleterule"})) return false;
  constexpr std::string_view kFamilies[] = {"json.", "bf.", "cf.", "cms.", "topk.", "tdigest.", "ts."};
  return std::ranges::any_of(kFamilies, [name](std::string_view family) { return name.starts_with(family); }) ||
         IsOneOf(name, {"vadd", "vrem", "vsetattr", "arset", "armset", "ardel", "ardelrange", "arinsert", "arring",
                        "arseek", "expiremember", "expirememberat", "pexpirememberat"});
}

void SimplifyLoggedCommand(CommandWords& words) {
  HENGE_CHECK(!words.empty());
  std::string& name = words[0];
  if (name == "set") {
    EraseWords(words, PlaceOf(words, 3, {"ifeq", "ifne", "ifdeq", "ifdne"}), 2);
  } else if (name == "xadd" || name == "xtrim") {
    SimplifyStreamOptions(words);
  } else if (name == "hsetex" || name == "hpexpireat") {
    PutFieldsLast(words, name == "hsetex" ? 2 : 1);
  } else if (name == "delex" && words.size() >= 2) {
    words = {"del", words[1]};
  } else if (name == "restore-asking") {
    name = "restore";
  }
}

const CommandRow* FindLoggedRow(const CommandWords& words) {
  if (words[0] == "msetex") return &kMSetExRow;
  if (words[0] == "xnack") return &kXNackRow;
  if (words[0] == "bitop" && words.size() > 1 && IsOneOf(words[1], {"diff", "diff1", "andor", "one"})) {
    return &kNewerBitOpRow;
  }
  return FindCommandRow(words[0]);
}

bool NeedsPresentTime(const CommandWords& words) {
  const std::string& name = words[0];
  if (name == "set") return PlaceOf(words, 3, {"ex", "px"}) < words.size();
  if (name == "restore") return words.size() > 2 && words[2] != "0" && PlaceOf(words, 4, {"absttl"}) == words.size();
  if (IsOneOf(name, {"getex", "hsetex", "hgetex"}))
    return PlaceOf(words, 2, {"ex", "px"}) < PlaceOf(words, 2, {"fields"});
  return name.starts_with('x') || name.ends_with("expire") || name.ends_with("setex") || name.ends_with("ttl");
}

}  // namespace henge::cli
