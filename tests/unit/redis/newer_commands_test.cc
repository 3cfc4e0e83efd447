// The commands and options that came after Redis 7.0, and DUMP and RESTORE.
#include "redis/model/rdb/rdb_format.h"
#include "redis/model/rdb/value_reader.h"
#include "tests/unit/redis/memory_keyspace.h"

namespace henge::newer_commands_test {

using ::testing::StartsWith;

class NewerCommands : public CommandFixture {
 protected:
  std::string Dump(const std::string& key) {
    Words({"DUMP", key});
    return reply_.text;
  }
};

// Returns `value` as a payload for RESTORE, with `version` and the right checksum appended.
std::string PayloadOf(std::string value, int version = kRdbVersionOfRedis7) {
  AppendLittleEndian(version, 2, &value);
  AppendLittleEndian(RdbChecksum(0, value), 8, &value);
  return value;
}

TEST_F(NewerCommands, ConditionsOnAValue) {
  Expect({{"SET k 1 IFEQ 1", "$-1"},
          {"SET k 1", "+OK"},
          {"SET k 2 IFEQ 0", "$-1"},
          {"SET k 2 IFEQ 0 GET", "$1 1"},
          {"SET k 2 IFEQ 1 EX 9", "+OK"},
          {"SET k 3 IFEQ 2 NX", "-ERR syntax error"},
          {"SET k 3 IFEQ", "-ERR syntax error"},
          {"GETEX k IFEQ 2", "-ERR syntax error"},
          {"DELIFEQ k 1", ":0"},
          {"DELIFEQ k 2", ":1"},
          {"SADD k m", ":1"},
          {"SET k 1 IFEQ m", "-WRONGTYPE Operation against a key holding the wrong kind of value"}});
}

TEST_F(NewerCommands, RanksWithScoresAndScansWithoutValues) {
  Expect({{"ZADD z 1.5 a 2 b", ":2"},
          {"ZRANK z a WITHSCORE", "*2 :0 $3 1.5"},
          {"ZREVRANK z a WITHSCORE", "*2 :1 $3 1.5"},
          {"ZRANK z c WITHSCORE", "*-1"},
          {"ZRANK z a WITHSCORES", "-ERR syntax error"},
          {"ZSCAN z 0 NOSCORES MATCH a", "*2 $1 0 *1 $1 a"},
          {"ZSCAN z 0 NOVALUES", "-ERR NOVALUES option can only be used in HSCAN"},
          {"HSET h f v", ":1"},
          {"HSCAN h 0 COUNT 5 NOVALUES", "*2 $1 0 *1 $1 f"}});
}

TEST_F(NewerCommands, APlusReadsTheLastEntryThatIsLeft) {
  Expect({{"XREAD STREAMS x +", "*-1"},
          {"XADD x 1-0 f a", "$3 1-0"},
          {"XADD x 2-0 f b", "$3 2-0"},
          {"XADD x 3-0 f c", "$3 3-0"},
          {"XDEL x 3-0", ":1"},
          {"XREAD STREAMS x +", "*1 *2 $1 x *1 *2 $3 2-0 *2 $1 f $1 b"}});
}

TEST_F(NewerCommands, TheChecksumIsThatOfRedis) { EXPECT_EQ(RdbChecksum(0, "123456789"), 0xe9c6d914c4b8d9ca); }

TEST_F(NewerCommands, RestoreHeedsItsOptions) {
  Line("RPUSH l a b");
  const std::string payload = Dump("l");
  EXPECT_EQ(Words({"RESTORE", "l", "0", payload}), "-BUSYKEY Target key name already exists.");
  EXPECT_EQ(Words({"RESTORE", "l", "5000", payload, "REPLACE"}), "+OK");
  Expect({{"LRANGE l 0 -1", "*2 $1 a $1 b"}, {"TTL l", ":5"}, {"DUMP absent", "$-1"}});
  EXPECT_EQ(Words({"RESTORE", "m", "-1", payload}), "-ERR Invalid TTL value, must be >= 0");
  EXPECT_EQ(Words({"RESTORE", "m", "0", payload, "FREQ", "1", "IDLETIME", "1"}), "-ERR syntax error");
  EXPECT_EQ(Words({"RESTORE", "l", "1", payload, "REPLACE", "ABSTTL"}), "+OK");
  EXPECT_EQ(Line("EXISTS l m"), ":0");
}

TEST_F(NewerCommands, TheFieldsOfAnEntryAreCountedBeforeTheyAreUnpacked) {
  CommandWords words = {"XADD", "x", "1-1"};
  words.resize(words.size() + 2000, "1");
  Words(words);
  const std::string payload = Dump("x");
  const auto read = [&payload](size_t bytes_max) {
    return RdbPayload::Open(payload).value_or(RdbPayload()).Read(bytes_max, [](RdbSection, const RdbRow&) {
      return true;
    });
  };
  EXPECT_EQ(read(4 * payload.size()), "a stream's entry has too many fields");
  EXPECT_EQ(read(1 << 20), "");
}

TEST_F(NewerCommands, ABadPayloadLeavesTheKeyAlone) {
  for (const char* line :
       {"XADD x 1-1 f a", "XADD x 2-0 g b", "XGROUP CREATE x g 0", "XREADGROUP GROUP g c STREAMS x >"}) {
    Line(line);
  }
  const std::string whole = Dump("x");
  const std::string value = whole.substr(0, whole.size() - 10);
  Line("SET k kept");
  for (size_t size = 0; size < value.size(); ++size) {
    EXPECT_EQ(Words({"RESTORE", "k", "0", PayloadOf(value.substr(0, size)), "REPLACE"}), "-ERR Bad data format")
        << size;
  }
  using namespace std::string_literals;  // NOLINT(google-build-using-namespace): for literals with zero bytes
  // The bad values are: a trailing byte, an empty set, a length beyond the data, a back reference before the start, and
  // a NaN score.
  for (const std::string& wrong :
       {value + "x", "\2\0"s, "\0\x80\0\xff\xff\xff"s, "\0\xc3\2\3\x20\0"s, "\3\1\1m\xfd"s}) {
    EXPECT_EQ(Words({"RESTORE", "k", "0", PayloadOf(wrong), "REPLACE"}), "-ERR Bad data format");
  }
  for (const std::string& wrong : {PayloadOf(value, 81), whole.substr(1), ""s}) {
    EXPECT_THAT(Words({"RESTORE", "k", "0", wrong, "REPLACE"}), StartsWith("-ERR DUMP payload version or checksum"));
  }
  EXPECT_EQ(Line("GET k"), "$4 kept");
  EXPECT_EQ(Words({"RESTORE", "k", "0", whole, "REPLACE"}), "+OK");
  EXPECT_EQ(Dump("k"), whole);
}

}  // namespace henge::newer_commands_test
