// The merge of expiries and resets when the two sides of a network partition meet (T12, T18).
#include <chrono>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace merges_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The first parameter says whether the key is deleted or expires on the minority's side of the network partition. The
// second is the number of additional members in a collection.
class MergeScenario : public DispatcherScene, public ::testing::WithParamInterface<std::tuple<bool, int>> {
 protected:
  MergeScenario() : DispatcherScene({.shards = 2, .reaping = {.interval = milliseconds(500)}}) {}

  std::string Run(int node, const std::string& line) {
    const RespValue value = *ParseRespValue(Do(node, absl::StrSplit(line, ' ')));
    EXPECT_NE(value.kind, RespValue::Kind::kError) << line << ": " << value.text;
    return value.kind == RespValue::Kind::kInteger ? absl::StrCat(value.integer) : value.text;
  }
  // Returns the additional members as arguments for HSET, ZADD or SADD.
  std::string Members() const {
    std::string words;
    for (int i = 0; i < members_; ++i) absl::StrAppend(&words, " ", i, " ", i);
    return words;
  }
  void Split() {
    scene_.Run(milliseconds(100));
    for (const int one : {owners_[2], other_}) {
      for (const int two : {owners_[0], owners_[1], scene_.Others(tag_)[1]}) scene_.CutBoth(one, two);
    }
    Run(owners_[2], "EXISTS none");
  }
  void Heal() {
    scene_.Heal();
    scene_.Run(seconds(40));
  }

  const int ending_ = owners_[std::get<0>(GetParam()) ? 2 : 0];
  const int going_on_ = owners_[std::get<0>(GetParam()) ? 0 : 2];
  const int members_ = std::get<1>(GetParam());
};

INSTANTIATE_TEST_SUITE_P(Sides, MergeScenario, ::testing::Combine(::testing::Bool(), ::testing::Values(3, 300)));

TEST_P(MergeScenario, T18NoReadTimerOrSweepDeletesAKeyThatTheOtherSideHasRenewed) {
  RecordKeyEvents("Ex");
  const std::vector<std::string> sets = {"read", "timed", "swept", "deleted", "created"};
  Run(owners_[0], "SET text v EX 8");
  for (const std::string& key : sets) {
    Run(owners_[0], "SADD " + key + Members());
    Run(owners_[0], "EXPIRE " + key + " 8");
  }
  Split();
  ASSERT_EQ(Run(going_on_, "PERSIST text"), "1");
  for (const std::string& key : sets) ASSERT_EQ(Run(going_on_, "EXPIRE " + key + " 3600"), "1");
  ASSERT_EQ(Run(ending_, absl::StrCat("SREM timed ", members_ - 1)), "1");
  scene_.Run(seconds(8));
  EXPECT_EQ(Run(ending_, "EXISTS text read"), "0");
  EXPECT_EQ(Run(ending_, "GET text"), "");
  EXPECT_EQ(Run(ending_, "DEL deleted"), "0");
  EXPECT_EQ(Run(ending_, "SADD created 0"), "1");
  scene_.Run(seconds(70));
  Heal();
  EXPECT_EQ(Run(ending_, "GET text"), "v");
  EXPECT_EQ(Run(ending_, "TTL text"), "-1");
  EXPECT_EQ(Run(ending_, "SCARD read"), absl::StrCat(members_));
  EXPECT_EQ(Run(ending_, "SCARD swept"), absl::StrCat(members_));
  EXPECT_EQ(Run(ending_, "SCARD timed"), absl::StrCat(members_ - 1));
  EXPECT_EQ(Run(ending_, "SCARD deleted"), "0");
  EXPECT_EQ(Run(ending_, "SCARD created"), "1");
  EXPECT_EQ(Run(ending_, "DBSIZE"), "5");
}

TEST_P(MergeScenario, T18AKeyThatNobodyHasRenewedIsErasedAfterTheSplit) {
  Run(owners_[0], "SADD k" + Members());
  Run(owners_[0], "EXPIRE k 4");
  Split();
  scene_.Run(seconds(4));
  EXPECT_EQ(Run(ending_, "EXISTS k"), "0");
  Heal();
  const RecordKey head = StoredKey(*FindDatabase(State(1), 0), "k");
  for (const int owner : owners_) {
    for (const uint32_t page : {0, 1}) EXPECT_TRUE(scene_.node(owner).ReadRecord(PageKey(head, page)).empty());
  }
}

// Each counter is 5 before the network splits. One side adds 20, and then the other side resets the counter. For half
// of the keys, the first side then adds another 100.
TEST_P(MergeScenario, T12WhatAResetHasSeenNeverReturns) {
  struct Case {
    char type;
    std::string reset, arguments;
    std::string if_ended, if_continued;
  };
  const std::vector<Case> cases = {
      {'s', "DEL", "", "", "120"},      {'s', "SET", " 7", "7", "127"},    {'h', "DEL", "", "", "120"},
      {'h', "HDEL", " m", "20", "120"}, {'h', "HSET", " m 7", "7", "127"}, {'z', "DEL", "", "", "120"},
      {'z', "ZREM", " m", "20", "120"}, {'z', "ZADD", " 7 m", "7", "127"}, {'z', "EXPIRE", " 0", "", "120"}};
  const auto add = [&](int node, size_t key, int delta) {
    const char type = cases[key / 2].type;
    if (type == 's') Run(node, absl::StrCat("INCRBY ", key, " ", delta));
    if (type == 'h') Run(node, absl::StrCat("HINCRBY ", key, " m ", delta));
    if (type == 'z') Run(node, absl::StrCat("ZINCRBY ", key, " ", delta, " m"));
    scene_.Run(milliseconds(500));
  };
  for (size_t key = 0; key < 2 * cases.size(); ++key) {
    const char type = cases[key / 2].type;
    if (type != 's') Run(owners_[0], absl::StrCat(type == 'h' ? "HSET " : "ZADD ", key, Members()));
    add(owners_[0], key, 5);
  }
  Split();
  for (size_t key = 0; key < 2 * cases.size(); ++key) {
    add(going_on_, key, 20);
    Run(ending_, absl::StrCat(cases[key / 2].reset, " ", key, cases[key / 2].arguments));
    scene_.Run(milliseconds(500));
    if (key % 2 == 1) add(going_on_, key, 100);
  }
  Heal();
  for (size_t key = 0; key < 2 * cases.size(); ++key) {
    const Case& one = cases[key / 2];
    std::string read = absl::StrCat("GET ", key);
    if (one.type != 's') read = absl::StrCat(one.type == 'h' ? "HGET " : "ZSCORE ", key, " m");
    EXPECT_EQ(Run(ending_, read), key % 2 == 1 ? one.if_continued : one.if_ended) << one.reset << ", " << read;
  }
}

TEST_P(MergeScenario, AFieldThatOneSideHasRenewedOutlastsItsExpiryOnTheOther) {
  Run(owners_[0], "HSET h renewed v persisted v rewritten v counted 5 left v" + Members());
  Do(owners_[0], absl::StrSplit("HEXPIRE h 8 FIELDS 5 renewed persisted rewritten counted left", ' '));
  Split();
  for (const char* line :
       {"HEXPIRE h 3600 FIELDS 1 renewed", "HPERSIST h FIELDS 2 persisted counted", "HSET h rewritten w"}) {
    Run(going_on_, line);
  }
  Run(ending_, "HINCRBY h counted 1");
  scene_.Run(seconds(8));
  EXPECT_EQ(Run(ending_, "HLEN h"), absl::StrCat(members_));
  Heal();
  EXPECT_EQ(Run(ending_, "HLEN h"), absl::StrCat(members_ + 4));
  EXPECT_EQ(Do(ending_, absl::StrSplit("HTTL h FIELDS 4 persisted rewritten counted left", ' ')),
            "*4\r\n:-1\r\n:-1\r\n:-1\r\n:-2\r\n");
}

TEST_P(MergeScenario, T53AckedSparesAnEntryThatTheOtherSideHasAddedBehindTheCursor) {
  Run(owners_[0], "XGROUP CREATE x g 0 MKSTREAM");
  Split();
  Run(going_on_, "XADD x 1-1 unread v");
  Run(ending_, "XADD x 2-1 done v");
  Run(ending_, "XREADGROUP GROUP g c STREAMS x >");
  Run(ending_, "XACKDEL x g ACKED IDS 1 2-1");
  Heal();
  EXPECT_EQ(Run(ending_, "XTRIM x MAXLEN 0 ACKED"), "0");
  EXPECT_EQ(Run(ending_, "XLEN x"), "1");
  Run(ending_, "XREADGROUP GROUP g c NOACK STREAMS x >");
  EXPECT_EQ(Run(ending_, "XTRIM x MAXLEN 0 ACKED"), "1");
}

TEST_P(MergeScenario, ThePiecesOfAStringMergeEachByItself) {
  const std::string far = absl::StrCat(members_ * 100'000);
  Run(owners_[0], "SETBIT b 7 1");
  Run(owners_[0], "SETBIT replaced " + far + " 1");
  Split();
  Run(ending_, "SETBIT b 6 1");
  Run(ending_, "SETBIT replaced 99999 1");
  scene_.Run(seconds(1));
  Run(going_on_, "SETBIT b " + far + " 1");
  Run(going_on_, "SET replaced short");
  Heal();
  EXPECT_EQ(Run(ending_, "BITCOUNT b"), "3");
  EXPECT_EQ(Run(ending_, "GET replaced"), "short");
}

TEST_P(MergeScenario, T12AFlushNeedsNoSweepToResetItsCounters) {
  Run(owners_[0], "ZADD z" + Members());
  Run(owners_[0], "ZINCRBY z 5 m");
  Split();
  scene_.Run(seconds(10));
  ASSERT_EQ(Run(ending_, "ZSCORE z m"), "5");
  Run(ending_, "FLUSHDB");
  scene_.node(ending_).Kill();
  scene_.Run(seconds(1));
  EXPECT_EQ(Run(going_on_, "ZINCRBY z 100 m"), "105");
  scene_.Start(ending_);
  Heal();
  EXPECT_EQ(Run(ending_, "ZSCORE z m"), "100");
  EXPECT_EQ(Run(ending_, "ZCARD z"), "1");
}

}  // namespace merges_test
}  // namespace henge::sim
