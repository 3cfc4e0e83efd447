#include "tools/cli/autoscale/autoscale_cluster.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <random>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/assignment.h"
#include "core/model/ring/replica_count.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/convergence.h"
#include "tools/cli/common/plan_versions.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

using autoscale::ClusterLook;
using autoscale::NodeLook;
using autoscale::NodeTotals;
using autoscale::Step;

// Replicas may differ in what was written so lately: under load something always is on its way.
constexpr std::chrono::minutes kWritesUnderWay{1};
constexpr char kClaimPrefix[] = "henge-autoscaler.";

NodeLook::Status StatusOf(MemberStatus status) {
  switch (status) {
    case MemberStatus::kMember:
      return NodeLook::Status::kMember;
    case MemberStatus::kJoining:
      return NodeLook::Status::kJoining;
    case MemberStatus::kLeaving:
      return NodeLook::Status::kLeaving;
    case MemberStatus::kRemoved:
      return NodeLook::Status::kRemoved;
  }
  return NodeLook::Status::kJoining;
}

void AddTogetherBuckets(const NodeStatus& status, const ClusterState& state, NodeTotals* totals) {
  std::map<uint32_t, uint64_t> records;
  for (const BucketKeysView& keys : status.keys) {
    if (state.FindBucket(BucketId(keys.bucket)) != nullptr) totals->records += records[keys.bucket] = keys.records;
  }
  totals->typed_requests =
      status.figure("henge_requests_total", "command") + status.figure("henge_requests_total", "query");
  totals->typed_commands = status.figure("henge_typed_bucket_commands_total");
  for (const Bucket& bucket : state.buckets) {
    if (!bucket.tablets.is_together() || bucket.name.empty()) continue;
    const uint32_t home = bucket.tablets[0].partition.value();
    const auto bytes = status.tablet_bytes.find(home);
    totals->together[bucket.name] = {home, status.figure("henge_typed_bucket_commands_total", bucket.name),
                                     records[bucket.id.value()],
                                     bytes == status.tablet_bytes.end() ? 0 : bytes->second};
  }
}

NodeTotals TotalsOf(const NodeStatus& status, const ClusterState& state) {
  constexpr double kMilli = 1000;
  NodeTotals totals{.uptime_s = status.uptime_s,
                    .cpu_seconds = status.cpu_seconds,
                    .requests = status.figure("henge_requests_total"),
                    .data_bytes = status.figure("henge_data_bytes"),
                    .free_bytes = status.figure("henge_disk_free_bytes")};
  const uint64_t millicores = status.figure("henge_cpu_millicores");
  if (millicores > 0) totals.cores = static_cast<double>(millicores) / kMilli;
  for (const FigureView& figure : status.figures) {
    if (figure.name != "henge_request_duration_seconds") continue;
    for (const FigureView::Bucket& bucket : figure.buckets) totals.durations.push_back({bucket.up_to, bucket.count});
  }
  AddTogetherBuckets(status, state, &totals);
  return totals;
}

// The members that own partitions, or are about to.
std::set<MemberId> OwnersIn(const ClusterState& state) {
  std::set<MemberId> owners;
  for (const PreferenceList& list : state.owners) owners.insert(list.begin(), list.end());
  for (const auto& [partition, move] : state.moves) owners.insert(move.others.begin(), move.others.end());
  return owners;
}

// The members that own partitions once the present moves have ended.
std::set<MemberId> OwnersAfterMoves(const ClusterState& state) {
  std::set<MemberId> owners;
  for (size_t p = 0; p < state.owners.size(); ++p) {
    const auto move = state.moves.find(PartitionId(static_cast<uint16_t>(p)));
    const bool to_others = move != state.moves.end() && move->second.step < MoveStep::kSwitched;
    const PreferenceList& list = to_others ? move->second.others : state.owners[p];
    owners.insert(list.begin(), list.end());
  }
  return owners;
}

// Whether `answer` comes from the member itself, and not from another process at its address.
bool IsOwnAnswer(const MemberAnswer& answer, const ClusterState& state) {
  return answer.status.ok() && answer.status->cluster == state.cluster.value() &&
         MemberId(answer.status->member) == answer.member->id;
}

bool StillAnswers(const autoscale::Change& change, const std::vector<MemberAnswer>& answers,
                  const AdminOptions& options) {
  const auto is_it = [&change](const MemberAnswer& one) {
    return one.status.ok() && one.status->store == change.store;
  };
  if (std::ranges::any_of(answers, is_it)) return true;
  const absl::StatusOr<NodeStatus> status = FetchNodeStatus(change.address, options);
  return status.ok() && status->store == change.store;
}

void AppendTo(std::string* list, const std::string& address) {
  absl::StrAppend(list, list->empty() ? "" : ",", address);
}

std::vector<std::string> ClaimsIn(const ClusterState& state) {
  std::vector<std::string> claims;
  for (const Bucket& bucket : state.buckets) {
    if (bucket.name.starts_with(kClaimPrefix)) claims.push_back(bucket.name);
  }
  return claims;
}

}  // namespace

std::string NewClaim() {
  std::random_device random;
  return absl::StrCat(kClaimPrefix, Hex(uint64_t{random()} << 32 | random()));
}

bool HasStagedChange(const ClusterState& state) {
  if (ChangesReplicas(state)) return true;
  const std::set<MemberId> owning = OwnersIn(state);
  std::vector<Member> owners;
  for (const Member& member : state.members) {
    if (!owning.contains(member.id)) continue;
    owners.push_back(member);
    owners.back().status = MemberStatus::kMember;
  }
  const Assignment solved = SolveAssignment(owners, state.replicas, state.owners);
  return !std::equal(solved.begin(), solved.end(), state.owners.begin(), state.owners.end(), SameMembers);
}

absl::StatusOr<ClusterLook> AutoscaleCluster::Look(const autoscale::Change* ending) {
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRingFrom(Endpoints(), options_));
  const ClusterState& state = ring.state();
  if (origin_ != 0 && state.origin().value() != origin_) {
    return absl::FailedPreconditionError(absl::StrCat("a node of --endpoint belongs to cluster ",
                                                      Hex(state.origin().value()), ", and this is ", Hex(origin_),
                                                      ": start again without that node"));
  }
  const std::vector<MemberAnswer> answers = AskMembers(state, options_);
  const std::set<MemberId> owners = OwnersIn(state), owners_later = OwnersAfterMoves(state);
  ClusterLook look{.version = state.version.value(),
                   .replicas = std::max(state.replicas, state.WantedReplicas()),
                   .moving = static_cast<uint32_t>(state.moves.size()),
                   .unconverged = FindDifference(state, answers, kWritesUnderWay),
                   .claims = ClaimsIn(state)};
  std::string known, seeds;
  for (const MemberAnswer& answer : answers) {
    const Member& member = *answer.member;
    NodeLook node{.name = member.name,
                  .id = member.id.value(),
                  .zone = member.zone,
                  .weight = member.weight,
                  .status = StatusOf(member.status),
                  .owns = owners.contains(member.id),
                  .owns_later = owners_later.contains(member.id),
                  .address = member.client_address,
                  .store = member.store.value()};
    if (IsOwnAnswer(answer, state)) {
      node.totals = TotalsOf(*answer.status, state);
      if (member.status == MemberStatus::kMember) {
        if (answer.status->relay.empty()) AppendTo(&known, member.client_address);
        AppendTo(&seeds, member.peer_address);
      }
    }
    look.nodes.push_back(std::move(node));
  }
  known_ = std::move(known);
  seeds_ = std::move(seeds);
  origin_ = state.origin().value();
  if (ending != nullptr) look.ending_answers = StillAnswers(*ending, answers, options_);
  look.paused = std::ranges::any_of(state.moves, [](const auto& one) { return one.second.paused; });
  if (look.moving > 0) return look;
  HENGE_ASSIGN_OR_RETURN(PlanView plan, GetPlan(Endpoints(), options_));
  if (!IsPlanOf(plan, look.version)) return absl::AbortedError("the cluster state has changed during the look");
  look.staged = HasStagedChange(state);
  // After a split the plan may even out tablets, although nobody has staged a change.
  look.copies_planned = plan.only_tablets ? 0 : plan.copies;
  look.broken_rules = std::move(plan.broken_rules);
  look.refusal = std::move(plan.refusal);
  return look;
}

absl::StatusOr<uint64_t> AutoscaleCluster::Order(const Step& step) {
  if (step.action == Step::Action::kClaim) return CreateBucket(Endpoints(), {.name = step.claim}, options_);
  if (step.action == Step::Action::kRelease) return DropBucket(Endpoints(), step.claim, options_);
  using Action = TopologyOrder::Action;
  TopologyOrder order{.name = step.node};
  if (step.action == Step::Action::kLeave) order.action = Action::kLeave;
  if (step.action == Step::Action::kStay) order.action = Action::kStay;
  if (step.action == Step::Action::kAbort) order = {.action = Action::kAbort};
  if (step.action == Step::Action::kCommit) order = {.action = Action::kCommit, .planned = step.plan};
  return ChangeTopology(Endpoints(), order, options_);
}

}  // namespace henge::cli
