#include "node/shards/door.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/scan/scan_coordinator.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/ring/fence.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge {
namespace door_test {

using coordinator_test::ManualClock;
using coordinator_test::RecordingTracer;
using std::chrono::seconds;
using ::testing::HasSubstr;

class DoorTest : public ::testing::Test {
 protected:
  std::string Refusal() const {
    const absl::StatusOr<Visit> pass = door_.Enter({"stream", "127.0.0.1:1"});
    if (pass.ok()) return "";
    EXPECT_EQ(pass.status().code(), absl::StatusCode::kUnavailable) << "the client asks another node";
    return std::string(pass.status().message());
  }

  ManualClock clock_;
  RecordingTracer tracer_;
  absl::Status only_process_;
  Door door_{clock_, tracer_, [this] { return only_process_; }};
};

TEST_F(DoorTest, P32AMemberThatWasGivenUpServesNobodyWhileItsPeersSaySo) {
  const absl::Status given_up = absl::PermissionDeniedError("member 1 was given up: a recovery");
  EXPECT_EQ(Refusal(), "");
  door_.NoteShutOut(MemberId(2), given_up);
  clock_.now += seconds(30);
  door_.NoteShutOut(MemberId(3), given_up);
  clock_.now += seconds(59);
  EXPECT_TRUE(door_.given_up());
  EXPECT_THAT(Refusal(), HasSubstr("was given up"));
  EXPECT_EQ(tracer_.events["GivenUp"], 1);
  clock_.now += seconds(1);
  EXPECT_EQ(Refusal(), "");
}

// An alarm would be wrong: it may take over the new state in a moment.
TEST_F(DoorTest, P32AMemberWithTheStateFromBeforeARecoveryServesNobody) {
  ClusterState state = *MakeInitialState("test", 3, {{.name = "n1"}, {.name = "n2"}, {.name = "n3"}});
  const ClusterId before = state.cluster;
  state.former = {before};
  state.cluster = ClusterId(before.value() + 1);
  door_.NoteShutOut(MemberId(2), CheckPeerCluster(state, before, MemberId(1)));
  EXPECT_THAT(Refusal(), HasSubstr("the state from before"));
  EXPECT_FALSE(door_.given_up());
  EXPECT_EQ(tracer_.events["GivenUp"], 0);
  clock_.now += seconds(60);
  EXPECT_EQ(Refusal(), "");
}

TEST_F(DoorTest, H5TheSecondProcessOfAMemberServesNobody) {
  only_process_ = absl::UnavailableError("another live process");
  EXPECT_EQ(Refusal(), "another live process");
  only_process_ = absl::OkStatus();
  EXPECT_EQ(Refusal(), "");
}

TEST_F(DoorTest, AClosedDoorStaysClosed) {
  door_.Close();
  EXPECT_THAT(Refusal(), HasSubstr("shutting down"));
}

class AccessTest : public ::testing::Test {
 protected:
  absl::StatusCode Ask(std::string_view name, const Need& need) {
    const Principal* principal = name.empty() ? nullptr : rules_->Named(name);
    return door_.CheckRight({"stream", "127.0.0.1:1", name, principal}, need).code();
  }

  ManualClock clock_;
  RecordingTracer tracer_;
  const AccessRulesPtr rules_ = *AccessRules::Make(
      {{.name = "alice", .buckets = {{"carts", Role::kWrite}}}, {.name = "ops", .buckets = {{"*", Role::kAdmin}}}});
  std::vector<std::string> audited_;
  Door door_{clock_,
             tracer_,
             nullptr,
             {.rules = [this] { return rules_; },
              .audit =
                  [this](const Caller& caller, const Need& need, const absl::Status& verdict) {
                    audited_.push_back(std::string(caller.name) + " " + std::string(need.request) +
                                       (verdict.ok() ? " allowed" : " denied"));
                  }}};
};

TEST_F(AccessTest, ARequestNeedsARole) {
  EXPECT_EQ(Ask("alice", {"get", Role::kRead, "carts"}), absl::StatusCode::kOk);
  EXPECT_EQ(Ask("alice", {"put", Role::kWrite, "carts"}), absl::StatusCode::kOk);
  EXPECT_EQ(Ask("alice", {"drop", Role::kAdmin, "carts"}), absl::StatusCode::kPermissionDenied);
  EXPECT_EQ(Ask("alice", {"get", Role::kRead, "orders"}), absl::StatusCode::kPermissionDenied);
  EXPECT_EQ(Ask("alice", {"look"}), absl::StatusCode::kOk) << "to be known is enough";
  EXPECT_EQ(Ask("mallory", {"look"}), absl::StatusCode::kPermissionDenied);
  EXPECT_EQ(Ask("", {"look"}), absl::StatusCode::kUnauthenticated);
}

// A front end can't make a pass, use one twice, or change its request.
static_assert(!std::is_constructible_v<Pass<ClientRequest>, ClientRequest, MonotonicTime>);
static_assert(!std::is_default_constructible_v<Pass<ClientRequest>>);
static_assert(!std::is_copy_constructible_v<Pass<ClientRequest>>);
static_assert(std::is_same_v<decltype(std::declval<Pass<ClientRequest>&>().request()), const ClientRequest&>);

TEST_F(AccessTest, APassNeedsTheRoleOfItsOwnRequest) {
  const AccessRulesPtr rules = *AccessRules::Make({{.name = "bob", .buckets = {{"carts", Role::kRead}}}});
  const Visit bob = *door_.Enter({"stream", "127.0.0.1:1", "bob", rules->Named("bob")});
  EXPECT_EQ(bob.Admit(ClientRequest{.bucket = "carts", .key = "k"})->request().key, "k");
  EXPECT_TRUE(bob.Admit(ScanQuery{.bucket = "carts"}).ok());
  for (ClientOp op : {ClientOp::kPut, ClientOp::kDelete, ClientOp::kTouch, ClientOp::kPersist}) {
    EXPECT_TRUE(absl::IsPermissionDenied(bob.Admit(ClientRequest{.op = op, .bucket = "carts"}).status()));
  }
  EXPECT_TRUE(absl::IsPermissionDenied(bob.Admit(ClientRequest{.bucket = "orders"}).status()));
  EXPECT_TRUE(absl::IsPermissionDenied(bob.Admit(ScanQuery{}).status()));
  EXPECT_TRUE(absl::IsUnauthenticated(door_.Admit({}, ClientRequest{.bucket = "carts"}).status()));
}

TEST_F(AccessTest, CommandsNeedAKnownCallerAndNoClientSendsAJob) {
  const Visit ops = *door_.Enter({"stream", "127.0.0.1:1", "ops", rules_->Named("ops")});
  EXPECT_TRUE(ops.Admit(CommandRequest{}).ok());
  EXPECT_TRUE(absl::IsUnauthenticated(door_.Admit({}, CommandRequest{}).status()));
  for (ClientOp op : {ClientOp::kCommand, ClientOp::kQuery}) {
    EXPECT_TRUE(absl::IsInvalidArgument(ops.Admit(ClientRequest{.op = op}).status()));
  }
}

TEST_F(AccessTest, ChangesAreAuditedWithoutRules) {
  DoorAccess only_audit;
  only_audit.audit = [this](const Caller& caller, const Need& need, const absl::Status&) {
    audited_.push_back(std::string(caller.name) + " " + std::string(need.request));
  };
  const Door door(clock_, tracer_, nullptr, only_audit);
  EXPECT_TRUE(door.CheckRight({"unary", "127.0.0.1:1", "mallory"}, {"drop", Role::kAdmin, "carts"}).ok());
  EXPECT_TRUE(door.CheckRight({"stream", "127.0.0.1:1", "mallory"}, {"put", Role::kWrite, "carts"}).ok());
  EXPECT_THAT(audited_, ::testing::ElementsAre("mallory drop"));
}

TEST_F(AccessTest, DenialsAndChangesAreAudited) {
  Ask("alice", {"get", Role::kRead, "carts"});
  Ask("alice", {"get", Role::kRead, "orders"});
  Ask("ops", {"drop", Role::kAdmin, "carts"});
  EXPECT_THAT(audited_, ::testing::ElementsAre("alice get denied", "ops drop allowed"));
}

}  // namespace door_test
}  // namespace henge
