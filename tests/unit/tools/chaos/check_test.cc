// Tests that each checker accepts the histories that its guarantee allows, and detects the smallest change that breaks
// the guarantee.
#include "tools/chaos/check/check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "absl/strings/str_cat.h"
#include "tools/chaos/check/linearizability.h"

namespace henge::chaos {
namespace check_test {

using std::chrono::seconds;
using ::testing::HasSubstr;
using enum Verb;

class HistoryCheckTest : public ::testing::Test {
 protected:
  // Appends an operation to the history. The operation in line n runs from second 10n to second 10n + 1.
  Operation& Add(Verb verb, std::string value = "", std::vector<std::string> values = {}) {
    const uint64_t line = history_.operations.size() + 1;
    return history_.operations.emplace_back(Operation{.start = seconds(10 * line),
                                                      .end = seconds(10 * line + 1),
                                                      .model = model_,
                                                      .verb = verb,
                                                      .key = "k",
                                                      .value = std::move(value),
                                                      .values = std::move(values),
                                                      .line = line});
  }
  Operation& Final(std::vector<std::string> values = {}) {
    Operation& read = Add(kGet, "", std::move(values));
    read.is_final = true;
    return read;
  }

  // Checks the history. Returns the name of each broken guarantee with the line numbers of its first counterexample,
  // and the name of each undecided guarantee with "?".
  std::string Found() {
    const absl::StatusOr<Verdict> verdict = Check(history_);
    if (!verdict.ok()) return std::string(verdict.status().message());
    std::string text;
    for (const auto& [promise, tally] : verdict->promises) {
      if (tally.result() == Result::kHolds) continue;
      absl::StrAppend(&text, text.empty() ? "" : "; ", NameOf(promise),
                      tally.result() == Result::kUndecided ? "?" : "");
      for (const Operation* operation : tally.evidence()[0].operations) absl::StrAppend(&text, " ", operation->line);
    }
    return text;
  }

  Model model_ = Model::kValues;
  History history_;
};

TEST_F(HistoryCheckTest, I1AWriteIsShownOrSupersededOrLost) {
  Add(kPut, "a");
  Operation& second = Add(kPut, "b", {"a"});
  Operation& removal = Add(kDelete, "", {"b"});
  Operation& read = Final();
  EXPECT_EQ(Found(), "");
  removal.ending = Ending::kUnknown;
  EXPECT_EQ(Found(), "");
  removal.ending = Ending::kFailed;
  EXPECT_EQ(Found(), "no-loss 1 4");
  second.ending = Ending::kUnknown;
  EXPECT_EQ(Found(), "no-loss 1 4") << "a put that is not there has replaced nothing";
  for (const char* shown : {"a", "b"}) {
    read.values = {shown};
    EXPECT_EQ(Found(), "");
  }
  read.is_final = false;
  EXPECT_EQ(Found(), "no-loss? 4");
  EXPECT_EQ(Check(history_)->result, Result::kUndecided);
}

TEST_F(HistoryCheckTest, I7ADeletedValueStaysGoneUnlessItWasSentTwice) {
  Operation& put = Add(kPut, "a");
  Add(kDelete, "", {"a"});
  Add(kGet, "", {"a"});
  Final({"a"});
  EXPECT_EQ(Found(), "no-return 1 2 4");
  put.retried = true;
  EXPECT_EQ(Found(), "");
}

TEST_F(HistoryCheckTest, I2NoValueComesFromNowhereOrFromTheFuture) {
  Add(kPut, "a").ending = Ending::kFailed;
  Operation& read = Add(kGet, "", {"z"});
  Add(kPut, "b").ending = Ending::kUnknown;
  EXPECT_EQ(Found(), "no-phantom 2");
  read.values = {"a"};
  EXPECT_EQ(Found(), "no-phantom 1 2");
  read.values = {"b"};
  EXPECT_EQ(Found(), "no-phantom 2 3");
  read.end = seconds(30);
  EXPECT_EQ(Found(), "");
}

TEST_F(HistoryCheckTest, I4NoValueStandsBesideItsDescendantAndI3NodesAgree) {
  Add(kPut, "a");
  Add(kPut, "b", {"a"});
  Add(kPut, "c", {"b"});
  Add(kPut, "d");
  Operation& read = Add(kGet, "", {"a", "d"});
  Final({"c", "d"});
  Operation& other = Final({"d", "c"});
  EXPECT_EQ(Found(), "");
  read.values = {"a", "c"};
  other.values = {"d"};
  EXPECT_EQ(Found(), "siblings 1 3 5; agreement 6 7");
}

TEST_F(HistoryCheckTest, AValueLastsAsLongAsItsTtlGiveOrTakeAClockJump) {
  Operation& put = Add(kPut, "a");
  Add(kGet, "", {"a"});
  Final();
  put.duration = seconds(15);
  EXPECT_EQ(Found(), "");
  put.duration = seconds(25);
  EXPECT_EQ(Found(), "no-loss 1 3");
  put.duration = seconds(5);
  history_.faults = {{"", seconds(1), seconds(2), seconds(-60)}};
  EXPECT_EQ(Found(), "expiry 1 2");
  history_.faults[0].end = seconds(10);
  EXPECT_EQ(Found(), "");
}

TEST_F(HistoryCheckTest, I30ACounterLiesBetweenTheSureAndThePossibleSum) {
  model_ = Model::kCounter;
  Add(kAdd).number = 10;
  Operation& early = Add(kGet);
  for (const auto& [number, ending] : {std::pair{-3, Ending::kUnknown}, {2, Ending::kUnknown}, {50, Ending::kFailed}}) {
    Add(kAdd).number = number;
    history_.operations.back().ending = ending;
  }
  early.number = 0;
  Operation& read = Final();
  for (const int total : {6, 13, 7, 12}) {
    read.number = total;
    EXPECT_EQ(Found(), total == 6 || total == 13 ? "counters 1 6" : "") << total;
  }
  early.number = 11;
  EXPECT_EQ(Found(), "counters 2");
}

TEST_F(HistoryCheckTest, I32AMemberStaysUntilItsRemovalAndThenStaysAway) {
  model_ = Model::kSet;
  Add(kAdd, "a");
  Operation& removal = Add(kRemove, "a");
  Operation& read = Final({"a"});
  EXPECT_EQ(Found(), "sets 1 2 3");
  removal.ending = Ending::kUnknown;
  EXPECT_EQ(Found(), "");
  read.values = {};
  EXPECT_EQ(Found(), "");
  removal.ending = Ending::kDeclined;
  EXPECT_EQ(Found(), "sets 1 3");
}

TEST_F(HistoryCheckTest, I33AnItemComesOnceUnlessTheReplyOfAPopIsLost) {
  model_ = Model::kQueue;
  Add(kPush, "a");
  Add(kPush, "b");
  Operation& pop = Add(kPop, "", {"a"});
  Operation& read = Final({"b", "a"});
  EXPECT_EQ(Found(), "queues 1 3 4");
  read.values = {"b"};
  EXPECT_EQ(Found(), "");
  pop.ending = Ending::kUnknown;
  EXPECT_EQ(Found(), "");
  read.values = {};
  EXPECT_EQ(Found(), "queues 2 4");
}

TEST_F(HistoryCheckTest, I28HoldersNeverOverlapAndTokensGrowEvenIfClocksJump) {
  model_ = Model::kLock;
  Operation& first = Add(kAcquire);
  Operation& second = Add(kAcquire);
  first.duration = second.duration = seconds(10);
  EXPECT_EQ(Found(), "");
  first.duration += Micros(1);
  EXPECT_EQ(Found(), "locks 1 2");
  history_.faults = {{"", seconds(15), seconds(16), seconds(60)}};
  first.number = 5;
  for (const int token : {6, 5, 4}) {
    second.number = token;
    EXPECT_EQ(Found(), token == 6 ? "" : "locks 1 2");
  }
  second.start = first.start;
  second.duration = Micros(0);
  EXPECT_EQ(Found(), "") << "an earlier grant whose reply was late";
}

TEST_F(HistoryCheckTest, I29OnlyTheLastViewOfEachWatcherMustBeCurrent) {
  model_ = Model::kWatch;
  Add(kPut, "a");
  Add(kDelete);
  Operation& stale = Add(kSee, "", {"a"});
  Add(kSee);
  Final();
  EXPECT_EQ(Found(), "");
  stale.client = 7;
  EXPECT_EQ(Found(), "watches 3 5");
}

TEST_F(HistoryCheckTest, I35ACacheMayMissButNotShowAReplacedValue) {
  model_ = Model::kCache;
  Add(kPut, "a");
  Add(kGet);
  Operation& removal = Add(kDelete);
  Add(kGet, "", {"a"});
  removal.ending = Ending::kDeclined;
  EXPECT_EQ(Found(), "caches 1 3 4");
  removal.ending = Ending::kUnknown;
  EXPECT_EQ(Found(), "");
}

TEST_F(HistoryCheckTest, RefusesWhatItCouldMisjudge) {
  Add(kPut, "a");
  Operation& second = Add(kPut, "a");
  Final({"a"});
  EXPECT_THAT(Found(), HasSubstr("Make each value unique"));
  second.ending = Ending::kFailed;
  EXPECT_EQ(Found(), "");
  second.end = seconds(31);
  EXPECT_THAT(Found(), HasSubstr("line 3: the times are out of order"));
}

TEST_F(HistoryCheckTest, NothingHoldsWithoutATestAndAnObservationCanFailARun) {
  Add(kPut, "a").ending = Ending::kFailed;
  EXPECT_EQ(Check(history_)->result, Result::kUndecided);
  history_.observations = {{"No node crashes", false}};
  EXPECT_EQ(Check(history_)->result, Result::kViolated);
}

TEST_F(HistoryCheckTest, I27AStaleReadIsShownWithTheTwoWrites) {
  model_ = Model::kRegister;
  for (const char* value : {"z", "a", "b"}) Add(kPut, value);
  Operation& read = Add(kGet, "", {"a"});
  EXPECT_EQ(Found(), "linearizable 2 3 4");
  read.start = seconds(31);
  EXPECT_EQ(Found(), "");
}

TEST_F(HistoryCheckTest, I27UnknownWritesDoNotPileUp) {
  model_ = Model::kRegister;
  for (int i = 0; i < 4 * kOverlappingMax; ++i) {
    Add(kPut, absl::StrCat(i)).ending = Ending::kUnknown;
    Add(kGet, "", {absl::StrCat(i - i % 2)});
  }
  EXPECT_EQ(Found(), "");
}

TEST_F(HistoryCheckTest, I27IsUndecidedBeyondItsBounds) {
  model_ = Model::kRegister;
  for (int i = 0; i < 30; ++i) Add(kPut, absl::StrCat(i)).start = seconds(0);
  EXPECT_EQ(Found(), "linearizable? 1");
  for (int i = 0; i < kOverlappingMax; ++i) Add(kGet).start = seconds(0);
  EXPECT_EQ(Found(), "linearizable? 65");
}

class BankCheckTest : public HistoryCheckTest {
 protected:
  BankCheckTest() { model_ = Model::kBank; }

  Operation& Transfer(const char* from, const char* to, int64_t number) {
    Operation& transfer = Add(kTransfer, "", {from, to});
    transfer.number = number;
    return transfer;
  }
};

TEST_F(BankCheckTest, AnUnansweredTransferIsWholeOrAbsent) {
  Transfer("0", "1", 1).ending = Ending::kUnknown;
  Transfer("1", "2", 1);
  Operation& audit = Final({"-100 0 1 0", "99 1 0 1", "1 0 1 0"});
  EXPECT_EQ(Found(), "");
  audit.values = {"", "-1 0 0 1", "1 0 1 0"};
  EXPECT_EQ(Found(), "");
  audit.values[0] = "-100 0 1 0";
  EXPECT_EQ(Found(), "sums 3; whole-transfers 3");
}

TEST_F(BankCheckTest, HalvesThatCancelOutAreFound) {
  Transfer("0", "1", 1).ending = Ending::kUnknown;
  Transfer("1", "2", 1).ending = Ending::kUnknown;
  Final({"-5 0 1 0", "", "5 0 1 0"});
  EXPECT_EQ(Found(), "whole-transfers 3");
}

TEST_F(BankCheckTest, EachAuditMustHaveTheSum) {
  Transfer("0", "1", 1);
  Operation& audit = Add(kGet, "", {"-5 0 1", "5 1 0"});
  Final(audit.values);
  EXPECT_EQ(Found(), "");
  for (const char* wrong : {"6 1 0", "5 1", "five 1 0"}) {
    audit.values[1] = wrong;
    EXPECT_EQ(Found(), "sums 2") << wrong;
  }
}

TEST_F(BankCheckTest, AnAcknowledgedTransferIsNeverLost) {
  Transfer("0", "1", 1);
  EXPECT_EQ(Found(), "transfers? 1");
  Operation& second = Transfer("1", "0", 2);
  Final({"-5 0 1", "5 1 0"});
  EXPECT_EQ(Found(), "transfers 2 3");
  second.number = 1;
  EXPECT_EQ(Found(), "transfers 1 2");
  second.start = seconds(10);
  EXPECT_EQ(Found(), "transfers 1 2") << "concurrent transfers have different numbers, too";
}

TEST_F(BankCheckTest, WhatAnAuditHasShownStays) {
  Transfer("0", "1", 1).ending = Ending::kUnknown;
  const Operation& first = Add(kGet, "", {"-5 0 1", "5 1 0"});
  Operation& second = Add(kGet, "", {"", ""});
  Final(first.values);
  EXPECT_EQ(Found(), "transfers 2 3");
  second.start = first.end;
  EXPECT_EQ(Found(), "");
}

TEST_F(BankCheckTest, NoTransferCountsTwiceOrAfterItsRefusal) {
  Operation& transfer = Transfer("0", "1", 1);
  Operation& audit = Final({"-10 0 2", "10 2 0"});
  EXPECT_EQ(Found(), "transfers 2");
  audit.values = {"-5 0 1", "5 1 0"};
  transfer.ending = Ending::kFailed;
  EXPECT_EQ(Found(), "transfers 2");
}

// Returns true if some order of the operations in `left` is valid from `state`. Tries every order.
bool HasOrder(const std::deque<Operation>& left, const std::vector<std::string>& state) {
  if (std::ranges::none_of(left, &Operation::ok)) return true;
  for (int i = 0; i < std::ssize(left); ++i) {
    const Operation& next = left[i];
    if (std::ranges::any_of(left, [&next](const Operation& other) { return other.ok() && other.end < next.start; }))
      continue;
    if ((next.verb == kGet || next.verb == kCas) && next.values != state) continue;
    std::deque<Operation> rest = left;
    rest.erase(rest.begin() + i);
    if (HasOrder(rest, next.verb == kGet ? state : std::vector<std::string>(next.verb == kDelete ? 0 : 1, next.value)))
      return true;
  }
  return false;
}

TEST_F(HistoryCheckTest, I27AgreesWithATrialOfAllOrders) {
  model_ = Model::kRegister;
  int linearizable = 0;
  for (int seed = 0; seed < 3000; ++seed) {
    std::minstd_rand random(seed * 7919 + 1);
    history_ = {};
    for (int i = 0; i < 6; ++i) {
      Operation& added =
          Add(std::array{kGet, kGet, kPut, kPut, kCas, kDelete}[random() % 6], absl::StrCat(random() % 3));
      if (random() % 4 != 0) added.values = {absl::StrCat(random() % 3)};
      added.start = Micros(random() % 10);
      added.end = added.start + Micros(random() % 6);
      if (random() % 3 == 0) added.ending = Ending::kUnknown;
    }
    const bool expected = HasOrder(history_.operations, {});
    ASSERT_EQ(Found().find("linearizable") == std::string::npos, expected) << "seed " << seed;
    linearizable += expected ? 1 : 0;
  }
  EXPECT_NEAR(linearizable, 1500, 1000);
}

TEST_F(HistoryCheckTest, ASlowMachineExcusesOnlyWhatDependsOnIt) {
  history_.observations = {{.claim = "No write fails", .holds = false, .too_slow = true}};
  EXPECT_EQ(Check(history_)->result, Result::kUndecided);
  history_.observations.push_back({.claim = "No node crashes", .holds = false});
  EXPECT_EQ(Check(history_)->result, Result::kViolated);
}

}  // namespace check_test
}  // namespace henge::chaos
