// Tests of Redis commands, including effects that a client can't see. tests/integration/redis compares far more replies
// with Redis.
#include <set>

#include "core/base/hash.h"
#include "core/model/messages/key_events.h"
#include "redis/command_spec.h"
#include "redis/model/types/short_cursor.h"
#include "tests/unit/redis/memory_keyspace.h"

namespace henge::commands_test {

using ::testing::ElementsAre;
using ::testing::StartsWith;

class RedisCommands : public CommandFixture {};

TEST_F(RedisCommands, Strings) {
  Expect({{"SET k v XX", "$-1"},
          {"sEt k v NX", "+OK"},
          {"SET k w NX GET", "$1 v"},
          {"SET k w NX XX", "-ERR syntax error"},
          {"APPEND k alue", ":5"},
          {"SETRANGE k 3 ley", ":6"},
          {"GETRANGE k -4 99", "$4 lley"},
          {"MSETNX a 1 k 2", ":0"},
          {"MGET a k", "*2 $-1 $6 valley"},
          {"SET a volley", "+OK"},
          {"LCS a k", "$5 vlley"},
          {"LCS a k IDX MINMATCHLEN 2", "*4 $7 matches *1 *2 *2 :2 :5 *2 :2 :5 $3 len :5"},
          {"INCRBY n 9223372036854775807", ":9223372036854775807"},
          {"INCR n", "-ERR increment or decrement would overflow"},
          {"INCRBYFLOAT f 1.5e3", "$4 1500"},
          {"GETDEL f", "$4 1500"},
          {"EXISTS f k k", ":2"}});
}

TEST_F(RedisCommands, Bitmaps) {
  Expect({{"SETBIT b 201 1", ":0"},
          {"BITPOS b 1", ":201"},
          {"BITOP NOT c b", ":26"},
          {"BITCOUNT c 3 -1 BIT", ":204"},
          {"BITFIELD f SET i8 #1 127 INCRBY i8 8 1 OVERFLOW SAT INCRBY i8 8 -9 OVERFLOW FAIL INCRBY u8 8 200",
           "*4 :0 :-128 :-128 $-1"}});
}

TEST_F(RedisCommands, HashesInBothProtocols) {
  Expect({{"HSET h b 1 a 2 b 3", ":2"},
          {"HGETALL h", "*4 $1 b $1 3 $1 a $1 2"},
          {"GET h", "-WRONGTYPE Operation against a key holding the wrong kind of value"},
          {"HDEL h b c", ":1"}});
  protocol_ = RespVersion::kThree;
  Expect({{"HGETALL h", "%1 $1 a $1 2"}, {"HRANDFIELD h -1 WITHVALUES", "*1 *2 $1 a $1 2"}, {"HGET h b", "_"}});
}

TEST_F(RedisCommands, ExpiryFollowsTheKey) {
  Expect({{"SET k 1 PX 1500", "+OK"},
          {"INCR k", ":2"},
          {"SET k 5 KEEPTTL", "+OK"},
          {"RENAME k r", "+OK"},
          {"COPY r c", ":1"},
          {"PTTL c", ":1500"},
          {"TTL c", ":2"},
          {"EXPIRE c 1 GT", ":0"},
          {"SET c 1", "+OK"},
          {"SET gone 1 PXAT 5", "+OK"}});
  keys_.time_ms += 1500;
  Expect({{"KEYS *", "*1 $1 c"}});
}

TEST_F(RedisCommands, EachWriteSaysHowItMerges) {
  for (const auto& [line, merge] : {std::pair("DECRBY n 2", "sum"),
                                    {"INCRBYFLOAT n 1", "newest"},
                                    {"HINCRBY h f 1", "sum"},
                                    {"SETBIT b 3 1", "or"},
                                    {"SETBIT b 3 0", "newest"},
                                    {"BITFIELD b SET u8 0 3", "or"},
                                    {"BITFIELD b INCRBY u8 0 1", "newest"},
                                    {"SETBIT b 0 0", ""}}) {
    keys_.merge = "";
    Line(line);
    EXPECT_EQ(keys_.merge, merge) << line;
  }
}

TEST_F(RedisCommands, EachDatabasePublishesTheEventsThatItWants) {
  keys_.databases[0].key_events = *ParseKeyEvents("Egx");
  keys_.databases[1].key_events = *ParseKeyEvents("KA");
  Expect({{"SETEX k 9 v", "+OK"}, {"MOVE k 1", ":1"}});
  NotifyExpired("old", keys_);
  EXPECT_THAT(keys_.messages, ElementsAre("__keyevent@0__:expire k", "__keyevent@0__:move_from k",
                                          "__keyspace@1__:k move_to", "__keyevent@0__:expired old"));
}

TEST_F(RedisCommands, RolesHoldInEachDatabase) {
  keys_.databases[1].role = Role::kRead;
  keys_.databases[2].role = Role::kNone;
  Line("SET k v");
  for (const std::string& reply :
       {Line("MOVE k 1"), Line("COPY k k DB 1"), Line("FLUSHALL"), Exec({{"PING"}}, {{2, "k", 0}}),
        Eval("redis.call('select', 2) return redis.call('get', 'k')")}) {
    EXPECT_THAT(reply, StartsWith("-NOPERM"));
  }
  EXPECT_THAT(Exec({{"SELECT", "1"}, {"GET", "k"}, {"DEL", "k"}}), StartsWith("*3 +OK $-1 -NOPERM"));
  Expect({{"GET k", "$1 v"}});
}

TEST_F(RedisCommands, NothingRunsAfterASelectOutOfReach) {
  keys_.unreachable = 3;
  EXPECT_THAT(Exec({{"SELECT", "3"}, {"SET", "k", "v"}}), StartsWith("ABORT ERR database 3"));
  EXPECT_THAT(Eval("pcall(redis.call, 'select', 3) redis.call('set', 'k', 'v')"), StartsWith("ABORT ERR database 3"));
  EXPECT_THAT(Exec({{"SET", "k", "v"}}, {{99, "k", 0}}), StartsWith("ABORT ERR database 99"));
  Expect({{"DBSIZE", ":0"}});
}

TEST_F(RedisCommands, Transactions) {
  Line("WATCH k");
  const KeyVersion watched{0, "k", reply_.integer};
  EXPECT_THAT(Exec({{"INCR", "k"}, {"GET"}}), StartsWith("-EXECABORT"));
  EXPECT_EQ(Exec({{"INCR", "k"}, {"RENAME", "a", "b"}, {"INCR", "k"}}, {watched}), "*3 :1 -ERR no such key :2");
  EXPECT_EQ(Exec({{"INCR", "k"}}, {watched}), "*-1");
}

TEST_F(RedisCommands, SizesWorkAndRepliesAreBounded) {
  Expect({{"SETBIT big 8388607 1", ":0"}});
  for (const char* line :
       {"APPEND big x", "SETBIT k 8388608 1", "SETRANGE k 9223372036854775807 x", "BITFIELD k SET u8 #1048576 1"}) {
    EXPECT_THAT(Line(line), StartsWith("-ERR string exceeds maximum")) << line;
  }
  EXPECT_THAT(Words({"MSET", "k", "v", "l", std::string((1 << 20) + 1, 'x')}), StartsWith("-ERR string exceeds"));
  Expect({{"DBSIZE", ":1"}});
  EXPECT_THAT(Line("LCS big big"), StartsWith("ABORT ERR the command, transaction or script ran for too long"));
  Words({"HSET", "h", std::string(100'000, 'a'), "v"});
  EXPECT_THAT(Line("HRANDFIELD h -100000"), StartsWith("ABORT ERR the reply would exceed"));
  EXPECT_THAT(Exec(std::vector<CommandWords>(17, {"GET", "big"})), StartsWith("ABORT ERR the reply would exceed"));
  EXPECT_THAT(Line("HSCAN h 0 MATCH *[" + std::string(1000, 'b') + "]"), StartsWith("ABORT ERR the pattern"));
}

TEST_F(RedisCommands, HScanShowsEachFieldOnceWhileOthersGo) {
  for (int i = 0; i < 300; ++i) Words({"HSET", "h", std::to_string(i), "v"});
  std::set<std::string> seen;
  int pages = 0;
  for (std::string cursor = "0"; pages == 0 || cursor != "0"; ++pages) {
    Line("HSCAN h " + cursor);
    cursor = reply_.elements.at(0).text;
    const std::vector<RespValue> page = reply_.elements.at(1).elements;
    for (size_t i = 0; i < page.size(); i += 2) {
      EXPECT_TRUE(seen.insert(page[i].text).second);
      if (i > 0) Line("HDEL h " + page[i].text);
    }
  }
  EXPECT_EQ(seen.size(), 300);
  EXPECT_GT(pages, 10);
}

// Lua prints 14 digits of a number.
TEST_F(RedisCommands, AScanSeesAllNamesThroughCursorsOf14Digits) {
  constexpr size_t kNames = 600;
  for (size_t i = 0; i < kNames; ++i) {
    const std::string name = std::to_string(i);
    Words({"HSET", "h", name, "v"});
    Words({"SADD", "s", name});
    Words({"ZADD", "z", "1", name});
    Words({"SET", "k" + name, "v"});
  }
  for (const auto& [command, options] : {std::pair("HSCAN h ", " NOVALUES"), std::pair("SSCAN s ", ""),
                                         std::pair("ZSCAN z ", " NOSCORES"), std::pair("SCAN ", " MATCH k*")}) {
    std::multiset<std::string> seen;
    std::string cursor = "0";
    do {
      Line(command + cursor + options);
      cursor = reply_.elements.at(0).text;
      ASSERT_LE(cursor.size(), 14) << command;
      for (const RespValue& name : reply_.elements.at(1).elements) seen.insert(name.text);
    } while (cursor != "0");
    EXPECT_EQ(seen.size(), kNames) << command;
    EXPECT_EQ(std::set(seen.begin(), seen.end()).size(), kNames) << command;
  }
}

// The cursor of release 0.6 is the position of the next member.
TEST_F(RedisCommands, AScanThatPassesBetweenTheReleasesSkipsNoMember) {
  std::set<uint64_t> positions;
  for (int i = 0; i < 300; ++i) {
    Words({"SADD", "s", std::to_string(i)});
    positions.insert(Hash64(std::to_string(i)) >> (64 - kScanPositionBits));
  }
  size_t left = positions.size();
  for (const uint64_t position : positions) {
    Line("SSCAN s " + std::to_string(position) + " COUNT 1000");
    EXPECT_EQ(reply_.elements.at(1).elements.size(), left--);
  }
  for (const uint64_t last : {uint64_t{0}, kShortCursorBase, *positions.begin(), *positions.rbegin()}) {
    const uint64_t end = PageEndAfter(last);
    EXPECT_EQ(PositionOfCursor(CursorOfPageEnd(end)), end);
    EXPECT_LE(CursorOfPageEnd(end), end) << "as a position, the cursor must not lie ahead";
  }
  EXPECT_EQ(CursorOfPageEnd(PageEndAfter((uint64_t{1} << kScanPositionBits) - 1)), 0);
}

// The SDK has no command table. It recognizes blocking commands by WaitTimeOf, so the two must agree.
TEST(CommandTable, TheRowsThatBlockAreThoseThatTheSdkKnows) {
  for (const CommandGroup& group : KeyCommandGroups()) {
    for (const CommandSpec* spec : group.commands) {
      const CommandWords words = {std::string(spec->name), "block", "1", "streams"};
      EXPECT_EQ(spec->Has(CommandSpec::kBlocks), WaitTimeOf(words).has_value()) << spec->name;
      EXPECT_EQ(spec->Has(CommandSpec::kBlocks), spec->flags.find("blocking") != std::string_view::npos) << spec->name;
      EXPECT_TRUE(!spec->Has(CommandSpec::kSharesRead) || spec->role == Role::kRead) << spec->name;
    }
  }
}

// The fixture checks that each command has exactly one reply, and that a command that needs only the read role writes
// nothing.
TEST_F(RedisCommands, AnyWordsGetOneReply) {
  const CommandWords pool = absl::StrSplit(
      "s h s h  0 1 -1 2 64 #1 i64 u63 9223372036854775807 -9223372036854775808 get set incrby ex nx not bit db match "
      "count",
      ' ');
  for (const CommandGroup& group : KeyCommandGroups()) {
    for (const CommandSpec* spec : group.commands) {
      ASSERT_EQ(FindKeyCommand(spec->name), spec);
      for (int round = 0; round < 200; ++round) {
        keys_.Select(0);
        keys_.databases[0].role = Role::kWrite;
        keys_.values[0] = {{"s", {KeyType::kString, "12"}}};
        keys_.SetMember("h", KeyType::kHash, "s", "1", Keyspace::Winner::kNewest);
        keys_.databases[0].role = spec->role;
        CommandWords words{std::string(spec->name)};
        while (std::ssize(words) < std::abs(spec->arity) - 1 + round % 6)
          words.push_back(pool[keys_.Random() % pool.size()]);
        std::vector<std::string_view> named;
        if (!CheckWords(spec, words)) AppendKeys(*spec, words, &named);
        EXPECT_LT(named.size(), words.size());
        Words(words);
        ASSERT_FALSE(HasFailure()) << ::testing::PrintToString(words);
      }
    }
  }
}

}  // namespace henge::commands_test
