// The commands that acknowledge, list and claim the pending entries of a consumer group.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "redis/command_table.h"
#include "redis/streams/consumer_group.h"
#include "redis/streams/stream_marks.h"

namespace henge {
namespace {

// The limits of XAUTOCLAIM, all the same as in Redis.
constexpr int64_t kDefaultAutoClaims = 100;
constexpr int64_t kAutoClaimsMax = INT64_MAX / 16;
constexpr size_t kChecksForEachAutoClaim = 10;

// Returns the group that words 1 and 2 name, or nullopt after an error reply. The caller publishes "keymiss", at the
// point where Redis does.
std::optional<ConsumerGroup> FindNamedGroup(CommandCall& call) {
  if (!call.FindToWrite(call.key(), KeyType::kStream)) return std::nullopt;
  ConsumerGroup group({call, call.key()}, call.words[2]);
  if (group.Exists()) return group;
  call.reply.Error(NoSuchStreamOrGroup(group));
  return std::nullopt;
}

void RunXAck(CommandCall& call) {
  if (!call.FindToRead(call.key(), KeyType::kStream)) return;
  const ConsumerGroup group({call, call.key()}, call.words[2]);
  if (!group.Exists()) return call.reply.Integer(0);
  const std::optional<std::vector<StreamId>> ids = ReadStreamIds(call, 3);
  if (!ids) return;
  int64_t acknowledged = 0;
  for (const StreamId id : *ids) {
    if (!call.Spend(kStepsOfElement)) return;
    const std::optional<PendingEntry> pending = group.FindPending(id);
    if (pending && group.ErasePending(*pending)) ++acknowledged;
  }
  group.Mend();
  call.reply.Integer(acknowledged);
}

void SummarisePending(CommandCall& call, const ConsumerGroup& group) {
  const size_t count = group.CountPending();
  call.reply.Array(4);
  call.reply.Integer(static_cast<int64_t>(count));
  if (count == 0) {
    call.reply.Null();
    call.reply.Null();
    return call.reply.NullArray();
  }
  const StreamIdRange ids = group.PendingIds();
  call.reply.Bulk(ids.first.Text());
  call.reply.Bulk(ids.last.Text());
  std::map<std::string_view, ConsumerFacts> consumers = group.Consumers();
  std::erase_if(consumers, [](const auto& consumer) { return consumer.second.pending == 0; });
  call.reply.Array(consumers.size());
  for (const auto& [name, facts] : consumers) {
    if (!call.Spend(kStepsOfElement)) return;
    call.reply.Array(2);
    call.reply.Bulk(name);
    call.reply.Bulk(absl::StrCat(facts.pending));
  }
}

bool ReadPendingQuery(CommandCall& call, PendingQuery* query) {
  const CommandWords& words = call.words;
  if (words.size() < 6 || words.size() > 9) return call.Refuse(kSyntaxError);
  const size_t at = IsWord(words[3], "idle") ? 5 : 3;
  const std::optional<int64_t> idle_ms = at > 3 ? call.Integer(4) : 0;
  if (!idle_ms) return false;
  if (words.size() < at + 3) return call.Refuse(kSyntaxError);
  const std::optional<int64_t> count = call.Integer(at + 2);
  const std::optional<StreamIdRange> range = count ? ReadStreamIdRange(call, words[at], words[at + 1]) : std::nullopt;
  if (!range) return false;
  *query = {.range = *range, .most = static_cast<size_t>(std::max<int64_t>(*count, 0)), .idle_ms_min = *idle_ms};
  if (words.size() > at + 3) query->consumer = words[at + 3];
  return true;
}

void RunXPending(CommandCall& call) {
  PendingQuery query;
  if (call.words.size() > 3 && !ReadPendingQuery(call, &query)) return;
  call.Peek(call.key());
  const std::optional<ConsumerGroup> group = FindNamedGroup(call);
  if (!group) return;
  if (call.words.size() == 3) return SummarisePending(call, *group);
  const std::vector<PendingEntry> pending = group->Pending(query);
  call.reply.Array(pending.size());
  for (const PendingEntry& entry : pending) {
    if (!call.Spend(4 * kStepsOfElement)) return;
    call.reply.Array(4);
    call.reply.Bulk(entry.id.Text());
    call.reply.Bulk(entry.consumer);
    call.reply.Integer(group->IdleMs(entry.delivered_at_ms));
    call.reply.Integer(entry.deliveries);
  }
}

// The options and results of one XCLAIM or XAUTOCLAIM. Word 3 names the claiming consumer.
struct EntryClaim {
  int64_t idle_ms_min = 0;
  int64_t delivered_at_ms = 0;
  int64_t deliveries = -1;  // The count of deliveries to set. If negative, the old count continues.
  bool force = false;
  bool just_ids = false;
  StreamId cursor_min = {};

  std::vector<StreamEntry> claimed = {};
  std::vector<StreamEntry> deleted = {};  // Entries that were pending, but are gone from the stream.
};

// Transfers one pending entry to the claiming consumer if the entry meets the options in `claim`, and records the
// outcome there. Returns false if the command has been aborted.
bool ClaimEntry(CommandCall& call, const ConsumerGroup& group, StreamId id, EntryClaim* claim) {
  const StreamEntry entry = group.stream().Entry(id);
  const std::optional<PendingEntry> pending = group.FindPending(id);
  if (entry.member == nullptr) {
    if (pending && group.ErasePending(*pending)) claim->deleted.push_back(entry);
  } else if (pending ? group.IdleMs(pending->delivered_at_ms) >= claim->idle_ms_min : claim->force) {
    int64_t deliveries = pending ? pending->deliveries : 1;
    if (!claim->just_ids) deliveries = SaturatedIncrement(deliveries);
    if (claim->deliveries >= 0) deliveries = claim->deliveries;
    group.SetPending({id, claim->delivered_at_ms, deliveries, call.words[3]});
    claim->claimed.push_back(entry);
  }
  return call.Spend(kStepsOfElement);
}

void ReplyWithEntryIds(CommandCall& call, const std::vector<StreamEntry>& entries) {
  call.reply.Array(entries.size());
  for (const StreamEntry& entry : entries) call.reply.Bulk(entry.id.Text());
}

void EndEntryClaim(CommandCall& call, const ConsumerGroup& group, const EntryClaim& claim) {
  group.SeeConsumer(call.words[3], /*is_active=*/!claim.claimed.empty());
  group.Mend();
  claim.just_ids ? ReplyWithEntryIds(call, claim.claimed) : ReplyWithEntries(call, claim.claimed);
}

bool ReadClaimOptions(CommandCall& call, size_t at, EntryClaim* claim) {
  const int64_t now_ms = call.keys.now_ms();
  for (; at < call.words.size(); ++at) {
    const std::string option = absl::AsciiStrToUpper(call.words[at]);
    const bool has_value = at + 1 < call.words.size();
    if (option == "FORCE") {
      claim->force = true;
    } else if (option == "JUSTID") {
      claim->just_ids = true;
    } else if (has_value && option == "LASTID") {
      const std::optional<StreamId> id = ReadStreamId(call, call.words[++at]);
      if (!id) return false;
      claim->cursor_min = *id;
    } else if (has_value && (option == "IDLE" || option == "TIME" || option == "RETRYCOUNT")) {
      const std::optional<int64_t> number = ParseRedisInteger(call.words[++at]);
      if (!number) return call.Refuse(absl::StrCat("ERR Invalid ", option, " option argument for XCLAIM"));
      if (option == "RETRYCOUNT") {
        claim->deliveries = *number;
      } else if (*number < 0 || *number > now_ms) {
        claim->delivered_at_ms = now_ms;
      } else {
        claim->delivered_at_ms = option == "TIME" ? *number : now_ms - *number;
      }
    } else {
      return call.Refuse(absl::StrCat("ERR Unrecognized XCLAIM option '", call.words[at], "'"));
    }
  }
  return true;
}

void RunXClaim(CommandCall& call) {
  call.Peek(call.key());
  const std::optional<ConsumerGroup> group = FindNamedGroup(call);
  if (!group) return;
  const std::optional<int64_t> idle_ms = ParseRedisInteger(call.words[4]);
  if (!idle_ms) return call.reply.Error("ERR Invalid min-idle-time argument for XCLAIM");
  std::vector<StreamId> ids;
  for (const std::string& word : std::span(call.words).subspan(5)) {
    const std::optional<StreamId> id = ParseStreamId(word);
    if (!id) break;
    ids.push_back(*id);
  }
  EntryClaim claim{.idle_ms_min = *idle_ms, .delivered_at_ms = call.keys.now_ms()};
  if (!ReadClaimOptions(call, 5 + ids.size(), &claim)) return;
  if (const GroupCursor cursor = group->Cursor(); cursor.last < claim.cursor_min) {
    MoveCursor(*group, {claim.cursor_min, cursor.read});
  }
  for (const StreamId id : ids) {
    if (!ClaimEntry(call, *group, id, &claim)) return;
  }
  EndEntryClaim(call, *group, claim);
}

void RunXAutoClaim(CommandCall& call) {
  call.Peek(call.key());
  const CommandWords& words = call.words;
  const std::optional<int64_t> idle_ms = ParseRedisInteger(words[4]);
  if (!idle_ms) return call.reply.Error("ERR Invalid min-idle-time argument for XAUTOCLAIM");
  const std::optional<StreamIdRange> range = ReadStreamIdRange(call, words[5], "+");
  if (!range) return;
  EntryClaim claim{.idle_ms_min = *idle_ms, .delivered_at_ms = call.keys.now_ms()};
  int64_t count = kDefaultAutoClaims;
  for (size_t at = 6; at < words.size(); ++at) {
    if (IsWord(words[at], "count") && at + 1 < words.size()) {
      count = ParseRedisInteger(words[++at]).value_or(0);
      if (count < 1 || count > kAutoClaimsMax) return call.reply.Error("ERR COUNT must be > 0");
    } else if (IsWord(words[at], "justid")) {
      claim.just_ids = true;
    } else {
      return call.reply.Error(kSyntaxError);
    }
  }
  const std::optional<ConsumerGroup> group = FindNamedGroup(call);
  if (!group) return;
  const size_t checks_max = kChecksForEachAutoClaim * count;
  const std::vector<PendingEntry> pending = group->Pending({*range, checks_max + 1});
  size_t next = 0;
  while (next < std::min(pending.size(), checks_max) && std::ssize(claim.claimed) + std::ssize(claim.deleted) < count) {
    if (!ClaimEntry(call, *group, pending[next++].id, &claim)) return;
  }
  call.reply.Array(3);
  call.reply.Bulk((next < pending.size() ? pending[next].id : kLeastStreamId).Text());
  EndEntryClaim(call, *group, claim);
  ReplyWithEntryIds(call, claim.deleted);
}

constexpr CommandRow kPendingRows[] = {
    {{"xack", -4, "write fast", kOneKey, Role::kWrite, "key group id [id ...]", "Acknowledges pending entries.",
      CommandSpec::kConsumes},
     RunXAck},
    {{"xautoclaim", -6, "write fast", kOneKey, Role::kWrite,
      "key group consumer min-idle-time start [COUNT count] [JUSTID]",
      "Gives a consumer the entries that have been pending for long.", CommandSpec::kConsumes},
     RunXAutoClaim},
    {{"xclaim", -6, "write fast", kOneKey, Role::kWrite,
      "key group consumer min-idle-time id [id ...] [IDLE ms] [TIME unix-ms] [RETRYCOUNT count] [FORCE] [JUSTID] "
      "[LASTID id]",
      "Gives a consumer these pending entries.", CommandSpec::kConsumes},
     RunXClaim},
    {{"xpending", -3, "readonly", kOneKey, Role::kRead, "key group [[IDLE min-idle-time] start end count [consumer]]",
      "Counts or lists the pending entries of a group."},
     RunXPending},
};

}  // namespace

std::span<const CommandRow> PendingRows() { return kPendingRows; }

}  // namespace henge
