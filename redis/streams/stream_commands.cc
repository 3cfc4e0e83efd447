// The commands that add, read by range, delete and trim the entries of a stream.
#include <algorithm>

#include "core/model/ring/site_map.h"
#include "redis/command_table.h"
#include "redis/ranked_members.h"
#include "redis/streams/entry_deleter.h"
#include "redis/streams/stream_key.h"
#include "redis/streams/stream_marks.h"

namespace henge {
namespace {

constexpr int64_t kDefaultTrimLimit = 100 * kEntriesOfStreamBlock;

// The options that XADD and XTRIM share.
struct TrimOptions {
  std::optional<int64_t> length_max;
  std::optional<StreamId> id_min;
  bool approximate = false;
  std::optional<int64_t> limit;  // 0 means no limit.
  std::optional<ReferencePolicy> policy;
  bool creates = true;
  size_t end = 2;  // The index of the first word after the options.

  bool trims() const { return length_max || id_min; }
};

bool ReadTrimOptions(CommandCall& call, TrimOptions* options) {
  const CommandWords& words = call.words;
  for (size_t& at = options->end; at < words.size(); ++at) {
    const bool has_value = at + 1 < words.size();
    const bool by_length = IsWord(words[at], "maxlen");
    if (has_value && (by_length || IsWord(words[at], "minid"))) {
      if (options->trims())
        return call.Refuse("ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
      ++at;
      if (at + 1 < words.size() && (words[at] == "~" || words[at] == "=")) options->approximate = words[at++] == "~";
      if (by_length) {
        options->length_max = call.Integer(at);
      } else {
        options->id_min = ReadStreamId(call, words[at]);
      }
      if (!options->trims()) return false;
      if (options->length_max.value_or(0) < 0) return call.Refuse("ERR The MAXLEN argument must be >= 0.");
    } else if (has_value && IsWord(words[at], "limit")) {
      options->limit = call.Integer(++at);
      if (!options->limit) return false;
      if (*options->limit < 0) return call.Refuse("ERR The LIMIT argument must be >= 0.");
    } else if (call.spec.name == "xadd" && IsWord(words[at], "nomkstream")) {
      options->creates = false;
    } else if (!options->policy && ParseReferencePolicy(words[at])) {
      options->policy = ParseReferencePolicy(words[at]);
    } else {
      break;
    }
  }
  return true;
}

bool CheckTrimLimit(CommandCall& call, const TrimOptions& options) {
  if (!options.limit || options.approximate) return true;
  return call.Refuse(options.limit != 0 && !options.trims()
                         ? "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy"
                         : "ERR syntax error, LIMIT cannot be used without the special ~ option");
}

// Returns the number of removed entries.
size_t TrimStream(const StreamKey& stream, const TrimOptions& options) {
  const RankSpan entries = stream.EntryRanks();
  size_t count = options.id_min ? stream.members().CountBelow(StreamKey::NameOfEntry(*options.id_min)) - entries.begin
                                : entries.size() - std::min<size_t>(entries.size(), *options.length_max);
  const bool has_limit = options.approximate && options.limit != 0;
  const size_t limit = has_limit ? static_cast<size_t>(options.limit.value_or(kDefaultTrimLimit)) : SIZE_MAX;
  const ReferencePolicy policy = options.policy.value_or(ReferencePolicy::kKeepRef);
  if (count > 0 && policy != ReferencePolicy::kKeepRef) {
    // If the policy protects an entry from deletion, MAXLEN deletes a later entry instead, so it considers all entries.
    count = EntryDeleter(stream, policy).Trim(options.id_min ? count : entries.size(), std::min(count, limit));
    if (count > 0) stream.call().Notify('t', "xtrim", stream.key());
    return count;
  }
  if (options.approximate) {
    // Blocks are counted from the first entry ever added, so the stream's first and last blocks may be short.
    const size_t of_kept_block = (stream.Facts().added - entries.size() + count) % kEntriesOfStreamBlock;
    if (count < entries.size() || count > limit) count = std::min(count - std::min(count, of_kept_block), limit);
  }
  if (count == 0) return 0;
  stream.SetFacts(stream.Facts());
  const size_t begin = stream.EntryRanks().begin;
  const StreamId last = DecodeStreamId(stream.members().At(begin + count - 1).name().substr(1));
  EraseRanks(stream.call(), stream.key(), {{begin, begin + count}});
  ForgetMarks(stream, {kLeastStreamId, last});
  stream.call().Notify('t', "xtrim", stream.key());
  return count;
}

void RunXTrim(CommandCall& call) {
  TrimOptions options;
  if (!ReadTrimOptions(call, &options)) return;
  if (options.end < call.words.size()) return call.reply.Error(kSyntaxError);
  if (!options.trims() && options.limit == 0)
    return call.reply.Error("ERR syntax error, XTRIM must be called with a trimming strategy");
  if (!CheckTrimLimit(call, options) || !call.FindToWrite(call.key(), KeyType::kStream)) return;
  call.reply.Integer(static_cast<int64_t>(TrimStream({call, call.key()}, options)));
}

// Returns the number that this sequencer puts into new entry ids, so that they differ from the ids of any sequencer
// that writes the stream concurrently. Returns nullopt if there can be no such sequencer. The oldest site has the
// number 0, and so makes the same ids as Redis.
std::optional<uint32_t> WriterOfIds(const Keyspace::Origin& origin) {
  const uint32_t member = origin.alone.value_or(MemberId()).value();
  if (origin.site.has_value()) return *origin.site + static_cast<uint32_t>(kSiteEntriesMax) * member;
  return origin.alone.has_value() ? std::optional(member) : std::nullopt;
}

// Returns the id for XADD, or nullopt after an error reply. `word` is "*", "ms-*" or a full id. `given` is that word
// parsed, with 0 for the star.
std::optional<StreamId> IdOfNewEntry(CommandCall& call, std::string_view word, StreamId given, StreamId last) {
  std::optional<StreamId> id = given;
  if (word.ends_with('*')) {
    const uint64_t ms = word == "*" ? static_cast<uint64_t>(call.keys.now_ms()) : given.ms;
    const Keyspace::Origin origin = call.keys.OriginOfNextWrite(call.key());
    id = NewStreamId(last, ms, WriterOfIds(origin));
    if (word != "*" && id.has_value() && id->ms != ms && last.ms == ms && origin.site.has_value())
      id = NewStreamId(last, ms, LaterWriterOfIds(*WriterOfIds(origin), last));
  }
  if (!id || last == kGreatestStreamId) {
    call.reply.Error("ERR The stream has exhausted the last possible ID, unable to add more items");
    return std::nullopt;
  }
  if (*id > last && (word == "*" || id->ms == given.ms)) return id;
  call.reply.Error("ERR The ID specified in XADD is equal or smaller than the target stream top item");
  return std::nullopt;
}

void RunXAdd(CommandCall& call) {
  TrimOptions options;
  if (!ReadTrimOptions(call, &options)) return;
  const std::span<const std::string> rest = std::span(call.words).subspan(options.end);
  const std::string word = rest.empty() ? "*" : rest[0];
  const bool generated = word == "*" || word.ends_with("-*");
  const std::optional<StreamId> given = ReadStreamId(call, generated ? word.substr(0, word.size() - 1) + '0' : word);
  if (!given || !CheckTrimLimit(call, options)) return;
  if (rest.size() < 3 || rest.size() % 2 == 0) return call.reply.Error(WrongArity("xadd"));
  if (!generated && given == kLeastStreamId)
    return call.reply.Error("ERR The ID specified in XADD must be greater than 0-0");
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kStream);
  if (!exists) return;
  if (!*exists && !options.creates) return call.reply.Null();

  const StreamKey stream(call, call.key());
  const StreamFacts facts = stream.Facts();
  const std::optional<StreamId> id = IdOfNewEntry(call, word, *given, facts.last);
  if (!id) return;
  stream.SetFacts({*id, SaturatedIncrement(facts.added), facts.greatest_deleted});
  if (!stream.Write(StreamKey::NameOfEntry(*id), EncodeEntryFields(rest.subspan(1)))) return;
  NoteAddedEntry(stream, *id);
  call.reply.Bulk(id->Text());
  call.NotifyWrite(*exists, 't', "xadd");
  if (options.trims()) TrimStream(stream, options);
}

void RunXLen(CommandCall& call) {
  if (!call.FindToRead(call.key(), KeyType::kStream)) return;
  call.reply.Integer(std::ssize(StreamKey(call, call.key()).EntryRanks()));
}

template <bool kBackwards>
void RunXRange(CommandCall& call) {
  const CommandWords& words = call.words;
  const std::optional<StreamIdRange> range =
      ReadStreamIdRange(call, words[kBackwards ? 3 : 2], words[kBackwards ? 2 : 3]);
  if (!range) return;
  std::optional<int64_t> count = INT64_MAX;
  for (size_t at = 4; at < words.size(); at += 2) {
    if (!IsWord(words[at], "count") || at + 1 == words.size()) return call.reply.Error(kSyntaxError);
    count = call.Integer(at + 1);
    if (!count) return;
  }
  const std::optional<bool> exists = call.FindToRead(call.key(), KeyType::kStream);
  if (!exists) return;
  if (*count <= 0) return *exists ? call.reply.NullArray() : call.reply.Array(0);
  ReplyWithEntries(call, StreamKey(call, call.key()).Entries(*range, *count, kBackwards));
}

void RunXDel(CommandCall& call) {
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kStream);
  if (!exists) return;
  if (!*exists) return call.reply.Integer(0);
  const std::optional<std::vector<StreamId>> ids = ReadStreamIds(call, 2);
  if (!ids) return;
  EntryDeleter deleter({call, call.key()}, ReferencePolicy::kKeepRef);
  int64_t deleted = 0;
  for (const StreamId id : *ids) {
    if (deleter.Delete(id) == EntryFate::kDeleted) ++deleted;
    if (call.keys.aborted()) return;
  }
  deleter.Finish();
  call.reply.Integer(deleted);
}

// The options that XDELEX and XACKDEL share.
struct EntryDeletion {
  ReferencePolicy policy = ReferencePolicy::kKeepRef;
  std::vector<StreamId> ids;
};

// Parses the policy and the ids from word `at` on. Returns false after a reply. As in Redis, the ids are checked only
// if the stream or the group `exists`.
bool ReadEntryDeletion(CommandCall& call, size_t at, bool exists, EntryDeletion* deletion) {
  const std::span<const std::string> words = call.words;
  std::optional<ReferencePolicy> policy;
  std::span<const std::string> ids;
  while (at < words.size()) {
    if (!policy && ParseReferencePolicy(words[at])) {
      policy = ParseReferencePolicy(words[at++]);
      continue;
    }
    if (!IsWord(words[at], "ids") || at + 1 == words.size()) return call.Refuse(kSyntaxError);
    const int64_t count = ParseRedisInteger(words[at + 1]).value_or(0);
    if (count < 1) return call.Refuse("ERR Number of IDs must be a positive integer");
    ids = words.subspan(at + 2);
    if (count > std::ssize(ids)) return call.Refuse("ERR The `numids` parameter must match the number of arguments");
    ids = ids.first(static_cast<size_t>(count));
    at += 2 + ids.size();
  }
  if (!exists) {
    call.reply.Array(ids.size());
    for (size_t i = 0; i < ids.size(); ++i) call.reply.Integer(static_cast<int64_t>(EntryFate::kAbsent));
    return false;
  }
  deletion->policy = policy.value_or(ReferencePolicy::kKeepRef);
  for (const std::string& word : ids) {
    const std::optional<StreamId> id = ReadStreamId(call, word);
    if (!id) return false;
    deletion->ids.push_back(*id);
  }
  return true;
}

void RunXDelEx(CommandCall& call) {
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kStream);
  EntryDeletion deletion;
  if (!exists || !ReadEntryDeletion(call, 2, *exists, &deletion)) return;
  EntryDeleter deleter({call, call.key()}, deletion.policy);
  call.reply.Array(deletion.ids.size());
  for (const StreamId id : deletion.ids) {
    call.reply.Integer(static_cast<int64_t>(deleter.Delete(id)));
    if (!call.Spend(kStepsOfElement)) return;
  }
  deleter.Finish();
}

void RunXAckDel(CommandCall& call) {
  if (!call.FindToRead(call.key(), KeyType::kStream)) return;
  const ConsumerGroup group({call, call.key()}, call.words[2]);
  EntryDeletion deletion;
  if (!ReadEntryDeletion(call, 3, group.Exists(), &deletion)) return;
  EntryDeleter deleter(group.stream(), deletion.policy);
  call.reply.Array(deletion.ids.size());
  for (const StreamId id : deletion.ids) {
    EntryFate fate = EntryFate::kAbsent;
    if (const std::optional<PendingEntry> pending = group.FindPending(id); pending && group.ErasePending(*pending)) {
      // An entry that was pending counts as deleted even if it had left the stream before.
      fate = deleter.Delete(id) == EntryFate::kReferenced ? EntryFate::kReferenced : EntryFate::kDeleted;
    }
    call.reply.Integer(static_cast<int64_t>(fate));
    if (!call.Spend(kStepsOfElement)) return;
  }
  deleter.Finish();
  group.Mend();
}

void RunXSetId(CommandCall& call) {
  const CommandWords& words = call.words;
  const std::optional<StreamId> last = ReadStreamId(call, words[2]);
  if (!last) return;
  std::optional<int64_t> added;
  std::optional<StreamId> deleted = kLeastStreamId;
  for (size_t at = 3; at < words.size(); at += 2) {
    if (at + 1 < words.size() && IsWord(words[at], "entriesadded")) {
      added = call.Integer(at + 1);
      if (!added) return;
      if (*added < 0) return call.reply.Error("ERR entries_added must be positive");
    } else if (at + 1 < words.size() && IsWord(words[at], "maxdeletedid")) {
      deleted = ReadStreamId(call, words[at + 1]);
      if (!deleted) return;
      if (*last < *deleted)
        return call.reply.Error("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
    } else {
      return call.reply.Error(kSyntaxError);
    }
  }
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kStream);
  if (!exists) return;
  if (!*exists) return call.reply.Error("ERR no such key");
  const StreamKey stream(call, call.key());
  const StreamFacts facts = stream.Facts();
  if (*last < facts.greatest_deleted)
    return call.reply.Error("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
  if (!stream.Entries(StreamIdRange::After(*last), 1).empty()) {
    return call.reply.Error("ERR The ID specified in XSETID is smaller than the target stream top item");
  }
  if (added && *added < std::ssize(stream.EntryRanks())) {
    return call.reply.Error("ERR The entries_added specified in XSETID is smaller than the target stream length");
  }
  stream.SetFacts({*last, added.value_or(facts.added), deleted == kLeastStreamId ? facts.greatest_deleted : *deleted});
  call.reply.Ok();
  call.Notify('t', "xsetid", call.key());
}

constexpr CommandRow kStreamRows[] = {
    {{"xackdel", -6, "write fast", kOneKey, Role::kWrite, "key group [KEEPREF | DELREF | ACKED] IDS numids id [id ...]",
      "Acknowledges pending entries, and deletes them.", CommandSpec::kConsumes},
     RunXAckDel},
    {{"xadd", -5, "write denyoom fast", kOneKey, Role::kWrite,
      "key [NOMKSTREAM] [KEEPREF | DELREF | ACKED] [<MAXLEN | MINID> [= | ~] threshold [LIMIT count]] <* | id> "
      "field value [field value ...]",
      "Appends an entry.", CommandSpec::kAddsEachTime},
     RunXAdd},
    {{"xdel", -3, "write fast", kOneKey, Role::kWrite, "key id [id ...]", "Deletes entries.", CommandSpec::kConsumes},
     RunXDel},
    {{"xdelex", -5, "write fast", kOneKey, Role::kWrite, "key [KEEPREF | DELREF | ACKED] IDS numids id [id ...]",
      "Deletes entries, with regard to the consumer groups.", CommandSpec::kConsumes},
     RunXDelEx},
    {{"xlen", 2, "readonly fast", kOneKey, Role::kRead, "key", "Counts the entries."}, RunXLen},
    {{"xrange", -4, "readonly", kOneKey, Role::kRead, "key start end [COUNT count]",
      "Returns the entries between two ids."},
     RunXRange<false>},
    {{"xrevrange", -4, "readonly", kOneKey, Role::kRead, "key end start [COUNT count]",
      "XRANGE with the newest first."},
     RunXRange<true>},
    {{"xsetid", -3, "write denyoom fast", kOneKey, Role::kWrite, "key id [ENTRIESADDED count] [MAXDELETEDID id]",
      "Sets the last id of a stream."},
     RunXSetId},
    {{"xtrim", -4, "write", kOneKey, Role::kWrite,
      "key <MAXLEN | MINID> [= | ~] threshold [LIMIT count] [KEEPREF | DELREF | ACKED]", "Deletes the oldest entries.",
      CommandSpec::kConsumes},
     RunXTrim},
};

}  // namespace

std::span<const CommandRow> StreamRows() { return kStreamRows; }

}  // namespace henge
