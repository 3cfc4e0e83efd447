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

// Returns which recovery point to keep: the known `held_ms`, or the newly reported `told_ms`. The later one wins,
// unless `held_ms` lies in the future: it then came from a wrong clock, and is replaced.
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
  // The time up to which this site has the other site's writes, as the other site last reported it.
  RecoveryPoint theirs = {};
  // True once the other site has reported a recovery point that it computed after this member's StartCheck ended. An
  // earlier point may claim writes that this site has lost by starting from outdated disks (S40).
  bool is_point_trusted = false;
  // The time up to which the other site has this site's writes. This member reports it to the other site.
  RecoveryPoint ours = {};
  // Says that the other site had this site's writes up to `shipped_ms` when its own clock showed `by_ms`.
  struct Exchange {
    int64_t shipped_ms = 0;
    int64_t by_ms = 0;
  };
  // Is kept until this site has the other site's writes up to `by_ms`, and then advances LinkView::exchanged_until_ms.
  std::optional<Exchange> exchange = {};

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

  // Returns OK if this site may make `heir` the home site of a bucket. The links to all sites must be up, because the
  // handover waits for every site, and no site can pop from the bucket's lists until it ends.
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
  // Returns OK if no shared bucket of `map` would replace a local bucket that has data (S3).
  Task<absl::Status> CheckCapacityFor(SiteMap map);
  // Returns what this member has yet to ship to each other site, summed over its shards.
  Task<MemberBacklog> Report();

  const LinkEnd end;
  std::map<SiteId, Link> links_to;  // Has an entry for each other site that is not removed.
  bool stopped = false;
  // True once a start of the whole site from outdated disks can't go unnoticed. Either another member has been running
  // since before this member started, or the site map records that all members have restarted (S40).
  bool is_start_checked = false;
  RepeatGuard said;
  // The digest of the current site map.
  uint64_t map_digest = 0;
};

}  // namespace henge
