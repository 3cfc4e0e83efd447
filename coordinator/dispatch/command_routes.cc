#include "coordinator/dispatch/command_routes.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "core/model/messages/resp_value.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "redis/arguments.h"
#include "redis/reply_writer.h"

namespace henge {

std::string_view RouteOf(const Bucket& bucket, std::string_view key) {
  if (bucket.linearizable()) return key;
  return PartitionTag(bucket.tablets.PartitionOfKey(key));
}

std::optional<std::string_view> SharedRoute(const Bucket& bucket, std::span<const std::string_view> keys) {
  if (keys.empty() || bucket.tablets.is_together()) return PartitionTag(bucket.tablets.PartitionOfSlot(0));
  const std::string_view route = RouteOf(bucket, keys.front());
  for (const std::string_view key : keys.subspan(1)) {
    if (bucket.linearizable() ? key != route : PartitionOf(key) != PartitionOf(keys.front())) return std::nullopt;
  }
  return route;
}

std::string CrossSlotReply(const Bucket& bucket) {
  return ErrorReply(bucket.linearizable()
                        ? "CROSSSLOT A command, transaction or script takes one key in a linearizable database"
                        : CrossSlotError(bucket.name));
}

size_t BytesOfWords(const CommandWords& words) {
  constexpr size_t kLengthBytes = 4;
  size_t bytes = kLengthBytes;
  for (const std::string& word : words) bytes += kLengthBytes + word.size();
  return bytes;
}

bool HasShortReply(const CommandSpec& spec, const CommandWords& words) {
  static constexpr std::string_view kNames[] = {
      "append", "decr",  "decrby", "del",     "expire",  "expireat",  "hdel",  "hincrby", "hmset",   "hset",  "incr",
      "incrby", "lpush", "ltrim",  "persist", "pexpire", "pexpireat", "pfadd", "psetex",  "restore", "rpush", "sadd",
      "setbit", "setex", "setnx",  "srem",    "unlink",  "xack",      "xadd",  "zadd",    "zincrby", "zrem"};
  static_assert(std::ranges::is_sorted(kNames));
  if (spec.name != "set") return std::ranges::binary_search(kNames, spec.name);
  return std::ranges::none_of(words, [](const std::string& word) { return absl::EqualsIgnoreCase(word, "get"); });
}

std::vector<CommandPart> SplitCommand(const Bucket& bucket, const CommandSpec& spec, CommandWords words) {
  const auto step = static_cast<size_t>(spec.keys.step);
  std::vector<CommandPart> parts;
  if ((words.size() - 1) % step != 0) return parts;
  std::map<std::string, size_t> part_of_route;
  for (size_t at = 1; at < words.size(); at += step) {
    const auto [known, is_new] = part_of_route.emplace(RouteOf(bucket, words[at]), parts.size());
    if (is_new) parts.push_back({.route = known->first, .words = {words.front()}});
    CommandPart& part = parts[known->second];
    part.places.push_back((at - 1) / step);
    for (size_t i = 0; i < step; ++i) part.words.push_back(std::move(words[at + i]));
  }
  return parts;
}

std::string JoinReplies(const CommandSpec& spec, std::span<const CommandPart> parts,
                        std::span<const std::string> replies, RespVersion protocol) {
  if (spec.name == "mset") return replies.front();
  const bool lists = spec.name == "mget";
  std::vector<std::optional<std::string>> values;
  uint64_t sum = 0;
  for (size_t i = 0; i < parts.size(); ++i) {
    const std::vector<size_t>& places = parts[i].places;
    absl::StatusOr<RespValue> reply = ParseRespValue(replies[i]);
    if (!reply.ok() || reply->elements.size() != (lists ? places.size() : 0)) {
      return ErrorReply("ERR the reply of another node doesn't fit the command");
    }
    sum += static_cast<uint64_t>(reply->integer);
    if (!lists) continue;
    values.resize(std::max(values.size(), places.back() + 1));
    for (size_t k = 0; k < places.size(); ++k) {
      if (reply->elements[k].kind == RespValue::Kind::kBulk) values[places[k]] = std::move(reply->elements[k].text);
    }
  }
  std::string joined;
  ReplyWriter out(protocol, &joined);
  if (!lists) {
    out.Integer(static_cast<int64_t>(sum));
    return joined;
  }
  out.Array(values.size());
  for (const std::optional<std::string>& value : values) {
    if (value.has_value()) {
      out.Bulk(*value);
    } else {
      out.Null();
    }
  }
  return joined;
}

}  // namespace henge
