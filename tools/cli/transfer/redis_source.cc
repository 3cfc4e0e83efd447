#include "tools/cli/transfer/redis_source.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "tools/cli/common/libraries.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/transfer/part_order.h"

namespace henge::cli {
namespace {

constexpr char kKeysOfScanPage[] = "1000";

// Returns the count after `name` in a line of INFO such as "keys=3,expires=1", or 0.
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
    // A server that is still loading would report an incomplete list of databases.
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
    if (line == "# KeyDB")
      notes_.emplace_back("this is KeyDB, which doesn't tell the times of EXPIREMEMBER: import its dump to keep them");
    std::pair<absl::string_view, absl::string_view> entry = absl::StrSplit(line, absl::MaxSplits(':', 1));
    int number = 0;
    if (!absl::ConsumePrefix(&entry.first, "db") || !absl::SimpleAtoi(entry.first, &number)) continue;
    if (only.value_or(number) != number) continue;
    databases_[number] = CountInInfo(entry.second, "keys=");
  }
}

absl::Status RedisSource::Read(const RecordSink& sink) {
  // A server before Redis 7 refuses this command, and has no functions.
  const absl::StatusOr<RedisValue> list = link_.Call({"FUNCTION", "LIST", "WITHCODE"});
  if (list.ok()) libraries_ = TextsOfLibraries(*list);
  if (absl::StrContains(list.status().message(), "NOPERM"))
    notes_.emplace_back("this user may not read the functions, so they are not copied");
  for (const auto& [number, keys] : databases_) {
    // A new connection is in database 0, and some servers have no SELECT.
    if (number != 0) HENGE_RETURN_IF_ERROR(link_.Call({"SELECT", absl::StrCat(number)}).status());
    HENGE_RETURN_IF_ERROR(sink(++position_, StartOfDatabase(number)));
    database_ = number;
    HENGE_RETURN_IF_ERROR(ReadDatabase(sink));
  }
  return absl::OkStatus();
}

absl::Status RedisSource::ReadDatabase(const RecordSink& sink) {
  HENGE_ASSIGN_OR_RETURN(RedisKeyReader reader, RedisKeyReader::Open(link_));
  const auto pass = [&](const std::string& key, absl::StatusOr<KeyCopy> copy) {
    return Pass(key, std::move(copy), sink);
  };
  std::string cursor = "0";
  do {
    HENGE_ASSIGN_OR_RETURN(RedisValue page, link_.Call({"SCAN", cursor, "COUNT", kKeysOfScanPage}));
    if (page.elements.size() != 2)
      return absl::FailedPreconditionError("the server's reply to SCAN is not that of Redis");
    cursor = page.elements[0].text;
    std::vector<std::string> keys;
    for (RedisValue& name : page.elements[1].elements) keys.push_back(std::move(name.text));
    HENGE_RETURN_IF_ERROR(reader.Read(std::move(keys), pass));
  } while (cursor != "0");
  return absl::OkStatus();
}

absl::Status RedisSource::Pass(const std::string& key, absl::StatusOr<KeyCopy> copy, const RecordSink& sink) {
  if (absl::IsUnimplemented(copy.status())) {
    const std::string type(copy.status().message());
    ++unsupported_[type];
    return Reject(key, "Henge has no type " + type, sink);
  }
  if (!copy.ok()) return Reject(key, std::string(copy.status().message()), sink);
  ImportRecord record;
  record.key = key;
  record.expires_at_ms.emplace_back(copy->expires_at_ms);
  if (copy->text.has_value()) {
    record.values.push_back(*std::move(copy->text));
    return sink(++position_, std::move(record));
  }
  return copy->parts.Replay([&](CollectionPart part) {
    if (part.number == 1) ++position_;
    ImportRecord with_part = record;
    with_part.collection = std::move(part);
    return sink(position_, std::move(with_part));
  });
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
