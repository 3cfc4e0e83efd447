// Helpers that send a call to another site, or to another member of this site, and decode the call's Reply type. Each
// runs on the caller's loop.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "core/model/ring/cluster_state.h"
#include "core/runtime/environment.h"
#include "core/runtime/site_links.h"
#include "core/runtime/task.h"
#include "sites/model/member_message.h"

namespace henge {

template <class Call>
using AnswerTo = absl::StatusOr<typename Call::Reply>;

template <class Call>
AnswerTo<Call> ParseAnswer(const absl::StatusOr<std::string>& bytes) {
  if (!bytes.ok()) return bytes.status();
  std::optional<typename Call::Reply> reply = DecodeFields<typename Call::Reply>(*bytes);
  if (!reply.has_value()) return absl::UnavailableError("its answer is truncated or of another release");
  return *std::move(reply);
}

// Returns the extra time that a site gets to store `bytes` at its members. It suffices for links of 100 Mbit/s.
constexpr Duration TimeToStore(size_t bytes) {
  return std::chrono::milliseconds(500) * static_cast<int64_t>(bytes >> 20);
}

// This node's end of the links, for use on one loop.
struct LinkEnd {
  SiteLinks* links;  // Null if this node has no link port.
  Executor& loop;

  template <class Call>
  Completion<AnswerTo<Call>> Ask(const ClusterState& state, SiteId site, const LinkTarget& target, const Call& call,
                                 MonotonicTime deadline) const {
    Completion<AnswerTo<Call>> answer;
    if (links == nullptr) {
      answer.Set(absl::UnavailableError("this node has no link port: set site_listen, and restart it"));
      return answer;
    }
    links->Call(target, EncodeLinkCall({state.level, state.sites.self, site}, call), deadline, loop,
                [answer](const absl::StatusOr<std::string>& bytes) mutable {
                  // A transport error becomes UNAVAILABLE. Only the other site's own reply may say that this site was
                  // removed.
                  if (!bytes.ok()) return void(answer.Set(absl::UnavailableError(bytes.status().message())));
                  answer.Set(ParseAnswer<Call>(DecodeLinkAnswer(*bytes)));
                });
    return answer;
  }
};

template <class Call>
PeerRequest MemberRequest(const Call& call) {
  return ControlRequest{ControlKind::kSites, EncodeMemberCall(call)};
}

template <class Call>
AnswerTo<Call> ParseMemberAnswer(absl::StatusOr<PeerReply> reply) {
  if (!reply.ok()) return std::move(reply).status();
  auto* const control = std::get_if<ControlReply>(&*reply);
  return ParseAnswer<Call>(control == nullptr ? std::string() : std::move(control->body));
}

// A link whose writes take longer than this for a round trip holds the reaping up, just as one that is down.
inline constexpr std::chrono::milliseconds kLinkLagMax = std::chrono::minutes(1);

// The control loop's view of the link to one site, which it copies to the shards.
struct LinkView {
  SiteId site;
  LinkTarget target;
  bool is_up = false;
  MonotonicTime up_since = {};
  bool same_map = false;
  Duration round_trip{0};
  int64_t recovery_point_ms = 0;
  // Every write that this site made up to this time has made a full round trip: the other site has received it, and
  // this site has all writes that the other site made before receiving it.
  int64_t exchanged_until_ms = 0;
  std::string hindrance = {};  // Heartbeat::Reply::hindrance, as the site has last reported it.

  // Returns whether the link is too slow for the writes. A link that has just come up gets time to catch up.
  bool Lags(MonotonicTime now, int64_t wall_ms) const {
    return now - up_since > kLinkLagMax && wall_ms - exchanged_until_ms > kLinkLagMax.count();
  }
};

}  // namespace henge
