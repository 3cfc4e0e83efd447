#include "coordinator/dispatch/give_back.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/model/messages/resp_value.h"
#include "redis/arguments.h"

namespace henge {
namespace {

// Moves an item back to its source list. If the item has left the destination, another client has taken it, and the
// script does nothing.
constexpr char kMoveBackScript[] = R"(
if redis.call('lrem', KEYS[2], ARGV[2], ARGV[3]) == 1 then redis.call(ARGV[1], KEYS[1], ARGV[3]) end)";

// Makes stream entries unread again for a consumer group. ARGV holds the group and the entries' ids. If the group has
// read later entries meanwhile, these entries stay pending, and XAUTOCLAIM finds them.
constexpr char kUnreadScript[] = R"(
for _, fields in ipairs(redis.call('xinfo', 'groups', KEYS[1])) do
  local group = {}
  for i = 1, #fields, 2 do group[fields[i]] = fields[i + 1] end
  if group.name == ARGV[1] and group['last-delivered-id'] == ARGV[#ARGV] then
    local before = redis.call('xrevrange', KEYS[1], '(' .. ARGV[2], '-', 'count', 1)[1]
    local read = math.max((group['entries-read'] or 0) - (#ARGV - 1), -1)
    redis.call('xgroup', 'setid', KEYS[1], ARGV[1], before and before[1] or '0', 'entriesread', read)
    for i = 2, #ARGV do redis.call('xack', KEYS[1], ARGV[1], ARGV[i]) end
  end
end)";

void AppendLeafTexts(const RespValue& value, std::vector<std::string>* texts) {
  if (value.elements.empty()) texts->push_back(value.text);
  for (const RespValue& element : value.elements) AppendLeafTexts(element, texts);
}

// Returns the push that undoes a pop from a list. `popped` holds the key, and then the items in the order of their
// pops.
CommandWords PushBack(bool left, std::vector<std::string> popped) {
  std::reverse(popped.begin() + 1, popped.end());
  popped.insert(popped.begin(), left ? "lpush" : "rpush");
  return popped;
}

// Returns the ZADD that undoes a pop from a sorted set. `popped` holds the key, and then each member with its score. A
// member that was added again meanwhile keeps its newer score.
CommandWords AddBack(std::vector<std::string> popped) {
  CommandWords add = {"zadd", std::move(popped[0]), "nx"};
  for (size_t i = 1; i + 1 < popped.size(); i += 2) {
    add.push_back(std::move(popped[i + 1]));
    add.push_back(std::move(popped[i]));
  }
  return add;
}

CommandWords MoveBack(const CommandWords& words, bool from_left, bool to_left, const std::string& item) {
  return {"eval", kMoveBackScript, "2", words[1], words[2], from_left ? "lpush" : "rpush", to_left ? "1" : "-1", item};
}

std::vector<CommandWords> UnreadEntries(const CommandWords& words, const RespValue& reply) {
  std::string group;
  size_t at = 1;
  for (; at + 2 < words.size() && !IsWord(words[at], "streams"); ++at) {
    if (!IsWord(words[at], "group")) continue;
    group = words[at + 1];
    at += 2;
  }
  // An id other than ">" re-reads entries that the consumer already had, so there is nothing to undo.
  const auto ids = std::span(words).last((words.size() - at) / 2);
  if (std::ranges::count(ids, ">") != std::ssize(ids)) return {};
  std::vector<CommandWords> commands;
  const auto unread = [&](std::span<const RespValue> streams) {
    for (size_t i = 0; i + 1 < streams.size(); i += 2) {
      commands.push_back({"eval", kUnreadScript, "1", streams[i].text, group});
      for (const RespValue& entry : streams[i + 1].elements) {
        if (!entry.elements.empty()) commands.back().push_back(entry.elements.front().text);
      }
    }
  };
  if (reply.kind == RespValue::Kind::kMap) {
    unread(reply.elements);
  } else {
    for (const RespValue& stream : reply.elements) unread(stream.elements);
  }
  return commands;
}

}  // namespace

std::vector<CommandWords> CommandsToGiveBack(const CommandWords& words, std::string_view reply) {
  const absl::StatusOr<RespValue> value = ParseRespValue(reply);
  if (!value.ok() || value->kind == RespValue::Kind::kNull || value->kind == RespValue::Kind::kError) return {};
  const std::string name = absl::AsciiStrToLower(words[0]);
  if (name == "xreadgroup") return UnreadEntries(words, *value);
  if (name == "brpoplpush") return {MoveBack(words, /*from_left=*/false, /*to_left=*/true, value->text)};
  if (name == "blmove") return {MoveBack(words, IsWord(words[3], "left"), IsWord(words[4], "left"), value->text)};
  std::vector<std::string> popped;
  AppendLeafTexts(*value, &popped);
  if (name.starts_with("bz")) return {AddBack(std::move(popped))};
  if (name == "blpop" || name == "brpop") return {PushBack(name == "blpop", std::move(popped))};
  if (name != "blmpop") return {};
  const bool has_count = ParseRedisInteger(words.back()).has_value();
  return {PushBack(IsWord(words[words.size() - (has_count ? 3 : 1)], "left"), std::move(popped))};
}

}  // namespace henge
