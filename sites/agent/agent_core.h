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

// Returns the recovery point to keep. A recovery point only rises, unless the held point lies in the future: it then
// came from a wrong clock, and is replaced.
inline int64_t LaterPoint(int64_t held_ms, int64_t told_ms, int64_t now_ms) {
  return held_ms > now_ms ? told_ms : std::max(held_ms, told_ms);
}

inline absl::Status LeftClusterError() {
  return absl::UnavailableError("the node there has left its cluster: name the others by 'henge site address'");
}

// What this member knows of one other site.
struct Link {
  LinkView view = {};
  size_t address = 0;           // Selects one of the site's addresses, modulo their number. It rises at each switch.
  MonotonicTime heard_at = {};  // When the site last answered, or else when the link was created.
  std::string error = {};
  // The error from an address that has recently refused a heartbeat. The link may work through another address.
  std::string refusal = {};
  MonotonicTime refusal_shown_until = {};
  int64_t clock_offset_ms = 0;
  RecoveryPoint theirs = {};  // This site's recovery point, as the other site last reported it.
  // True once a recovery point has arrived that was computed after this member's start was checked. Earlier points may
  // ignore a start from old disks (S40).
  bool is_point_trusted = false;
  RecoveryPoint ours = {};  // The other site's recovery point, which this member reports to it.
  // Says that the other site had this site's writes up to `shipped_ms` when its own clock showed `by_ms`.
  struct Exchange {
    int64_t shipped_ms = 0;
    int64_t by_ms = 0;
  };
  std::optional<Exchange> exchange = {};  // Pending until this site's recovery point has passed `by_ms`.

  void NoteBarrier(const RecoveryPoint& point, int64_t now_ms) {
    ours = {point.site, LaterPoint(ours.at_ms, point.at_ms, now_ms), point.map};
  }
};

struct AgentCore : SiteAgentParts {
  explicit AgentCore(SiteAgentParts parts) : SiteAgentParts(std::move(parts)), end{links, env.executor} {}

  MonotonicTime now() const { return env.clock.Now(); }
  int64_t WallMs() const { return std::max<int64_t>(env.clock.WallNow().time_since_epoch().count(), 0); }
  int ShardOf(PartitionId partition) const { return partition.value() % shards; }
  // Returns true if this is the first live member, which does the site's periodic duties. Two leaders at once do no
  // harm.
  bool Leads() const;
  // Returns the members that are not removed.
  std::vector<MemberId> Members() const;
  // Returns true if this site exchanges records with `site`, even if the link is paused or down at the moment.
  bool IsLinked(SiteId site) const;

  // Returns OK if this site may hand a bucket's home over to `heir`. All links must be up: the handover waits for every
  // site, and no site could pop from a queue meanwhile.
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

  // Sends `call` to each of `members`, and returns their answers in the same order.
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

  // Proposes `edit` as a change of the cluster state. The result is also OK if the edit changes nothing.
  Completion<absl::Status> Edit(SiteEdit edit, Duration budget = kSiteChangeTime);
  // Merges another site's map into this site's map.
  Completion<absl::Status> JoinMap(SiteMap map);
  Completion<absl::StatusOr<RecordCount>> Count(BucketId bucket);
  // Returns OK if the shared buckets of `map` would displace no data at this site (S3).
  Task<absl::Status> CheckCapacityFor(SiteMap map);
  // Returns this member's backlog, summed over its shards.
  Task<MemberBacklog> Report();

  const LinkEnd end;
  std::map<SiteId, Link> links_to;  // Has an entry for each other site that is not removed.
  bool stopped = false;
  // True once it is known that another member has run since before this member's start, or the map records a cold start
  // since then (S40).
  bool is_start_checked = false;
  RepeatGuard said;
  // The digest of the current site map.
  uint64_t map_digest = 0;
};

}  // namespace henge
