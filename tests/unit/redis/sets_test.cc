// Tests of sets, sorted sets, geo, SORT and HyperLogLog, mainly for properties that a comparison with Redis can't show.
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "redis/geo/geo_index.h"
#include "redis/lua/work_budget.h"
#include "redis/model/types/hyperloglog.h"
#include "tests/unit/redis/memory_keyspace.h"

namespace henge::sets_test {

class SetCommands : public CommandFixture {
 protected:
  // Gives `key` the members m0, m1 and so on. Member i has the value i.
  void Fill(const char* key, KeyType type, int members) {
    for (int i = 0; i < members; ++i) {
      keys_.SetMember(key, type, absl::StrCat("m", i), absl::StrCat(i), Keyspace::Winner::kNewest);
    }
  }
  double Uniform(double greatest) { return (static_cast<double>(keys_.Random() % 2'000'001) / 1e6 - 1) * greatest; }
};

TEST_F(SetCommands, ListsSmallSetsOfIntegersAscending) {
  Expect({{"SADD s 10 -1 2 2", ":3"},
          {"SMEMBERS s", "*3 $2 -1 $1 2 $2 10"},
          {"SUNION s none", "*3 $2 -1 $1 2 $2 10"},
          {"SSCAN s 0 COUNT 1", "*2 $1 0 *3 $2 -1 $1 2 $2 10"}});
}

TEST_F(SetCommands, FindsRangesByRankScoreAndName) {
  Expect({{"ZADD z -inf a 1 b 1 c 2.5 d", ":4"},
          {"ZREVRANGE z 0 1 WITHSCORES", "*4 $1 d $3 2.5 $1 c $1 1"},
          {"ZRANGE z 0 -5", "*0"},
          {"ZRANGE z (2.5 -inf BYSCORE REV LIMIT 1 -1", "*2 $1 b $1 a"},
          {"ZCOUNT z (-inf 1", ":2"},
          {"ZRANGEBYLEX z (a [c", "*2 $1 b $1 c"},
          {"ZREVRANK z a", ":3"},
          {"ZREMRANGEBYLEX z - +", ":4"},
          {"EXISTS z", ":0"}});
}

TEST_F(SetCommands, StoresIntoOneOfItsInputs) {
  Expect({{"ZADD z 1 a 2 b", ":2"},
          {"SADD s b c", ":2"},
          {"EXPIRE z 100", ":1"},
          {"ZUNIONSTORE z 2 z s WEIGHTS 2 5", ":3"},
          {"ZMSCORE z a b c", "*3 $1 2 $1 9 $1 5"},
          {"TTL z", ":-1"},
          {"MSET wa 2 wb 1", "+OK"},
          {"SORT z BY w* GET w* DESC STORE wa", ":3"},
          {"LRANGE wa 0 -1", "*3 $1 2 $1 1 $0 "},
          {"SDIFFSTORE s s s", ":0"},
          {"EXISTS s", ":0"}});
}

TEST_F(SetCommands, WritesNothingWhenNothingChanges) {
  Expect({{"SADD s a", ":1"}, {"ZADD z 1 a inf b", ":2"}, {"PFADD p a", ":1"}});
  const uint64_t writes = keys_.writes;
  for (const char* line :
       {"SADD s a", "SREM s b", "SMOVE s s a", "SMOVE s z a", "SPOP s 0", "ZADD z 1.0 a", "ZADD z GT 0 a",
        "ZINCRBY z 0 a", "ZINCRBY z -inf b", "ZADD z 2 a nan b", "ZADD none XX 1 a", "GEOADD z 1 1 a 1 90 b",
        "SINTERSTORE none s none", "SORT s STORE z", "PFADD p a", "PFCOUNT p", "PFMERGE p none"}) {
    Line(line);
    EXPECT_EQ(keys_.writes, writes) << line;
  }
}

TEST_F(SetCommands, OnlyExactIncrementsOfScoresAddUpInAMerge) {
  const auto stored = [this](const char* line) {
    Line(line);
    return keys_.merge + " " + std::string(keys_.Members("z").Find("a")->value());
  };
  EXPECT_EQ(stored("ZINCRBY z 1e15 a"), "sum 1000000000000000");
  EXPECT_EQ(stored("ZADD z -0 a"), "newest 0");
  EXPECT_EQ(stored("ZINCRBY z 0.1 a"), "newest 0.1");
  EXPECT_EQ(stored("ZINCRBY z 0.9 a"), "newest 1");
  EXPECT_EQ(stored("ZADD z INCR 9007199254740990 a"), "sum 9007199254740991");
  EXPECT_EQ(stored("ZINCRBY z 1 a"), "newest 9007199254740992");
  EXPECT_EQ(stored("ZINCRBY z -1 a"), "newest 9007199254740991");
  EXPECT_EQ(stored("ZADD z 5e-324 a"), "newest 5e-324");
  EXPECT_EQ(Line("ZCOUNT z (0 1"), ":1");
}

TEST_F(SetCommands, APopThatHasWaitedPassesAKeyOfAnotherType) {
  Line("SET a text");
  for (const bool has_waited : {false, true}) {
    std::string reply;
    std::optional<BlockedCommand> blocked;
    runner_.Run({"BZMPOP", "1.5", "2", "a", "b", "MIN"}, keys_, protocol_, &reply, &blocked, has_waited);
    EXPECT_THAT(reply, ::testing::StartsWith(has_waited ? "*-1" : "-WRONGTYPE"));
    ASSERT_EQ(blocked.has_value(), has_waited);
    if (!blocked) continue;
    EXPECT_THAT(blocked->keys, ::testing::ElementsAre("a", "b"));
    EXPECT_EQ(blocked->timeout_ms, 1500);
  }
}

TEST_F(SetCommands, SamplesEachPairEquallyOften) {
  Line("SADD s a b c d");
  std::map<std::string, int> times;
  for (int i = 0; i < 2400; ++i) ++times[Line("SRANDMEMBER s 2")];
  EXPECT_EQ(times.size(), 12);
  for (const auto& [pair, count] : times) EXPECT_NEAR(count, 200, 60) << pair;
  EXPECT_EQ(Line("SRANDMEMBER s -9223372036854775807"), "ABORT " + std::string(kTooMuchWork));
}

// A command that scanned the whole collection would fail here: a transaction's work budget is too small for 300 scans
// of 10,000 members.
TEST_F(SetCommands, TheWorkOfACommandDoesNotGrowWithItsCollection) {
  Fill("h", KeyType::kHash, 10'000);
  Fill("s", KeyType::kSet, 10'000);
  Fill("z", KeyType::kSortedSet, 10'000);
  Line("SADD few m1 x");
  const auto often = [this](const char* line) {
    return Exec(std::vector<CommandWords>(300, absl::StrSplit(line, ' ')));
  };
  for (const char* line :
       {"HSCAN h 0", "HRANDFIELD h -3", "SSCAN s 0", "SRANDMEMBER s 3", "SINTER s few", "SDIFF few s",
        "ZINTERCARD 2 z s LIMIT 1", "SPOP s", "ZCOUNT z 0 inf", "ZRANGE z 0 inf BYSCORE LIMIT 9990 2",
        "SORT z BY none LIMIT 9990 2", "GEORADIUS z 0 0 1 km", "ZPOPMAX z"}) {
    EXPECT_THAT(often(line), ::testing::StartsWith("*300 ")) << line;
  }
  EXPECT_EQ(often("SSCAN s 0 COUNT 10000 MATCH x"), "ABORT " + std::string(kTooMuchWork));
}

TEST_F(SetCommands, AGeoSearchFindsWhatATestOfEachMemberFinds) {
  Line("GEOADD g 180 0 east -180 0 west 0 85.05112878 north 180 -85.05112878 south");
  for (int i = 0; i < 600; ++i) Line(absl::StrCat("GEOADD g ", Uniform(180), " ", Uniform(85), " ", i));
  const MemberIndex& index = keys_.Members("g");
  size_t inside = 0;
  size_t visited = 0;
  for (int round = 0; round < 300; ++round) {
    GeoArea area{{Uniform(180), Uniform(85)}, round % 2 == 0, std::pow(10, 6.5 + Uniform(1.5))};
    area.height_m = area.box ? std::pow(10, 6.5 + Uniform(1.5)) : area.width_m;
    std::set<size_t> ranks;
    VisitRanksNear(index, area, [&](size_t begin, size_t end) {
      for (; begin < end; ++begin) EXPECT_TRUE(ranks.insert(begin).second);
      return true;
    });
    visited += ranks.size();
    for (size_t rank = 0; rank < index.size(); ++rank) {
      if (!area.MetersTo(GeoPoint::OfScore(index.At(rank).score()))) continue;
      ++inside;
      ASSERT_TRUE(ranks.contains(rank)) << index.At(rank).name() << " in round " << round;
    }
  }
  EXPECT_LT(visited, 2 * inside);
}

// The fixture checks that each command gets exactly one reply, and keeps the contract of the keyspace.
TEST_F(SetCommands, ExtremeArgumentsGetOneReply) {
  Expect({{"ZADD z -inf a -1 b 0.5 c 1e16 d 1e300 e inf f", ":6"}, {"SADD s 1 2 3", ":3"}});
  const auto before = keys_.values;
  const CommandWords extremes = {"9223372036854775807", "-9223372036854775808", "0", "-1", "inf", "1e308", "nan", ""};
  for (const char* form :
       {"ZRANGE z $x $y REV", "ZREMRANGEBYRANK z $x $y", "ZRANGESTORE z z inf -inf BYSCORE REV LIMIT $x $y",
        "ZCOUNT z ($x $y", "ZRANGEBYLEX z $x [$y", "ZSCAN z $x COUNT $y", "ZMPOP $x z MAX COUNT $y", "ZPOPMAX z $x",
        "ZRANDMEMBER z $x WITHSCORES", "ZINTER 2 z z WEIGHTS $x $y WITHSCORES", "ZUNIONSTORE z $x z",
        "SINTERCARD $x s LIMIT $y", "SPOP s $x", "SORT s LIMIT $x $y", "SORT z BY $x DESC LIMIT $x $y GET $y",
        "GEOADD z $x $y a", "GEOHASH z a b c d e f", "GEOSEARCH z FROMMEMBER f BYBOX $x $y mi WITHHASH",
        "GEORADIUSBYMEMBER z d $x km COUNT $y STOREDIST z"}) {
    for (const std::string& x : extremes) {
      for (const std::string& y : extremes) {
        const std::string line = absl::StrReplaceAll(form, {{"$x", x}, {"$y", y}});
        keys_.values = before;
        EXPECT_THAT(Line(line), ::testing::Not(::testing::HasSubstr("nan"))) << line;
      }
    }
  }
}

std::string Sketch(int first, int end) {
  HyperLogLog sketch;
  for (int i = first; i < end; ++i) sketch.Add(absl::StrCat(i));
  return sketch.Encode();
}

TEST_F(SetCommands, AHyperLogLogEstimatesWithinThreePercent) {
  for (const int elements : {0, 1, 1000, 100'000}) {
    Words({"SET", "p", Sketch(0, elements)});
    Line("PFCOUNT p");
    EXPECT_NEAR(reply_.integer, elements, 0.03 * elements);
  }
  Line("PFADD q a");
  EXPECT_EQ(keys_.merge, "maximum");
}

TEST(HyperLogLogJoin, GivesTheStringOfTheUnionInEitherOrder) {
  for (const int middle : {0, 10, 1500, 5000}) {
    for (const int end : {middle, middle + 1000, middle + 5000}) {
      EXPECT_EQ(JoinHyperLogLogs(Sketch(0, middle), Sketch(middle / 2, end)), Sketch(0, end));
      EXPECT_EQ(JoinHyperLogLogs(Sketch(middle / 2, end), Sketch(0, middle)), Sketch(0, end));
    }
  }
}

TEST(HyperLogLogJoin, KeepsTheNewerIfOneIsCutOrTooLong) {
  const std::string whole = Sketch(0, 20);
  const std::string other = Sketch(20, 30);
  for (size_t size = 0; size < 2 * whole.size(); ++size) {
    if (size == whole.size()) continue;
    const std::string broken = (whole + whole).substr(0, size);
    EXPECT_EQ(JoinHyperLogLogs(broken, other), broken);
    EXPECT_EQ(JoinHyperLogLogs(other, broken), other);
  }
}

}  // namespace henge::sets_test
