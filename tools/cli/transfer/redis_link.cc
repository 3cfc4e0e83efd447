#include "tools/cli/transfer/redis_link.h"

#include <hiredis/hiredis.h>

#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "core/base/status_macros.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

// The reply to XINFO STREAM FULL in a transaction is the deepest; the import needs so many levels of it.
constexpr int kLinkReplyDepthMax = 6;

RedisValue ValueOfReply(const redisReply& reply, int depth) {
  using Kind = RedisValue::Kind;
  if (reply.type == REDIS_REPLY_INTEGER) return {.kind = Kind::kInteger, .integer = reply.integer};
  if (reply.str != nullptr) {
    return {.kind = reply.type == REDIS_REPLY_ERROR ? Kind::kError : Kind::kString,
            .text = std::string(reply.str, reply.len)};
  }
  if (reply.type != REDIS_REPLY_ARRAY || depth == kLinkReplyDepthMax) return {};
  RedisValue list{.kind = Kind::kArray};
  list.elements.reserve(reply.elements);
  for (size_t i = 0; i < reply.elements; ++i) list.elements.push_back(ValueOfReply(*reply.element[i], depth + 1));
  return list;
}

}  // namespace

void RedisLink::Closer::operator()(redisContext* context) const { redisFree(context); }

absl::StatusOr<RedisLink> RedisLink::Open(const RedisUrl& url, std::chrono::milliseconds timeout) {
  RedisLink link;
  link.name_ = absl::StrCat("Redis at ", Escape(url.host), ":", url.port);
  const timeval time = absl::ToTimeval(absl::FromChrono(timeout));
  link.context_.reset(redisConnectWithTimeout(url.host.c_str(), url.port, time));
  if (link.context_ == nullptr) return absl::ResourceExhaustedError("no memory is left for a connection");
  if (link.context_->err != 0 || redisSetTimeout(link.context_.get(), time) != REDIS_OK) return link.Broken();
  if (url.user.empty() && url.password.empty()) return link;
  std::vector<std::string> login = {"AUTH", url.password};
  if (!url.user.empty()) login.insert(login.begin() + 1, url.user);
  HENGE_ASSIGN_OR_RETURN(const std::vector<RedisValue> replies, link.Pipeline({login}));
  if (replies[0].kind != RedisValue::Kind::kError) return link;
  // Without the server's text, which may repeat the password.
  return absl::UnauthenticatedError(absl::StrCat(link.name_, " refuses the user or the password, or wants none"));
}

absl::StatusOr<std::vector<RedisValue>> RedisLink::Pipeline(const std::vector<std::vector<std::string>>& commands) {
  for (const std::vector<std::string>& words : commands) {
    std::vector<const char*> starts;
    std::vector<size_t> sizes;
    for (const std::string& word : words) {
      starts.push_back(word.data());
      sizes.push_back(word.size());
    }
    const int count = static_cast<int>(words.size());
    if (redisAppendCommandArgv(context_.get(), count, starts.data(), sizes.data()) != REDIS_OK) return Broken();
  }
  std::vector<RedisValue> values;
  while (values.size() < commands.size()) {
    void* reply = nullptr;
    if (redisGetReply(context_.get(), &reply) != REDIS_OK) return Broken();
    values.push_back(ValueOfReply(*static_cast<redisReply*>(reply), /*depth=*/0));
    freeReplyObject(reply);
  }
  return values;
}

absl::StatusOr<RedisValue> RedisLink::Call(const std::vector<std::string>& command) {
  HENGE_ASSIGN_OR_RETURN(std::vector<RedisValue> replies, Pipeline({command}));
  if (replies[0].kind != RedisValue::Kind::kError) return std::move(replies[0]);
  if (replies[0].text.starts_with("NOAUTH")) {
    return absl::UnauthenticatedError(absl::StrCat(name_, " wants a password: give it in the URL or in REDISCLI_AUTH"));
  }
  return absl::FailedPreconditionError(absl::StrCat(name_, " refuses ", command[0], ": ", Escape(replies[0].text)));
}

absl::Status RedisLink::Broken() const {
  const bool silent = context_->err == REDIS_ERR_IO && errno == EAGAIN;
  return absl::UnavailableError(absl::StrCat(name_, ": ", silent ? "no answer within --timeout" : context_->errstr));
}

}  // namespace henge::cli
