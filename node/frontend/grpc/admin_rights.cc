#include "node/frontend/grpc/admin_rights.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/model/ring/databases.h"

namespace henge {
namespace {

// A bucket that takes a number gets all that clients write to that database. So the caller must also be an
// administrator of the name by which the roles of that database go until then.
absl::Status CheckMayTakeNumber(const Door& door, const Caller& caller, const ClusterState& state,
                                const v1::ChangeBucketRequest& request) {
  const int number = request.redis_db();
  if (!request.has_redis_db() || number < 0 || number >= kRedisDatabases) return absl::OkStatus();
  const std::string holder = DatabaseName(state, number);
  if (caller.principal != nullptr && caller.principal->RoleIn(holder) >= Role::kAdmin) return absl::OkStatus();
  const std::string about = absl::StrCat("database ", number, " for ", request.name());
  const Need need{"ChangeBucket", Role::kAdmin, holder, about};
  const absl::Status denial = WithoutHiddenName(door.CheckRight(caller, need), caller.principal, need);
  const std::string name = IsHiddenName(caller.principal, holder) ? "of the bucket that has it" : holder;
  return {denial.code(), absl::StrCat("the roles of Redis database ", number, " go by the name ", name,
                                      ", so its number was not given away: ", denial.message())};
}

absl::Status CheckRightsIn(const ClusterState& state, const Door& door, const Caller& caller,
                           const v1::ChangeBucketRequest& request) {
  if (door.rules() == nullptr) return absl::OkStatus();
  if (caller.principal != nullptr && caller.principal->RoleIn(kAllBuckets) >= Role::kAdmin) return absl::OkStatus();
  const Bucket* const bucket = state.FindBucket(request.name());
  if (bucket == nullptr || !bucket->shared()) return CheckMayTakeNumber(door, caller, state, request);
  return door.CheckRight(caller, {"ChangeBucket", Role::kAdmin, kAllBuckets, request.name() + " shared"});
}

// Returns the settings of a bucket that decide what an acknowledgement means and how long keys stay, for the audit log.
std::string SettingsText(const v1::ChangeBucketRequest& request) {
  std::string text;
  if (request.has_read_quorum()) absl::StrAppend(&text, " r ", request.read_quorum());
  if (request.has_write_quorum()) absl::StrAppend(&text, " w ", request.write_quorum());
  if (request.has_ttl_ms()) absl::StrAppend(&text, " ttl_ms ", request.ttl_ms());
  if (request.has_redis_db()) absl::StrAppend(&text, " database ", request.redis_db());
  if (request.has_max_memory_bytes()) absl::StrAppend(&text, " max_memory_bytes ", request.max_memory_bytes());
  if (!request.mode().empty()) absl::StrAppend(&text, " mode ", request.mode());
  return text;
}

// The audit log cuts a long text, so the words that a client chooses come last.
std::string OrderText(const v1::ChangeTopologyRequest& request) {
  std::string text = v1::TopologyAction_Name(request.action());
  if (request.action() == v1::TOPOLOGY_ACTION_SET_REPLICAS) absl::StrAppend(&text, " ", request.replicas());
  if (request.action() == v1::TOPOLOGY_ACTION_COMMIT) absl::StrAppend(&text, " plan ", request.planned());
  if (request.force()) text += " with force";
  if (!request.name().empty()) absl::StrAppend(&text, " ", request.name());
  if (request.has_weight()) absl::StrAppend(&text, " weight ", request.weight());
  if (request.has_zone()) absl::StrAppend(&text, " zone ", request.zone().empty() ? "none" : request.zone());
  if (!request.successor().empty()) absl::StrAppend(&text, " by ", request.successor());
  return text;
}

}  // namespace

Need NeedOf(const v1::RingRequest&) { return {"GetRing"}; }
Need NeedOf(const v1::ClusterStateRequest&) { return {"GetClusterState"}; }
Need NeedOf(const v1::NodeStatusRequest&) { return {"GetNodeStatus"}; }
Need NeedOf(const v1::PlanRequest&) { return {"GetPlan"}; }

Need NeedOf(const v1::CompareReplicasRequest&) { return {"CompareReplicas", Role::kRead}; }
Need NeedOf(const v1::ExplainRequest& request) { return {"Explain", Role::kRead, BucketMeant(request.bucket())}; }

Need NeedOf(const v1::ChangeBucketRequest& request) {
  if (request.shared()) {
    return {
        "ChangeBucket", Role::kAdmin, kAllBuckets,
        absl::StrCat(v1::BucketAction_Name(request.action()), " ", request.name(), " shared", SettingsText(request))};
  }
  if (request.action() == v1::BUCKET_ACTION_ADD_KEY_EVENTS || !request.displaced().empty()) {
    return {"ChangeBucket", Role::kAdmin, kAllBuckets,
            absl::StrCat(v1::BucketAction_Name(request.action()), " ", request.name(), SettingsText(request))};
  }
  return {"ChangeBucket", Role::kAdmin, request.name(),
          v1::BucketAction_Name(request.action()) + SettingsText(request)};
}
Need NeedOf(const v1::ConvertBucketRequest& request) {
  if (request.action() == v1::CONVERSION_ACTION_UNSPECIFIED) return {"ConvertBucket", Role::kRead, request.name()};
  return {"ConvertBucket", Role::kAdmin, request.name(), v1::ConversionAction_Name(request.action())};
}
// A shared bucket takes the room and the name at other sites, too. So a role in that bucket alone is not enough.
Need NeedOf(const v1::SitesRequest& request) {
  if (request.action() == v1::SITE_ACTION_LOOK) return {"OrderSites"};
  std::string about = v1::SiteAction_Name(request.action());
  if (request.force()) about += " with force";
  for (const std::string& word :
       {request.bucket(), request.writers(), request.site(), absl::StrJoin(request.addresses(), ",")}) {
    if (!word.empty()) absl::StrAppend(&about, " ", word);
  }
  return {"OrderSites", Role::kAdmin, kAllBuckets, std::move(about)};
}
Need NeedOf(const v1::BootstrapRequest& request) {
  return {"Bootstrap", Role::kAdmin, kAllBuckets, absl::StrCat("without ", absl::StrJoin(request.without(), ","))};
}
Need NeedOf(const v1::RecoverRequest& request) {
  return {"Recover", Role::kAdmin, kAllBuckets, request.force() ? "with force" : "without force"};
}
Need NeedOf(const v1::ChangeTopologyRequest& request) {
  return {"ChangeTopology", Role::kAdmin, kAllBuckets, OrderText(request)};
}
Need NeedOf(const v1::DiagnoseRequest&) { return {"Diagnose", Role::kAdmin, kAllBuckets}; }
Need NeedOf(const v1::UpgradeRequest& request) {
  if (request.action() == v1::UPGRADE_ACTION_UNSPECIFIED) return {"OrderUpgrade"};
  return {"OrderUpgrade", Role::kAdmin, kAllBuckets, v1::UpgradeAction_Name(request.action())};
}
Need NeedOf(const v1::AcknowledgeLossRequest&) { return {"AcknowledgeLoss", Role::kAdmin, kAllBuckets}; }

// A backup holds all data of all buckets.
Need NeedOf(const v1::BackupRequest& request) {
  return {"OrderBackup", Role::kAdmin, kAllBuckets,
          absl::StrCat(v1::BackupAction_Name(request.action()), " ", request.name())};
}
Need NeedOf(const v1::BackupsRequest&) { return {"GetBackups", Role::kRead, kAllBuckets}; }

StateChange WithinRights(const Door& door, const grpc::CallbackServerContext& context,
                         const v1::ChangeBucketRequest& request, StateChange change) {
  return [&door, client = std::make_shared<ClientIdentity>(ProofOf(context), "unary"), request,
          change = std::move(change)](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    HENGE_RETURN_IF_ERROR(CheckRightsIn(state, door, client->By(door), request));
    absl::StatusOr<ClusterState> next = change(state);
    if (!next.ok()) return WithoutSuggestion(door, std::move(next).status());
    return next;
  };
}

bool MaySeeStatus(const Door& door, const Caller& caller) {
  return caller.lapsed.empty() && (door.rules() == nullptr || caller.principal != nullptr);
}

void KeepHealth(v1::NodeStatusReply* status) {
  v1::NodeStatusReply health;
  health.set_name(status->name());
  health.set_state(status->state());
  health.set_serves_nobody(status->serves_nobody());
  health.set_not_ready(status->not_ready());
  *status = std::move(health);
}

}  // namespace henge
