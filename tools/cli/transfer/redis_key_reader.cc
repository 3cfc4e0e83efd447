#include "tools/cli/transfer/redis_key_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"

namespace henge::cli {
namespace {

using RedisCommands = std::vector<std::vector<std::string>>;

// Limits on the estimated memory of a reply (Measured::weight()). In order, they apply to a key that counts as small,
// to a batch of small keys, and to any key that is read with one command.
constexpr int64_t kSmallKeyBytesMax = int64_t{8} << 20;
constexpr int64_t kSmallKeysBytesMax = int64_t{64} << 20;
constexpr int64_t kWholeKeyBytesMax = int64_t{1} << 30;
// The memory overhead of each word of a reply, in hiredis and as a RedisValue together.
constexpr int64_t kWordOfReplyBytes = 192;
constexpr int64_t kWordsOfUsualEntry = 8;
// The size assumed for a key if the server doesn't tell.
constexpr auto kUnknownKeyBytes = static_cast<int64_t>(kValueBytesMax);
// The first page of a large collection asks for only this many members, since each may be large.
constexpr size_t kFirstMembersOfLargeKey = 16;
constexpr int kCopyAttemptsMax = 5;
// The special replies of PTTL, for a key without an expiry and for a missing key.
constexpr int64_t kPttlForever = -1;
constexpr int64_t kPttlAbsent = -2;

bool IsErrorReply(const RedisValue& value) { return value.kind == RedisValue::Kind::kError; }

bool IsSameReply(const RedisValue& a, const RedisValue& b) {
  return a.text == b.text && a.integer == b.integer && std::ranges::equal(a.elements, b.elements, IsSameReply);
}

absl::Status KeyKeepsChanging() {
  return absl::AbortedError("it keeps changing, and can't be read in one reply: pause its clients, and import again");
}

const char* CommandOfLength(const std::string& type) {
  if (type == "hash") return "HLEN";
  if (type == "set") return "SCARD";
  if (type == "zset") return "ZCARD";
  return type == "list" ? "LLEN" : "XLEN";
}

// Converts a reply to PTTL to Unix milliseconds. `now` must be taken after the reply, so that no key expires early.
int64_t ExpiryOfPttl(const RedisValue& ttl, absl::Time now) {
  if (ttl.integer == kPttlForever) return 0;
  const int64_t now_ms = absl::ToUnixMillis(now);
  return now_ms + std::clamp<int64_t>(ttl.integer, 0, kExpiresAtMsMax - now_ms);
}

// Returns whether two replies to PTTL, taken at most `apart` from each other, describe the same expiry.
bool IsSameExpiry(const RedisValue& first, const RedisValue& second, absl::Duration apart) {
  if (first.integer < 0 || second.integer < 0) return first.integer == second.integer;
  return first.integer >= second.integer && first.integer - second.integer <= absl::ToInt64Milliseconds(apart) + 1;
}

absl::StatusOr<KeyCopy> CopyOfReplies(const std::string& key, const std::string& type, RedisValue value,
                                      const RedisValue& ttl, absl::Time now) {
  if (IsErrorReply(ttl)) return absl::FailedPreconditionError(ttl.text);
  if (ttl.integer == kPttlAbsent) return KeyCopy();
  if (IsErrorReply(value)) {
    return value.text.starts_with("WRONGTYPE") ? KeyKeepsChanging() : absl::FailedPreconditionError(value.text);
  }
  KeyCopy copy{.expires_at_ms = ExpiryOfPttl(ttl, now)};
  HENGE_RETURN_IF_ERROR(copy.TakeWhole(key, type, std::move(value)));
  return copy;
}

// Checks the `replies` from MULTI to EXEC. Returns ABORTED unless EXEC ran all `commands`, which it doesn't if a
// watched key changed.
absl::Status CheckExecuted(std::span<const RedisValue> replies, size_t commands) {
  HENGE_CHECK(!replies.empty());
  const auto error = std::ranges::find_if(replies, IsErrorReply);
  if (error != replies.end()) return absl::FailedPreconditionError(error->text);
  return replies.back().elements.size() == commands ? absl::OkStatus() : KeyKeepsChanging();
}

}  // namespace

int64_t RedisKeyReader::Measured::weight() const {
  int64_t words = members;
  if (type.text == "hash" || type.text == "zset") words *= 2;
  if (type.text == "stream") words *= kWordsOfUsualEntry;
  return 2 * bytes + words * kWordOfReplyBytes;
}

absl::StatusOr<RedisKeyReader> RedisKeyReader::Open(RedisLink& link) {
  HENGE_ASSIGN_OR_RETURN(const auto replies, link.Pipeline({{"UNWATCH"}, {"MULTI"}, {"EXEC"}}));
  return RedisKeyReader(link, std::ranges::none_of(replies, IsErrorReply));
}

absl::Status RedisKeyReader::Read(std::vector<std::string> keys, const Sink& sink) {
  HENGE_ASSIGN_OR_RETURN(std::vector<Measured> all, Measure(std::move(keys)));
  std::vector<Measured> small;
  int64_t weight = 0;
  for (Measured& key : all) {
    if (key.type.text == "none") continue;
    if (!key.is_supported() || key.weight() > kSmallKeyBytesMax) {
      HENGE_RETURN_IF_ERROR(PassAlone(key.key, sink));
      continue;
    }
    weight += key.weight();
    small.push_back(std::move(key));
    if (weight < kSmallKeysBytesMax) continue;
    HENGE_RETURN_IF_ERROR(ReadSmall(std::exchange(small, {}), sink));
    weight = 0;
  }
  return ReadSmall(small, sink);
}

absl::StatusOr<std::vector<RedisKeyReader::Measured>> RedisKeyReader::Measure(std::vector<std::string> keys) {
  const auto bounded = [](const RedisValue& size) { return std::clamp<int64_t>(size.integer, 0, kWholeKeyBytesMax); };
  RedisCommands commands;
  for (const std::string& key : keys) {
    commands.push_back({"TYPE", key});
    commands.push_back({"MEMORY", "USAGE", key});
  }
  HENGE_ASSIGN_OR_RETURN(const std::vector<RedisValue> replies, link_->Pipeline(std::exchange(commands, {})));
  std::vector<Measured> all;
  for (size_t i = 0; i < keys.size(); ++i) {
    const RedisValue& type = replies[2 * i];
    const RedisValue& size = replies[2 * i + 1];
    if (IsCollectionType(type.text)) commands.push_back({CommandOfLength(type.text), keys[i]});
    all.push_back({std::move(keys[i]), type, IsErrorReply(size) ? kUnknownKeyBytes : bounded(size)});
  }
  HENGE_ASSIGN_OR_RETURN(const std::vector<RedisValue> lengths, link_->Pipeline(commands));
  size_t next = 0;
  for (Measured& key : all) {
    if (IsCollectionType(key.type.text)) key.members = bounded(lengths[next++]);
  }
  return all;
}

absl::Status RedisKeyReader::ReadSmall(std::span<const Measured> keys, const Sink& sink) {
  HENGE_ASSIGN_OR_RETURN(auto copies, ReadWhole(keys));
  for (size_t i = 0; i < keys.size(); ++i) {
    HENGE_RETURN_IF_ERROR(copies[i].ok() ? sink(keys[i].key, std::move(copies[i])) : PassAlone(keys[i].key, sink));
  }
  return absl::OkStatus();
}

absl::Status RedisKeyReader::PassAlone(const std::string& key, const Sink& sink) {
  absl::StatusOr<KeyCopy> copy = KeyKeepsChanging();
  for (int i = 0; i < kCopyAttemptsMax && absl::IsAborted(copy.status()); ++i) copy = AttemptAlone(key);
  const absl::Status status = copy.status();
  HENGE_RETURN_IF_ERROR(sink(key, std::move(copy)));
  return absl::IsUnavailable(status) ? status : absl::OkStatus();
}

absl::StatusOr<KeyCopy> RedisKeyReader::AttemptAlone(const std::string& key) {
  HENGE_ASSIGN_OR_RETURN(const std::vector<Measured> one, Measure({key}));
  const Measured& measured = one.front();
  const std::string& type = measured.type.text;
  if (IsErrorReply(measured.type)) return absl::FailedPreconditionError(type);
  if (type == "none") return KeyCopy();
  if (!measured.is_supported()) return absl::UnimplementedError(type);
  const bool fits_reply = measured.weight() <= kWholeKeyBytesMax;
  if ((type != "string" || measured.bytes > kSmallKeysBytesMax) && has_transactions_) {
    absl::StatusOr<KeyCopy> paged = ReadWatched(measured);
    if (absl::IsUnavailable(paged.status())) return paged;
    HENGE_RETURN_IF_ERROR(link_->Call({"UNWATCH"}).status());
    if (!absl::IsAborted(paged.status()) || !fits_reply) return paged;
  }
  if (!fits_reply) {
    return absl::FailedPreconditionError(
        "it is too large for one reply, and only WATCH tells whether its pages agree: give the user +@transaction");
  }
  HENGE_ASSIGN_OR_RETURN(auto copies, ReadWhole(one));
  return std::move(copies.front());
}

absl::StatusOr<KeyCopy> RedisKeyReader::ReadWatched(const Measured& key) {
  const std::string& type = key.type.text;
  // Redis's WATCH doesn't notice when a stream's entries are delivered or acknowledged. So the reply to XINFO GROUPS is
  // compared before and after the read to detect such changes.
  std::vector<std::string> unwatched = {"EXISTS", key.key};
  if (type == "stream") unwatched = {"XINFO", "GROUPS", key.key};
  HENGE_RETURN_IF_ERROR(link_->Call({"WATCH", key.key}).status());
  HENGE_ASSIGN_OR_RETURN(const auto before, link_->Pipeline({{"TYPE", key.key}, unwatched}));
  if (before[0].text != type) return KeyKeepsChanging();
  KeyCopy copy;
  // Count the items in order to stop the read, which would never end if a list grew as fast as it is read.
  int64_t items = 0;
  const PartSink keep = [&](CollectionPart part) {
    items += std::ssize(part.sections[kListItems]);
    return items > key.members ? KeyKeepsChanging() : copy.parts.sink()(std::move(part));
  };
  const CommandCaller call = [this](const std::vector<std::string>& command) { return link_->Call(command); };
  HENGE_RETURN_IF_ERROR(ReadCollection({key.key, type, kFirstMembersOfLargeKey}, call, keep).status());
  HENGE_ASSIGN_OR_RETURN(const auto replies, link_->Pipeline({{"MULTI"}, {"PTTL", key.key}, unwatched, {"EXEC"}}));
  HENGE_RETURN_IF_ERROR(CheckExecuted(replies, 2));
  const std::vector<RedisValue>& after = replies.back().elements;
  if (!IsSameReply(before[1], after[1])) return KeyKeepsChanging();
  copy.expires_at_ms = ExpiryOfPttl(after[0], absl::Now());
  return copy;
}

absl::Status RedisKeyReader::AddFieldExpiries(std::span<const Measured> keys, std::span<RedisValue> replies) {
  RedisCommands commands;
  std::vector<std::span<RedisValue>> hashes;
  for (size_t i = 0; i < keys.size(); ++i) {
    const size_t each = replies.size() / keys.size();
    const std::span<RedisValue> results =
        has_transactions_ ? replies[i * each + each - 1].elements : replies.subspan(i * each + 1);
    if (keys[i].type.text != "hash" || results.empty() || results[0].elements.empty()) continue;
    commands.push_back(FieldExpiriesCommand(keys[i].key, hashes.emplace_back(results[0].elements)));
  }
  HENGE_ASSIGN_OR_RETURN(std::vector<RedisValue> times, link_->Pipeline(commands));
  for (size_t i = 0; i < hashes.size(); ++i) HENGE_RETURN_IF_ERROR(TakeFieldExpiries(std::move(times[i]), hashes[i]));
  return absl::OkStatus();
}

// Reads each key with one command. Without transactions, the TTL is read both before and after the value.
absl::StatusOr<std::vector<absl::StatusOr<KeyCopy>>> RedisKeyReader::ReadWhole(std::span<const Measured> keys) {
  RedisCommands commands;
  for (const Measured& key : keys) {
    const std::vector<std::string> ttl = {"PTTL", key.key};
    commands.push_back(has_transactions_ ? std::vector<std::string>{"MULTI"} : ttl);
    commands.push_back(WholeReadCommand(key.key, key.type.text));
    commands.push_back(ttl);
    if (has_transactions_) commands.push_back({"EXEC"});
  }
  const absl::Time begun = absl::Now();
  HENGE_ASSIGN_OR_RETURN(std::vector<RedisValue> all, link_->Pipeline(commands));
  const absl::Time now = absl::Now();
  HENGE_RETURN_IF_ERROR(AddFieldExpiries(keys, all));
  std::vector<absl::StatusOr<KeyCopy>> copies;
  copies.reserve(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    const size_t each = all.size() / keys.size();
    const std::span<RedisValue> replies = std::span(all).subspan(i * each, each);
    std::span<RedisValue> results = replies.subspan(1);
    absl::Status status;
    if (has_transactions_) {
      status = CheckExecuted(replies, 2);
      results = replies.back().elements;
    } else if (!IsSameExpiry(replies.front(), replies.back(), now - begun)) {
      status = KeyKeepsChanging();
    }
    if (status.ok()) {
      copies.push_back(CopyOfReplies(keys[i].key, keys[i].type.text, std::move(results[0]), results[1], now));
    } else {
      copies.emplace_back(std::move(status));
    }
  }
  return copies;
}

}  // namespace henge::cli
