// XREAD and XREADGROUP, which read several streams and may wait.
#include <utility>

#include "core/base/check.h"
#include "core/base/text.h"
#include "redis/command_table.h"
#include "redis/streams/consumer_group.h"
#include "redis/streams/stream_marks.h"

namespace henge {
namespace {

// As in Redis, a command without COUNT gets at most this many entries after it has blocked.
constexpr size_t kEntriesAfterWaitMax = 1000;

struct StreamRead {
  size_t most = SIZE_MAX;  // The maximum number of entries to read from each stream.
  std::optional<int64_t> timeout_ms;
  std::optional<std::string_view> group;
  std::string_view consumer;
  bool no_ack = false;
  std::span<const std::string> keys;
  std::span<const std::string> ids;
  std::vector<std::optional<StreamId>> after;  // For each key, the id after which to read; nullopt for ">".
};

void FindStreamKeys(const CommandWords& words, std::vector<std::string_view>* keys) {
  size_t at = 1;
  while (at < words.size() && !IsWord(words[at], "streams")) {
    at += IsWord(words[at], "group") ? 3 : IsWord(words[at], "noack") ? 1 : 2;
  }
  if (++at >= words.size()) return;
  for (const std::string& key : std::span(words).subspan(at, (words.size() - at) / 2)) keys->emplace_back(key);
}

bool ReadBlockOption(CommandCall& call, size_t at, StreamRead* read) {
  read->timeout_ms = ReadCount(call, at, INT64_MIN, "ERR timeout is not an integer or out of range");
  if (!read->timeout_ms) return false;
  if (*read->timeout_ms < 0) return call.Refuse("ERR timeout is negative");
  return *read->timeout_ms <= INT64_MAX - call.keys.now_ms() || call.Refuse("ERR timeout is out of range");
}

bool ReadStreamOptions(CommandCall& call, bool grouped, StreamRead* read) {
  const CommandWords& words = call.words;
  const auto refuse_option = [&](const char* option) {
    return call.Refuse(
        absl::StrCat("ERR The ", option, " option is only supported by XREADGROUP. You called XREAD instead."));
  };
  for (size_t at = 1; at < words.size(); ++at) {
    const size_t left = words.size() - at - 1;
    if (left > 0 && IsWord(words[at], "block")) {
      if (!ReadBlockOption(call, ++at, read)) return false;
    } else if (left > 0 && IsWord(words[at], "count")) {
      const std::optional<int64_t> count = call.Integer(++at);
      if (!count) return false;
      read->most = *count > 0 ? static_cast<size_t>(*count) : SIZE_MAX;
    } else if (left > 1 && IsWord(words[at], "group")) {
      if (!grouped) return refuse_option("GROUP");
      read->group = words[++at];
      read->consumer = words[++at];
    } else if (IsWord(words[at], "noack")) {
      if (!grouped) return refuse_option("NOACK");
      read->no_ack = true;
    } else if (left > 0 && IsWord(words[at], "streams")) {
      if (left % 2 != 0) {
        return call.Refuse(absl::StrCat("ERR Unbalanced '", AbslText(call.spec.name),
                                        "' list of streams: for each stream key an ID or '", grouped ? ">" : "$",
                                        "' must be specified."));
      }
      read->keys = std::span(words).subspan(at + 1, left / 2);
      read->ids = std::span(words).last(left / 2);
      return !grouped || read->group || call.Refuse("ERR Missing GROUP option for XREADGROUP");
    } else {
      break;
    }
  }
  return call.Refuse(kSyntaxError);
}

bool CheckStreamToRead(CommandCall& call, std::string_view key, const StreamRead& read) {
  if (!call.has_waited && !call.FindToRead(key, KeyType::kStream)) return false;
  if (!read.group) return true;
  if (call.has_waited && !call.FindToWrite(key, KeyType::kStream)) return false;
  const ConsumerGroup group({call, key}, *read.group);
  return group.Exists() || call.Refuse(NoSuchStreamOrGroup(group) + " in XREADGROUP with GROUP option");
}

// Resolves XREAD's id "+": returns the id just before the last entry. If the stream has no entry, the command will read
// only entries that are added later.
StreamId IdBeforeLastEntry(CommandCall& call, std::string_view key) {
  if (call.keys.TypeOf(key) != KeyType::kStream) return kLeastStreamId;
  const StreamKey stream(call, key);
  const std::vector<StreamEntry> last = stream.Entries({}, 1, /*backwards=*/true);
  return last.empty() ? stream.Facts().last : last.front().id.Previous().value_or(kLeastStreamId);
}

bool ReadStreamStart(CommandCall& call, std::string_view key, std::string_view word, StreamRead* read) {
  std::optional<StreamId>& after = read->after.emplace_back();
  if (word == ">") {
    return read->group ||
           call.Refuse(
               "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.");
  }
  if (word != "$" && word != "+") {
    after = ReadStreamId(call, word);
  } else if (read->group) {
    call.reply.Error(absl::StrCat(
        "ERR The ", AbslText(word),
        " ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by "
        "specifying a proper ID, or use the > ID to get new messages. The ",
        AbslText(word), " ID would just return an empty result set."));
  } else if (word == "+") {
    after = IdBeforeLastEntry(call, key);
  } else {
    after = call.keys.TypeOf(key) == KeyType::kStream ? StreamKey(call, key).Facts().last : kLeastStreamId;
  }
  return after.has_value();
}

std::vector<StreamEntry> DeliverNewEntries(const ConsumerGroup& group, const StreamRead& read) {
  std::vector<StreamEntry> entries = TakeNewEntries(group, read.most);
  // A blocked command that wakes up to no entries is not a new poll, so the consumer's seen time stays.
  if (entries.empty() && group.stream().call().has_waited) return entries;
  group.SeeConsumer(read.consumer, /*is_active=*/!entries.empty() && !read.no_ack);
  const int64_t now_ms = group.stream().call().keys.now_ms();
  for (const StreamEntry& entry : entries) {
    if (!read.no_ack && !group.SetPending({entry.id, now_ms, 1, read.consumer})) break;
  }
  return entries;
}

std::vector<StreamEntry> DeliverEntriesAgain(const ConsumerGroup& group, StreamId after, const StreamRead& read) {
  group.Mend();
  std::vector<StreamEntry> entries;
  const int64_t now_ms = group.stream().call().keys.now_ms();
  for (const PendingEntry& pending : group.Pending({StreamIdRange::After(after), read.most, read.consumer})) {
    entries.push_back(group.stream().Entry(pending.id));
    if (entries.back().member == nullptr) continue;
    if (!group.SetPending({pending.id, now_ms, SaturatedIncrement(pending.deliveries), read.consumer})) break;
  }
  group.SeeConsumer(read.consumer, /*is_active=*/false);
  return entries;
}

std::vector<StreamEntry> ReadOneStream(StreamKey stream, std::optional<StreamId> after, const StreamRead& read) {
  HENGE_CHECK(read.group.has_value() || after.has_value());
  if (!read.group) return stream.Entries(StreamIdRange::After(*after), read.most);
  const ConsumerGroup group(stream, *read.group);
  return after ? DeliverEntriesAgain(group, *after, read) : DeliverNewEntries(group, read);
}

void WaitForEntries(CommandCall& call, const StreamRead& read) {
  BlockedCommand blocked{{read.keys.begin(), read.keys.end()}, *read.timeout_ms};
  if (!read.group) {
    // Replace "$" and "+" by their current ids, so that they mean the same when the command runs again.
    blocked.again.assign(call.words.begin(), call.words.end() - std::ssize(read.ids));
    for (const std::optional<StreamId>& after : read.after) blocked.again.push_back(after->Text());
  }
  call.Block(std::move(blocked));
}

template <bool kGrouped>
void RunXRead(CommandCall& call) {
  StreamRead read;
  if (!ReadStreamOptions(call, kGrouped, &read)) return;
  if (call.has_waited && read.most == SIZE_MAX) read.most = kEntriesAfterWaitMax;
  for (const std::string& key : read.keys) call.keys.TypeOf(key);  // Touch all keys first, so that they load together.
  for (size_t i = 0; i < read.keys.size(); ++i) {
    if (!call.Spend(kStepsOfElement) || !CheckStreamToRead(call, read.keys[i], read)) return;
    if (!ReadStreamStart(call, read.keys[i], read.ids[i], &read)) return;
  }
  std::vector<std::pair<std::string_view, std::vector<StreamEntry>>> found;
  for (size_t i = 0; i < read.keys.size() && call.Spend(kStepsOfElement); ++i) {
    const std::string& key = read.keys[i];
    // Peek publishes "keymiss" a second time, as Redis does.
    if ((call.has_waited ? call.keys.TypeOf(key) : call.Peek(key)) != KeyType::kStream) continue;
    std::vector<StreamEntry> entries = ReadOneStream({call, key}, read.after[i], read);
    if (!entries.empty() || (kGrouped && read.after[i])) found.emplace_back(key, std::move(entries));
  }
  if (found.empty()) {
    if (read.timeout_ms) WaitForEntries(call, read);
    return call.reply.NullArray();
  }
  const bool as_map = call.reply.protocol() == RespVersion::kThree;
  as_map ? call.reply.Map(found.size()) : call.reply.Array(found.size());
  for (const auto& [key, entries] : found) {
    if (!as_map) call.reply.Array(2);
    call.reply.Bulk(key);
    ReplyWithEntries(call, entries);
  }
}

constexpr KeyPlaces kKeysAfterStreams{.find = FindStreamKeys};

constexpr CommandRow kStreamReadRows[] = {
    {{"xread", -4, "readonly blocking movablekeys", kKeysAfterStreams, Role::kRead,
      "[COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]",
      "Returns the entries after an id, or waits for some. + is the last entry.", CommandSpec::kBlocks},
     RunXRead<false>},
    {{"xreadgroup", -7, "write blocking movablekeys", kKeysAfterStreams, Role::kWrite,
      "GROUP group consumer [COUNT count] [BLOCK milliseconds] [NOACK] STREAMS key [key ...] id [id ...]",
      "Gives a consumer new entries, or its pending ones.", CommandSpec::kBlocks | CommandSpec::kConsumes},
     RunXRead<true>},
};

}  // namespace

std::span<const CommandRow> StreamReadRows() { return kStreamReadRows; }

}  // namespace henge
