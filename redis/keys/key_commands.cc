// The commands on keys of any type. SCAN, KEYS, RANDOMKEY and SWAPDB run here only within scripts and transactions.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/text.h"
#include "redis/command_table.h"
#include "redis/keys/database_pair.h"
#include "redis/member_access.h"
#include "redis/name_scan.h"
#include "redis/strings/sparse_text.h"

namespace henge {
namespace {

constexpr std::string_view kSameKeyError = "ERR source and destination objects are the same";
// The replies of OBJECT ENCODING, by KeyType. Henge stores all collections alike, but clients expect Redis's names.
constexpr std::string_view kEncodingNames[] = {"", "raw", "listpack", "hashtable", "skiplist", "quicklist", "stream"};
constexpr size_t kIntegerBytesMax = 20;
constexpr int64_t kMemorySamplesMin = 1024;

void RunDel(CommandCall& call) {
  int64_t deleted = 0;
  for (const std::string& key : std::span(call.words).subspan(1)) {
    if (call.keys.TypeOf(key) == KeyType::kNone) {
      call.keys.DeleteExpired(key);
      continue;
    }
    call.Remove(key);
    ++deleted;
  }
  call.reply.Integer(deleted);
}

void RunExists(CommandCall& call) {
  int64_t found = 0;
  for (const std::string& key : std::span(call.words).subspan(1)) found += call.Peek(key) != KeyType::kNone;
  call.reply.Integer(found);
}

void RunType(CommandCall& call) { call.reply.Simple(NameOf(call.Peek(call.key()))); }

struct CopiedValue {
  KeyType type;
  int64_t expires_at_ms;
  SparseText text = {};
  ElementList members = {};
};

// Copies an existing key's value. It already counts the work of writing the copy against the command's limit, so that
// too large a collection aborts early.
CopiedValue CopyOfValue(CommandCall& call, std::string_view key) {
  CopiedValue value{call.keys.TypeOf(key), call.keys.ExpiresAt(key)};
  if (value.type == KeyType::kString) {
    value.text = SparseText::CopyOf(call, key);
    return value;
  }
  const MemberIndex& members = call.keys.Members(key);
  if (!call.Spend(members.size() * kStepsOfMemberWrite)) return value;
  value.members = AllMembersInOrder(call, members);
  return value;
}

// Writes `value` to `target`, which must be absent. Returns false after an abort.
bool StoreCopy(CommandCall& call, std::string_view target, CopiedValue value) {
  if (value.type == KeyType::kString) value.text.Store(call, target);
  for (const Element* member : value.members) {
    if (!call.Spend(StepsToCopy(member->bytes()))) break;
    call.keys.SetMember(target, value.type, member->name(), member->value(), Keyspace::Winner::kNewest);
    if (member->expires_at_ms() != 0) call.keys.SetFieldExpiry(target, member->name(), member->expires_at_ms());
  }
  if (call.keys.aborted()) return false;
  call.keys.SetExpiry(target, value.expires_at_ms);
  return true;
}

// Copies the command's key, which must exist. Returns true if it did, false if the target exists and `replace` is not
// set, and nullopt after an error reply or an abort.
std::optional<bool> CopyKeyTo(CommandCall& call, int database, std::string_view target, bool replace) {
  const DatabaseRestorer restorer(call.keys);
  const int source = call.keys.database().number;
  if (!call.Select(database) || !call.Permitted()) return std::nullopt;
  if (call.keys.TypeOf(target) != KeyType::kNone) {
    if (!replace) return false;
    call.keys.Delete(target);
  } else if (replace) {
    call.keys.DeleteUnseen(target);
  }
  if (source != database) call.keys.Select(source);
  CopiedValue value = CopyOfValue(call, call.key());
  if (!call.Select(database) || !StoreCopy(call, target, std::move(value))) return std::nullopt;
  call.Notify('n', "new", target);
  return true;
}

void RenameKey(CommandCall& call, bool replace) {
  if (call.keys.TypeOf(call.key()) == KeyType::kNone) return call.reply.Error("ERR no such key");
  const std::string& target = call.words[2];
  const bool renamed = target != call.key() && CopyKeyTo(call, call.keys.database().number, target, replace) == true;
  replace ? call.reply.Ok() : call.reply.Integer(renamed);
  if (!renamed) return;
  call.keys.Delete(call.key());
  call.Notify('g', "rename_from", call.key());
  call.Notify('g', "rename_to", target);
}

void RunRename(CommandCall& call) { RenameKey(call, /*replace=*/true); }
void RunRenameNx(CommandCall& call) { RenameKey(call, /*replace=*/false); }

// Like CopyKeyTo, and also replies with 1 or 0. Returns whether it copied the key.
bool CopyIntoDatabase(CommandCall& call, int database, std::string_view target, bool replace) {
  const std::optional<bool> copied = CopyKeyTo(call, database, target, replace);
  if (copied) call.reply.Integer(*copied);
  return copied == true;
}

void NotifyInDatabase(CommandCall& call, int database, std::string_view event, std::string_view key) {
  const DatabaseRestorer restorer(call.keys);
  if (call.Select(database)) call.Notify('g', event, key);
}

void RunCopy(CommandCall& call) {
  std::optional<int> database = call.keys.database().number;
  bool replace = false;
  for (size_t at = 3; at < call.words.size(); ++at) {
    if (IsWord(call.words[at], "replace")) {
      replace = true;
    } else if (IsWord(call.words[at], "db") && at + 1 < call.words.size()) {
      database = call.Database(++at);
      if (!database) return;
    } else {
      return call.reply.Error(kSyntaxError);
    }
  }
  const std::string& target = call.words[2];
  if (database == call.keys.database().number && target == call.key()) return call.reply.Error(kSameKeyError);
  if (call.Peek(call.key()) == KeyType::kNone) return call.reply.Integer(0);
  if (CopyIntoDatabase(call, *database, target, replace)) NotifyInDatabase(call, *database, "copy_to", target);
}

using TakenKeys = std::vector<std::pair<std::string, CopiedValue>>;

TakenKeys TakeAllKeys(CommandCall& call, int database) {
  TakenKeys taken;
  if (!call.Select(database)) return taken;
  for (const std::string& key : call.AllKeys()) {
    if (call.keys.TypeOf(key) == KeyType::kNone) continue;
    taken.emplace_back(key, CopyOfValue(call, key));
    call.keys.Delete(key);
  }
  return taken;
}

void StoreAllKeys(CommandCall& call, int database, TakenKeys taken) {
  if (call.keys.aborted() || !call.Select(database)) return;
  for (auto& [key, value] : taken) {
    if (!StoreCopy(call, key, std::move(value))) return;
  }
}

// Runs SWAPDB inside a transaction or script, by exchanging the keys one by one. Elsewhere SWAPDB only changes the
// cluster state, but such a change can't be part of a transaction.
void RunSwapDb(CommandCall& call) {
  const absl::StatusOr<DatabasePair> numbers = ParseDatabasePair(call.words);
  if (!numbers.ok()) return call.reply.Error(StdText(numbers.status().message()));
  const DatabaseRestorer restorer(call.keys);
  for (const int number : *numbers) {
    if (!call.Select(number) || !call.Permitted()) return;
  }
  if (const auto [first, second] = *numbers; first != second) {
    TakenKeys of_first = TakeAllKeys(call, first);
    StoreAllKeys(call, first, TakeAllKeys(call, second));
    StoreAllKeys(call, second, std::move(of_first));
  }
  call.reply.Ok();
}

void RunMove(CommandCall& call) {
  const std::optional<int> database = call.Database(2);
  if (!database) return;
  if (database == call.keys.database().number) return call.reply.Error(kSameKeyError);
  if (call.keys.TypeOf(call.key()) == KeyType::kNone) return call.reply.Integer(0);
  if (!CopyIntoDatabase(call, *database, call.key(), /*replace=*/false)) return;
  call.keys.Delete(call.key());
  call.Notify('g', "move_from", call.key());
  NotifyInDatabase(call, *database, "move_to", call.key());
}

void ReplyWithUse(CommandCall& call, bool frequency) {
  const std::optional<KeyUse> use = call.keys.UseOf(call.words[2]);
  if (!use) return call.reply.Error("ERR a linearizable bucket does not track when or how often a key is used");
  call.reply.Integer(frequency ? use->Frequency(call.keys.now_ms()) : use->IdleSeconds(call.keys.now_ms()));
}

void RunObject(CommandCall& call) {
  const std::string what = absl::AsciiStrToLower(call.words[1]);
  const bool of_use = what == "idletime" || what == "freq";
  if (!of_use && what != "encoding" && what != "refcount" && what != "help") {
    return call.reply.Error(UnknownSubcommand(call.words));
  }
  if (call.words.size() != (what == "help" ? 2 : 3)) return call.reply.Error(WrongArity("object|" + what));
  if (what == "help") {
    call.reply.Array(4);
    call.reply.Simple("OBJECT FREQ <key>: from 0 to 255, by how often it was used in the last minutes.");
    call.reply.Simple("OBJECT IDLETIME <key>: the seconds since its last use.");
    call.reply.Simple("OBJECT ENCODING <key>: int or raw for a string, and one name for each other type.");
    return call.reply.Simple("OBJECT REFCOUNT <key>: 1, since keys share no values.");
  }
  const KeyType type = call.Peek(call.words[2]);
  if (type == KeyType::kNone) return call.reply.Null();
  if (of_use) return ReplyWithUse(call, what == "freq");
  if (what == "refcount") return call.reply.Integer(1);
  const bool is_short = type == KeyType::kString && call.keys.TextSize(call.words[2]) <= kIntegerBytesMax;
  const bool is_integer = is_short && ParseRedisInteger(call.keys.Text(call.words[2])).has_value();
  call.reply.Bulk(is_integer ? "int" : kEncodingNames[static_cast<size_t>(type)]);
}

// Estimates the members' total size from evenly spread samples. With `samples` of 0 it measures all members.
size_t BytesOfMembers(CommandCall& call, const MemberIndex& members, int64_t samples) {
  const size_t count =
      std::min<size_t>(members.size(), samples == 0 ? INT64_MAX : std::max(samples, kMemorySamplesMin));
  if (count == 0 || !call.Spend(2 * kStepsOfElement * count)) return 0;
  size_t bytes = 0;
  for (size_t i = 0; i < count; ++i) {
    const Element& member = members.At(i * members.size() / count);
    bytes += member.name().size() + member.value().size();
  }
  return bytes * members.size() / count;
}

void RunMemory(CommandCall& call) {
  const CommandWords& words = call.words;
  if (!IsWord(words[1], "usage")) return call.reply.Error("ERR unknown subcommand: Henge has only MEMORY USAGE");
  if (words.size() < 3) return call.reply.Error(WrongArity("memory|usage"));
  if (words.size() > 3 && (words.size() != 5 || !IsWord(words[3], "samples"))) return call.reply.Error(kSyntaxError);
  const std::optional<int64_t> samples = words.size() > 3 ? call.Integer(4) : kMemorySamplesMin;
  if (!samples) return;
  const KeyType type = call.keys.TypeOf(words[2]);
  if (type == KeyType::kNone) return call.reply.Null();
  const size_t bytes = type == KeyType::kString ? call.keys.TextSize(words[2])
                                                : BytesOfMembers(call, call.keys.Members(words[2]), *samples);
  call.reply.Integer(static_cast<int64_t>(words[2].size() + bytes));
}

void ReplyWithKeys(CommandCall& call, const ScanArguments& scan, bool with_cursor) {
  std::optional<KeyPage> page = ScanKeys(call, scan);
  if (!page) return;
  if (scan.type) {
    std::erase_if(page->names,
                  [&](const std::string& key) { return !IsWord(*scan.type, NameOf(call.keys.TypeOf(key))); });
  }
  with_cursor ? BeginScanReply(page->cursor, page->names.size(), call.reply) : call.reply.Array(page->names.size());
  for (const std::string& key : page->names) call.reply.Bulk(key);
}

void RunKeys(CommandCall& call) {
  ReplyWithKeys(call, {.pattern = call.words[1], .count = INT64_MAX}, /*with_cursor=*/false);
}

void RunScan(CommandCall& call) {
  const absl::StatusOr<ScanArguments> scan = ParseScanArguments(call.words);
  if (!scan.ok()) return call.reply.Error(StdText(scan.status().message()));
  ReplyWithKeys(call, *scan, /*with_cursor=*/true);
}

void RunRandomKey(CommandCall& call) {
  std::optional<KeyPage> page = KeyPage();
  do {
    page = ScanKeys(call, {.cursor = page->cursor, .pattern = "*"});
  } while (page && page->names.empty() && page->cursor != 0);
  if (!page || page->names.empty()) return call.reply.Null();
  call.reply.Bulk(page->names[call.keys.Random() % page->names.size()]);
}

constexpr CommandRow kKeyRows[] = {
    {{"copy", -3, "write denyoom", kTwoKeys, Role::kWrite, "source destination [DB database] [REPLACE]",
      "Copies a key with its expiry."},
     RunCopy},
    {{"del", -2, "write", kOnlyKeys, Role::kWrite, "key [key ...]", "Deletes keys.", CommandSpec::kSplits}, RunDel},
    {{"exists", -2, "readonly fast", kOnlyKeys, Role::kRead, "key [key ...]", "Counts the keys that exist.",
      CommandSpec::kSplits | CommandSpec::kSharesRead | CommandSpec::kMetadataOnly},
     RunExists},
    {{"keys", 2, "readonly", kNoKeys, Role::kRead, "pattern", "Returns all keys that match a pattern.",
      CommandSpec::kAllKeys},
     RunKeys},
    {{"memory", -2, "readonly", kKeyOfSubcommand, Role::kRead, "USAGE key [SAMPLES count]",
      "Returns the bytes of a key and its value.", CommandSpec::kMetadataOnly},
     RunMemory},
    {{"move", 3, "write fast", kOneKey, Role::kWrite, "key database", "Moves a key to another database."}, RunMove},
    {{"object", -2, "readonly", kKeyOfSubcommand, Role::kRead, "subcommand [key]",
      "Returns the ENCODING, REFCOUNT, IDLETIME or FREQ of a key.", CommandSpec::kMetadataOnly},
     RunObject},
    {{"randomkey", 1, "readonly", kNoKeys, Role::kRead, "", "Returns a random key.", CommandSpec::kAllKeys},
     RunRandomKey},
    {{"rename", 3, "write", kTwoKeys, Role::kWrite, "key newkey", "Renames a key.", CommandSpec::kConsumes}, RunRename},
    {{"renamenx", 3, "write fast", kTwoKeys, Role::kWrite, "key newkey", "Renames a key if the new name is free.",
      CommandSpec::kConsumes},
     RunRenameNx},
    {{"scan", -2, "readonly", kNoKeys, Role::kRead, "cursor [MATCH pattern] [COUNT count] [TYPE type]",
      "Returns a page of keys.", CommandSpec::kAllKeys},
     RunScan},
    {{"swapdb", 3, "write fast", kNoKeys, Role::kWrite, "index1 index2", "Exchanges two databases for all clients.",
      CommandSpec::kAddsEachTime},
     RunSwapDb},
    {{"touch", -2, "readonly fast", kOnlyKeys, Role::kRead, "key [key ...]",
      "As EXISTS, but counts as a use of the keys.", CommandSpec::kSplits},
     RunExists},
    {{"type", 2, "readonly fast", kOneKey, Role::kRead, "key", "Returns the type of a key.",
      CommandSpec::kMetadataOnly},
     RunType},
    {{"unlink", -2, "write fast", kOnlyKeys, Role::kWrite, "key [key ...]", "The same as DEL.", CommandSpec::kSplits},
     RunDel},
};

}  // namespace

std::span<const CommandRow> KeyRows() { return kKeyRows; }

}  // namespace henge
