#include "node/peer/join_cluster.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <optional>
#include <set>
#include <thread>

#include <grpcpp/client_context.h>
#include <grpcpp/security/credentials.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "henge/v1/peer.grpc.pb.h"
#include "node/rpc/channel_settings.h"
#include "node/rpc/status_convert.h"
#include "platform/names/name_lookup.h"
#include "platform/net/host_port.h"
#include "platform/tls/credentials.h"

namespace henge {
namespace {

constexpr auto kAnswerTime = std::chrono::seconds(8);
constexpr auto kSeedCheckTime = std::chrono::seconds(2);
constexpr auto kRoundPause = std::chrono::milliseconds(500);
// How soon the end of the process is noticed.
constexpr auto kStopCheck = std::chrono::milliseconds(50);

v1::JoinRequest RequestOf(const JoinOrder& order) {
  v1::JoinRequest request;
  request.set_protocol(kPeerProtocol);
  request.set_token(order.token);
  request.set_name(order.member.name);
  request.set_client_address(order.member.client_address);
  request.set_peer_address(order.member.peer_address);
  request.set_zone(order.member.zone);
  request.set_weight(order.member.weight);
  request.set_store(order.store.value());
  // A member of an earlier release thus refuses this node if it would send it older messages.
  request.set_oldest_level(std::max(order.levels.oldest, kOldestSpokenLevel).value());
  request.set_newest_level(order.levels.newest.value());
  return request;
}

// Lists nobody.
v1::JoinRequest QuestionAbout(ClusterId cluster, MemberId member, StateVersion version) {
  v1::JoinRequest request;
  request.set_protocol(kPeerProtocol);
  request.mutable_leaver()->set_cluster(cluster.value());
  request.mutable_leaver()->set_member(member.value());
  request.mutable_leaver()->set_state_version(version.value());
  return request;
}

// Whether another attempt or another member may give another answer.
bool MayPass(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) || absl::IsResourceExhausted(status) ||
         absl::IsAborted(status) || absl::IsCancelled(status) || absl::IsInternal(status);
}

absl::Status Stopped(StopEvent& stop) {
  const std::optional<StopEvent::Reason> reason = stop.reason();
  return reason.has_value() ? absl::CancelledError(reason->text) : absl::OkStatus();
}

absl::StatusOr<Newcomer> AskToJoin(const std::string& seed, const v1::JoinRequest& request,
                                   const std::shared_ptr<grpc::ChannelCredentials>& credentials, Duration time,
                                   StopEvent& stop) {
  const auto deadline = std::chrono::system_clock::now() + time;
  const NameLookup lookup(seed);
  while (!lookup.Await(kStopCheck) && std::chrono::system_clock::now() < deadline) {
    HENGE_RETURN_IF_ERROR(Stopped(stop));
  }
  HENGE_ASSIGN_OR_RETURN(const std::string target, lookup.target());
  const auto stub = v1::Peer::NewStub(MakePeerChannel(target, SplitHostPort(seed).host, credentials));
  grpc::ClientContext context;
  context.set_deadline(deadline);
  v1::JoinReply reply;
  std::promise<grpc::Status> answered;
  std::future<grpc::Status> answer = answered.get_future();
  stub->async()->Join(&context, &request, &reply, [&answered](grpc::Status status) { answered.set_value(status); });
  while (answer.wait_for(kStopCheck) != std::future_status::ready) {
    if (!Stopped(stop).ok()) context.TryCancel();
  }
  HENGE_RETURN_IF_ERROR(FromGrpc(answer.get()));
  return Newcomer{.member = MemberId(reply.member()), .state = reply.state(), .token = reply.token()};
}

absl::Status Refused(const std::string& seed, const absl::Status& why) {
  if (absl::IsUnimplemented(why)) {
    return absl::FailedPreconditionError(
        absl::StrCat(seed, " takes no new members: give a member's peer port, which is 7401 by default"));
  }
  // Members of 0.2 to 0.5 advise installing the release of the cluster version, which they may not run themselves.
  for (ReleaseLevel level = kLevelFirst; level < kOldestSpokenLevel; level = LevelAfter(level)) {
    if (!absl::StartsWith(why.message(), absl::StrCat("the cluster version is ", ReleaseOf(level), ","))) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "the cluster refuses this node: its members run an earlier release, which can't work with this one at cluster "
        "version ",
        ReleaseOf(level), ". Install the members' release on this node. Or stop all members, and start them all with ",
        ReleaseOf(kKnownLevels.newest)));
  }
  return absl::Status(why.code(), absl::StrCat("the cluster refuses this node: ", why.message()));
}

absl::StatusOr<Newcomer> AskInTurn(const std::vector<std::string>& seeds, const v1::JoinRequest& request,
                                   const TlsFiles& tls, StopEvent& stop, Tracer& tracer) {
  HENGE_ASSIGN_OR_RETURN(const auto credentials, MakeChannelCredentials(tls, ServerName::kAny));
  std::set<std::string> told;
  for (;;) {
    for (const std::string& seed : seeds) {
      absl::StatusOr<Newcomer> admission = AskToJoin(seed, request, credentials, kAnswerTime, stop);
      HENGE_RETURN_IF_ERROR(Stopped(stop));
      if (admission.ok()) return admission;
      if (!MayPass(admission.status())) return Refused(seed, admission.status());
      const std::string why(admission.status().message());
      if (told.insert(absl::StrCat(seed, why)).second) {
        tracer.Event(Severity::kWarning, "JoinWaits", {{"address", seed}, {"why", why}});
      }
    }
    std::this_thread::sleep_for(kRoundPause);
  }
}

}  // namespace

absl::StatusOr<Newcomer> JoinCluster(const std::vector<std::string>& seeds, const JoinOrder& order, const TlsFiles& tls,
                                     StopEvent& stop, Tracer& tracer) {
  return AskInTurn(seeds, RequestOf(order), tls, stop, tracer);
}

absl::StatusOr<bool> IsStillListed(std::vector<std::string> seeds, const ClusterState& state, MemberId leaver,
                                   const TlsFiles& tls, StopEvent& stop, Tracer& tracer) {
  for (const Member& member : state.members) {
    if (member.id != leaver) seeds.push_back(member.peer_address);
  }
  const v1::JoinRequest request = QuestionAbout(state.cluster, leaver, state.version);
  HENGE_ASSIGN_OR_RETURN(const Newcomer found, AskInTurn(seeds, request, tls, stop, tracer));
  return found.member != MemberId();
}

absl::Status CheckSeeds(const std::vector<std::string>& seeds, const ClusterState& state, MemberId self,
                        const TlsFiles& tls, StopEvent& stop) {
  if (seeds.empty()) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const auto credentials, MakeChannelCredentials(tls, ServerName::kAny));
  // Members know the first id of their cluster, whichever recoveries they have missed.
  const v1::JoinRequest request = QuestionAbout(state.origin(), self, state.version);
  const auto is_foreign = [&](const std::string& address) {
    const absl::Status answer = AskToJoin(address, request, credentials, kSeedCheckTime, stop).status();
    return absl::IsFailedPrecondition(answer) && absl::StartsWith(answer.message(), kOfAnotherCluster);
  };
  const auto is_replaced = [&](const Member& member) { return member.id != self && is_foreign(member.peer_address); };
  const bool wrong = std::all_of(seeds.begin(), seeds.end(), is_foreign) &&
                     std::none_of(state.members.begin(), state.members.end(), is_replaced);
  HENGE_RETURN_IF_ERROR(Stopped(stop));
  if (!wrong) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the data directory belongs to member ", state.NameOf(self), " of another cluster than the one at ",
                   absl::StrJoin(seeds, ", "),
                   ": nothing was changed. To join there, give an empty data directory. To go on in the node's own "
                   "cluster, give its members in join"));
}

}  // namespace henge
