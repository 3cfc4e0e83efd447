#include "tools/cli/transfer/collection_reader.h"

#include <algorithm>
#include <cstdlib>
#include <span>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/status_macros.h"

namespace henge::cli {
namespace {

using CommandOfPage = std::function<std::vector<std::string>()>;

constexpr size_t kMembersOfReplyMin = 1;

std::vector<std::string> ScanOfMembers(const CollectionRead& read, const std::string& cursor) {
  const char* name = read.type == "hash" ? "HSCAN" : read.type == "set" ? "SSCAN" : "ZSCAN";
  return {name, read.key, cursor, "COUNT", absl::StrCat(read.count)};
}

std::vector<std::string> RangeOfItems(const CollectionRead& read, size_t first) {
  return {"LRANGE", read.key, absl::StrCat(first), absl::StrCat(first + read.count - 1)};
}

size_t BytesOfReply(const RedisValue& value) {
  size_t bytes = value.text.size();
  for (const RedisValue& element : value.elements) bytes += BytesOfReply(element);
  return bytes;
}

// Returns the field `name` of an XINFO reply, or `absent`. Redis before 7.0 lacks some fields.
std::string InfoField(const RedisValue& map, std::string_view name, const char* absent = "") {
  for (size_t i = 1; i < map.elements.size(); i += 2) {
    const RedisValue& value = map.elements[i];
    if (map.elements[i - 1].text != name || value.is_null()) continue;
    return value.kind == RedisValue::Kind::kInteger ? absl::StrCat(value.integer) : value.text;
  }
  return absent;
}

std::span<RedisValue> InfoList(RedisValue& map, std::string_view name) {
  for (size_t i = 1; i < map.elements.size(); i += 2) {
    if (map.elements[i - 1].text == name) return map.elements[i].elements;
  }
  return {};
}

bool MayBeTooLarge(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) || absl::IsOutOfRange(status) || absl::IsResourceExhausted(status);
}

// Returns the stream id that follows `text`, or "" after the greatest possible id. Redis before 6.2 has no exclusive
// range "(id".
std::string EntryIdAfter(const std::string& text) {
  auto [ms, sequence] = ParseEntryId(text).value_or(EntryId(UINT64_MAX, UINT64_MAX));
  return ++sequence == 0 && ++ms == 0 ? "" : absl::StrCat(ms, "-", sequence);
}

absl::Status StrangeReply() { return absl::FailedPreconditionError("the server's reply is not that of Redis"); }

// Converts a server's replies into the rows of an exported collection, and passes them on in parts of bounded size.
class PartBuilder {
 public:
  PartBuilder(const std::string& key, const std::string& type, const PartSink& sink) : splitter_(key, type, sink) {}

  absl::Status Add(Section section, MemberRow row) {
    if (!NormalizeRow(section, &row).ok()) return StrangeReply();
    return splitter_.Add(section, std::move(row));
  }

  // Adds members of any type but a stream. RESP3 wraps each member and its score in a nested list.
  absl::Status AddMembers(std::span<RedisValue> words) {
    const SectionForm* form = std::ranges::find(kSectionForms, splitter_.type(), &SectionForm::type);
    MemberRow row;
    for (RedisValue& word : words) {
      if (word.elements.empty()) row.push_back(std::move(word.text));
      for (RedisValue& inner : word.elements) row.push_back(std::move(inner.text));
      if (row.size() < form->columns.size()) continue;
      HENGE_RETURN_IF_ERROR(Add(static_cast<Section>(form - kSectionForms), std::exchange(row, {})));
    }
    return row.empty() ? absl::OkStatus() : StrangeReply();
  }

  absl::Status AddPiece(std::string_view bytes) { return splitter_.AddPiece(bytes); }

  // Adds stream entries. Moves their fields out of `entries`, but leaves their ids there.
  absl::Status AddEntries(std::span<RedisValue> entries) {
    for (RedisValue& entry : entries) {
      if (entry.elements.size() != 2) return StrangeReply();
      MemberRow row = {entry.elements[0].text};
      for (RedisValue& word : entry.elements[1].elements) row.push_back(std::move(word.text));
      HENGE_RETURN_IF_ERROR(Add(kStreamEntries, std::move(row)));
    }
    entries_ += entries.size();
    return absl::OkStatus();
  }

  // Adds a stream's state from `info`, the reply to XINFO STREAM. Call it after all entries.
  absl::Status AddState(const RedisValue& info) {
    const std::string last = InfoField(info, "last-generated-id");
    const uint64_t added = std::strtoull(InfoField(info, "entries-added").c_str(), nullptr, 10);
    std::string deleted = InfoField(info, "max-deleted-entry-id", "0-0");
    if (ParseEntryId(deleted) > ParseEntryId(last)) deleted = last;
    return Add(kStreamState, {last, absl::StrCat(std::max(added, entries_)), deleted});
  }

  absl::Status AddGroup(const RedisValue& group, std::span<const RedisValue> consumers) {
    const std::string name = InfoField(group, "name");
    HENGE_RETURN_IF_ERROR(
        Add(kStreamGroups, {name, InfoField(group, "last-delivered-id"), InfoField(group, "entries-read", "-1")}));
    for (const RedisValue& consumer : consumers) {
      HENGE_RETURN_IF_ERROR(Add(kStreamConsumers, {name, InfoField(consumer, "name")}));
    }
    return absl::OkStatus();
  }

  // Sends the last part. Returns false if no row was added.
  absl::StatusOr<bool> End() { return splitter_.End(); }

 private:
  PartSplitter splitter_;
  uint64_t entries_ = 0;  // The number of stream entries in all parts so far.
};

// Adds a stream from the reply to XINFO STREAM FULL. Skips pending ids whose entry was trimmed or deleted, because
// XCLAIM can't restore them.
absl::Status AddWholeStream(RedisValue& info, PartBuilder& parts) {
  const std::span<RedisValue> entries = InfoList(info, "entries");
  HENGE_RETURN_IF_ERROR(parts.AddEntries(entries));
  HENGE_RETURN_IF_ERROR(parts.AddState(info));
  const auto id_of = [](const RedisValue& row) { return ParseEntryId(row.elements[0].text); };
  for (RedisValue& group : InfoList(info, "groups")) {
    HENGE_RETURN_IF_ERROR(parts.AddGroup(group, InfoList(group, "consumers")));
    const std::string name = InfoField(group, "name");
    for (const RedisValue& pending : InfoList(group, "pending")) {
      const std::vector<RedisValue>& facts = pending.elements;
      if (facts.size() != 4) return StrangeReply();
      if (!std::ranges::binary_search(entries, id_of(pending), {}, id_of)) continue;
      HENGE_RETURN_IF_ERROR(parts.Add(
          kStreamPending,
          {name, facts[1].text, facts[0].text, absl::StrCat(facts[2].integer), absl::StrCat(facts[3].integer)}));
    }
  }
  return absl::OkStatus();
}

class CollectionReader {
 public:
  CollectionReader(CollectionRead read, const CommandCaller& call, const PartSink& sink)
      : read_(std::move(read)), call_(call), parts_(read_.key, read_.type, sink) {}

  absl::StatusOr<bool> Run() {
    if (read_.type == "string") {
      HENGE_RETURN_IF_ERROR(ReadString());
    } else {
      HENGE_RETURN_IF_ERROR(read_.type == "stream" ? ReadStream() : read_.type == "list" ? ReadList() : ReadByScan());
    }
    return parts_.End();
  }

 private:
  struct Page {
    std::vector<RedisValue> elements;
    bool full = false;  // True if the page has as many elements as were requested.
  };

  // Runs `command`. Returns a null value if the key or its consumer group is gone.
  absl::StatusOr<RedisValue> Ask(const std::vector<std::string>& command) {
    std::optional<RedisValue> known = std::exchange(read_.first_reply, std::nullopt);
    if (known.has_value() && known->kind == RedisValue::Kind::kArray) return *std::move(known);
    absl::StatusOr<RedisValue> reply = call_(command);
    for (const char* sign : {"WRONGTYPE ", "NOGROUP ", "ERR no such key"}) {
      if (absl::StrContains(reply.status().message(), sign)) return RedisValue();
    }
    return reply;
  }

  // Fetches one page, and adapts read_.count to its size. `command` must ask for read_.count members.
  absl::StatusOr<Page> AskForPage(const CommandOfPage& command) {
    absl::StatusOr<RedisValue> reply = Ask(command());
    if (MayBeTooLarge(reply.status()) && read_.count > kMembersOfReplyMin) {
      read_.count = kMembersOfReplyMin;
      reply = Ask(command());
    }
    HENGE_RETURN_IF_ERROR(reply.status());
    const size_t asked = read_.count;
    read_.count = std::clamp(asked * kPartBytesMax / (BytesOfReply(*reply) + 1), kMembersOfReplyMin,
                             std::min(4 * asked, kPartRowsMax));
    const bool full = reply->elements.size() >= asked;
    return Page{std::move(reply->elements), full};
  }

  // Returns the groups or the consumers of a stream. If the reply is too large, retries in pages with LIMIT. Only Henge
  // bounds a reply, and only Henge knows LIMIT.
  absl::StatusOr<std::vector<RedisValue>> AskForInfos(const MemberRow& command) {
    absl::StatusOr<RedisValue> whole = Ask(command);
    if (whole.ok()) return std::move(whole->elements);
    if (!MayBeTooLarge(whole.status())) return whole.status();
    std::vector<RedisValue> infos;
    const CommandOfPage limited = [&] {
      MemberRow words = command;
      words.insert(words.end(), {"LIMIT", absl::StrCat(infos.size()), absl::StrCat(read_.count)});
      return words;
    };
    for (;;) {
      absl::StatusOr<Page> page = AskForPage(limited);
      if (!page.ok()) return MayBeTooLarge(page.status()) ? whole.status() : page.status();
      for (RedisValue& info : page->elements) infos.push_back(std::move(info));
      if (!page->full) return infos;
    }
  }

  absl::Status ReadByScan() {
    std::string cursor = "0";
    do {
      HENGE_ASSIGN_OR_RETURN(Page page, AskForPage([&] { return ScanOfMembers(read_, cursor); }));
      if (page.elements.size() != 2) return page.elements.empty() ? absl::OkStatus() : StrangeReply();
      cursor = page.elements[0].text;
      if (read_.type == "hash") {
        const CommandCaller ask = [this](const std::vector<std::string>& command) { return Ask(command); };
        HENGE_RETURN_IF_ERROR(ReadFieldExpiries(read_.key, ask, page.elements[1].elements));
      }
      HENGE_RETURN_IF_ERROR(parts_.AddMembers(page.elements[1].elements));
    } while (cursor != "0");
    return absl::OkStatus();
  }

  absl::Status ReadString() {
    read_.first_reply.reset();
    for (size_t first = 0;; first += kStringPieceBytes) {
      const MemberRow range = {"GETRANGE", read_.key, absl::StrCat(first), absl::StrCat(first + kStringPieceBytes - 1)};
      HENGE_ASSIGN_OR_RETURN(const RedisValue piece, Ask(range));
      if (piece.is_null()) return absl::OkStatus();
      HENGE_RETURN_IF_ERROR(parts_.AddPiece(piece.text));
      if (piece.text.size() < kStringPieceBytes) return absl::OkStatus();
    }
  }

  absl::Status ReadList() {
    for (size_t first = 0;;) {
      HENGE_ASSIGN_OR_RETURN(Page page, AskForPage([&] { return RangeOfItems(read_, first); }));
      HENGE_RETURN_IF_ERROR(parts_.AddMembers(page.elements));
      if (!page.full) return absl::OkStatus();
      first += page.elements.size();
    }
  }

  // Reads a stream that clients may be consuming. It reads each consumer group's last delivered id first, then the
  // stream's last id, and the pending entries last. With this order, the copy may deliver an entry again that the
  // original delivered meanwhile, but never skips an entry.
  absl::Status ReadStream() {
    HENGE_ASSIGN_OR_RETURN(const std::vector<RedisValue> groups, AskForInfos(read_.FirstCommand()));
    HENGE_ASSIGN_OR_RETURN(const RedisValue info, Ask({"XINFO", "STREAM", read_.key}));
    if (info.is_null()) return absl::OkStatus();
    const std::string last = InfoField(info, "last-generated-id");
    HENGE_RETURN_IF_ERROR(ReadEntries(last));
    HENGE_RETURN_IF_ERROR(parts_.AddState(info));
    for (const RedisValue& group : groups) {
      const std::string name = InfoField(group, "name");
      HENGE_ASSIGN_OR_RETURN(const auto consumers, AskForInfos({"XINFO", "CONSUMERS", read_.key, name}));
      HENGE_RETURN_IF_ERROR(parts_.AddGroup(group, consumers));
      HENGE_RETURN_IF_ERROR(ReadPending(name, last, InfoField(info, "max-deleted-entry-id", "0-0")));
    }
    return absl::OkStatus();
  }

  absl::Status ReadEntries(const std::string& last) {
    std::string next = "-";
    const CommandOfPage range = [&] {
      return MemberRow{"XRANGE", read_.key, next, last, "COUNT", absl::StrCat(read_.count)};
    };
    while (!next.empty()) {
      HENGE_ASSIGN_OR_RETURN(Page page, AskForPage(range));
      HENGE_RETURN_IF_ERROR(parts_.AddEntries(page.elements));
      if (first_entry_.empty() && !page.elements.empty()) first_entry_ = page.elements[0].elements[0].text;
      next = page.full ? EntryIdAfter(page.elements.back().elements[0].text) : "";
    }
    return absl::OkStatus();
  }

  // Adds the pending entries of `group`. Skips those whose entry was trimmed or deleted, because XCLAIM can't restore
  // them.
  absl::Status ReadPending(const std::string& group, const std::string& last, const std::string& greatest_deleted) {
    std::string next = first_entry_;
    const CommandOfPage range = [&] {
      return MemberRow{"XPENDING", read_.key, group, next, last, absl::StrCat(read_.count)};
    };
    while (!next.empty()) {
      HENGE_ASSIGN_OR_RETURN(const Page page, AskForPage(range));
      const int64_t now_ms = absl::ToUnixMillis(absl::Now());
      for (const RedisValue& pending : page.elements) {
        const std::vector<RedisValue>& facts = pending.elements;
        if (facts.size() != 4) return StrangeReply();
        const std::string& id = facts[0].text;
        if (ParseEntryId(id) <= ParseEntryId(greatest_deleted)) {
          HENGE_ASSIGN_OR_RETURN(const RedisValue entry, Ask({"XRANGE", read_.key, id, id}));
          if (entry.elements.empty()) continue;
        }
        // Redis reports an idle time of -1 for an entry that XNACK has released. Delivery time 0 keeps it claimable by
        // any consumer.
        const int64_t at_ms = facts[2].integer < 0 ? 0 : now_ms - std::min(facts[2].integer, now_ms);
        HENGE_RETURN_IF_ERROR(parts_.Add(
            kStreamPending, {group, facts[1].text, id, absl::StrCat(at_ms), absl::StrCat(facts[3].integer)}));
      }
      next = page.full ? EntryIdAfter(page.elements.back().elements[0].text) : "";
    }
    return absl::OkStatus();
  }

  CollectionRead read_;
  const CommandCaller& call_;
  PartBuilder parts_;
  std::string first_entry_;
};

}  // namespace

CommandCaller CallerOf(const Redis& redis) {
  return [redis](const std::vector<std::string>& command) -> absl::StatusOr<RedisValue> {
    RedisResult result = redis.Execute(command);
    if (!result.ok()) return result.status;
    return std::move(result.values.front());
  };
}

std::vector<std::string> CollectionRead::FirstCommand() const {
  if (type == "stream") return {"XINFO", "GROUPS", key};
  if (type == "string") return {"STRLEN", key};
  return type == "list" ? RangeOfItems(*this, 0) : ScanOfMembers(*this, "0");
}

absl::StatusOr<bool> ReadCollection(CollectionRead read, const CommandCaller& call, const PartSink& sink) {
  return CollectionReader(std::move(read), call, sink).Run();
}

std::vector<std::string> FieldExpiriesCommand(const std::string& key, std::span<const RedisValue> fields) {
  std::vector<std::string> command = {"HPEXPIRETIME", key, "FIELDS", absl::StrCat(fields.size() / 2)};
  for (size_t at = 0; at + 1 < fields.size(); at += 2) command.push_back(fields[at].text);
  return command;
}

// Replaces each value in `fields` that has an expiry by a list of the value and its expiry time. A field that has
// disappeared since it was read gets a time in the distant past.
absl::Status TakeFieldExpiries(const absl::StatusOr<RedisValue>& reply, std::span<RedisValue> fields) {
  constexpr int64_t kNoExpiry = -1;
  const bool is_error = !reply.ok() || reply->kind == RedisValue::Kind::kError;
  const std::string error = reply.ok() ? reply->text : std::string(reply.status().message());
  if (is_error && (absl::StrContains(error, "unknown command") || absl::StartsWith(error, "WRONGTYPE")))
    return absl::OkStatus();
  if (is_error) return reply.ok() ? absl::FailedPreconditionError(error) : reply.status();
  for (size_t i = 0; i < std::min(reply->elements.size(), fields.size() / 2); ++i) {
    if (reply->elements[i].integer == kNoExpiry) continue;
    RedisValue& value = fields[2 * i + 1];
    value.elements.resize(2);
    value.elements[0].text = std::move(value.text);
    value.elements[1].text = absl::StrCat(std::max<int64_t>(reply->elements[i].integer, 1));
  }
  return absl::OkStatus();
}

absl::Status ReadFieldExpiries(const std::string& key, const CommandCaller& call, std::span<RedisValue> fields) {
  while (fields.size() >= 2) {
    size_t count = 0;
    for (size_t bytes = 0; count + 1 < fields.size() && bytes < kPartBytesMax; count += 2) {
      bytes += fields[count].text.size() + sizeof(std::string);
    }
    HENGE_RETURN_IF_ERROR(TakeFieldExpiries(call(FieldExpiriesCommand(key, fields.first(count))), fields.first(count)));
    fields = fields.subspan(count);
  }
  return absl::OkStatus();
}

std::vector<std::string> WholeReadCommand(const std::string& key, const std::string& type) {
  if (type == "hash") return {"HGETALL", key};
  if (type == "set") return {"SMEMBERS", key};
  if (type == "zset") return {"ZRANGE", key, "0", "-1", "WITHSCORES"};
  if (type == "list") return {"LRANGE", key, "0", "-1"};
  if (type == "stream") return {"XINFO", "STREAM", key, "FULL", "COUNT", "0"};
  return {"GET", key};
}

absl::Status SplitWholeReply(const std::string& key, const std::string& type, RedisValue reply, const PartSink& sink) {
  PartBuilder parts(key, type, sink);
  HENGE_RETURN_IF_ERROR(type == "stream" ? AddWholeStream(reply, parts) : parts.AddMembers(reply.elements));
  return parts.End().status();
}

}  // namespace henge::cli
