// Tests the checkers that judge fault injection across sites. They must accept the effects that a network partition or
// a lost site may have, and report all other anomalies.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "tools/chaos/check/check.h"
#include "tools/chaos/check/site_findings.h"

namespace henge::chaos {
namespace site_checks_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;
using enum Verb;

class SiteCheckTest : public ::testing::Test {
 protected:
  // Appends an operation to the history. The operation in line n runs from second 10n to second 10n + 1.
  Operation& Add(Verb verb, std::string key, std::string value = "", std::vector<std::string> values = {}) {
    const uint64_t line = history_.operations.size() + 1;
    return history_.operations.emplace_back(Operation{.start = seconds(10 * line),
                                                      .end = seconds(10 * line + 1),
                                                      .model = model_,
                                                      .verb = verb,
                                                      .key = std::move(key),
                                                      .value = std::move(value),
                                                      .values = std::move(values),
                                                      .line = line});
  }
  Operation& Final(std::string key, std::vector<std::string> values = {}) {
    Operation& read = Add(kGet, std::move(key), "", std::move(values));
    read.is_final = true;
    return read;
  }
  // Records the loss of the site east after the operations so far. The first `covered` operations are reported as
  // replicated to the other site, and so must survive.
  void LoseSite(int covered) {
    history_.site_loss = SiteLoss{"east", history_.operations.back().end + seconds(1), seconds(10 * covered + 1)};
  }

  // Checks the history, and returns the names of the promises that don't hold.
  std::string Found() {
    const absl::StatusOr<Verdict> verdict = Check(history_);
    std::string text;
    for (const auto& [promise, tally] : verdict->promises) {
      if (tally.result() != Result::kHolds) absl::StrAppend(&text, text.empty() ? "" : " ", NameOf(promise));
    }
    return text;
  }
  std::string Remark(Promise promise) { return Check(history_)->promises.at(promise).remark(); }

  Model model_ = Model::kValues;
  History history_;
};

TEST_F(SiteCheckTest, OnlyWritesAfterTheRecoveryPointMayBeLost) {
  for (const char* key : {"a", "b", "c"}) Add(kPut, key, key);
  LoseSite(/*covered=*/1);
  Add(kPut, "d", "d");
  Operation& covered = Final("a", {"a"});
  Final("b");
  Final("c", {"c"});
  Operation& later = Final("d", {"d"});
  EXPECT_EQ(Found(), "");
  EXPECT_EQ(Remark(Promise::kRecoveryPoint),
            "the point lies 21.00 s before the loss of east; of 2 traceable writes after it, 1 is lost, from 11.00 s "
            "before the loss on");
  later.values.clear();
  EXPECT_EQ(Found(), "no-loss") << "the survivor has taken this write";
  later.values = {"d"};
  covered.values.clear();
  EXPECT_EQ(Found(), "no-loss recovery-point");
  covered.values = {"a"};
  history_.site_loss.reset();
  EXPECT_EQ(Found(), "no-loss");
}

TEST_F(SiteCheckTest, AConfirmationCoversAllEarlierWrites) {
  model_ = Model::kSet;
  Add(kAdd, "k", "a");
  Operation& waited = Add(kAdd, "k", "b");
  Add(kAdd, "k", "c");
  LoseSite(/*covered=*/0);
  Operation& read = Final("k");
  EXPECT_EQ(Found(), "");
  waited.shipped = true;
  for (const char* left : {"a", "b"}) {
    read.values = {left};
    EXPECT_EQ(Found(), "sets shipped");
  }
  read.values = {"a", "b"};
  EXPECT_EQ(Found(), "");
}

TEST_F(SiteCheckTest, OnlyAPopAfterTheRecoveryPointExplainsAnItemThatComesAgain) {
  model_ = Model::kQueue;
  Add(kPush, "q", "a");
  Add(kPush, "q", "b");
  Add(kPop, "q", "", {"a"});
  Operation& second = Add(kPop, "q");
  LoseSite(/*covered=*/2);
  Add(kPop, "q", "", {"a"});
  Operation& rest = Final("q", {"b"});
  EXPECT_EQ(Found(), "");
  EXPECT_EQ(Remark(Promise::kQueues), "1 item came again after a pop beyond the recovery point");
  rest.values.clear();
  EXPECT_EQ(Found(), "queues") << "no pop has taken b";
  rest.values = {"b"};
  second.values = {"a"};
  EXPECT_EQ(Found(), "queues") << "the lost site has handed it out twice";
  second.values.clear();
  history_.site_loss->recovery_point = seconds(31);
  EXPECT_EQ(Found(), "queues");
}

TEST_F(SiteCheckTest, ASessionLivesWhileItsRenewalsComeInTime) {
  model_ = Model::kSession;
  Add(kPut, "s", "a").duration = seconds(15);
  Operation& first = Add(kTouch, "s");
  first.duration = seconds(25);
  Add(kGet, "s");  // This read is at a site that the renewals of the key's TTL don't reach.
  Operation& last = Add(kTouch, "s");
  last.duration = seconds(1000);
  Operation& read = Final("s", {"a"});
  EXPECT_EQ(Found(), "");
  read.values.clear();
  EXPECT_EQ(Found(), "sessions");
  last.ending = Ending::kDeclined;
  EXPECT_EQ(Found(), "sessions");
  first.duration = seconds(21);
  EXPECT_EQ(Found(), "") << "the renewal came too late";
}

TEST(SiteFindingsTest, AProbeThatNeverShowsFails) {
  SiteProbes probes;
  EXPECT_FALSE(JudgeProbes("", probes).holds);
  for (int i = 199; i >= 0; --i) probes.delays.emplace_back(milliseconds(i));
  EXPECT_TRUE(JudgeProbes("", probes).holds);
  EXPECT_THAT(JudgeProbes("", probes).detail, HasSubstr("p50 100 ms, p99 198 ms"));
  probes.failure = "it did not show";
  EXPECT_FALSE(JudgeProbes("", probes).holds);
}

TEST(SiteFindingsTest, AJournalMustOverflowWithinItsLimit) {
  EXPECT_TRUE(JudgeJournal({.bytes = 100, .limit_bytes = 100, .overflows = 1}).holds);
  EXPECT_FALSE(JudgeJournal({.bytes = 101, .limit_bytes = 100, .overflows = 1}).holds);
  EXPECT_FALSE(JudgeJournal({.bytes = 100, .limit_bytes = 100, .overflows = 0}).holds);
}

TEST(SiteFindingsTest, AComparisonMustSeeRecordsAndNoDifference) {
  EXPECT_TRUE(JudgeComparison(10, 0).holds);
  EXPECT_FALSE(JudgeComparison(10, 1).holds);
  EXPECT_FALSE(JudgeComparison(0, 0).holds);
}

}  // namespace site_checks_test
}  // namespace henge::chaos
