#include "client/src/admin/member_call.h"

#include <grpcpp/completion_queue.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "client/src/admin/admin_call.h"
#include "client/src/admin/no_relay.h"
#include "henge/v1/relay.grpc.pb.h"

namespace henge::sdk {
namespace {

// So many nodes may say that they don't reach the member. A load balancer is asked as often, since each of its
// connections may lead to another node.
constexpr int kUndeliveredMax = 3;
// A balancer may still list a dead node. So the last relay is dialled again, up to this often, if it gives no answer.
constexpr int kRedialsMax = 4;
// The member's own address gets at most this part of the time before the relays are dialled.
constexpr int kHeadStartsPerTimeout = 8;
constexpr SteadyDuration kRelayLookInterval = std::chrono::milliseconds(10);

class MemberCall {
 public:
  MemberCall(const AdminCall& call, const AdminOptions& options, std::vector<std::string> relays,
             const Credentials& credentials)
      : call_(call),
        options_(options),
        credentials_(credentials),
        deadline_(SteadyClock::now() + options.timeout),
        dials_({}, deadline_, InsistUntil(call.repeat, deadline_), credentials),
        undialled_(std::move(relays)) {}

  absl::StatusOr<std::string> Run(const std::string& address) {
    if (!address.empty()) own_ = &dials_.Add(address);
    const SteadyDuration head_start = std::min<SteadyDuration>(kHeadStart, options_.timeout / kHeadStartsPerTimeout);
    if (own_ == nullptr || !dials_.Await(own_, head_start)) DialRelays();
    while ((own_ != nullptr && !own_->taken) || HasRelayLeft()) {
      const Dials::Dial& node = dials_.Next(/*head_start=*/{});
      const bool is_own = &node == own_;
      const std::optional<absl::Status> result = is_own ? AskDirectly() : AskThrough(node);
      if (!result.has_value()) continue;
      if (!result->ok()) return Failure(*result);
      return is_own ? std::string() : node.endpoint;
    }
    return Failure(absl::OkStatus());
  }

 private:
  void DialRelays() {
    for (const std::string& endpoint : std::exchange(undialled_, {})) relays_.push_back(&dials_.Add(endpoint));
  }

  bool HasRelayLeft() const {
    return std::ranges::any_of(relays_, [](const Dials::Dial* relay) { return !relay->taken; });
  }

  // These two return the result of the whole call, or none if another way may still lead to the member.
  std::optional<absl::Status> AskDirectly() {
    const Attempt attempt = AskNode(*own_, call_, options_.cluster, deadline_, credentials_);
    if (attempt.status.ok()) return attempt.status;
    own_error_ = {attempt.status.code(), absl::StrCat(own_->endpoint, ": ", attempt.status.message())};
    if (attempt.sent) return own_error_;
    DialRelays();
    return std::nullopt;
  }

  std::optional<absl::Status> AskThrough(const Dials::Dial& relay) {
    if (!relay.connected()) {
      RedialIfLast(relay);
      return std::nullopt;
    }
    v1::RelayReply reply;
    const absl::Status status = Send(relay, &reply);
    if (absl::IsUnimplemented(status)) {
      met_old_node_ = true;
      DropSlowRelays();
      return std::nullopt;
    }
    if (status.ok() && reply.undelivered().empty()) {
      if (call_.reply.ParseFromString(reply.reply())) return absl::OkStatus();
      return absl::InternalError(absl::StrCat("through ", relay.endpoint, ": the reply can't be read"));
    }
    relay_error_ = absl::StrCat("through ", relay.endpoint, ": ",
                                status.ok() ? absl::string_view(reply.undelivered()) : status.message());
    if (status.ok()) {
      NoteUndelivered(relay);
      return std::nullopt;
    }
    const bool is_lost = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) || absl::IsCancelled(status);
    if (!is_lost || call_.repeat != Repeat::kQuestion) return absl::Status(status.code(), relay_error_);
    if (absl::IsUnavailable(status)) RedialIfLast(relay);
    return std::nullopt;
  }

  void RedialIfLast(const Dials::Dial& relay) {
    if (HasRelayLeft() || redials_ == kRedialsMax || SteadyClock::now() >= deadline_) return;
    ++redials_;
    relays_.push_back(&dials_.Add(relay.endpoint));
  }

  void NoteUndelivered(const Dials::Dial& relay) {
    if (++undelivered_ == kUndeliveredMax) {
      for (Dials::Dial* other : relays_) other->taken = true;
      return;
    }
    DropSlowRelays();
    if (!HasRelayLeft()) relays_.push_back(&dials_.Add(relay.endpoint));
  }

  // One node has answered. Another endpoint that hangs, or whose name does, is not worth the rest of the timeout.
  void DropSlowRelays() {
    const SteadyTime until = SteadyClock::now() + kHeadStart;
    for (Dials::Dial* relay : relays_) {
      relay->taken = relay->taken || !dials_.Await(relay, until - SteadyClock::now());
    }
  }

  // The relay's link to the member may be broken without its knowing. So a question gives way as soon as the member's
  // own address connects.
  absl::Status Send(const Dials::Dial& relay, v1::RelayReply* reply) {
    v1::RelayRequest request;
    request.set_origin(options_.member.origin);
    request.set_member(options_.member.id);
    request.set_type(std::string(call_.request.GetDescriptor()->name()));
    request.set_request(call_.request.SerializeAsString());
    grpc::CompletionQueue queue;
    grpc::ClientContext context;
    context.set_deadline(ToGprTime(deadline_));
    credentials_.Show(&context);
    grpc::Status status;
    const auto sent = v1::Relay::NewStub(relay.channel)->AsyncCall(&context, request, &queue);
    sent->Finish(reply, &status, this);
    const bool may_give_way = call_.repeat == Repeat::kQuestion && own_ != nullptr && !own_->taken;
    void* tag = nullptr;
    bool ok = false;
    while (queue.AsyncNext(&tag, &ok, ToGprTime(SteadyClock::now() + kRelayLookInterval)) ==
           grpc::CompletionQueue::TIMEOUT) {
      if (may_give_way && dials_.Await(own_, /*time=*/{})) context.TryCancel();
    }
    queue.Shutdown();
    while (queue.Next(&tag, &ok)) continue;
    return FromGrpc(status);
  }

  // `last` has ended the call; it is OK if all ways were tried.
  absl::Status Failure(const absl::Status& last) const {
    if (!last.ok()) return {last.code(), absl::StrCat(last.message(), AdviceOn(std::string(last.message()), tls()))};
    const bool had_no_relay = met_old_node_ && relay_error_.empty();
    std::string text(own_error_.message());
    absl::StrAppend(&text, AdviceOn(text, tls()));
    const std::string other = had_no_relay ? "nodes before release 0.7 pass no calls on" : relay_error_;
    if (!other.empty()) absl::StrAppend(&text, text.empty() ? "" : "; ", other);
    absl::Status error(own_error_.ok() ? absl::StatusCode::kUnavailable : own_error_.code(),
                       text.empty() ? "no node that could pass the call on answers" : text);
    if (had_no_relay) MarkNoRelay(&error);
    return error;
  }

  const TlsOptions& tls() const { return credentials_.tls; }

  const AdminCall& call_;
  const AdminOptions& options_;
  const Credentials& credentials_;
  const SteadyTime deadline_;
  Dials dials_;
  std::vector<std::string> undialled_;  // the relays, until they are needed
  Dials::Dial* own_ = nullptr;          // to the member's own address; null: it isn't tried
  std::vector<Dials::Dial*> relays_;
  absl::Status own_error_;
  std::string relay_error_;  // the last one
  int undelivered_ = 0;
  int redials_ = 0;
  bool met_old_node_ = false;
};

}  // namespace

absl::StatusOr<std::string> AskMember(std::string_view address, const AdminCall& call, const AdminOptions& options) {
  std::vector<std::string> relays;
  if (!options.relays.empty()) {
    HENGE_ASSIGN_OR_RETURN(relays, ParseEndpoints(options.relays));
  }
  std::erase(relays, address);
  HENGE_ASSIGN_OR_RETURN(const Credentials credentials, CredentialsOf(options.tls, options.token_file, options.token));
  return MemberCall(call, options, std::move(relays), credentials).Run(std::string(address));
}

}  // namespace henge::sdk
