#include "tools/cli/transfer/redis_link.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "platform/net/host_port.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

std::vector<RedisValue> ValuesOfReplies(std::vector<RespValue> replies) {
  std::vector<RedisValue> values;
  values.reserve(replies.size());
  for (RespValue& reply : replies) {
    RedisValue::Kind kind = RedisValue::Kind::kString;
    if (reply.kind == RespValue::Kind::kNull) kind = RedisValue::Kind::kNull;
    if (reply.kind == RespValue::Kind::kError) kind = RedisValue::Kind::kError;
    if (reply.kind == RespValue::Kind::kInteger) kind = RedisValue::Kind::kInteger;
    if (reply.kind == RespValue::Kind::kArray) kind = RedisValue::Kind::kArray;
    values.push_back({kind, std::move(reply.text), reply.integer, ValuesOfReplies(std::move(reply.elements))});
  }
  return values;
}

}  // namespace

absl::StatusOr<RedisLink> RedisLink::Open(const RedisUrl& url, std::chrono::milliseconds timeout) {
  const RespRoute route{.address = JoinHostPort(url.host, absl::StrCat(url.port)),
                        .tls = url.tls.value_or(TlsOptions()),
                        .trusts_system = url.tls.has_value() && url.tls->ca.empty()};
  absl::StatusOr<RespConnection> opened = RespConnection::Open(route, timeout);
  if (absl::IsInvalidArgument(opened.status())) return opened.status();
  if (absl::IsUnauthenticated(opened.status())) {
    return absl::UnauthenticatedError(
        absl::StrCat("Redis: ", Escape(std::string(opened.status().message())),
                     ": use a host that it names, and give its authority with --from-ca"));
  }
  if (!opened.ok())
    return absl::UnavailableError(absl::StrCat("Redis: ", Escape(std::string(opened.status().message()))));
  RedisLink link(absl::StrCat("Redis at ", Escape(url.host), ":", url.port), *std::move(opened), timeout);
  // Any reply to PING will do. A server that requires TLS or a client certificate closes the connection only at the
  // first command.
  if (const absl::Status heard = link.Pipeline({{"PING"}}).status(); !heard.ok()) {
    return absl::UnavailableError(absl::StrCat(
        heard.message(), url.tls.has_value() ? ". If it wants a client's certificate, give --from-cert and --from-key"
                                             : ". If it wants TLS, write rediss://"));
  }
  if (url.user.empty() && url.password.empty()) return link;
  std::vector<std::string> login = {"AUTH", url.password};
  if (!url.user.empty()) login.insert(login.begin() + 1, url.user);
  HENGE_ASSIGN_OR_RETURN(const std::vector<RedisValue> replies, link.Pipeline({login}));
  if (replies[0].kind != RedisValue::Kind::kError) return link;
  // The message omits the server's text, which may repeat the password.
  return absl::UnauthenticatedError(absl::StrCat(link.name_, " refuses the user or the password, or wants none"));
}

absl::StatusOr<std::vector<RedisValue>> RedisLink::Pipeline(const std::vector<std::vector<std::string>>& commands) {
  absl::StatusOr<std::vector<RespValue>> replies = connection_.Pipeline(commands, timeout_);
  if (replies.ok()) return ValuesOfReplies(*std::move(replies));
  if (connection_.has_timed_out()) return absl::UnavailableError(absl::StrCat(name_, ": no answer within --timeout"));
  return absl::UnavailableError(absl::StrCat(name_, ": ", replies.status().message()));
}

absl::StatusOr<RedisValue> RedisLink::Call(const std::vector<std::string>& command) {
  HENGE_ASSIGN_OR_RETURN(std::vector<RedisValue> replies, Pipeline({command}));
  if (replies[0].kind != RedisValue::Kind::kError) return std::move(replies[0]);
  if (replies[0].text.starts_with("NOAUTH")) {
    return absl::UnauthenticatedError(absl::StrCat(name_, " wants a password: give it in the URL or in REDISCLI_AUTH"));
  }
  return absl::FailedPreconditionError(absl::StrCat(name_, " refuses ", command[0], ": ", Escape(replies[0].text)));
}

}  // namespace henge::cli
