// The commands behind the SDKs' transactions and reads of several keys.
#include "tests/unit/redis/memory_keyspace.h"

namespace henge::sdk_items_test {

using ::testing::EndsWith;

class SdkItems : public CommandFixture {
 protected:
  std::string Transact(std::initializer_list<CommandWords> items) {
    CommandWords words = {"sdk.transact"};
    for (const CommandWords& item : items) words.insert(words.end(), item.begin(), item.end());
    return Words(words);
  }
};

TEST_F(SdkItems, TheFirstObstacleIsNamedAndNothingIsWritten) {
  Expect({{"SET text x", "+OK"}, {"SET large 9223372036854775807", "+OK"}, {"HSET hash f v", ":1"}});
  const CommandWords put = {"new", "put", "v", "", ""};
  EXPECT_EQ(Transact({put, {"hash", "check", "", "", "absent"}, {"text", "add", "1", "", ""}}), "-PRESENT 2");
  EXPECT_EQ(Transact({put, {"text", "delete", "", "", "12345"}}), "-CHANGED 2");
  EXPECT_EQ(Transact({put, {"text", "add", "1", "", ""}}), "-NOINTEGER 2");
  EXPECT_EQ(Transact({put, {"large", "add", "1", "", ""}}), "-OVERFLOW 2");
  EXPECT_EQ(Transact({put, {"hash", "add", "1", "", ""}}), "-WRONGTYPE 2");
  Expect({{"EXISTS new", ":0"}, {"GET text", "$1 x"}});
}

TEST_F(SdkItems, APutReplacesTypeAndExpiryAndAnIncrementKeepsTheExpiry) {
  Expect({{"HSET hash f v", ":1"}, {"PEXPIRE hash 50", ":1"}, {"SET old 5 PX 70", "+OK"}});
  EXPECT_THAT(Transact({{"hash", "put", "v", "", ""}, {"new", "add", "3", "90", ""}, {"old", "add", "-7", "90", ""}}),
              EndsWith(" :-2"));
  Expect({{"GET hash", "$1 v"}, {"PTTL hash", ":-1"}, {"GET new", "$1 3"}, {"PTTL new", ":90"}, {"PTTL old", ":70"}});
}

// Any client can send these words through Kv.Execute.
TEST_F(SdkItems, MalformedItemsAreRefused) {
  const CommandWords add = {"k", "add", "9223372036854775807", "", ""};
  for (const CommandWords& bad : std::vector<CommandWords>{{"j"},
                                                           add,
                                                           {"j", "move", "", "", ""},
                                                           {"j", "add", "x", "", ""},
                                                           {"j", "put", "", "-1", ""},
                                                           {"j", "put", "", "9223372036854775807", ""},
                                                           {"j", "put", "", "", "maybe"}}) {
    EXPECT_EQ(Transact({add, bad}), "-ERR syntax error") << ::testing::PrintToString(bad);
  }
  EXPECT_EQ(Line("EXISTS k j"), ":0");
}

}  // namespace henge::sdk_items_test
