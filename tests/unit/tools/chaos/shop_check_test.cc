// Tests that the checker of shops accepts what transactions and pages may do, and finds each kind of fault.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "tools/chaos/check/check.h"

namespace henge::chaos {
namespace shop_check_test {

using std::chrono::seconds;
using ::testing::HasSubstr;

std::vector<std::string> Words(const std::string& text) { return absl::StrSplit(text, ' ', absl::SkipEmpty()); }

class ShopCheckTest : public ::testing::Test {
 protected:
  // Appends an operation. The one in line n runs from second 10n to second 10n + 1.
  Operation& Add(Verb verb, int64_t client, const std::string& values) {
    const uint64_t line = history_.operations.size() + 1;
    return history_.operations.emplace_back(Operation{.client = client,
                                                      .start = seconds(10 * line),
                                                      .end = seconds(10 * line + 1),
                                                      .model = Model::kShop,
                                                      .verb = verb,
                                                      .key = "shop",
                                                      .values = Words(values),
                                                      .line = line});
  }
  // Appends a transaction. An empty `value` makes it a delete.
  Operation& Write(int64_t client, int64_t number, const std::string& value, const std::string& replaces = "") {
    Operation& write = Add(value.empty() ? Verb::kDelete : Verb::kPut, client, replaces);
    write.value = value;
    write.number = number;
    return write;
  }
  Operation& Page(const std::string& items) { return Add(Verb::kGet, 9, items); }
  Operation& Final(const std::string& items) {
    Operation& page = Page(items);
    page.is_final = true;
    return page;
  }

  // Returns each promise that doesn't hold, with the lines and the text of its first evidence.
  std::string Found() {
    const absl::StatusOr<Verdict> verdict = Check(history_);
    if (!verdict.ok()) return std::string(verdict.status().message());
    std::string text;
    for (const auto& [promise, tally] : verdict->promises) {
      if (tally.result() == Result::kHolds) continue;
      absl::StrAppend(&text, text.empty() ? "" : "; ", NameOf(promise), tally.violations() == 0 ? "?" : "");
      for (const Operation* operation : tally.evidence()[0].operations) absl::StrAppend(&text, " ", operation->line);
      absl::StrAppend(&text, ": ", tally.evidence()[0].text);
    }
    return text;
  }
  std::string FoundWith(Operation& page, const std::string& items) {
    page.values = Words(items);
    return Found();
  }

  History history_;
};

TEST_F(ShopCheckTest, AnOrderIsCreatedChangedAndDeleted) {
  Page("");
  Write(1, 1, "a");
  Page("count:1=1 index:x=a order:0=a");
  Write(2, 1, "b", "a");
  Page("order:0=b index:y=b count:2=1 count:1=1");
  Write(1, 2, "", "b");
  Final("count:1=2 count:2=1");
  EXPECT_EQ(Found(), "");
  history_.operations.pop_back();
  EXPECT_EQ(Found(), "fresh-pages? 6: the key has no final get");
}

TEST_F(ShopCheckTest, EachPartOfATransactionIsMissed) {
  Write(1, 1, "a");
  Operation& change = Write(1, 2, "b", "a");
  Operation& page = Page("");
  change.end = page.end;
  Final("count:1=2 index:y=b order:0=b");
  EXPECT_EQ(FoundWith(page, "count:1=1 index:x=a order:0=a"), "");
  EXPECT_EQ(FoundWith(page, "count:1=2 index:y=b order:0=b"), "");
  EXPECT_EQ(FoundWith(page, "count:1=2 order:0=b"), R"(whole-pages 2 3: "b" lacks its index entry)");
  EXPECT_EQ(FoundWith(page, "count:1=2 index:y=b order:0=a"),
            R"(whole-pages 2 3: "b" has an index entry, but no order)");
  EXPECT_THAT(FoundWith(page, "count:1=2 index:x=a order:0=a"), HasSubstr(R"(whole-pages 2 3: "b" is missing)"));
  EXPECT_THAT(FoundWith(page, "count:1=2 index:x=a index:y=b order:0=b"),
              HasSubstr(R"(whole-pages 1 3: the index entry "a" shows, although)"));
  EXPECT_THAT(FoundWith(page, "count:1=1 index:y=b order:0=b"), HasSubstr("whole-pages 1 3"));
  EXPECT_THAT(FoundWith(page, "count:1=2 index:y=b order:0=b order:0=b"), HasSubstr(R"(the order "b" comes twice)"));
}

TEST_F(ShopCheckTest, ADeletedOrderComesBack) {
  Write(1, 1, "a");
  Write(2, 1, "", "a");
  Final("count:1=1 count:2=1 index:x=a order:0=a");
  EXPECT_THAT(Found(), HasSubstr(R"(whole-pages 1 3: the order "a" shows, although)"));
}

TEST_F(ShopCheckTest, TwoTransactionsPassOneCondition) {
  Write(1, 1, "a");
  Write(1, 2, "", "a");
  Operation& second = Write(2, 1, "", "a");
  Operation& page = Final("count:1=2 count:2=1");
  EXPECT_EQ(Found(), R"(whole-pages 3 4: "a" is replaced by a transaction that can't have found it)");
  second.ending = Ending::kDeclined;
  EXPECT_EQ(FoundWith(page, "count:1=2"), "");
}

TEST_F(ShopCheckTest, APageLacksAnAcknowledgedTransaction) {
  Operation& write = Write(1, 1, "a");
  const Operation& page = Page("");
  Final("count:1=1 index:x=a order:0=a");
  EXPECT_EQ(Found(), "fresh-pages 1 2: a page lacks a transaction that was acknowledged before it began");
  write.end = page.start;
  EXPECT_EQ(Found(), "");
}

TEST_F(ShopCheckTest, APageHasALaterTransactionWithoutAnEarlierOne) {
  Operation& first = Write(1, 1, "a");
  const Operation& second = Write(2, 1, "b");
  Page("count:2=1 index:y=b order:1=b").start = seconds(0);
  Final("count:1=1 count:2=1 index:x=a index:y=b order:0=a order:1=b");
  EXPECT_THAT(Found(), HasSubstr("fresh-pages 3 1 2: a page has a transaction, but lacks one"));
  first.end = second.start;
  EXPECT_EQ(Found(), "");
}

TEST_F(ShopCheckTest, AnUnknownTransactionComesLateOrNeverButDoesNotGo) {
  Write(1, 1, "a").ending = Ending::kUnknown;
  Operation& page = Page("");
  Operation& last = Final("");
  EXPECT_EQ(Found(), "");
  EXPECT_EQ(FoundWith(last, "count:1=1 index:x=a order:0=a"), "");
  EXPECT_EQ(FoundWith(page, "count:1=1 index:x=a order:0=a"), "");
  EXPECT_EQ(FoundWith(last, ""), "fresh-pages 2 3: a page lacks a transaction that an earlier page has shown");
}

TEST_F(ShopCheckTest, TwoPagesDisagreeOnWhichTransactionCameFirst) {
  Write(1, 1, "a").ending = Ending::kUnknown;
  Write(2, 1, "b").ending = Ending::kUnknown;
  Page("count:1=1 index:x=a order:0=a").end = seconds(41);
  Page("count:2=1 index:y=b order:1=b");
  Final("count:1=1 count:2=1 index:x=a index:y=b order:0=a order:1=b");
  EXPECT_EQ(Found(), "whole-pages 3 4: each of two pages has a transaction that the other lacks");
}

TEST_F(ShopCheckTest, ARefusedTransactionLeavesATrace) {
  Operation& write = Write(1, 1, "a");
  Operation& page = Final("");
  for (const Ending refusal : {Ending::kDeclined, Ending::kFailed}) {
    write.ending = refusal;
    EXPECT_EQ(FoundWith(page, ""), "");
    for (const char* trace : {"index:x=a", "order:0=a"}) {
      EXPECT_EQ(FoundWith(page, trace), R"(transactions 1 2: "a" shows, but its transaction was refused)");
    }
    EXPECT_EQ(FoundWith(page, "count:1=1"),
              "transactions 2: 1 transactions of client 1 count, but only 0 may have run");
  }
}

TEST_F(ShopCheckTest, ARetryCountsTwiceEvenBesideAnUnknownOutcome) {
  Write(2, 1, "never").ending = Ending::kUnknown;
  Operation& write = Write(1, 2, "a");
  Operation& page = Final("count:1=1 index:x=a order:0=a");
  EXPECT_EQ(Found(), "transactions 2: transaction 1 of client 1 has set its counter to 2");
  write.number = 1;
  EXPECT_EQ(Found(), "");
  for (const Ending ending : {Ending::kOk, Ending::kUnknown}) {
    write.ending = ending;
    EXPECT_EQ(FoundWith(page, "count:1=2 index:x=a order:0=a"),
              "transactions 2 3: 2 transactions of client 1 count, but only 1 may have run");
  }
}

TEST_F(ShopCheckTest, APageShowsWhatNobodyHasWrittenYet) {
  Operation& page = Page("count:1=1 index:x=a order:0=a");
  Write(1, 1, "a");
  Final("count:1=1 index:x=a order:0=a");
  EXPECT_THAT(Found(), HasSubstr("transactions 1: 1 transactions of client 1 count, but only 0"));
  EXPECT_EQ(FoundWith(page, "order:0=z"), R"(transactions 1: "z" was never written)");
  for (const char* items : {"order:0", "other=1", "count:1=-1", "count:x=1", "count:1=0 count:1=0"}) {
    EXPECT_EQ(FoundWith(page, items), "transactions 1: a page has a key or a count that no transaction writes");
  }
}

TEST_F(ShopCheckTest, APageThatIsNoSnapshotIsNotJudged) {
  Write(1, 1, "a");
  Page("order:0=a").ending = Ending::kDeclined;
  Operation& other = Page("count:1=1 index:x=a order:0=a");
  Final("count:1=1 index:x=a order:0=a");
  EXPECT_EQ(Found(), "");
  other.ending = Ending::kDeclined;
  EXPECT_EQ(Found(), "whole-pages? 3: no page before the final ones is a snapshot");
}

TEST_F(ShopCheckTest, AClientMustLeaveAShopAfterAnUnknownOutcome) {
  Write(1, 1, "a").ending = Ending::kUnknown;
  Write(1, 1, "b");
  EXPECT_THAT(Found(), HasSubstr("line 2: client 1 writes to this shop after the unknown outcome of line 1"));
}

}  // namespace shop_check_test
}  // namespace henge::chaos
