#include "tools/cli/cluster/cluster_health.h"
#include "tools/cli/cluster/member_problems.h"

#include <algorithm>
#include <cmath>
#include <map>

#include "core/base/release_level.h"

namespace henge::cli {
namespace {

bool ServesOrWaits(const MemberAnswer& answer, const Ring& ring) {
  return answer.status.ok() && answer.status->cluster == ring.cluster().value() &&
         (answer.status->state == "serving" || answer.status->state == "recovering" ||
          answer.status->state == "waiting");
}

uint64_t RecordsOf(const NodeStatus& status) {
  uint64_t records = 0;
  for (const BucketKeysView& keys : status.keys) records += keys.records;
  return records;
}

}  // namespace

ClusterState WithClusterVersion(ClusterState state, const std::vector<MemberAnswer>& answers) {
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok() || answer.status->cluster != state.cluster.value()) continue;
    for (const ReleaseLevel level : AllLevels()) {
      if (answer.status->upgrade.release == ReleaseOf(level)) state.level = std::max(state.level, level);
    }
  }
  return state;
}

ClusterHealth HealthOf(const Ring& ring, const std::vector<MemberAnswer>& answers) {
  std::map<MemberId, ServingMember> serving;
  for (const MemberAnswer& answer : answers) {
    if (!answer.seen_by.empty()) serving[answer.member->id] = {};
    if (!ServesOrWaits(answer, ring)) continue;
    const NodeStatus& status = *answer.status;
    ServingMember& abilities = serving[answer.member->id] =
        AbilitiesOf(status.recovering_partitions, status.disk, MetricsOf(status));
    abilities.waiting = status.state == "waiting";
    for (const PeerView& peer : status.peers) {
      if (!Reaches(peer.connected, peer.liveness)) abilities.unreached.insert(MemberId(peer.member));
    }
  }
  const auto answering =
      std::count_if(answers.begin(), answers.end(), [](const MemberAnswer& answer) { return answer.is_alive(); });
  return henge::HealthOf(Ring(WithClusterVersion(ring.state(), answers), ring.digest()), serving,
                         static_cast<int>(answering));
}

std::string Summary(const ClusterHealth& health) {
  std::string text = TextOf(health);
  if (health.unreadable > 0 && health.answering > 0)
    text += ". --consistency one still reaches what single members hold";
  return text;
}

const char* DiskRefusal(const std::string& disk) {
  if (disk == "no-copies") return "takes no copies from other members";
  if (disk == "control-only") return "refuses puts";
  return "refuses all writes";
}

BucketKeysView KeysHeldBy(const ClusterState& state, const NodeStatus& status) {
  BucketKeysView sum;
  for (const BucketKeysView& keys : status.keys) {
    const bool there = std::any_of(state.buckets.begin(), state.buckets.end(),
                                   [&keys](const Bucket& bucket) { return bucket.id.value() == keys.bucket; });
    if (!there) continue;
    sum.live += keys.live;
    sum.records += keys.records;
    sum.estimated = sum.estimated || keys.estimated;
  }
  return sum;
}

std::vector<ClusterKeys> CountKeys(const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  // How often the members that answer hold the whole ring, in partitions: N times, if all answer.
  double held = 0;
  bool all_answer = true;
  for (const MemberAnswer& answer : answers) {
    all_answer = all_answer && answer.status.ok() && answer.status->recovering_partitions == 0;
    if (answer.status.ok()) held += answer.ownership.owned;
  }
  const double copies = held / kPartitionCount;
  std::vector<ClusterKeys> all;
  for (const Bucket& bucket : state.buckets) {
    if (bucket.cache.has_value()) continue;
    uint64_t live = 0;
    uint64_t records = 0;
    ClusterKeys keys{.bucket = bucket.name, .estimated = !all_answer || !state.moves.empty()};
    for (const MemberAnswer& answer : answers) {
      if (!answer.status.ok()) continue;
      for (const BucketKeysView& of_member : answer.status->keys) {
        if (of_member.bucket != bucket.id.value()) continue;
        live += of_member.live;
        records += of_member.records;
        keys.estimated = keys.estimated || of_member.estimated;
      }
    }
    if (copies > 0) {
      const double exact = static_cast<double>(live) / copies;
      keys.live = static_cast<uint64_t>(std::llround(exact));
      keys.records = static_cast<uint64_t>(std::llround(static_cast<double>(records) / copies));
      keys.estimated = keys.estimated || exact != std::floor(exact);
    }
    all.push_back(std::move(keys));
  }
  return all;
}

int RebuiltPercent(const MemberAnswer& member, const std::vector<MemberAnswer>& answers) {
  if (!member.status.ok() || member.ownership.owned == 0) return 100;
  const auto density = [](const MemberAnswer& answer) {
    return static_cast<double>(RecordsOf(*answer.status)) / answer.ownership.owned;
  };
  double most = 0;
  for (const MemberAnswer& answer : answers) {
    if (answer.status.ok() && answer.ownership.owned > 0) most = std::max(most, density(answer));
  }
  return most == 0 ? 100 : static_cast<int>(density(member) * 100 / most);
}

}  // namespace henge::cli
