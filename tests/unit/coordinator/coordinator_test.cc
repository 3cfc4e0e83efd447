#include "coordinator/coordinator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace coordinator_test {

const Object kRecord = MakeObject({{.store = 2, .counter = 2, .value = "v"}});

TEST(Coordinator, AboveItsBoundRefusesAtOnceWithATimeToComeBack) {
  Rig rig(3, {.in_flight_max = 2});
  auto first = rig.Send(Get());
  auto second = rig.Send(Put("v"));
  auto refused = rig.Send(Put("v"));
  ASSERT_TRUE(refused->has_value());
  EXPECT_TRUE(absl::IsResourceExhausted((*refused)->status));
  EXPECT_EQ((*refused)->outcome, MutationOutcome::kNotApplied);
  EXPECT_GT((*refused)->retry_after_ms, 0);
  EXPECT_FALSE((*refused)->busy_key);
  EXPECT_EQ(rig.coordinator->figures().refused, 1u);
  EXPECT_EQ(rig.coordinator->figures().in_flight, 2u);
  rig.Ack(2);
  ASSERT_TRUE(second->has_value());
  auto admitted = rig.Send(Get());
  EXPECT_FALSE(admitted->has_value());
}

uint64_t ErrorsOf(const Rig& rig, std::string_view code = "") {
  FigureList figures;
  figures.Add(rig.coordinator->figures());
  return figures.Of("henge_request_errors_total", code);
}

TEST(Coordinator, AnErrorCountsUnderItsCodeWhetherTheRequestWasBegunOrNot) {
  Rig rig(3, {.in_flight_max = 2});
  auto absent = rig.Send(With(Get("nothing"), 1));
  EXPECT_TRUE(absl::IsNotFound((*absent)->status));
  EXPECT_EQ(ErrorsOf(rig), 0u) << "that a key has no value is no error";
  auto impossible = rig.Send(With(Get(), 9));
  EXPECT_TRUE(absl::IsInvalidArgument((*impossible)->status));
  rig.Send(Get());
  rig.Send(Get());
  rig.Send(Get());
  EXPECT_EQ(ErrorsOf(rig, "INVALID_ARGUMENT"), 1u);
  EXPECT_EQ(ErrorsOf(rig, "RESOURCE_EXHAUSTED"), 1u);
  EXPECT_EQ(ErrorsOf(rig), 2u);
}

TEST(Coordinator, ARequestWhoseTimeWasOverInTheQueueIsNotBegun) {
  Rig rig;
  ClientRequest request = Put("v");
  request.budget = std::chrono::milliseconds(100);
  std::optional<ClientReply> reply;
  rig.coordinator->Handle(
      request, Via::kClient, [&reply](ClientReply r) { reply = std::move(r); }, std::chrono::milliseconds(100));
  ASSERT_TRUE(reply.has_value());
  EXPECT_TRUE(absl::IsDeadlineExceeded(reply->status)) << reply->status;
  EXPECT_EQ(reply->outcome, MutationOutcome::kNotApplied);
  EXPECT_EQ(rig.coordinator->figures().requests.Of(ClientOp::kPut), 0u);
  EXPECT_EQ(ErrorsOf(rig, "DEADLINE_EXCEEDED"), 1u);
}

TEST(Coordinator, AStandingQueueRefusesClientsButNoPeer) {
  Rig rig(3, {.in_flight_max = 1000});
  int refused = 0;
  const auto count = [&refused](const ClientReply& r) { refused += absl::IsResourceExhausted(r.status) ? 1 : 0; };
  for (int i = 0; i < 900; ++i) {
    rig.clock.now += std::chrono::milliseconds(1);
    rig.coordinator->Handle(Put("v", absl::StrCat("k", i)), Via::kClient, count, std::chrono::milliseconds(50));
  }
  EXPECT_GT(refused, 100);
  const int before = refused;
  rig.coordinator->Handle(Put("v", "of a peer"), Via::kForwarded, count);
  EXPECT_EQ(refused, before);
}

TEST(Coordinator, H49BoundsTheBytesInFlight) {
  Rig rig(3, {.in_flight_bytes_max = 1000});
  rig.Send(Put(std::string(900, 'v')));
  auto refused = rig.Send(Put(std::string(200, 'v'), "other"));
  ASSERT_TRUE(refused->has_value());
  EXPECT_TRUE(absl::IsResourceExhausted((*refused)->status));
}

TEST(Coordinator, DrainingRefusesNewRequestsAndWaitsForTheOthers) {
  Rig rig;
  auto under_way = rig.Send(Put("v"));
  bool idle = false;
  rig.coordinator->Drain([&idle] { idle = true; });
  EXPECT_FALSE(idle);
  auto refused = rig.Send(Put("w"));
  ASSERT_TRUE(refused->has_value());
  EXPECT_TRUE(absl::IsUnavailable((*refused)->status));
  EXPECT_EQ((*refused)->outcome, MutationOutcome::kNotApplied);
  rig.Ack(2);
  EXPECT_TRUE(under_way->has_value());
  EXPECT_TRUE(idle);
}

TEST(Coordinator, DrainingAnIdleOneIsDoneAtOnce) {
  Rig rig;
  bool idle = false;
  rig.coordinator->Drain([&idle] { idle = true; });
  EXPECT_TRUE(idle);
}

TEST(Coordinator, AnswersThatComeAfterItsEndTouchNothing) {
  Rig rig;
  rig.local.records["k"] = kRecord;
  rig.local.hold_commits = true;
  auto get = rig.Send(Get());
  auto put = rig.Send(Put("v"));
  rig.coordinator.reset();
  rig.AnswerRead(rig.ReadPeer(), Found(kRecord));
  rig.AnswerMerge(2, MergeReply{1});
  rig.AnswerMerge(3, MergeReply{9});
  rig.local.ReleaseCommits();
  rig.loop.Pass(std::chrono::seconds(10));
  EXPECT_FALSE(get->has_value());
  EXPECT_FALSE(put->has_value());
}

TEST(Coordinator, AnEndInTheMiddleOfATurnLeavesNothingBehind) {
  Rig rig;
  rig.local.on_disk = true;
  bool replied = false;
  rig.coordinator->Handle(Get(), Via::kClient, [&replied](ClientReply) { replied = true; });
  rig.coordinator.reset();
  rig.loop.Run();
  rig.local.ReleaseReads();
  EXPECT_FALSE(replied);
  EXPECT_TRUE(rig.transport.sent.empty());
}

TEST(Coordinator, ANewRingIsSeenByRequestsUnderWayAfterTheirWait) {
  Rig rig;
  rig.local.hold_mints = true;
  rig.Send(Put("v"));
  ClusterState next = rig.ring->state();
  next.version = StateVersion(2);
  for (LayoutEpoch& epoch : next.epochs) epoch = LayoutEpoch(2);
  rig.coordinator->UpdateRing(std::make_shared<const Ring>(std::move(next)));
  rig.local.ReleaseReads();
  ASSERT_EQ(rig.transport.Count<MergeRequest>(), 2);
  EXPECT_EQ(std::get<MergeRequest>(rig.transport.sent[0].request).epoch, LayoutEpoch(2));
}

TEST(Coordinator, ASingleNodeServesAlone) {
  Rig rig(1);
  auto put = rig.Send(Put("v"));
  ASSERT_TRUE(put->has_value());
  EXPECT_TRUE((*put)->status.ok()) << (*put)->status;
  EXPECT_EQ((*put)->facts.needed, 1u);
  auto get = rig.Send(Get());
  ASSERT_TRUE(get->has_value());
  EXPECT_THAT((*get)->values, testing::ElementsAre("v"));
  auto deleted = rig.Send(Delete());
  EXPECT_TRUE((*deleted)->status.ok());
  auto gone = rig.Send(Get());
  EXPECT_TRUE(absl::IsNotFound((*gone)->status));
}

TEST(Coordinator, CountsTheRequestsOfEachOperation) {
  Rig rig(1);
  for (const ClientOpTraits& traits : kClientOps) {
    if (HasItems(traits.op) || IsRangeOp(traits.op)) continue;  // the dispatcher serves them
    if (IsJobOp(traits.op)) continue;  // jobs need a sequencer, so RequestPathScenario counts them
    ClientRequest request = Get();
    request.op = traits.op;
    rig.Send(std::move(request));
  }
  rig.Send(Get());
  FigureList list;
  list.Add(rig.coordinator->figures());
  EXPECT_EQ(list.Of("henge_requests_total"), static_cast<size_t>(ClientOp::kUnlock) + 1);
  for (const ClientOpTraits& traits : kClientOps) {
    if (traits.op > ClientOp::kUnlock) continue;
    EXPECT_EQ(list.Of("henge_requests_total", traits.name), traits.op == ClientOp::kGet ? 2u : 1u) << traits.name;
  }
  EXPECT_EQ(rig.coordinator->figures().in_flight, 0u);
}

}  // namespace coordinator_test
}  // namespace henge::coordinator_test
