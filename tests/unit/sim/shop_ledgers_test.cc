// The checkers of transactions, range operations and claims, on histories that are written by hand.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/sim/orders/claim_checker.h"
#include "tests/sim/orders/order_ledger.h"
#include "tests/sim/orders/purge_ledger.h"

namespace henge::sim::shop_ledgers_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using enum MutationOutcome;
using enum OrderLedger::Stage;

class OrderLedgerTest : public ::testing::Test {
 protected:
  void Observe(OrderLedger::Moment began, const OrderLedger::Shown& shown) {
    ledger_.Observe(
        began, [](const std::string&) { return true; }, shown);
  }
  void Observe(const OrderLedger::Shown& shown) { Observe(ledger_.Now(), shown); }

  std::vector<std::string> faults_;
  OrderLedger ledger_{"", [this](const std::string& what) { faults_.push_back(what); }};
  const size_t order_ = ledger_.AddOrder();
  const size_t opening_ = ledger_.Begin(order_, kUnborn, kOpen);
  const OrderLedger::Shown open_ = {{"count", "1"}, {"open:0000", "open-by-0"}, {"order:0000", "open-by-0"}};
};

TEST_F(OrderLedgerTest, ATransactionUnderWayMayBeShownOrNot) {
  const OrderLedger::Moment slow_read = ledger_.Now();
  Observe({});
  Observe(open_);
  ledger_.Acknowledge(opening_, 1);
  Observe(slow_read, {});
  EXPECT_THAT(faults_, IsEmpty());
}

TEST_F(OrderLedgerTest, I58AnOrderWithoutItsIndexEntryOrItsCountIsFound) {
  Observe({{"count", "1"}, {"order:0000", "open-by-0"}});
  Observe({{"open:0000", "open-by-0"}, {"order:0000", "open-by-0"}});
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("half a transaction"), HasSubstr("count is 0")));
}

TEST_F(OrderLedgerTest, I58AReadThatMissesAnAcknowledgedTransactionIsFound) {
  ledger_.Acknowledge(opening_, 1);
  Observe({});
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("unborn after it was open")));
}

TEST_F(OrderLedgerTest, I58AReadThatGoesBackBehindAnotherIsFound) {
  Observe(open_);
  Observe({});
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("unborn after it was open")));
}

TEST_F(OrderLedgerTest, I58ARefusalOfWhatWasShownIsFound) {
  Observe(open_);
  ledger_.Refuse(opening_);
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("refused now")));
}

TEST_F(OrderLedgerTest, I58AnIncrementThatCountsTwiceIsFound) {
  ledger_.Acknowledge(opening_, 2);
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("not at 1 to 1")));
}

TEST_F(OrderLedgerTest, I58OnlyOneOfTwoChangesPassesOneCondition) {
  ledger_.Acknowledge(opening_, 1);
  const size_t first = ledger_.Begin(order_, kOpen, kClosed);
  const size_t second = ledger_.Begin(order_, kOpen, kClosed);
  ledger_.Acknowledge(first, 2);
  ledger_.CheckConflict(second);
  EXPECT_THAT(faults_, IsEmpty());
  Observe({{"count", "2"}, {"order:0000", "closed-by-2"}});
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("under one condition")));
}

TEST_F(OrderLedgerTest, I58AConditionThatFailsWithoutARivalIsFound) {
  ledger_.CheckConflict(opening_);
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("is still unborn")));
}

TEST_F(OrderLedgerTest, APageIsJudgedOnlyByTheKeysThatItHasPassed) {
  ledger_.Acknowledge(opening_, 1);
  OrderLedger::Walk walk{.query = {.limit = 1}};
  ledger_.ObservePage({.entries = {{"count", {"1"}}}, .cursor = "a"}, ledger_.Now(), &walk);
  EXPECT_THAT(faults_, IsEmpty());
  ledger_.ObservePage({.entries = {{"order:0000", {"open-by-0"}}}, .cursor = "b"}, ledger_.Now(), &walk);
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("unborn after it was open")));
}

class PurgeLedgerTest : public ::testing::Test {
 protected:
  PurgeLedgerTest() {
    for (const char* const key : {"a", "b", "c"}) ledger_.NotePut(key, kApplied);
  }

  std::vector<std::string> faults_;
  PurgeLedger ledger_{[this](const std::string& what) { faults_.push_back(what); }};
  const RangeBounds only_b_{.start = "b", .end = "c"};
};

TEST_F(PurgeLedgerTest, I59ADeleteTakesExactlyTheKeysOfItsRange) {
  ledger_.NoteDelete(only_b_, kApplied);
  ledger_.CheckKeys({"a", "c"});
  EXPECT_THAT(faults_, IsEmpty());
  ledger_.CheckKeys({"a", "b"});
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("b was deleted"), HasSubstr("c is lost")));
}

TEST_F(PurgeLedgerTest, I59AFailedDeleteExcusesNoKeyThatIsWrittenLater) {
  ledger_.NoteDelete({}, kUnknown);
  ledger_.NotePut("b", kApplied);
  ledger_.CheckKeys({"a"});
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("b is lost")));
}

TEST_F(PurgeLedgerTest, I59ACountHasEachSureKeyOnce) {
  ledger_.NotePut("bb", kUnknown);
  for (const int64_t count : {0, 1, 2, 3}) ledger_.CheckCount(only_b_, count, /*is_whole=*/true);
  EXPECT_THAT(faults_, ElementsAre(HasSubstr("counts 0"), HasSubstr("counts 3")));
}

SimTime At(int second) { return SimTime(std::chrono::seconds(second)); }

ClaimedKey::Write Leased(const char* value, int second, MutationOutcome outcome = kApplied) {
  return {{value}, At(second), At(second + 1), outcome, /*is_aborted=*/outcome == kNotApplied, /*leased=*/true};
}

std::string FaultsOf(ClaimedKey key, std::vector<std::string> last) {
  key.reads.push_back({At(100), std::move(last)});
  Violations found;
  CheckClaims(key, &found);
  std::string faults;
  for (const Violation& one : found) faults += one.what;
  return faults;
}

TEST(ClaimCheckerTest, I60TwoClaimsWinOnlyWithAReleaseBetweenThem) {
  ClaimedKey key{.claims = {Leased("a", 0), Leased("b", 4)}};
  EXPECT_THAT(FaultsOf(key, {"a", "b"}), HasSubstr("has won beside another"));
  key.releases = {Leased("a", 2)};
  EXPECT_EQ(FaultsOf(key, {"b"}), "");
}

TEST(ClaimCheckerTest, AClaimWithoutTheLeaseMayWinBesideAnother) {
  ClaimedKey key{.claims = {Leased("a", 0), Leased("b", 4)}};
  key.claims.back().leased = false;
  EXPECT_EQ(FaultsOf(key, {"a", "b"}), "");
  EXPECT_THAT(FaultsOf(key, {"a"}), HasSubstr("is lost"));
}

TEST(ClaimCheckerTest, I60AReleasedValueThatARetryBringsBackIsFound) {
  ClaimedKey key{.is_strict = true, .claims = {{.values = {"a"}, .attempts = 2}}, .releases = {Leased("a", 2)}};
  EXPECT_EQ(FaultsOf(key, {}), "");
  EXPECT_THAT(FaultsOf(key, {"a"}), HasSubstr("is back"));
  key.claims.front().meets_reaping = true;
  EXPECT_EQ(FaultsOf(key, {"a"}), "");
}

TEST(ClaimCheckerTest, I60ARefusalNeedsAValueThatMayBeThere) {
  ClaimedKey key{.claims = {Leased("a", 0), Leased("b", 4, kNotApplied)}};
  EXPECT_EQ(FaultsOf(key, {"a"}), "");
  EXPECT_THAT(FaultsOf(key, {"a", "b"}), HasSubstr("reported as not applied"));
  key.releases = {Leased("a", 2)};
  EXPECT_THAT(FaultsOf(key, {}), HasSubstr("though the key was absent"));
}

}  // namespace henge::sim::shop_ledgers_test
