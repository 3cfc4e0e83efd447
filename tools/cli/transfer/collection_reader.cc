#include "tools/cli/transfer/collection_reader.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/status_macros.h"

namespace henge::cli {
namespace {

using CommandOfPage = std::function<std::vector<std::string>()>;

// The replies about a list overlap by one item.
constexpr size_t kMembersOfReplyMin = 2;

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

// Of a map of XINFO. Redis before 7.0 lacks some.
std::string InfoField(const RedisValue& map, std::string_view name, const char* absent = "") {
  for (size_t i = 1; i < map.elements.size(); i += 2) {
    const RedisValue& value = map.elements[i];
    if (map.elements[i - 1].text != name || value.is_null()) continue;
    return value.kind == RedisValue::Kind::kInteger ? absl::StrCat(value.integer) : value.text;
  }
  return absent;
}

// Empty after the greatest id. Redis before 6.2 has no "(id".
std::string EntryIdAfter(const std::string& text) {
  auto [ms, sequence] = ParseEntryId(text).value_or(EntryId(UINT64_MAX, UINT64_MAX));
  return ++sequence == 0 && ++ms == 0 ? "" : absl::StrCat(ms, "-", sequence);
}

absl::Status StrangeReply() { return absl::FailedPreconditionError("the server's reply is not that of Redis"); }

class CollectionReader {
 public:
  CollectionReader(CollectionRead read, const CommandCaller& call, const PartSink& sink)
      : read_(std::move(read)), call_(call), sink_(sink), part_{.type = read_.type} {}

  absl::StatusOr<CollectionReadEnd> Run() {
    HENGE_RETURN_IF_ERROR(read_.type == "stream" ? ReadStream() : read_.type == "list" ? ReadList() : ReadByScan());
    if (end_.found) HENGE_RETURN_IF_ERROR(sink_(std::move(part_)));
    return end_;
  }

 private:
  struct Page {
    std::vector<RedisValue> elements;
    bool full = false;  // as many as were asked for
  };

  // Null if the key or its group is gone.
  absl::StatusOr<RedisValue> Ask(const std::vector<std::string>& command) {
    std::optional<RedisValue> known = std::exchange(read_.first_reply, std::nullopt);
    if (known.has_value() && known->kind == RedisValue::Kind::kArray) return *std::move(known);
    absl::StatusOr<RedisValue> reply = call_(command);
    for (const char* sign : {"WRONGTYPE ", "NOGROUP ", "ERR no such key"}) {
      if (absl::StrContains(reply.status().message(), sign)) return RedisValue();
    }
    return reply;
  }

  // `command` asks for read_.count members.
  absl::StatusOr<Page> AskForPage(const CommandOfPage& command) {
    absl::StatusOr<RedisValue> reply = Ask(command());
    const absl::Status& status = reply.status();
    const bool perhaps_too_large =
        absl::IsFailedPrecondition(status) || absl::IsOutOfRange(status) || absl::IsResourceExhausted(status);
    if (perhaps_too_large && read_.count > kMembersOfReplyMin) {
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

  absl::Status Add(Section section, MemberRow row) {
    if (!NormalizeRow(section, &row).ok()) return StrangeReply();
    size_t bytes = 0;
    for (const std::string& word : row) bytes += word.size() + 1;
    // An import names the key in a command for each row of a stream.
    if (section >= kStreamEntries) bytes += read_.key.size();
    if (rows_ == kPartRowsMax || (rows_ > 0 && bytes_ + bytes > kPartBytesMax)) {
      part_.more = true;
      HENGE_RETURN_IF_ERROR(sink_(std::exchange(part_, {.type = read_.type, .number = part_.number + 1})));
      rows_ = bytes_ = 0;
    }
    ++rows_;
    bytes_ += bytes;
    end_.found = true;
    part_.sections[section].push_back(std::move(row));
    return absl::OkStatus();
  }

  absl::Status ReadByScan() {
    const Section section = read_.type == "hash" ? kHashFields : read_.type == "set" ? kSetMembers : kMemberScores;
    std::string cursor = "0";
    do {
      HENGE_ASSIGN_OR_RETURN(Page page, AskForPage([&] { return ScanOfMembers(read_, cursor); }));
      if (page.elements.size() != 2) return page.elements.empty() ? absl::OkStatus() : StrangeReply();
      cursor = page.elements[0].text;
      MemberRow row;
      for (RedisValue& word : page.elements[1].elements) {
        row.push_back(std::move(word.text));
        if (row.size() == kSectionForms[section].columns.size())
          HENGE_RETURN_IF_ERROR(Add(section, std::exchange(row, {})));
      }
    } while (cursor != "0");
    return absl::OkStatus();
  }

  absl::Status ReadList() {
    for (size_t first = 0;;) {
      HENGE_ASSIGN_OR_RETURN(Page page, AskForPage([&] { return RangeOfItems(read_, first); }));
      std::vector<RedisValue>& items = page.elements;
      if (first > 0 && (items.empty() || items[0].text != part_.sections[kListItems].back()[0])) end_.shifted = true;
      for (size_t i = first > 0 ? 1 : 0; i < items.size(); ++i)
        HENGE_RETURN_IF_ERROR(Add(kListItems, {std::move(items[i].text)}));
      if (!page.full) return absl::OkStatus();
      first += items.size() - 1;
    }
  }

  // The cursors are read before the last id, and the pending entries last. So an entry that is delivered meanwhile may
  // be delivered again, but isn't skipped.
  absl::Status ReadStream() {
    HENGE_ASSIGN_OR_RETURN(const RedisValue groups, Ask(read_.FirstCommand()));
    HENGE_ASSIGN_OR_RETURN(const RedisValue info, Ask({"XINFO", "STREAM", read_.key}));
    if (info.is_null()) return absl::OkStatus();
    const std::string last = InfoField(info, "last-generated-id");
    HENGE_ASSIGN_OR_RETURN(const uint64_t length, ReadEntries(last));
    const uint64_t added = std::strtoull(InfoField(info, "entries-added").c_str(), nullptr, 10);
    std::string deleted = InfoField(info, "max-deleted-entry-id", "0-0");
    if (ParseEntryId(deleted) > ParseEntryId(last)) deleted = last;
    HENGE_RETURN_IF_ERROR(Add(kStreamState, {last, absl::StrCat(std::max(added, length)), deleted}));
    for (const RedisValue& group : groups.elements) {
      const std::string name = InfoField(group, "name");
      HENGE_RETURN_IF_ERROR(
          Add(kStreamGroups, {name, InfoField(group, "last-delivered-id"), InfoField(group, "entries-read", "-1")}));
      HENGE_ASSIGN_OR_RETURN(const RedisValue consumers, Ask({"XINFO", "CONSUMERS", read_.key, name}));
      for (const RedisValue& consumer : consumers.elements) {
        HENGE_RETURN_IF_ERROR(Add(kStreamConsumers, {name, InfoField(consumer, "name")}));
      }
      HENGE_RETURN_IF_ERROR(ReadPending(name, last, deleted));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<uint64_t> ReadEntries(const std::string& last) {
    uint64_t length = 0;
    std::string next = "-";
    const CommandOfPage range = [&] {
      return MemberRow{"XRANGE", read_.key, next, last, "COUNT", absl::StrCat(read_.count)};
    };
    while (!next.empty()) {
      HENGE_ASSIGN_OR_RETURN(Page page, AskForPage(range));
      for (RedisValue& entry : page.elements) {
        if (entry.elements.size() != 2) return StrangeReply();
        MemberRow row = {entry.elements[0].text};
        if (length++ == 0) first_entry_ = row[0];
        for (RedisValue& word : entry.elements[1].elements) row.push_back(std::move(word.text));
        HENGE_RETURN_IF_ERROR(Add(kStreamEntries, std::move(row)));
      }
      next = page.full ? EntryIdAfter(page.elements.back().elements[0].text) : "";
    }
    return length;
  }

  // Without those whose entry is trimmed or deleted: XCLAIM can't bring them back.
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
        const int64_t at_ms = now_ms - std::clamp<int64_t>(facts[2].integer, 0, now_ms);
        HENGE_RETURN_IF_ERROR(
            Add(kStreamPending, {group, facts[1].text, id, absl::StrCat(at_ms), absl::StrCat(facts[3].integer)}));
      }
      next = page.full ? EntryIdAfter(page.elements.back().elements[0].text) : "";
    }
    return absl::OkStatus();
  }

  CollectionRead read_;
  const CommandCaller& call_;
  const PartSink& sink_;
  CollectionPart part_;  // leaves only when a further row comes, so it is never empty at the end
  size_t rows_ = 0;
  size_t bytes_ = 0;
  std::string first_entry_;
  CollectionReadEnd end_;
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
  return type == "list" ? RangeOfItems(*this, 0) : ScanOfMembers(*this, "0");
}

absl::StatusOr<CollectionReadEnd> ReadCollection(CollectionRead read, const CommandCaller& call, const PartSink& sink) {
  return CollectionReader(std::move(read), call, sink).Run();
}

}  // namespace henge::cli
