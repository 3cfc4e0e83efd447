// XGROUP and XINFO, which manage and describe consumer groups. Word 2 is the key, and word 3 the group.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "redis/command_table.h"
#include "redis/member_access.h"
#include "redis/ranked_members.h"
#include "redis/streams/consumer_group.h"
#include "redis/streams/stream_marks.h"

namespace henge {
namespace {

constexpr int64_t kDefaultItemsOfFullInfo = 10;

struct StreamSubcommand {
  const char* name;
  int arity;  // The number of words; -N means at least N.
  void (*handler)(CommandCall&);
  const char* arguments;
};

void RunStreamSubcommand(CommandCall& call, std::span<const StreamSubcommand> subcommands) {
  const std::string name = absl::AsciiStrToUpper(call.words[1]);
  const auto found = std::ranges::find_if(subcommands, [&](const StreamSubcommand& one) { return one.name == name; });
  const bool known = found != subcommands.end();
  if (!known && name != "HELP") return call.reply.Error(UnknownSubcommand(call.words));
  const std::string full_name = absl::AsciiStrToLower(call.words[0] + "|" + name);
  const CommandSpec spec{.name = full_name, .arity = known ? found->arity : 2};
  if (const std::optional<std::string> error = CheckWords(&spec, call.words)) return call.reply.Error(*error);
  if (known) return found->handler(call);
  call.reply.Array(subcommands.size());
  for (const StreamSubcommand& one : subcommands) {
    call.reply.Simple(absl::StrCat(absl::AsciiStrToUpper(call.words[0]), " ", one.name, " ", one.arguments));
  }
}

std::string WrongStreamSubcommand(const CommandWords& words) {
  return absl::StrCat("ERR unknown subcommand or wrong number of arguments for '", words[1], "'. Try ",
                      absl::AsciiStrToUpper(words[0]), " HELP.");
}

ConsumerGroup GroupOfSubcommand(CommandCall& call) { return {{call, call.words[2]}, call.words[3]}; }

bool CheckStreamOfGroup(CommandCall& call, bool may_be_absent = false) {
  const std::optional<bool> exists = call.FindToWrite(call.words[2], KeyType::kStream);
  if (!exists) return false;
  if (*exists || may_be_absent) return true;
  return call.Refuse(
      "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM "
      "option to create an empty stream automatically.");
}

bool CheckGroupExists(CommandCall& call, const ConsumerGroup& group) {
  return CheckStreamOfGroup(call) && (group.Exists() || call.Refuse(NoSuchGroup(group)));
}

// Parses ENTRIESREAD and MKSTREAM. Pass a null `makes_stream` if the command has no MKSTREAM option.
bool ReadCursorOptions(CommandCall& call, std::optional<int64_t>* read, bool* makes_stream) {
  for (size_t at = 5; at < call.words.size(); ++at) {
    if (makes_stream != nullptr && IsWord(call.words[at], "mkstream")) {
      *makes_stream = true;
    } else if (IsWord(call.words[at], "entriesread") && at + 1 < call.words.size()) {
      *read = call.Integer(++at);
      if (!*read) return false;
      if (**read < -1) return call.Refuse("ERR value for ENTRIESREAD must be positive or -1");
      if (**read == -1) read->reset();
    } else {
      return call.Refuse(WrongStreamSubcommand(call.words));
    }
  }
  return true;
}

void RunXGroupCreate(CommandCall& call) {
  std::optional<int64_t> read;
  bool makes_stream = false;
  if (!ReadCursorOptions(call, &read, &makes_stream) || !CheckStreamOfGroup(call, makes_stream)) return;
  const ConsumerGroup group = GroupOfSubcommand(call);
  const std::string& word = call.words[4];
  const std::optional<StreamId> last = word == "$" ? group.stream().Facts().last : ReadStreamId(call, word);
  if (!last) return;
  if (group.Exists()) return call.reply.Error("BUSYGROUP Consumer Group name already exists");
  if (group.stream().members().empty()) call.Notify('n', "new", call.words[2]);
  group.Destroy();
  StartCursor(group, {*last, read});
  call.reply.Ok();
  call.Notify('t', "xgroup-create", call.words[2]);
}

void RunXGroupSetId(CommandCall& call) {
  const ConsumerGroup group = GroupOfSubcommand(call);
  std::optional<int64_t> read;
  if (!ReadCursorOptions(call, &read, nullptr) || !CheckGroupExists(call, group)) return;
  const std::string& word = call.words[4];
  const std::optional<StreamId> last = word == "$" ? group.stream().Facts().last : ReadStreamIdOrEnd(call, word);
  if (!last) return;
  MoveCursor(group, {*last, read});
  call.reply.Ok();
  call.Notify('t', "xgroup-setid", call.words[2]);
}

void RunXGroupDestroy(CommandCall& call) {
  if (!CheckStreamOfGroup(call)) return;
  const ConsumerGroup group = GroupOfSubcommand(call);
  const bool existed = group.Exists();
  group.Destroy();
  call.reply.Integer(existed);
  if (existed) call.Notify('t', "xgroup-destroy", call.words[2]);
}

void RunXGroupCreateConsumer(CommandCall& call) {
  const ConsumerGroup group = GroupOfSubcommand(call);
  if (!CheckGroupExists(call, group)) return;
  const bool is_new = !group.HasConsumer(call.words[4]);
  if (is_new) group.SeeConsumer(call.words[4], /*is_active=*/false);
  call.reply.Integer(is_new);
}

void RunXGroupDelConsumer(CommandCall& call) {
  const ConsumerGroup group = GroupOfSubcommand(call);
  if (CheckGroupExists(call, group)) call.reply.Integer(static_cast<int64_t>(group.DeleteConsumer(call.words[4])));
}

constexpr StreamSubcommand kXGroupSubcommands[] = {
    {"CREATE", -5, RunXGroupCreate, "key group <id | $> [MKSTREAM] [ENTRIESREAD count]"},
    {"CREATECONSUMER", 5, RunXGroupCreateConsumer, "key group consumer"},
    {"DELCONSUMER", 5, RunXGroupDelConsumer, "key group consumer"},
    {"DESTROY", 4, RunXGroupDestroy, "key group"},
    {"SETID", -5, RunXGroupSetId, "key group <id | $> [ENTRIESREAD count]"},
};

void RunXGroup(CommandCall& call) { RunStreamSubcommand(call, kXGroupSubcommands); }

void InfoText(CommandCall& call, std::string_view name, std::string_view text) {
  call.reply.Bulk(name);
  call.reply.Bulk(text);
}

void InfoNumber(CommandCall& call, std::string_view name, std::optional<int64_t> number) {
  call.reply.Bulk(name);
  number ? call.reply.Integer(*number) : call.reply.Null();
}

bool CheckStreamOfInfo(CommandCall& call) {
  const std::optional<bool> exists = call.FindToRead(call.words[2], KeyType::kStream);
  return exists && (*exists || call.Refuse("ERR no such key"));
}

void DescribeCursor(CommandCall& call, const ConsumerGroup& group) {
  const GroupCursor cursor = CursorWithoutGaps(group);
  InfoText(call, "last-delivered-id", cursor.last.Text());
  InfoNumber(call, "entries-read", cursor.read);
  InfoNumber(call, "lag", ShownLag(group));
}

// The LIMIT option of XINFO, an extension. Redis doesn't need it, because it has no limit on the size of a reply.
struct InfoLimit {
  bool given = false;
  int64_t offset = 0;
  int64_t count = INT64_MAX;
};

// Parses the optional LIMIT at word `at`. Any other words there get Redis's arity error, and the result is nullopt.
std::optional<InfoLimit> ReadInfoLimit(CommandCall& call, size_t at) {
  InfoLimit limit{.given = call.words.size() > at};
  if (!limit.given) return limit;
  if (call.words.size() != at + 3 || !IsWord(call.words[at], "limit")) {
    call.reply.Error(WrongArity(absl::AsciiStrToLower("xinfo|" + call.words[1])));
    return std::nullopt;
  }
  if (!ReadLimit(call, at + 1, &limit.offset, &limit.count)) return std::nullopt;
  return limit;
}

void DescribeGroups(const StreamKey& stream, InfoLimit limit, absl::FunctionRef<void(const ConsumerGroup&)> describe) {
  const RankSpan all = stream.Ranks(StreamPrefix(StreamMember::kGroup));
  const RankSpan ranks = LimitRanks(all, limit.offset, limit.count, /*backwards=*/false);
  stream.call().reply.Array(ranks.size());
  VisitRanks(stream.call(), stream.key(), ranks, /*backwards=*/false, [&](const Element& member) {
    describe({stream, member.name().substr(1)});
    return true;
  });
}

void RunXInfoGroups(CommandCall& call) {
  const std::optional<InfoLimit> limit = ReadInfoLimit(call, 3);
  if (!limit || !CheckStreamOfInfo(call)) return;
  DescribeGroups({call, call.words[2]}, *limit, [&](const ConsumerGroup& group) {
    call.reply.Map(6);
    InfoText(call, "name", group.name());
    InfoNumber(call, "consumers", group.CountConsumers());
    InfoNumber(call, "pending", group.CountPending());
    DescribeCursor(call, group);
  });
}

void RunXInfoConsumers(CommandCall& call) {
  const ConsumerGroup group = GroupOfSubcommand(call);
  const std::optional<InfoLimit> limit = ReadInfoLimit(call, 4);
  if (!limit || !CheckStreamOfInfo(call) || !CheckGroupExists(call, group)) return;
  const std::map<std::string_view, ConsumerFacts> consumers =
      limit->given ? group.ConsumersFrom(limit->offset, limit->count) : group.Consumers();
  call.reply.Array(consumers.size());
  for (const auto& [name, facts] : consumers) {
    if (!call.Spend(kStepsOfElement)) return;
    call.reply.Map(4);
    InfoText(call, "name", name);
    InfoNumber(call, "pending", facts.pending);
    InfoNumber(call, "idle", group.IdleMs(facts.times.seen_at_ms));
    const int64_t active_at_ms = facts.times.active_at_ms;
    InfoNumber(call, "inactive", active_at_ms == ConsumerTimes::kNever ? active_at_ms : group.IdleMs(active_at_ms));
  }
}

void DescribePending(CommandCall& call, const ConsumerGroup& group, const PendingQuery& query) {
  const std::vector<PendingEntry> pending = group.Pending(query);
  call.reply.Bulk("pending");
  call.reply.Array(pending.size());
  for (const PendingEntry& entry : pending) {
    if (!call.Spend(4 * kStepsOfElement)) return;
    call.reply.Array(query.consumer ? 3 : 4);
    call.reply.Bulk(entry.id.Text());
    if (!query.consumer) call.reply.Bulk(entry.consumer);
    call.reply.Integer(entry.delivered_at_ms);
    call.reply.Integer(entry.deliveries);
  }
}

void DescribeGroupInFull(CommandCall& call, const ConsumerGroup& group, size_t most) {
  call.reply.Map(7);
  InfoText(call, "name", group.name());
  DescribeCursor(call, group);
  InfoNumber(call, "pel-count", group.CountPending());
  DescribePending(call, group, {.most = most});
  const std::map<std::string_view, ConsumerFacts> consumers = group.Consumers();
  call.reply.Bulk("consumers");
  call.reply.Array(consumers.size());
  for (const auto& [name, facts] : consumers) {
    if (!call.Spend(kStepsOfElement)) return;
    call.reply.Map(5);
    InfoText(call, "name", name);
    InfoNumber(call, "seen-time", facts.times.seen_at_ms);
    InfoNumber(call, "active-time", facts.times.active_at_ms);
    InfoNumber(call, "pel-count", facts.pending);
    DescribePending(call, group, {.most = most, .consumer = name});
  }
}

void DescribeExtent(CommandCall& call, const StreamExtent& extent) {
  InfoNumber(call, "length", extent.length);
  // Henge has no radix tree, but clients expect these two fields.
  const size_t blocks = (extent.length + kEntriesOfStreamBlock - 1) / kEntriesOfStreamBlock;
  InfoNumber(call, "radix-tree-keys", blocks);
  InfoNumber(call, "radix-tree-nodes", blocks + 1);
  InfoText(call, "last-generated-id", extent.facts.last.Text());
  InfoText(call, "max-deleted-entry-id", extent.facts.greatest_deleted.Text());
  InfoNumber(call, "entries-added", extent.facts.added);
  InfoText(call, "recorded-first-entry-id", extent.first.Text());
}

void DescribeStreamInFull(CommandCall& call, const StreamKey& stream) {
  const CommandWords& words = call.words;
  if (!IsWord(words[3], "full") || (words.size() > 4 && (words.size() != 6 || !IsWord(words[4], "count")))) {
    return call.reply.Error(WrongStreamSubcommand(words));
  }
  const std::optional<int64_t> count = words.size() > 4 ? call.Integer(5) : -1;
  if (!count) return;
  const size_t most = *count < 0 ? kDefaultItemsOfFullInfo : *count == 0 ? INT64_MAX : *count;
  call.reply.Map(9);
  DescribeExtent(call, stream.Extent());
  call.reply.Bulk("entries");
  ReplyWithEntries(call, stream.Entries({}, most));
  call.reply.Bulk("groups");
  DescribeGroups(stream, {}, [&](const ConsumerGroup& group) { DescribeGroupInFull(call, group, most); });
}

void RunXInfoStream(CommandCall& call) {
  if (!CheckStreamOfInfo(call)) return;
  const StreamKey stream(call, call.words[2]);
  if (call.words.size() > 3) return DescribeStreamInFull(call, stream);
  call.reply.Map(10);
  DescribeExtent(call, stream.Extent());
  InfoNumber(call, "groups", stream.Ranks(StreamPrefix(StreamMember::kGroup)).size());
  for (const bool backwards : {false, true}) {
    call.reply.Bulk(backwards ? "last-entry" : "first-entry");
    const std::vector<StreamEntry> entries = stream.Entries({}, 1, backwards);
    entries.empty() ? call.reply.Null() : ReplyWithEntry(call, entries[0]);
  }
}

constexpr StreamSubcommand kXInfoSubcommands[] = {
    {"CONSUMERS", -4, RunXInfoConsumers, "key group [LIMIT offset count]"},
    {"GROUPS", -3, RunXInfoGroups, "key [LIMIT offset count]"},
    {"STREAM", -3, RunXInfoStream, "key [FULL [COUNT count]]"},
};

void RunXInfo(CommandCall& call) { RunStreamSubcommand(call, kXInfoSubcommands); }

constexpr CommandRow kGroupRows[] = {
    {{"xgroup", -2, "write denyoom", kKeyOfSubcommand, Role::kWrite, "subcommand key group [argument ...]",
      "Manages a consumer group: CREATE, SETID, DESTROY, CREATECONSUMER or DELCONSUMER.", CommandSpec::kConsumes},
     RunXGroup},
    {{"xinfo", -2, "readonly", kKeyOfSubcommand, Role::kRead, "subcommand key [argument ...]",
      "Describes a STREAM, its GROUPS, or the CONSUMERS of one."},
     RunXInfo},
};

}  // namespace

std::span<const CommandRow> GroupRows() { return kGroupRows; }

}  // namespace henge
