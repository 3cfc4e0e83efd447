#include "tools/chaos/workloads/session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "henge/redis.h"

namespace henge::chaos {
namespace {

constexpr std::chrono::seconds kRespConnectTime{1};
// The timeout for a RESP reply. It is longer than a node's own deadline for a command. If a node keeps a command
// waiting even longer, as during an outage, the command is recorded with an unknown outcome.
constexpr std::chrono::seconds kRespReplyTime{6};
// After this long on another node, a client tries its own node again. Otherwise all clients would gather on the nodes
// that no fault has struck.
constexpr std::chrono::seconds kDetourTime{5};
constexpr int kDetoursMax = 3;  // Bounds the connection attempts for one command.

// Henge's and Redis's errors for a command that has not run.
constexpr std::string_view kRefusals[] = {
    "ERR the command had no effect", "CLUSTERDOWN", "LOADING", "TRYAGAIN", "READONLY", "NOREPLICAS", "MASTERDOWN"};

Ending EndingOf(Outcome outcome) { return outcome == Outcome::kNotApplied ? Ending::kFailed : Ending::kUnknown; }

// Stores a gRPC or RESP reply in `operation`, and returns the reply as an integer.
template <class Reply>
int64_t TakeReply(const Reply& reply, Operation& operation) {
  if (operation.shows_values()) {
    if (!reply.text.empty()) operation.values.push_back(reply.text);
    for (const Reply& element : reply.elements) operation.values.push_back(element.text);
  } else if (operation.model != Model::kCounter && reply.integer == 0 && reply.text.empty()) {
    operation.ending = Ending::kDeclined;
  }
  int64_t number = 0;
  return absl::SimpleAtoi(reply.text, &number) ? number : reply.integer;
}

}  // namespace

Session::Session(SessionOptions options, Recorder& recorder)
    : options_(std::move(options)), recorder_(recorder), random_((options_.seed << 20) + options_.client) {}

std::string Session::UniqueValue() { return absl::StrCat("c", options_.client, "-", ++values_made_); }

Operation Session::Begin(Verb verb, std::string key, std::string value) const {
  return {.client = options_.client,
          .start = Now(),
          .model = options_.model,
          .verb = verb,
          .is_final = options_.is_final,
          .key = std::move(key),
          .value = std::move(value),
          .note = options_.note};
}

void Session::End(Operation& operation, Ending ending, const absl::Status& status) const {
  operation.end = Now();
  operation.ending = operation.reads() && ending == Ending::kUnknown ? Ending::kFailed : ending;
  if (!operation.served()) absl::StrAppend(&operation.note, ": ", status.message());
}

void Session::End(Operation& operation, const WriteResult& result) const {
  const bool declined = operation.verb == Verb::kCas
                            ? absl::IsAborted(result.status) && result.outcome == Outcome::kNotApplied
                        : operation.verb == Verb::kTouch ? absl::IsNotFound(result.status)
                                                         : false;
  End(operation, result.ok() ? Ending::kOk : declined ? Ending::kDeclined : EndingOf(result.outcome), result.status);
  operation.retried = result.facts.attempts > 1;
}

void Session::Record(const Operation& operation) {
  recorder_.Add(operation);
  if (!operation.is_final) keys_.insert(operation.key);
  if (operation.reads() && !operation.is_final) return;
  acknowledged_writes_ += operation.ok() && !operation.reads() ? 1 : 0;
  const Micros delayed_at = operation.start + std::chrono::seconds(1);
  if (operation.end >= delayed_at) first_delay_ = std::min(first_delay_, delayed_at);
  // A put that outlasts its own TTL doesn't count as a failed write, because the SDK stops retrying once the value has
  // expired.
  const bool expired = operation.duration > Micros(0) && operation.end - operation.start >= operation.duration;
  if (operation.served() || expired) return;
  ++failed_writes_;
  last_failure_ = operation.note;
}

Operation Session::Run(Verb verb, const std::vector<std::string>& command, std::string value) {
  HENGE_CHECK(command.size() >= 2);
  Operation operation = Begin(verb, command[1], std::move(value));
  Send(operation, command);
  Record(operation);
  return operation;
}

Operation Session::Get(const std::string& key, std::string* context) {
  if (!speaks_grpc()) return Run(Verb::kGet, {"GET", key});
  Operation get = Begin(Verb::kGet, key);
  absl::StatusOr<ReadResult> read = sdk().Get(key, call());
  End(get, read.ok() ? Ending::kOk : Ending::kFailed, read.status());
  if (read.ok()) get.values = std::move(read->values);
  if (read.ok() && context != nullptr) *context = std::move(read->context);
  Record(get);
  return get;
}

int64_t Session::Send(Operation& operation, const std::vector<std::string>& command) {
  return speaks_grpc() ? SendByGrpc(operation, command) : SendByResp(operation, command);
}

int64_t Session::SendByGrpc(Operation& operation, const std::vector<std::string>& command) {
  const RedisResult result = Redis(sdk(), {.bucket = options_.bucket}).Execute(command);
  End(operation, result.ok() ? Ending::kOk : EndingOf(result.outcome), result.status);
  return result.ok() ? TakeReply(result.value(), operation) : 0;
}

absl::Status Session::Connect() {
  HENGE_ASSIGN_OR_RETURN(const RespRoute route, options_.route(detours_));
  // All clients run their TLS handshakes at once. On a small machine, early timeouts and retries would keep every
  // handshake from finishing.
  const std::chrono::seconds timeout = route.tls.ca.empty() ? kRespConnectTime : kRespReplyTime;
  HENGE_ASSIGN_OR_RETURN(RespConnection connection, RespConnection::Open(route, timeout));
  HENGE_ASSIGN_OR_RETURN(const RespValue selected,
                         connection.Call({"SELECT", absl::StrCat(options_.database)}, timeout));
  if (selected.kind == RespValue::Kind::kError) return absl::UnavailableError(selected.text);
  connection_ = std::move(connection);
  connected_at_ = Now();
  return absl::OkStatus();
}

int64_t Session::SendByResp(Operation& operation, const std::vector<std::string>& command) {
  if (detours_ > 0 && connection_.has_value() && Now() > connected_at_ + kDetourTime) {
    connection_.reset();
    detours_ = 0;
  }
  for (int attempt = 1; !connection_.has_value(); ++attempt) {
    const absl::Status connected = Connect();
    detours_ += connected.ok() ? 0 : 1;
    if (connected.ok() || attempt < kDetoursMax) continue;
    End(operation, Ending::kFailed, connected);
    return 0;
  }
  const absl::StatusOr<RespValue> reply = connection_->Call(command, kRespReplyTime);
  if (reply.ok() && reply->kind != RespValue::Kind::kError) {
    End(operation, Ending::kOk);
    return TakeReply(*reply, operation);
  }
  const bool refused =
      reply.ok() && std::ranges::any_of(kRefusals, [&reply](auto text) { return reply->text.starts_with(text); });
  End(operation, refused ? Ending::kFailed : Ending::kUnknown,
      reply.ok() ? absl::UnavailableError(reply->text) : reply.status());
  connection_.reset();  // a client of Sentinel has to ask for the primary again
  return 0;
}

}  // namespace henge::chaos
