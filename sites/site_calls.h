// Typed calls to another site, and to another member of this one. Each runs on the caller's loop.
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

// The further time that a site gets to store so many bytes at its members. It suffices for links of 100 Mbit/s.
constexpr Duration TimeToStore(size_t bytes) {
  return std::chrono::milliseconds(500) * static_cast<int64_t>(bytes >> 20);
}

// One end of the links, on one loop.
struct LinkEnd {
  SiteLinks* links;  // null: this node has no link port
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
                  // Only the site's own word may say that this one was removed.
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

// What the control loop knows of the link to one site, for the shards.
struct LinkView {
  SiteId site;
  LinkTarget target;
  bool is_up = false;
  MonotonicTime up_since = {};
  bool same_map = false;
  Duration round_trip{0};
  int64_t recovery_point_ms = 0;
  // The other site has received this site's writes up to this time. All its writes from before that receipt are here.
  int64_t exchanged_until_ms = 0;
};

}  // namespace henge
