// Lists and streams: the stored formats, waiting, and merges. tests/integration/redis compares the replies with Redis.
#include <map>
#include <string>

#include "absl/strings/escaping.h"
#include "redis/command_spec.h"
#include "redis/lists/list_position.h"
#include "redis/ranked_members.h"
#include "redis/streams/consumer_group.h"
#include "tests/unit/redis/memory_keyspace.h"

namespace henge::queues_test {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

using StoredMembers = std::map<std::string, std::string>;

class Queues : public CommandFixture {
 protected:
  void Do(const std::string& lines) {
    for (const auto line : absl::StrSplit(lines, "; ")) ASSERT_NE(Line(std::string(line))[0], '-') << line;
  }

  StoredMembers Stored() {
    StoredMembers members;
    keys_.Members("k").Walk(0, /*backwards=*/false, [&](const Element& member) {
      return members.emplace(member.name(), member.value()).second;
    });
    return members;
  }
  std::vector<std::string> StoredInHex() {
    std::vector<std::string> members;
    for (const auto& [name, value] : Stored())
      members.push_back(absl::BytesToHexString(name) + " " + absl::BytesToHexString(value));
    return members;
  }
  void Store(KeyType type, const StoredMembers& members) {
    Do("DEL k");
    for (const auto& [name, value] : members) keys_.SetMember("k", type, name, value, Keyspace::Winner::kNewest);
  }

  // Runs a command that may block. Returns its reply, or "waits" if it blocks.
  std::string Wait(const std::string& line, bool has_waited = false) {
    std::string reply;
    blocked_.reset();
    runner_.Run(absl::StrSplit(line, ' '), keys_, protocol_, &reply, &blocked_, has_waited);
    return blocked_ ? "waits" : reply;
  }

  std::optional<BlockedCommand> blocked_;
};

TEST_F(Queues, ListCommands) {
  Expect({{"LPUSHX k a", ":0"},
          {"RPUSH k b c b", ":3"},
          {"LPUSH k a", ":4"},
          {"LINSERT k AFTER b x", ":5"},
          {"LPOS k b RANK -1 COUNT 0", "*2 :4 :1"},
          {"LREM k -9223372036854775808 b", ":2"},
          {"LSET k -1 z", "+OK"},
          {"LINDEX k -4", "$-1"},
          {"LRANGE k -9 9", "*3 $1 a $1 x $1 z"},
          {"LTRIM k 1 1", "+OK"},
          {"EXPIRE k 9", ":1"},
          {"RPOPLPUSH k k", "$1 x"},
          {"TTL k", ":9"},
          {"LMPOP 2 none k LEFT COUNT 5", "*2 $1 k *1 $1 x"},
          {"EXISTS k", ":0"}});
}

TEST_F(Queues, TheStoredFormatOfAList) {
  keys_.writer = 0xabc0;
  Do("RPUSH k b; LPUSH k a; RPUSH k d; LINSERT k BEFORE d c; LINSERT k AFTER c x");
  EXPECT_THAT(StoredInHex(),
              ElementsAre("7ffffff0bdbffffe000000000000abc1 61", "8000000f42400000000000000000abc1 62",
                          "8000000f42400001000000000000abc1 63", "8000000f42400001000010000000abc1000000000000abc1 78",
                          "8000000f42400002000000000000abc1 64"));
}

TEST(ListPosition, PushesOfTwoWritersDifferAndInterleaveByTime) {
  const auto push = [](ListEnd end, uint64_t stamp, uint64_t writer) {
    return PositionBeyond("", end, {stamp, writer});
  };
  EXPECT_NE(push(ListEnd::kRight, 5, 2), push(ListEnd::kRight, 5, 4));
  EXPECT_LT(push(ListEnd::kRight, 5, 4), push(ListEnd::kRight, 6, 2));
  EXPECT_GT(push(ListEnd::kLeft, 5, 2), push(ListEnd::kLeft, 6, 4));
}

TEST(ListPosition, APushGoesBeyondTheEndWhateverTheClockSays) {
  for (const char byte : {'\0', '\x10', '\xf0', '\xff'}) {
    const std::string end = std::string(15, byte) + '\1';
    EXPECT_GT(PositionBeyond(end, ListEnd::kRight, {1, 0}), end);
    EXPECT_LT(PositionBeyond(end, ListEnd::kLeft, {1, 0}), end);
  }
}

TEST(ListPosition, StaysShortAtOneSpot) {
  struct Pattern {
    int ups_of_two;
    int insertions;
    size_t bytes_max;
  };
  for (const uint64_t writer : {uint64_t{0}, uint64_t{1} << 63, UINT64_MAX}) {
    for (const Pattern pattern : {Pattern{0, 20'000, 48}, Pattern{2, 20'000, 48}, Pattern{1, 1000, 400}}) {
      std::string lower = PositionBeyond("", ListEnd::kRight, {7, writer});
      std::string upper = PositionBeyond("", ListEnd::kRight, {8, writer});
      for (int i = 0; i < pattern.insertions; ++i) {
        const std::string between = PositionBetween(lower, upper, writer);
        ASSERT_TRUE(lower < between && between < upper) << i;
        ASSERT_LE(between.size(), pattern.bytes_max) << i;
        (i % 2 < pattern.ups_of_two ? lower : upper) = between;
      }
    }
  }
}

TEST_F(Queues, ATrimOfMostOfALongListWritesOnlyTheRest) {
  CommandWords push(kSinglyErasedMembersMax + 5, "k");
  push.front() = "RPUSH";
  push.back() = "z";
  Words(push);
  EXPECT_EQ(Line("MEMORY USAGE k"), absl::StrCat(":", 1 + 17 * (push.size() - 2)));
  Do("EXPIRE k 9");
  keys_.writes = 0;
  Expect({{"LTRIM k -2 -1", "+OK"}, {"LRANGE k 0 -1", "*2 $1 k $1 z"}, {"TTL k", ":9"}});
  EXPECT_EQ(keys_.writes, 4U);
}

TEST_F(Queues, AKeyMovesWithAllItsMembers) {
  for (const char* fill : {"RPUSH k b a", "XADD k 1 f v; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >"}) {
    Do(absl::StrCat("FLUSHALL; SELECT 0; ", fill, "; EXPIRE k 9"));
    const StoredMembers before = Stored();
    Do("SET a v; RENAME k a; COPY a k; MOVE k 1; SELECT 1");
    EXPECT_EQ(Stored(), before);
    Expect({{"TTL k", ":9"}});
  }
}

TEST_F(Queues, APopWaitsOnPastAKeyOfAnotherType) {
  ASSERT_EQ(Wait("BRPOP a b 1.5"), "waits");
  EXPECT_THAT(blocked_->keys, ElementsAre("a", "b"));
  EXPECT_EQ(blocked_->timeout_ms, 1500);
  Do("SET a v");
  for (const char* line : {"BRPOP a b 0", "BLMPOP 0 1 a LEFT", "BLMOVE a b LEFT LEFT 0", "XREAD BLOCK 0 STREAMS a 0"}) {
    EXPECT_THAT(Wait(line), StartsWith("-WRONGTYPE"));
    EXPECT_EQ(Wait(line, /*has_waited=*/true), "waits");
  }
  Do("RPUSH b job");
  EXPECT_THAT(Wait("BRPOP a b 0", /*has_waited=*/true), HasSubstr("job"));
}

TEST_F(Queues, AReadWaitsFromThePresentEndOrUntilItsGroupIsGone) {
  Do("XADD k 5-1 f v; XGROUP CREATE k g $");
  ASSERT_EQ(Wait("XREAD BLOCK 7 STREAMS k $ $ $"), "waits");
  EXPECT_THAT(blocked_->again, ElementsAre("XREAD", "BLOCK", "7", "STREAMS", "k", "$", "5-1", "0-0"));
  const std::string read = "XREADGROUP GROUP g c BLOCK 0 STREAMS k >";
  EXPECT_EQ(Wait(read), "waits");
  Do("XGROUP DESTROY k g");
  EXPECT_THAT(Wait(read, /*has_waited=*/true), StartsWith("-NOGROUP"));
  Do("SET k v");
  EXPECT_THAT(Wait(read, /*has_waited=*/true), StartsWith("-WRONGTYPE"));
}

TEST_F(Queues, TheKeysOfAReadFollowItsOptions) {
  const CommandWords words = absl::StrSplit("XREADGROUP NOACK GROUP streams streams COUNT 1 STREAMS a b > >", ' ');
  std::vector<std::string_view> keys;
  AppendKeys(*FindKeyCommand(words[0]), words, &keys);
  EXPECT_THAT(keys, ElementsAre("a", "b"));
}

TEST_F(Queues, TheStoredFormatOfAStream) {
  Do("XADD k 1-2 a b; XADD k 256-0 f v; XDEL k 1-2");
  EXPECT_EQ(keys_.merge, "greatest");
  Do("XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >; XGROUP CREATE k h 0");
  EXPECT_EQ(keys_.merge, "greatest");
  EXPECT_THAT(StoredInHex(),
              ElementsAre("00 02010000010201010102", "0167 020100000102", "0168 0000", "02016763 030f4240",
                          "0302010000 01660176", "04016702010000 030f424001010163", "050167016302010000 "));
}

TEST_F(Queues, ANodeThatServesAloneMakesIdsOfItsOwn) {
  Expect({{"XADD k * f v", "$9 1000000-0"}});
  keys_.alone = MemberId(2);
  Expect({{"XADD k * f v", "$18 1000000-8589934592"}, {"XADD k 1000000-* f v", "$18 1000000-8589934593"}});
  keys_.alone = MemberId(1);
  Expect({{"XADD k * f v", "$18 1000001-4294967296"}});
}

TEST_F(Queues, IdleTimesDecideAClaim) {
  Do("XADD k 1 f v; XADD k 2 f v; XGROUP CREATE k g 0; XREADGROUP GROUP g a COUNT 1 STREAMS k >");
  keys_.time_ms += 50;
  Do("XREADGROUP GROUP g a STREAMS k >");
  keys_.time_ms += 10;
  Expect({{"XPENDING k g IDLE 11 - + 9", "*1 *4 $3 1-0 $1 a :60 :1"},
          {"XCLAIM k g b 61 1", "*0"},
          {"XAUTOCLAIM k g b 60 - JUSTID", "*3 $3 0-0 *1 $3 1-0 *0"}});
  keys_.time_ms -= 5;
  Expect({{"XPENDING k g - + 9 b", "*1 *4 $3 1-0 $1 b :0 :1"}});
}

TEST_F(Queues, PollsThatGetNothingSeldomWrite) {
  Do("XGROUP CREATE k g $ MKSTREAM; XGROUP CREATECONSUMER k g c");
  keys_.writes = 0;
  for (int i = 0; i < 10; ++i) {
    keys_.time_ms += kIdleConsumerWriteMs / 10;
    Do("XREADGROUP GROUP g c STREAMS k k > 0; XAUTOCLAIM k g c 0 0");
  }
  EXPECT_EQ(keys_.writes, 1U);
}

TEST_F(Queues, AConsumerThatPollsIsSeenButInactive) {
  Do("XGROUP CREATE k g $ MKSTREAM; XREADGROUP GROUP g c STREAMS k >");
  Expect({{"XINFO CONSUMERS k g", "*1 *8 $4 name $1 c $7 pending :0 $4 idle :0 $8 inactive :-1"}});
  Do("XADD k 1 f v; XREADGROUP GROUP g c STREAMS k >");
  keys_.time_ms += 900;
  Do("XREADGROUP GROUP g c STREAMS k >");
  keys_.time_ms += 7;
  Expect({{"XINFO CONSUMERS k g", "*1 *8 $4 name $1 c $7 pending :1 $4 idle :7 $8 inactive :907"}});
}

TEST_F(Queues, AnEntryThatBothSidesDeliveredHasOneConsumer) {
  Do("XADD k 1 f v; XGROUP CREATE k g 0");
  const StoredMembers before = Stored();
  Do("XREADGROUP GROUP g a STREAMS k >");
  StoredMembers older = Stored();
  Store(KeyType::kStream, before);
  Do("XREADGROUP GROUP g b STREAMS k >");
  StoredMembers merged = Stored();
  merged.merge(older);
  Store(KeyType::kStream, merged);
  Expect(
      {{"XPENDING k g", "*4 :1 $3 1-0 $3 1-0 *1 *2 $1 b $1 1"}, {"XPENDING k g - + 9 a", "*0"}, {"XACK k g 1", ":1"}});
  EXPECT_EQ(Stored().size(), before.size() + 2);  // The two additional members are the consumers.
}

TEST_F(Queues, AnySubsetOfAStreamsMembersKeepsItsEntries) {
  Do("XADD k 9000000-1 f v; XADD k 9000000-2 f v; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >");
  const StoredMembers all = Stored();
  for (size_t subset = 1; subset < size_t{1} << all.size(); ++subset) {
    SCOPED_TRACE(subset);
    StoredMembers some = all;
    std::erase_if(some, [bits = subset * 2](const auto&) mutable { return (bits /= 2) % 2 == 0; });
    Store(KeyType::kStream, some);
    Line("XGROUP CREATE k g 0");
    Do("XINFO STREAM k FULL; XINFO CONSUMERS k g; XPENDING k g; XLEN k");
    const int64_t length = reply_.integer;
    Do("XREADGROUP GROUP g c STREAMS k 0; XAUTOCLAIM k g d 0 0; XADD k * f new");
    EXPECT_EQ(Line("XPENDING k g - + 9 d"), Line("XPENDING k g - + 9"));
    EXPECT_THAT(Line("XRANGE k - +"), ::testing::AllOf(StartsWith(absl::StrCat("*", length + 1)), EndsWith("new")));
    Do("XGROUP DESTROY k g; XTRIM k MAXLEN 0");
    ASSERT_EQ(Stored().size(), 1U);
    ASSERT_FALSE(HasFailure());
  }
}

// The fixture checks that each command has one whole reply.
TEST_F(Queues, MembersThatAreCutShortCrashNoCommand) {
  Do("XADD k 1 f v; XADD k 2 f v; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >");
  const StoredMembers whole = Stored();
  for (int round = 0; round < 200; ++round) {
    StoredMembers cut;
    for (const auto& [name, value] : whole)
      cut[name.substr(0, keys_.Random() % 12)] = value.substr(0, keys_.Random() % 9);
    Store(KeyType::kStream, cut);
    for (const char* line : {"XINFO STREAM k FULL", "XPENDING k g", "XREADGROUP GROUP g c STREAMS k k 0 >",
                             "XAUTOCLAIM k g d 0 0", "XADD k MINID 2 * f v", "XGROUP DELCONSUMER k g c"})
      Line(line);
    EXPECT_EQ(Line("TYPE k"), "+stream");
  }
}

}  // namespace henge::queues_test
