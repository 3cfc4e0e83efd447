// DUMP and RESTORE, in Redis's own format.
#include <algorithm>

#include "redis/arguments.h"
#include "redis/command_table.h"
#include "redis/keys/value_rows.h"
#include "redis/model/rdb/value_reader.h"
#include "redis/model/rdb/value_writer.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

// Returns the cost in work steps of a payload, whose bytes are checksummed and then read twice.
constexpr size_t StepsOfPayload(size_t bytes) { return bytes; }

size_t StepsOfRow(const RdbRow& row) {
  size_t steps = 0;
  for (const std::string& word : row) steps += kStepsOfElement + StepsToCopy(word.size());
  return steps;
}

void RunDump(CommandCall& call) {
  const KeyType type = call.Peek(call.key());
  if (type == KeyType::kNone) return call.reply.Null();
  RdbValueWriter writer(call.keys.now_ms());
  VisitRowsOfKey(call, type, [&](RdbSection section, const RdbRow& row) {
    writer.Add(section, row);
    const RunLength length = call.budget.length();
    if (writer.bytes() > ReplyBytesMaxOf(length)) call.keys.Exceed(std::string(ReplyTooLargeFor(length)));
    return call.Spend(StepsOfRow(row));
  });
  if (call.Spend(StepsOfPayload(writer.bytes()))) call.reply.Bulk(writer.TakePayload());
}

struct RestoreOptions {
  bool replace = false;
  bool absolute = false;
  std::optional<int64_t> idle_s;
  std::optional<int64_t> frequency;
};

bool ReadRestoreOptions(CommandCall& call, RestoreOptions* options) {
  const CommandWords& words = call.words;
  for (size_t at = 4; at < words.size(); ++at) {
    if (TakeFlag(words[at], "replace", &options->replace) || TakeFlag(words[at], "absttl", &options->absolute))
      continue;
    if (at + 1 < words.size() && IsWord(words[at], "idletime") && !options->frequency) {
      options->idle_s = call.Integer(++at);
      if (!options->idle_s) return false;
      if (*options->idle_s < 0) return call.Refuse("ERR Invalid IDLETIME value, must be >= 0");
    } else if (at + 1 < words.size() && IsWord(words[at], "freq") && !options->idle_s) {
      options->frequency = call.Integer(++at);
      if (!options->frequency) return false;
      if (*options->frequency < 0 || *options->frequency > KeyUse::kFrequencyMax) {
        return call.Refuse("ERR Invalid FREQ value, must be >= 0 and <= 255");
      }
    } else {
      return call.Refuse(kSyntaxError);
    }
  }
  return true;
}

// Validates the payload by reading it once without writing. A bad payload must fail before any write. A later failure
// would need an abort, which would undo the other commands of a transaction too.
bool CheckPayload(CommandCall& call, const RdbPayload& payload) {
  bool has_row = false;
  const std::string error = payload.Read(call.keys.command_bytes_max(), [&](RdbSection /*section*/, const RdbRow& row) {
    has_row = true;
    return call.Spend(StepsOfRow(row));
  });
  if (call.keys.aborted()) return false;
  return (error.empty() && has_row) || call.Refuse("ERR Bad data format");
}

void RunRestore(CommandCall& call) {
  RestoreOptions options;
  if (!ReadRestoreOptions(call, &options)) return;
  const std::string& key = call.key();
  const bool exists = call.keys.TypeOf(key) != KeyType::kNone;
  if (exists && !options.replace) return call.reply.Error("BUSYKEY Target key name already exists.");
  const std::optional<int64_t> ttl = call.Integer(2);
  if (!ttl) return;
  if (*ttl < 0) return call.reply.Error("ERR Invalid TTL value, must be >= 0");
  const std::optional<int64_t> at_ms = ReadExpiry(call, 2, options.absolute ? kAtMillisecond : kInMilliseconds, 0);
  if (!at_ms || !call.Spend(StepsOfPayload(call.words[3].size()))) return;
  const std::optional<RdbPayload> payload = RdbPayload::Open(call.words[3]);
  if (!payload) return call.reply.Error("ERR DUMP payload version or checksum are wrong");
  if (!CheckPayload(call, *payload)) return;
  call.reply.Ok();
  const int64_t now_ms = call.keys.now_ms();
  if (!exists && options.replace) call.keys.DeleteUnseen(key);
  if (*ttl != 0 && *at_ms <= now_ms) {
    if (exists) call.Remove(key);
    return;
  }
  if (exists) call.keys.Delete(key);
  payload->Read(call.keys.command_bytes_max(),
                [&call](RdbSection section, RdbRow row) { return RestoreRow(call, section, std::move(row)); });
  if (call.keys.aborted() || call.keys.TypeOf(key) == KeyType::kNone) return;
  if (*ttl != 0) call.keys.SetExpiry(key, *at_ms);
  const int64_t idle_s = std::min(options.idle_s.value_or(0), now_ms / 1000);
  call.keys.SetUse(key, KeyUse::Of(now_ms - 1000 * idle_s, static_cast<int>(options.frequency.value_or(1))));
  call.NotifyWrite(exists, 'g', "restore");
}

constexpr CommandRow kDumpRows[] = {
    {{"dump", 2, "readonly", kOneKey, Role::kRead, "key", "Returns a value in the format of Redis's RESTORE."},
     RunDump},
    {{"restore", -4, "write denyoom", kOneKey, Role::kWrite,
      "key milliseconds payload [REPLACE] [ABSTTL] [IDLETIME seconds | FREQ frequency]",
      "Creates a key from the reply of DUMP in Henge, Redis or Valkey."},
     RunRestore},
    {{"restore-asking", -4, "write denyoom asking", kOneKey, Role::kWrite,
      "key milliseconds payload [REPLACE] [ABSTTL] [IDLETIME seconds | FREQ frequency]",
      "RESTORE, as MIGRATE of a Redis Cluster sends it."},
     RunRestore},
};

}  // namespace

std::span<const CommandRow> DumpRows() { return kDumpRows; }

}  // namespace henge
