#include "tools/cli/transfer/redis_source.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/transfer/part_order.h"

namespace henge::cli {
namespace {

constexpr char kKeysOfScanPage[] = "1000";
// By the server's estimate of its memory. A string of this size is far beyond any limit, and isn't fetched.
constexpr int64_t kFetchedBytesMax = int64_t{64} << 20;
// Of a larger collection the first reply has so few members, since each may be large.
constexpr size_t kFirstMembersOfLargeKey = 16;
// The size assumed for a key if the server doesn't tell.
constexpr auto kUnknownKeyBytes = static_cast<int64_t>(kValueBytesMax);
// The answers of PTTL.
constexpr int64_t kPttlForever = -1;
constexpr int64_t kPttlAbsent = -2;

bool IsErrorReply(const RedisValue& value) { return value.kind == RedisValue::Kind::kError; }

// In a line of INFO such as "keys=3,expires=1".
uint64_t CountInInfo(absl::string_view counts, absl::string_view name) {
  uint64_t count = 0;
  for (absl::string_view part : absl::StrSplit(counts, ',')) {
    if (absl::ConsumePrefix(&part, name) && absl::SimpleAtoi(part, &count)) return count;
  }
  return 0;
}

}  // namespace

absl::StatusOr<std::unique_ptr<RedisSource>> RedisSource::Open(const RedisUrl& url, std::chrono::milliseconds timeout) {
  HENGE_ASSIGN_OR_RETURN(RedisLink link, RedisLink::Open(url, timeout));
  std::unique_ptr<RedisSource> source(new RedisSource(std::move(link)));
  if (url.database.has_value()) source->databases_[*url.database] = 0;
  const absl::StatusOr<RedisValue> info = source->link_.Call({"INFO"});
  if (!info.ok() && !absl::IsFailedPrecondition(info.status())) return info.status();
  if (info.ok() && absl::StrContains(info->text, "# Keyspace")) {
    // Its list of databases would be incomplete.
    if (absl::StrContains(info->text, "\nloading:1")) return absl::UnavailableError("Redis is still loading its data");
    source->ReadInfo(info->text, url.database);
  } else if (!url.database.has_value()) {
    return absl::FailedPreconditionError(
        "Redis doesn't tell by INFO which databases have keys: name one at the end of the URL, such as /0");
  }
  return source;
}

void RedisSource::ReadInfo(const std::string& info, const std::optional<int>& only) {
  for (const absl::string_view line : absl::StrSplit(info, "\r\n")) {
    if (line == "cluster_enabled:1")
      notes_.emplace_back("this is one node of a Redis Cluster: import each of its primaries");
    std::pair<absl::string_view, absl::string_view> entry = absl::StrSplit(line, absl::MaxSplits(':', 1));
    int number = 0;
    if (!absl::ConsumePrefix(&entry.first, "db") || !absl::SimpleAtoi(entry.first, &number)) continue;
    if (only.value_or(number) != number) continue;
    databases_[number] = CountInInfo(entry.second, "keys=");
    if (CountInInfo(entry.second, "subexpiry=") + CountInInfo(entry.second, "keys_with_volatile_items=") > 0) {
      notes_.push_back(absl::StrCat("database ", number, " has fields with TTLs of their own, which are not kept"));
    }
  }
}

absl::Status RedisSource::Read(const RecordSink& sink) {
  for (const auto& [number, keys] : databases_) {
    // A new connection is in database 0, and some servers have no SELECT.
    if (number != 0) HENGE_RETURN_IF_ERROR(link_.Call({"SELECT", absl::StrCat(number)}).status());
    ImportRecord start;
    start.bucket = BucketOptions{.name = absl::StrCat("database ", number), .kind = "typed", .redis_db = number};
    HENGE_RETURN_IF_ERROR(sink(++position_, std::move(start)));
    database_ = number;
    HENGE_RETURN_IF_ERROR(ReadDatabase(sink));
  }
  return absl::OkStatus();
}

absl::Status RedisSource::ReadDatabase(const RecordSink& sink) {
  std::string cursor = "0";
  do {
    HENGE_ASSIGN_OR_RETURN(RedisValue page, link_.Call({"SCAN", cursor, "COUNT", kKeysOfScanPage}));
    if (page.elements.size() != 2)
      return absl::FailedPreconditionError("the server's reply to SCAN is not that of Redis");
    cursor = page.elements[0].text;
    HENGE_RETURN_IF_ERROR(ReadPage(std::move(page.elements[1].elements), sink));
  } while (cursor != "0");
  return absl::OkStatus();
}

absl::Status RedisSource::ReadPage(std::vector<RedisValue> names, const RecordSink& sink) {
  std::vector<std::vector<std::string>> commands;
  for (const RedisValue& name : names) {
    commands.push_back({"TYPE", name.text});
    commands.push_back({"MEMORY", "USAGE", name.text});
  }
  HENGE_ASSIGN_OR_RETURN(const std::vector<RedisValue> replies, link_.Pipeline(commands));
  std::vector<CollectionRead> keys;
  int64_t bytes = 0;
  for (size_t i = 0; i < names.size(); ++i) {
    const RedisValue& type = replies[2 * i];
    const int64_t size = IsErrorReply(replies[2 * i + 1]) ? kUnknownKeyBytes : replies[2 * i + 1].integer;
    if (type.text == "none") continue;  // gone since the scan
    if (IsErrorReply(type)) {
      HENGE_RETURN_IF_ERROR(Reject(names[i].text, type.text, sink));
    } else if (type.text != "string" && !IsCollectionType(type.text)) {
      ++unsupported_[type.text];
      HENGE_RETURN_IF_ERROR(Reject(names[i].text, absl::StrCat("Henge has no type ", type.text), sink));
    } else if (size > kFetchedBytesMax && type.text == "string") {
      const std::string why = absl::StrCat("about ", HumanBytes(size), " are too large for one key");
      HENGE_RETURN_IF_ERROR(Reject(names[i].text, why, sink));
    } else {
      keys.push_back(
          {std::move(names[i].text), type.text, size > kFetchedBytesMax ? kFirstMembersOfLargeKey : kPartRowsMax});
      bytes += size;
    }
    if (bytes < kFetchedBytesMax) continue;
    HENGE_RETURN_IF_ERROR(ReadValues(std::exchange(keys, {}), sink));
    bytes = 0;
  }
  return ReadValues(std::move(keys), sink);
}

absl::Status RedisSource::ReadValues(std::vector<CollectionRead> keys, const RecordSink& sink) {
  std::vector<std::vector<std::string>> commands;
  for (const CollectionRead& read : keys) {
    commands.push_back(read.type == "string" ? std::vector<std::string>{"GET", read.key} : read.FirstCommand());
    commands.push_back({"PTTL", read.key});
  }
  HENGE_ASSIGN_OR_RETURN(std::vector<RedisValue> replies, link_.Pipeline(commands));
  // After the replies, so that no key expires early.
  const int64_t now_ms = absl::ToUnixMillis(absl::Now());
  for (size_t i = 0; i < keys.size(); ++i) {
    RedisValue& value = replies[2 * i];
    const RedisValue& ttl = replies[2 * i + 1];
    if (IsErrorReply(value) || IsErrorReply(ttl)) {
      HENGE_RETURN_IF_ERROR(Reject(keys[i].key, IsErrorReply(value) ? value.text : ttl.text, sink));
      continue;
    }
    if (ttl.integer == kPttlAbsent || value.is_null()) continue;
    ImportRecord record;
    record.key = keys[i].key;
    const int64_t left_ms = std::clamp<int64_t>(ttl.integer, 0, kExpiresAtMsMax - now_ms);
    record.expires_at_ms.emplace_back(ttl.integer == kPttlForever ? 0 : now_ms + left_ms);
    if (keys[i].type != "string") {
      keys[i].first_reply = std::move(value);
      HENGE_RETURN_IF_ERROR(ReadParts(std::move(keys[i]), record, sink));
      continue;
    }
    record.values.push_back(std::move(value.text));
    const absl::Status fits = CheckValueSizes(record);
    HENGE_RETURN_IF_ERROR(fits.ok() ? sink(++position_, std::move(record))
                                    : Reject(keys[i].key, std::string(fits.message()), sink));
  }
  return absl::OkStatus();
}

absl::Status RedisSource::ReadParts(CollectionRead read, const ImportRecord& record, const RecordSink& sink) {
  bool begun = false;
  absl::Status of_sink;
  const PartSink pass_on = [&](CollectionPart part) {
    HENGE_RETURN_IF_ERROR(CheckPartSizes(part));
    if (!std::exchange(begun, true)) ++position_;
    ImportRecord with_part = record;
    with_part.collection = std::move(part);
    of_sink = sink(position_, std::move(with_part));
    return of_sink;
  };
  const CommandCaller call = [this](const std::vector<std::string>& command) { return link_.Call(command); };
  const absl::StatusOr<CollectionReadEnd> end = ReadCollection(std::move(read), call, pass_on);
  HENGE_RETURN_IF_ERROR(of_sink);
  if (end.ok()) {
    if (end->shifted) notes_.push_back(KeyInMessage(record.key) + kListShifted);
    return absl::OkStatus();
  }
  const std::string why = absl::StrCat(begun ? "it is incomplete: " : "", end.status().message());
  HENGE_RETURN_IF_ERROR(Reject(record.key, why, sink));
  return absl::IsUnavailable(end.status()) ? end.status() : absl::OkStatus();
}

absl::Status RedisSource::Reject(const std::string& key, const std::string& why, const RecordSink& sink) {
  return sink(++position_, absl::InvalidArgumentError(absl::StrCat(KeyInMessage(key), Escape(why))));
}

std::string RedisSource::Place(uint64_t) const { return absl::StrCat("database ", database_.load()); }

double RedisSource::share() const {
  uint64_t total = 0;
  for (const auto& [number, keys] : databases_) total += keys;
  return total == 0 ? -1 : std::min(1.0, static_cast<double>(position_) / static_cast<double>(total));
}

std::vector<std::string> RedisSource::notes() const {
  std::vector<std::string> notes = notes_;
  for (const auto& [type, keys] : unsupported_) {
    notes.push_back(absl::StrCat("not copied: ", keys, keys == 1 ? " key" : " keys", " of the type ", Escape(type)));
  }
  return notes;
}

}  // namespace henge::cli
