// The state that the parts of one SiteAgent share. Internal to sites/agent; control loop only.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/runtime/repeat_guard.h"
#include "core/runtime/task.h"
#include "sites/agent/site_agent.h"
#include "sites/model/site_changes.h"
#include "sites/shard/site_shard.h"
#include "sites/site_calls.h"

namespace henge {

inline constexpr Duration kMemberCallTime = std::chrono::seconds(2);
inline constexpr Duration kSiteCallTime = std::chrono::seconds(4);
inline constexpr Duration kSiteChangeTime = std::chrono::seconds(3);

// A recovery point only rises. But one that lies in the future has come from a wrong clock, and gives way.
inline int64_t LaterPoint(int64_t held_ms, int64_t told_ms, int64_t now_ms) {
  return held_ms > now_ms ? told_ms : std::max(held_ms, told_ms);
}

inline absl::Status LeftClusterError() {
  return absl::UnavailableError("the node there has left its cluster: name the others by 'henge site address'");
}

// What this member knows of one other site.
struct Link {
  LinkView view = {};
  size_t address = 0;           // counts the changes to the next one
  MonotonicTime heard_at = {};  // or the time at which the link began
  std::string error = {};
  // Of an address that has refused a heartbeat lately. The link may work through another one.
  std::string refusal = {};
  MonotonicTime refusal_shown_until = {};
  int64_t clock_offset_ms = 0;
  RecoveryPoint theirs = {};      // as it has last said
  bool is_point_trusted = false;  // a point has come that was found after this member's start was checked (S40)
  RecoveryPoint ours = {};        // as this member tells it
  // The other site had this one's writes up to `shipped_ms` when its clock showed `by_ms`.
  struct Exchange {
    int64_t shipped_ms = 0;
    int64_t by_ms = 0;
  };
  std::optional<Exchange> exchange = {};  // waits for a recovery point after `by_ms`

  void NoteFlushed(const RecoveryPoint& point, int64_t now_ms) {
    ours = {point.site, LaterPoint(ours.at_ms, point.at_ms, now_ms), point.map};
  }
};

struct AgentCore : SiteAgentParts {
  explicit AgentCore(SiteAgentParts parts) : SiteAgentParts(std::move(parts)), end{links, env.executor} {}

  MonotonicTime now() const { return env.clock.Now(); }
  int64_t WallMs() const { return std::max<int64_t>(env.clock.WallNow().time_since_epoch().count(), 0); }
  int ShardOf(PartitionId partition) const { return partition.value() % shards; }
  // The first living member does what a site needs to do once. Two that do it are harmless.
  bool Leads() const;
  // Those that are not removed.
  std::vector<MemberId> Members() const;
  // Whether records are exchanged with it, unless its link is paused or down.
  bool IsLinked(SiteId site) const;

  // For an order that makes `heir` the home. Nobody would pop while the present one waits for a site that is away.
  absl::Status CheckMayHandOver(SiteId heir) const;

  template <class Call>
  Completion<AnswerTo<Call>> AskSite(SiteId site, const Call& call, Duration time = kSiteCallTime) {
    const auto link = links_to.find(site);
    if (link != links_to.end()) return end.Ask(ring()->state(), site, link->second.view.target, call, now() + time);
    Completion<AnswerTo<Call>> none;
    none.Set(absl::UnavailableError("this member has no link to it yet"));
    return none;
  }

  template <class Call>
  Completion<AnswerTo<Call>> AskMember(MemberId member, const Call& call, Duration time = kMemberCallTime) {
    Completion<AnswerTo<Call>> answer;
    call_member(member, MemberRequest(call), now() + time, [answer](absl::StatusOr<PeerReply> reply) mutable {
      answer.Set(ParseMemberAnswer<Call>(std::move(reply)));
    });
    return answer;
  }

  // The answers are in the order of `members`.
  template <class Call>
  Task<std::vector<AnswerTo<Call>>> AskMembers(std::vector<MemberId> members, Call call,
                                               Duration time = kMemberCallTime) {
    std::vector<Completion<AnswerTo<Call>>> asked;
    asked.reserve(members.size());
    for (const MemberId member : members) asked.push_back(AskMember(member, call, time));
    return AwaitAll(std::move(asked));
  }

  // Runs `ask(shard, done)` on the shard's loop.
  template <class Result, class Ask>
  Completion<Result> AskShard(int shard, Ask ask) {
    Completion<Result> answer;
    on_shard(shard, [&loop = env.executor, answer, ask = std::move(ask)](SiteShard& there) mutable {
      ask(there, [&loop, answer](Result result) {
        loop.Post([into = answer, result = std::move(result)]() mutable { into.Set(std::move(result)); });
      });
    });
    return answer;
  }

  template <class Result>
  static Task<std::vector<Result>> AwaitAll(std::vector<Completion<Result>> asked) {
    std::vector<Result> results;
    results.reserve(asked.size());
    for (const Completion<Result>& one : asked) {
      Result result = co_await one;
      results.push_back(std::move(result));
    }
    co_return results;
  }

  // OK also if there was nothing to change.
  Completion<absl::Status> Edit(SiteEdit edit, Duration budget = kSiteChangeTime);
  // Joins the map of another site into this one's.
  Completion<absl::Status> JoinMap(SiteMap map);
  Completion<absl::StatusOr<RecordCount>> Count(BucketId bucket);
  // OK if the shares of `map` would displace no data here (S3).
  Task<absl::Status> CheckCapacityFor(SiteMap map);
  // This member's own.
  Task<MemberBacklog> Report();

  const LinkEnd end;
  std::map<SiteId, Link> links_to;  // each other site that is not removed
  bool stopped = false;
  // Another member has run since before this one's start, or the map tells of a cold start since then (S40).
  bool is_start_checked = false;
  RepeatGuard said;
  // Of the present map.
  uint64_t map_digest = 0;
};

}  // namespace henge
