#include "coordinator/own_commands/own_commands.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/messages/resp_value.h"

namespace henge {
namespace {

class RightsOfNode : public CommandRights {
 public:
  Role RoleIn(std::string_view /*bucket*/) const override { return Role::kRead; }
  absl::Status Check(const Need& /*need*/) const override { return absl::OkStatus(); }
};

Completion<CommandReply> SendAsNode(CommandDispatcher* dispatcher, CommandRequest request) {
  Completion<CommandReply> answer;
  dispatcher->Handle(std::move(request), std::make_unique<RightsOfNode>(), Duration{0},
                     [answer](CommandReply reply) mutable { answer.Set(std::move(reply)); });
  return answer;
}

}  // namespace

Task<absl::Status> TouchKeys(CommandDispatcher* dispatcher, std::string bucket, std::vector<std::string> keys) {
  if (keys.empty()) co_return absl::OkStatus();
  CommandRequest request{.bucket = std::move(bucket), .watch_use = WatchUse::kVersion};
  // WATCH only reads a version. Unlike EXISTS, it publishes no event "keymiss".
  for (std::string& key : keys) request.commands.push_back({"watch", std::move(key)});
  const Completion<CommandReply> answer = SendAsNode(dispatcher, std::move(request));
  const CommandReply reply = co_await answer;
  co_return reply.status;
}

Task<absl::StatusOr<std::vector<std::string>>> ResendCachedKeys(CommandDispatcher* dispatcher, std::string cache,
                                                                std::span<const std::string> keys) {
  CommandRequest request{.bucket = std::move(cache), .no_touch = true, .watch_use = WatchUse::kRefill};
  for (const std::string& key : keys) request.commands.push_back({"watch", key});
  const Completion<CommandReply> answer = SendAsNode(dispatcher, std::move(request));
  const CommandReply reply = co_await answer;
  if (!reply.status.ok()) co_return reply.status;
  if (!reply.exclusive || reply.replies.size() != keys.size())
    co_return absl::UnavailableError("too few owners of the cache answer");
  std::vector<std::string> existing;
  for (size_t i = 0; i < keys.size(); ++i) {
    // The version of a key that exists is odd.
    if (ParseRespValue(reply.replies[i]).value_or(RespValue()).integer % 2 != 0) existing.push_back(keys[i]);
  }
  co_return existing;
}

Task<absl::StatusOr<TypedValue>> ReadHashAtSequencer(CommandDispatcher* dispatcher, std::string bucket, std::string key,
                                                     Duration budget) {
  CommandRequest request{.bucket = std::move(bucket), .transaction = true, .budget = budget};
  request.commands.push_back({"hgetall", key});
  request.commands.push_back({"pexpiretime", key});
  const Completion<CommandReply> answer = SendAsNode(dispatcher, std::move(request));
  const CommandReply reply = co_await answer;
  if (!reply.status.ok()) co_return reply.status;
  absl::StatusOr<RespValue> both = ParseRespValue(reply.replies.front());
  if (!both.ok()) co_return both.status();
  RespValue& fields = both->elements.empty() ? *both : both->elements.front();
  if (both->elements.size() != 2 || fields.kind != RespValue::Kind::kArray) {
    co_return absl::UnavailableError(
        absl::StrCat("a hash has changed while it was read: try again (", fields.text, ")"));
  }
  TypedValue hash{.type = KeyType::kHash, .expires_at_ms = std::max<int64_t>(both->elements.back().integer, 0)};
  for (size_t i = 1; i < fields.elements.size(); i += 2) {
    hash.fields.emplace_back(std::move(fields.elements[i - 1].text), std::move(fields.elements[i].text));
  }
  co_return hash;
}

Task<std::vector<int64_t>> ReadTtls(CommandDispatcher* dispatcher, int database, std::vector<std::string> keys) {
  CommandRequest request{.database = database};
  for (std::string& key : keys) request.commands.push_back({"pttl", std::move(key)});
  const Completion<CommandReply> answer = SendAsNode(dispatcher, std::move(request));
  const CommandReply reply = co_await answer;
  std::vector<int64_t> ttls(keys.size());
  for (size_t i = 0; i < std::min(ttls.size(), reply.replies.size()); ++i) {
    ttls[i] = ParseRespValue(reply.replies[i]).value_or(RespValue()).integer;
  }
  co_return ttls;
}

}  // namespace henge
