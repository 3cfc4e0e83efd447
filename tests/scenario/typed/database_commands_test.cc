// The commands about all keys of a database, and the sweep for expired keys.
#include <set>

#include "absl/strings/str_cat.h"
#include "coordinator/dispatch/database_commands.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace database_commands_test {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::StartsWith;
using Keys = std::multiset<std::string>;

class DatabaseScenario : public DispatcherScene {
 protected:
  Keys Fill(int database, uint64_t count, const std::string& prefix = "key", size_t value_bytes = 1) {
    Keys keys;
    CommandWords words = {"MSET"};
    for (uint64_t i = 0; i < count; ++i)
      words.insert(words.end(), {*keys.insert(absl::StrCat(prefix, i)), std::string(value_bytes, 'v')});
    EXPECT_EQ(Do(1, words, database), "+OK\r\n");
    return keys;
  }

  // Runs SCAN to its end, and asks a different node for each page.
  Keys Scan(int database, const CommandWords& options = {}, const std::string& cursor = "0") {
    CommandWords words = {"SCAN", cursor};
    words.insert(words.end(), options.begin(), options.end());
    Keys keys;
    pages_ = 0;
    do {
      const RespValue page = *ParseRespValue(Do(1 + pages_++ % scene_.size(), words, database));
      if (page.elements.size() != 2) return {page.text};
      words[1] = page.elements[0].text;
      for (const RespValue& key : page.elements[1].elements) keys.insert(key.text);
    } while (words[1] != "0");
    return keys;
  }

  int pages_ = 0;
};

TEST_F(DatabaseScenario, AScanOutsideOfAScriptSkipsNoKeyAfterTheCursorOfAScript) {
  const Keys keys = Fill(0, 300);
  const RespValue cursor = *ParseRespValue(Do(1, {"EVAL", "return tostring(redis.call('SCAN', 0)[1] + 0)", "0"}));
  ASSERT_NE(cursor.text, "0");
  EXPECT_EQ(Scan(0, {}, cursor.text), keys);
}

TEST_F(DatabaseScenario, EachKindOfBucketIsListedCountedAndFlushed) {
  Order({.name = "wide", .kind = "typed", .redis_db = 1, .tablets = "per-slot"});
  Order({.name = "locks", .kind = "linearizable", .redis_db = 2});
  Order({.name = "tablets", .kind = "typed", .redis_db = 3, .tablets = "4"});
  for (const int database : {0, 1, 2, 3}) {
    SCOPED_TRACE(database);
    const Keys keys = Fill(database, 30);
    Do(1, {"SET", "brief", "v", "PX", "1"}, database);
    scene_.Run(seconds(1));
    EXPECT_EQ(Scan(database, {"COUNT", "5"}), keys);
    EXPECT_GE(pages_, database == 0 ? 5 : 1) << "a spread bucket returns all keys of the page that it has read";
    EXPECT_THAT(Scan(database, {"MATCH", "key?7", "TYPE", "STRING"}), ElementsAre("key17", "key27"));
    EXPECT_EQ(Do(2, {"KEYS", "*y7"}, database), "*1\r\n$4\r\nkey7\r\n");
    EXPECT_EQ(Do(other_, {"DBSIZE"}, database), ":30\r\n");
    EXPECT_TRUE(keys.contains(ParseRespValue(Do(3, {"RANDOMKEY"}, database))->text));
    EXPECT_EQ(Do(3, {"SCAN", "18446744073709551615"}, database), "*2\r\n$1\r\n0\r\n*0\r\n");
  }
  EXPECT_EQ(Do(4, {"FLUSHDB", "NOW"}, 1), "-ERR syntax error\r\n");
  EXPECT_EQ(Do(4, {"FLUSHDB"}, 1), "+OK\r\n");
  EXPECT_THAT(Scan(1), IsEmpty());
  EXPECT_EQ(Do(5, {"DBSIZE"}, 2), ":30\r\n");
  EXPECT_EQ(Do(5, {"FLUSHALL", "ASYNC"}, 1), "+OK\r\n");
  for (const int database : {0, 1, 2, 3}) EXPECT_EQ(Do(1, {"RANDOMKEY"}, database), "$-1\r\n");
}

TEST_F(DatabaseScenario, AnyNodeGoesOnWithTheScanOfASpreadBucket) {
  Order({.name = "wide", .kind = "typed", .redis_db = 1, .tablets = "per-slot"});
  const Keys keys = Fill(1, 60, std::string(500, 'k'));
  EXPECT_EQ(Scan(1, {"COUNT", "5"}), keys);
  EXPECT_GE(pages_, 5);
}

TEST_F(DatabaseScenario, DatabasesOfOnePartitionStayApart) {
  const Keys before = Fill(0, 300, "before", 3000);
  Keys few = Fill(1, 40);
  const Keys after = Fill(2, 300, "after", 3000);
  ASSERT_EQ(Do(1, {"HSET", *few.insert(""), "f", "v"}, 1), ":1\r\n");
  EXPECT_EQ(Scan(1), few);
  EXPECT_THAT(Scan(1, {"TYPE", "hash"}), ElementsAre(""));
  EXPECT_EQ(Do(2, {"FLUSHDB"}, 1), "+OK\r\n");
  EXPECT_EQ(Scan(0), before);
  EXPECT_EQ(Scan(2, {"COUNT", "1000"}), after);
}

TEST_F(DatabaseScenario, ALargeDatabaseIsCountedByItsOwners) {
  Order({.name = "wide", .kind = "typed", .redis_db = 0, .tablets = "per-slot"});
  Fill(0, kExactSizeSpreadMax + 7, "{tag}");
  scene_.Run(seconds(1));
  EXPECT_EQ(Do(scene_.Others("tag")[0], {"DBSIZE"}), absl::StrCat(":", kExactSizeSpreadMax + 7, "\r\n"));
}

TEST_F(DatabaseScenario, T7OnlyASloppyDatabaseIsListedWithoutAMajority) {
  Order({.name = "redis-1", .mode = "strict", .kind = "typed", .redis_db = 1});
  for (const int database : {0, 1}) Fill(database, 1);
  scene_.Run(seconds(1));
  scene_.Isolate(owners_[0]);
  scene_.Isolate(owners_[1]);
  const CommandReply reply = Call(other_, {.commands = {{"KEYS", "*"}}});
  EXPECT_THAT(reply.replies, ElementsAre("*1\r\n$4\r\nkey0\r\n"));
  EXPECT_FALSE(reply.exclusive);
  // This read makes the last owner begin to serve without a majority. A write sent before that would have an unknown
  // outcome.
  ASSERT_EQ(Do(other_, {"GET", "key0"}), "$1\r\nv\r\n");
  EXPECT_THAT(Call(other_, {.commands = {{"FLUSHDB"}, {"DBSIZE"}}}).replies, ElementsAre("+OK\r\n", ":0\r\n"));
  EXPECT_THAT(Do(other_, {"KEYS", "*"}, 1), StartsWith("-ERR"));
}

TEST_F(DatabaseScenario, T18AKeyThatNoSequencerHoldsHasOneExpiredEvent) {
  const auto events = RecordKeyEvents("Exg");
  Fill(0, 3);
  ASSERT_EQ(Do(other_, {"SET", "session", "v", "EX", "2"}), "+OK\r\n");
  scene_.node(owners_[0]).Kill();
  scene_.Run(seconds(15));
  EXPECT_EQ(Do(other_, {"FLUSHDB"}), "+OK\r\n");
  EXPECT_THAT(*events, ElementsAre("__keyevent@0__:expire session", "__keyevent@0__:expired session"));
}

}  // namespace database_commands_test
}  // namespace henge::sim
