#include "node/shards/door.h"

#include "absl/strings/str_cat.h"
#include "coordinator/scan/scan_coordinator.h"
#include "coordinator/watch/watch_hub.h"
#include "core/base/text.h"
#include "core/model/messages/bucket_sight.h"
#include "core/model/messages/range_message.h"
#include "core/model/ring/fence.h"

namespace henge {
namespace {

// Longer than the pause between two questions to a peer that refuses.
constexpr Duration kShutOutHolds = std::chrono::seconds(60);

absl::Status Denial(const Caller& caller, const Need& need) {
  if (!caller.lapsed.empty()) return absl::UnavailableError(AbslText(caller.lapsed));
  if (caller.name.empty()) {
    return absl::UnauthenticatedError(
        "this node serves only clients that its access file knows: give a token (HENGE_TOKEN_FILE) or a certificate, "
        "and check that the token has not been withdrawn");
  }
  const absl::string_view name = AbslText(caller.name);
  if (caller.principal == nullptr) {
    return absl::PermissionDeniedError(absl::StrCat("the access file of this node does not know ", name));
  }
  const absl::string_view where = need.bucket == kAllBuckets ? "all buckets (\"*\")" : AbslText(need.bucket);
  return absl::PermissionDeniedError(absl::StrCat(name, " lacks the role ", AbslText(NameOf(need.role)), " in ", where,
                                                  ", which ", AbslText(need.request),
                                                  " needs: give it in the access file of each node"));
}

// Keeps a copy of the caller, because its connection may end before its commands do.
class RightsOfCaller : public CommandRights {
 public:
  RightsOfCaller(const Door& door, const Caller& caller)
      : door_(door),
        rules_(door.rules()),
        protocol_(caller.protocol),
        address_(caller.address),
        name_(caller.name),
        principal_(rules_ == nullptr || caller.principal == nullptr ? nullptr : rules_->Named(caller.principal->name)) {
  }

  Role RoleIn(std::string_view bucket) const override {
    if (rules_ == nullptr) return Role::kAdmin;
    return principal_ == nullptr ? Role::kNone : principal_->RoleIn(bucket);
  }
  absl::Status Check(const Need& need) const override {
    return WithoutHiddenName(door_.CheckRight({protocol_, address_, name_, principal_}, need), principal_, need);
  }

 private:
  const Door& door_;
  const AccessRulesPtr rules_;
  const std::string protocol_;
  const std::string address_;
  const std::string name_;
  const Principal* const principal_;  // in rules_
};

}  // namespace

absl::StatusOr<Pass<ClientRequest>> Visit::Admit(ClientRequest&& request) const {
  // A job names its own buckets and roles.
  if (IsJobOp(request.op)) {
    return absl::InvalidArgumentError("this operation is for nodes only: send commands through the call for commands");
  }
  const ClientOpTraits& traits = TraitsOf(request.op);
  const Need need{traits.name, traits.mutates ? Role::kWrite : Role::kRead, BucketMeant(request.bucket)};
  HENGE_RETURN_IF_ERROR(door_->CheckRight(caller_, need));
  return Pass<ClientRequest>(std::move(request), entered_at_);
}

absl::StatusOr<Pass<ScanQuery>> Visit::Admit(ScanQuery&& query) const {
  HENGE_RETURN_IF_ERROR(door_->CheckRight(caller_, {"scan", Role::kRead, BucketMeant(query.bucket)}));
  return Pass<ScanQuery>(std::move(query), entered_at_);
}

absl::StatusOr<Pass<RangeQuery>> Visit::Admit(RangeQuery&& query) const {
  HENGE_RETURN_IF_ERROR(door_->CheckRight(caller_, {"range", Role::kRead, BucketMeant(query.bucket)}));
  return Pass<RangeQuery>(std::move(query), entered_at_);
}

absl::StatusOr<Pass<WatchQuery>> Visit::Admit(WatchQuery&& query) const {
  HENGE_RETURN_IF_ERROR(door_->CheckRight(caller_, {"watch", Role::kRead, BucketMeant(query.bucket)}));
  return Pass<WatchQuery>(std::move(query), entered_at_);
}

absl::StatusOr<Pass<CommandRequest>> Visit::Admit(CommandRequest&& request) const {
  HENGE_RETURN_IF_ERROR(door_->CheckRight(caller_, {"command", Role::kNone}));
  Pass<CommandRequest> pass(std::move(request), entered_at_);
  pass.rights_ = std::make_unique<RightsOfCaller>(*door_, caller_);
  return pass;
}

absl::StatusOr<Visit> Door::Enter(const Caller& caller) const {
  absl::Status refused = Check();
  if (refused.ok()) return Visit(*this, caller, clock_.Now());
  if (tracer_.Enabled(Severity::kDebug)) {
    tracer_.Event(Severity::kDebug, "ClientRefused",
                  {{"protocol", std::string(caller.protocol)},
                   {"address", std::string(caller.address)},
                   {"why", std::string(refused.message())}});
  }
  return refused;
}

absl::Status Door::CheckRight(const Caller& caller, const Need& need) const {
  if (access_.rules == nullptr && caller.lapsed.empty()) {
    if (need.role == Role::kAdmin && access_.audit != nullptr) access_.audit(caller, need, absl::OkStatus());
    return absl::OkStatus();
  }
  const bool allowed = caller.lapsed.empty() && caller.principal != nullptr &&
                       (need.role == Role::kNone || caller.principal->RoleIn(need.bucket) >= need.role);
  if (allowed && need.role != Role::kAdmin) return absl::OkStatus();
  absl::Status verdict = allowed ? absl::OkStatus() : Denial(caller, need);
  if (access_.audit != nullptr) access_.audit(caller, need, verdict);
  return verdict;
}

absl::Status Door::Check() const {
  if (closed_.load(std::memory_order_relaxed)) {
    return absl::UnavailableError("this node is shutting down: ask another one");
  }
  if (left()) return absl::UnavailableError("this node has left the cluster: use another one");
  if (given_up()) {
    return absl::UnavailableError(
        "this node was given up: an operator has removed it, or recovered the cluster without it. Use another one");
  }
  if (IsAhead(outdated_until_)) {
    return absl::UnavailableError(
        "the cluster was recovered, and this node has the state from before: use another one. If its disk was replaced "
        "since, its log names the command that helps");
  }
  return only_process_ == nullptr ? absl::OkStatus() : only_process_();
}

void Door::NoteShutOut(MemberId by, const absl::Status& refusal) {
  const MonotonicTime now = clock_.Now();
  // No alarm: most survivors take over the new state in a moment.
  if (!SaysGivenUp(refusal)) return outdated_until_.store(now + kShutOutHolds);
  const bool news = given_up_until_.exchange(now + kShutOutHolds) < now;
  if (!news) return;
  if (left()) {
    // All others know, so this node's vote is no longer needed.
    tracer_.Event(Severity::kInfo, "LeftCluster", {{"advice", std::string("this process may be stopped for good")}});
    return;
  }
  tracer_.Event(Severity::kAlarm, "GivenUp", {{"peer", uint64_t{by.value()}}, {"why", std::string(refusal.message())}});
}

bool Door::IsAhead(const std::atomic<MonotonicTime>& time) const {
  const MonotonicTime until = time.load(std::memory_order_relaxed);
  return until != MonotonicTime{} && clock_.Now() < until;
}

}  // namespace henge
