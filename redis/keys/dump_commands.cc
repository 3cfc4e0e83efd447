// DUMP and RESTORE, in Redis's own format.
#include <algorithm>
#include <cstdlib>

#include "redis/arguments.h"
#include "redis/command_table.h"
#include "redis/lists/list_items.h"
#include "redis/member_access.h"
#include "redis/model/rdb/value_reader.h"
#include "redis/model/rdb/value_writer.h"
#include "redis/ranked_members.h"
#include "redis/sets/scores.h"
#include "redis/streams/consumer_group.h"
#include "redis/strings/sparse_text.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

// Of the bytes of a payload, which are checked, and then read twice.
constexpr size_t StepsOfPayload(size_t bytes) { return bytes; }

size_t StepsOfRow(const RdbRow& row) {
  size_t steps = 0;
  for (const std::string& word : row) steps += kStepsOfElement + StepsToCopy(word.size());
  return steps;
}

class Dumper {
 public:
  explicit Dumper(CommandCall& call) : call_(call), writer_(call.keys.now_ms()) {}

  void Run(KeyType type) {
    if (type == KeyType::kString) {
      Add(RdbSection::kString, {std::string(call_.keys.Text(call_.key()))});
    } else if (type == KeyType::kStream) {
      AddStream({call_, call_.key()});
    } else {
      AddMembers(type);
    }
    if (call_.Spend(StepsOfPayload(writer_.bytes()))) call_.reply.Bulk(writer_.TakePayload());
  }

 private:
  // False after an abort.
  bool Add(RdbSection section, const RdbRow& row) {
    writer_.Add(section, row);
    const RunLength length = call_.budget.length();
    if (writer_.bytes() > ReplyBytesMaxOf(length)) call_.keys.Exceed(std::string(ReplyTooLargeFor(length)));
    return call_.Spend(StepsOfRow(row));
  }

  void AddMembers(KeyType type) {
    RdbSection section = RdbSection::kItem;
    if (type == KeyType::kHash) section = RdbSection::kField;
    if (type == KeyType::kSet) section = RdbSection::kMember;
    if (type == KeyType::kSortedSet) section = RdbSection::kScore;
    for (const Element* member : AllMembersInOrder(call_, call_.keys.Members(call_.key()))) {
      RdbRow row;
      if (type != KeyType::kList) row.emplace_back(member->name());
      if (type != KeyType::kSet) row.emplace_back(member->value());
      if (member->expires_at_ms() != 0) row.push_back(absl::StrCat(member->expires_at_ms()));
      if (!Add(section, row)) return;
    }
  }

  void AddStream(const StreamKey& stream) {
    for (const StreamEntry& entry : stream.Entries({}, SIZE_MAX)) {
      RdbRow row = {entry.id.Text()};
      for (const std::string_view word : DecodeEntryFields(entry.member->value())) row.emplace_back(word);
      if (!Add(RdbSection::kEntry, row)) return;
    }
    const StreamFacts facts = stream.Facts();
    Add(RdbSection::kState, {facts.last.Text(), absl::StrCat(facts.added), facts.greatest_deleted.Text()});
    const std::string prefix = StreamPrefix(StreamMember::kGroup);
    for (const Element* group : MembersAtRanks(call_, stream.key(), stream.Ranks(prefix))) {
      if (!AddGroup({stream, group->name().substr(prefix.size())})) return;
    }
  }

  bool AddGroup(const ConsumerGroup& group) {
    const std::string name(group.name());
    const GroupCursor cursor = group.Cursor();
    Add(RdbSection::kGroup, {name, cursor.last.Text(), absl::StrCat(cursor.read.value_or(-1))});
    for (const auto& [consumer, facts] : group.Consumers()) {
      if (!Add(RdbSection::kConsumer, {name, std::string(consumer), absl::StrCat(facts.seen_at_ms)})) return false;
    }
    for (const PendingEntry& entry : group.Pending({})) {
      const RdbRow row = {name, std::string(entry.consumer), entry.id.Text(), absl::StrCat(entry.delivered_at_ms),
                          absl::StrCat(entry.deliveries)};
      if (!Add(RdbSection::kPending, row)) return false;
    }
    return !call_.keys.aborted();
  }

  CommandCall& call_;
  RdbValueWriter writer_;
};

void RunDump(CommandCall& call) {
  const KeyType type = call.Peek(call.key());
  if (type == KeyType::kNone) return call.reply.Null();
  Dumper(call).Run(type);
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

// In a transaction, a command that fails must leave the others alone. So the payload is read once without a write.
bool CheckPayload(CommandCall& call, const RdbPayload& payload) {
  bool has_row = false;
  const std::string error = payload.Read(call.keys.command_bytes_max(), [&](RdbSection /*section*/, const RdbRow& row) {
    has_row = true;
    return call.Spend(StepsOfRow(row));
  });
  if (call.keys.aborted()) return false;
  return (error.empty() && has_row) || call.Refuse("ERR Bad data format");
}

StreamId IdOfWord(const std::string& word) { return ParseStreamId(word).value_or(kLeastStreamId); }

int64_t CountOfWord(const std::string& word) { return ParseRedisInteger(word).value_or(0); }

void RestoreStreamRow(const StreamKey& stream, RdbSection section, const RdbRow& row) {
  if (section == RdbSection::kEntry) {
    stream.Write(StreamKey::NameOfEntry(IdOfWord(row[0])), EncodeEntryFields(std::span(row).subspan(1)));
    return;
  }
  if (section == RdbSection::kState) return stream.SetFacts({IdOfWord(row[0]), CountOfWord(row[1]), IdOfWord(row[2])});
  const ConsumerGroup group(stream, row[0]);
  if (section == RdbSection::kGroup) {
    const int64_t read = CountOfWord(row[2]);
    group.SetCursor({IdOfWord(row[1]), read < 0 ? std::nullopt : std::optional(read)});
  } else if (section == RdbSection::kConsumer) {
    group.SetConsumer(row[1], CountOfWord(row[2]));
  } else {
    group.SetPending({IdOfWord(row[2]), CountOfWord(row[3]), CountOfWord(row[4]), row[1]});
  }
}

// False after an abort.
bool RestoreRow(CommandCall& call, RdbSection section, RdbRow row) {
  const auto set = [&](KeyType type, std::string_view value) {
    if (call.Spend(kStepsOfMemberWrite))
      call.keys.SetMember(call.key(), type, row[0], value, Keyspace::Winner::kNewest);
  };
  if (section == RdbSection::kString) {
    SparseText text;
    text.Append(call, row[0]);
    text.Store(call, call.key());
  } else if (section == RdbSection::kField) {
    const int64_t expires_at_ms = row.size() > 2 ? CountOfWord(row[2]) : 0;
    if (expires_at_ms != 0 && expires_at_ms <= call.keys.now_ms()) return true;
    set(KeyType::kHash, row[1]);
    if (expires_at_ms != 0) call.keys.SetFieldExpiry(call.key(), row[0], expires_at_ms);
  } else if (section == RdbSection::kMember) {
    set(KeyType::kSet, "");
  } else if (section == RdbSection::kScore) {
    set(KeyType::kSortedSet, StoredScore(std::strtod(row[1].c_str(), nullptr)));
  } else if (section == RdbSection::kItem) {
    PushItem(call, call.key(), ListEnd::kRight, row[0]);
  } else {
    RestoreStreamRow({call, call.key()}, section, row);
  }
  return !call.keys.aborted();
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
};

}  // namespace

std::span<const CommandRow> DumpRows() { return kDumpRows; }

}  // namespace henge
