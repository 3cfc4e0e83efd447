// Tests the checker of linearizable keys on small histories whose verdict is known (I27, I28).
#include "tests/sim/checkers/linearizable_checker.h"

#include <gtest/gtest.h>

#include <chrono>
#include <vector>

#include "tests/sim/checkers/lock_checker.h"

namespace henge::sim {
namespace linearizable_checker_test {

constexpr int kNever = -1;

SimTime At(int ms) { return ms == kNever ? SimTime::max() : SimTime() + std::chrono::milliseconds(ms); }

// Returns an operation of a history. Its outcome is unknown if `ended` is kNever.
KeyOperation Op(ClientOp op, int begun, int ended, int64_t operand, uint64_t version, int64_t value) {
  return {.op = op,
          .operand = operand,
          .begun = At(begun),
          .end = ended == kNever ? KeyOperation::End::kUnknown : KeyOperation::End::kDone,
          .ended = At(ended),
          .version = version,
          .value = value};
}
KeyOperation Set(int begun, int ended, int64_t value, uint64_t version) {
  return Op(ClientOp::kSet, begun, ended, value, version, 0);
}
KeyOperation Get(int begun, int ended, int64_t value, uint64_t version) {
  return Op(ClientOp::kGet, begun, ended, 0, version, value);
}

bool Holds(const std::vector<KeyOperation>& history) {
  Violations violations;
  CheckLinearizable("k", history, &violations);
  return violations.empty();
}

TEST(LinearizableCheckerTest, AReadMayBeOldOnlyWhileTheWriteIsUnderWay) {
  EXPECT_TRUE(Holds({Set(0, 1, 10, 1), Set(2, 9, 20, 2), Get(3, 4, 10, 1), Get(5, 6, 20, 2)}));
  EXPECT_FALSE(Holds({Set(0, 1, 10, 1), Set(2, 9, 20, 2), Get(3, 4, 20, 2), Get(5, 6, 10, 1)}));
  EXPECT_FALSE(Holds({Set(0, 1, 10, 1), Set(2, 3, 20, 2), Get(4, 5, 10, 1)}));
}

TEST(LinearizableCheckerTest, AWriteOfUnknownOutcomeCountsOnceOrNever) {
  const KeyOperation unknown = Op(ClientOp::kIncrement, 2, kNever, 1, 0, 0);
  EXPECT_TRUE(Holds({Set(0, 1, 10, 1), unknown, Get(3, 4, 10, 1)}));
  EXPECT_TRUE(Holds({Set(0, 1, 10, 1), unknown, Get(3, 4, 10, 1), Get(5, 6, 11, 2)}));
  EXPECT_FALSE(Holds({Set(0, 1, 10, 1), unknown, Get(3, 4, 12, 3)}));
}

TEST(LinearizableCheckerTest, VersionsMustGrow) { EXPECT_FALSE(Holds({Set(0, 1, 10, 2), Set(2, 3, 20, 1)})); }

TEST(LinearizableCheckerTest, AValueDoesNotEndBeforeItsTime) {
  KeyOperation expiring = Set(0, 1, 10, 1);
  expiring.may_end = At(100);
  EXPECT_TRUE(Holds({expiring, Get(99, 101, 0, 0)}));
  EXPECT_FALSE(Holds({expiring, Get(98, 99, 0, 0)}));
  EXPECT_FALSE(Holds({expiring, Get(101, 102, 0, 0), Get(103, 104, 10, 1)}));
}

TEST(LockCheckerTest, TenuresNeitherOverlapNorShareAToken) {
  const auto holds = [](const LockTenure& second) {
    Violations violations;
    CheckTenures("l", {{1, 5, At(10), At(20), At(50)}, second}, /*timely=*/true, &violations);
    return violations.empty();
  };
  EXPECT_TRUE(holds({2, 6, At(51), At(51), At(60)}));
  EXPECT_FALSE(holds({2, 6, At(40), At(40), At(60)}));
  EXPECT_FALSE(holds({2, 5, At(51), At(51), At(60)}));
  EXPECT_FALSE(holds({2, 4, At(51), At(51), At(60)}));
}

}  // namespace linearizable_checker_test
}  // namespace henge::sim
