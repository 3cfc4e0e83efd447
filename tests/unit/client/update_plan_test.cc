// The decisions of Client::Update after a failure, step by step.
#include "client/src/calls/update_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"

namespace henge {
namespace update_plan_test {

using sdk::SteadyTime;
using sdk::UpdatePlan;
using std::chrono::milliseconds;
using testing::ElementsAre;
using Next = UpdatePlan::Next;

constexpr SteadyTime kStart{std::chrono::hours(1)};
constexpr OpId kOp{1, 2};

ReadResult Read(std::vector<std::string> values, std::string context = "c") {
  ReadResult read;
  read.values = std::move(values);
  read.context = std::move(context);
  return read;
}

// Another node refused it, because others had written meanwhile.
WriteResult Refused(int attempts) {
  WriteResult refused;
  refused.status = absl::AbortedError("the key has changed");
  refused.outcome = Outcome::kNotApplied;
  refused.facts.attempts = attempts;
  return refused;
}

WriteResult Applied(uint32_t siblings) {
  WriteResult applied;
  applied.outcome = Outcome::kApplied;
  applied.siblings = siblings;
  return applied;
}

class UpdatePlanTest : public testing::Test {
 protected:
  UpdatePlan Plan(Resolver resolver = nullptr, bool leased = false) {
    const auto note = [this](const ReadResult& now) {
      seen_.push_back(now.values);
      return Change::Write(now.found() ? now.values[0] + "x" : "x");
    };
    return UpdatePlan(note, std::move(resolver), /*strict=*/true, CallOptions(), leased);
  }

  std::vector<std::vector<std::string>> seen_;  // by each call of the function
};

// The first node made the version, stalled, and sent it only after the second one had refused the write.
TEST_F(UpdatePlanTest, AVersionThatComesToLightAfterItsRefusalIsTheChange) {
  UpdatePlan plan = Plan();
  ASSERT_EQ(plan.OnRead(Read({"a"}), 0, kStart), Next::kWrite);
  ASSERT_EQ(plan.OnWritten(kOp, Refused(/*attempts=*/2), kStart), Next::kRead);
  EXPECT_EQ(plan.sought(), kOp);
  ASSERT_EQ(plan.OnRead(Read({"ax"}), 1, kStart), Next::kEnd);
  const WriteResult result = plan.TakeResult();
  EXPECT_TRUE(result.ok()) << result.status;
  EXPECT_EQ(result.outcome, Outcome::kApplied);
  EXPECT_EQ(seen_.size(), 1u) << "the change is made once";
}

TEST_F(UpdatePlanTest, BesideANewerVersionItIsTakenBackAndMadeOnTopOfThat) {
  UpdatePlan plan = Plan();
  ASSERT_EQ(plan.OnRead(Read({"a"}), 0, kStart), Next::kWrite);
  ASSERT_EQ(plan.OnWritten(kOp, Refused(/*attempts=*/2), kStart), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"ab", "ax"}), 2, kStart), Next::kWrite);
  EXPECT_EQ(plan.change().value, "abx");
}

TEST_F(UpdatePlanTest, AResolverMergesItAndTheFunctionDoesNotRunAgain) {
  UpdatePlan plan = Plan(ResolveByUnionOfLines());
  ASSERT_EQ(plan.OnRead(Read({"a\n"}), 0, kStart), Next::kWrite);
  ASSERT_EQ(plan.OnWritten(kOp, Refused(/*attempts=*/2), kStart), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"a\nb\n", "a\nx"}), 2, kStart), Next::kWrite);
  EXPECT_EQ(plan.change().value, "a\nb\nx\n");
  EXPECT_EQ(seen_.size(), 1u);
}

TEST_F(UpdatePlanTest, AWriteThatOneNodeRefusedAtOnceIsNotLookedFor) {
  UpdatePlan plan = Plan();
  ASSERT_EQ(plan.OnRead(Read({"a"}), 0, kStart), Next::kWrite);
  ASSERT_EQ(plan.OnWritten(kOp, Refused(/*attempts=*/1), kStart), Next::kRead);
  EXPECT_TRUE(plan.sought().IsNone());
}

TEST_F(UpdatePlanTest, AFailureLeavesAWriteInDoubtThatMayStillComeToLight) {
  for (const int attempts : {1, 2}) {
    UpdatePlan plan = Plan();
    ASSERT_EQ(plan.OnRead(Read({"a"}), 0, kStart), Next::kWrite);
    ASSERT_EQ(plan.OnWritten(kOp, Refused(attempts), kStart), Next::kRead);
    ASSERT_EQ(plan.OnRead(absl::UnavailableError("no quorum"), 0, kStart), Next::kEnd);
    EXPECT_EQ(plan.TakeResult().outcome, attempts == 1 ? Outcome::kNotApplied : Outcome::kUnknown);
  }
}

// Others wait for the writers of concurrent versions, but not forever.
TEST_F(UpdatePlanTest, AVersionThatWasReplacedLateLeavesTheChangeInDoubt) {
  for (const bool late : {false, true}) {
    UpdatePlan plan = Plan();
    ASSERT_EQ(plan.OnRead(Read({"a"}), 0, kStart), Next::kWrite);
    ASSERT_EQ(plan.OnWritten(kOp, Applied(/*siblings=*/2), kStart), Next::kRead);
    ASSERT_EQ(plan.OnRead(Read({"abc"}), 0, kStart + milliseconds(late ? 1000 : 999)), Next::kEnd);
    const WriteResult result = plan.TakeResult();
    EXPECT_EQ(result.ok(), !late) << result.status;
    EXPECT_EQ(result.outcome, late ? Outcome::kUnknown : Outcome::kApplied);
  }
}

// An older version has come to light beside it. It lacks what others have built since.
TEST_F(UpdatePlanTest, P43TheNewestVersionStaysUnderLeases) {
  UpdatePlan plan = Plan(nullptr, /*leased=*/true);
  ASSERT_EQ(plan.OnRead(Read({"abc"}), 0, kStart), Next::kWrite);
  ASSERT_EQ(plan.OnWritten(kOp, Applied(/*siblings=*/2), kStart), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"abcx", "a"}), 1, kStart), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"abcx", "a"}), 1, kStart + milliseconds(999)), Next::kRead)
      << "the writer of the older one may still bring its change over";
  ASSERT_EQ(plan.OnRead(Read({"abcx", "a"}), 1, kStart + milliseconds(1000)), Next::kWrite);
  EXPECT_EQ(plan.change().value, "abcx");
  EXPECT_EQ(seen_.size(), 1u) << "the change is made once";
  ASSERT_EQ(plan.OnWritten({3, 4}, Applied(/*siblings=*/1), kStart + milliseconds(1001)), Next::kEnd);
  EXPECT_EQ(plan.TakeResult().outcome, Outcome::kApplied);
}

// Others may have seen the version long before its writer did, and have gone on without it.
TEST_F(UpdatePlanTest, AVersionMayHaveBeenSeenSinceTheLastReadWithoutIt) {
  const OpId second{3, 4};
  UpdatePlan plan = Plan();
  ASSERT_EQ(plan.OnRead(Read({"a"}), 0, kStart), Next::kWrite);
  ASSERT_EQ(plan.OnWritten(kOp, Refused(/*attempts=*/2), kStart + milliseconds(500)), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"ab"}), 0, kStart + milliseconds(501)), Next::kWrite);
  ASSERT_EQ(plan.OnWritten(second, Refused(/*attempts=*/1), kStart + milliseconds(1495)), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"abc", "ax"}), 2, kStart + milliseconds(1496)), Next::kWrite);
  ASSERT_EQ(plan.OnWritten(second, Refused(/*attempts=*/1), kStart + milliseconds(1502)), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"abcd"}), 0, kStart + milliseconds(1503)), Next::kEnd);
  EXPECT_EQ(plan.TakeResult().outcome, Outcome::kUnknown);
}

TEST_F(UpdatePlanTest, WaitsForTheWritersOfEachPairOfVersions) {
  UpdatePlan plan = Plan();
  ASSERT_EQ(plan.OnRead(Read({"b", "a"}, "first pair"), 0, kStart), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"b", "a"}, "first pair"), 0, kStart + milliseconds(999)), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"d", "c"}, "second pair"), 0, kStart + milliseconds(1001)), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"d", "c"}, "second pair"), 0, kStart + milliseconds(2001)), Next::kWrite);
  EXPECT_THAT(seen_, ElementsAre(ElementsAre("d", "c")));
}

WriteResult RefusedInDoubt() {
  WriteResult refused = Refused(/*attempts=*/2);
  refused.outcome = Outcome::kUnknown;
  return refused;
}

TEST_F(UpdatePlanTest, P62TheNextWriteSupersedesOneThatWasRefusedInDoubt) {
  UpdatePlan plan = Plan();
  ASSERT_EQ(plan.OnRead(Read({"a"}), 0, kStart), Next::kWrite);
  EXPECT_EQ(plan.superseded(), OpId());
  ASSERT_EQ(plan.OnWritten(kOp, RefusedInDoubt(), kStart, /*may_redo=*/true), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"b"}), 0, kStart), Next::kWrite);
  ASSERT_EQ(plan.OnWritten({3, 4}, Refused(/*attempts=*/2), kStart), Next::kRead);
  EXPECT_EQ(plan.sought(), kOp);
  ASSERT_EQ(plan.OnRead(Read({"c"}), 0, kStart), Next::kWrite);
  EXPECT_EQ(plan.superseded(), kOp);
  ASSERT_EQ(plan.OnWritten({5, 6}, RefusedInDoubt(), kStart, /*may_redo=*/true), Next::kEnd);
  EXPECT_EQ(plan.TakeResult().outcome, Outcome::kUnknown) << "one write can't supersede two";
}

TEST_F(UpdatePlanTest, P13AFunctionThatKeepsTheKeyDoesNotEndTheDoubt) {
  const auto create = [](const ReadResult& now) { return now.found() ? Change::Nothing() : Change::Write("mine"); };
  UpdatePlan plan(create, nullptr, /*strict=*/true, CallOptions(), /*leased=*/true);
  ASSERT_EQ(plan.OnRead(Read({}), 0, kStart), Next::kWrite);
  ASSERT_EQ(plan.OnWritten(kOp, RefusedInDoubt(), kStart, /*may_redo=*/true), Next::kRead);
  ASSERT_EQ(plan.OnRead(Read({"theirs"}), 0, kStart), Next::kEnd);
  EXPECT_EQ(plan.TakeResult().outcome, Outcome::kUnknown);
}

}  // namespace update_plan_test
}  // namespace henge
