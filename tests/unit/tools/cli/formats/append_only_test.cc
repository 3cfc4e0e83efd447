// The replay of logs, with commands as Redis 5 to 8.8 and Valkey write them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {
namespace append_only_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::string Log(const std::vector<std::string>& commands) {
  std::string bytes;
  for (const std::string& command : commands) {
    const std::vector<std::string> words = absl::StrSplit(command, ' ');
    absl::StrAppend(&bytes, "*", words.size(), "\r\n");
    for (const std::string& word : words) absl::StrAppend(&bytes, "$", word.size(), "\r\n", word, "\r\n");
  }
  return bytes;
}

// Replays `log`, and returns one line for each resulting key and each error.
std::vector<std::string> Replayed(std::string_view log, FileFormat format = FileFormat::kAof) {
  std::vector<std::string> lines;
  int database = 0;
  const RecordSink sink = [&](uint64_t, const absl::StatusOr<ImportRecord>& record) {
    if (!record.ok()) {
      lines.emplace_back(record.status().message());
    } else if (record->bucket.has_value()) {
      database = *record->bucket->redis_db;
    } else {
      std::vector<std::string> rows = record->values;
      const CollectionPart part = record->collection.value_or(CollectionPart());
      for (const auto& section : part.sections) {
        for (const MemberRow& row : section) rows.push_back(absl::StrJoin(row, ","));
      }
      lines.push_back(
          absl::StrCat(database, " ", record->key, "@", *record->expires_at_ms[0], " ", absl::StrJoin(rows, " ")));
    }
    return absl::OkStatus();
  };
  TextInput input(log);
  ReadNotes notes;
  const auto read = format == FileFormat::kAof ? ReadAofRecords : ReadRdbRecords;
  const absl::Status status = read({format, input, ReadOptions(), sink, notes});
  if (!status.ok()) lines.emplace_back(status.message());
  return lines;
}

TEST(AppendOnlyTest, NothingExpiresBeforeTheEndOfTheLog) {
  EXPECT_THAT(
      Replayed(Log({"SET a 1 PXAT 1000", "INCR a", "PERSIST a", "SET b 1", "PEXPIREAT b 1000", "INCR b",
                    "HSETEX h FIELDS 2 f 1 g 1 PXAT 1000", "HINCRBY h f 1", "HINCRBY h g 1", "HPERSIST h FIELDS 1 f"})),
      ElementsAre("0 a@0 2", "0 b@1000 2", "0 h@0 f,2"));
}

TEST(AppendOnlyTest, EachTruncationLeavesOutTheWholeTransaction) {
  const std::string start = Log({"SET a 1"});
  const std::string whole = start + "#TS:1700000000\r\n" + Log({"MULTI", "INCR a", "INCR a", "EXEC"});
  for (size_t size = start.size(); size < whole.size(); ++size) {
    EXPECT_THAT(Replayed(whole.substr(0, size)), ElementsAre("0 a@0 1")) << size;
  }
  EXPECT_THAT(Replayed(whole), ElementsAre("0 a@0 3"));
}

TEST(AppendOnlyTest, DamageGivesNoKey) {
  for (const char* damage : {"x", "*1\n", "*-1\r\n", "*1\r\n$1\r\nab\r\n", "*1\r\n$99999999999\r\n"}) {
    EXPECT_THAT(Replayed(Log({"SET a 1"}) + damage), ElementsAre(HasSubstr("offset 27: what follows"))) << damage;
  }
  EXPECT_THAT(Replayed(Log({"SET a 1", "EVALSHA 0 0"})), ElementsAre(HasSubstr("run BGREWRITEAOF")));
}

TEST(AppendOnlyTest, ALoggedScriptRunsAsInRedis5) {
  EXPECT_THAT(Replayed(Log({"SADD s 9 10", "EVAL redis.call('rpush','l',unpack(redis.call('smembers',KEYS[1]))) 1 s",
                            "EVAL redis.call('select',40);redis.call('set','r',math.random(1000)) 0", "DEL s"})),
              ElementsAre("0 l@0 10 9", "40 r@0 171"));
}

TEST(AppendOnlyTest, AScriptInDoubtGivesNoKey) {
  for (const char* script : {"EVAL redis.pcall('get','lost') 0", "EVAL redis.pcall('json.get','a') 0", "EVAL error() 0",
                             "EVAL return 2 a", "EVAL return"}) {
    EXPECT_THAT(Replayed(Log({"SET a 1", "JSON.SET lost $ 1", script})), ElementsAre(HasSubstr("run BGREWRITEAOF")));
  }
}

TEST(AppendOnlyTest, KeysMoveBetweenAnyDatabases) {
  EXPECT_THAT(
      Replayed(Log({"SET old 1", "FLUSHALL", "RPUSH a x y", "MOVE a 40", "SELECT 40", "COPY a b DB 1", "SWAPDB 1 2"})),
      ElementsAre("2 b@0 x y", "40 a@0 x y"));
  EXPECT_THAT(Replayed(Log({"MSET a 1 b 1", "TRIMSLOTS RANGES 1 0 4000", "CLUSTER FLUSHSLOT 15495"})), IsEmpty());
}

TEST(AppendOnlyTest, AFlushOfASlotFindsTheKeysThatCameSinceAnEarlierOne) {
  EXPECT_THAT(Replayed(Log({"SET a 1", "CLUSTER FLUSHSLOT 1", "MSET {a}new 1 b 1", "COPY a a DB 1", "DEL a",
                            "CLUSTER FLUSHSLOT 15495", "SET {a}last 1"})),
              ElementsAre("0 b@0 1", "0 {a}last@0 1"));
}

TEST(AppendOnlyTest, AnUnknownValueIsFollowedUntilItIsReplaced) {
  EXPECT_THAT(Replayed(Log({"JSON.SET a $ 1", "RENAME a b", "COPY b c", "SET c 1", "ARSET d 0 x", "DEL d"})),
              ElementsAre(HasSubstr("key 'b': it was written by JSON.SET"), "0 c@0 1"));
}

TEST(AppendOnlyTest, AnUnknownCommandSpoilsEachKeyThatItNames) {
  EXPECT_THAT(Replayed(Log({"MSET a 1 b 1 c 1", "SWAPVALUES a b"})),
              ElementsAre(HasSubstr("key 'a': it was written by"), HasSubstr("key 'b': it may have been written by"),
                          "0 c@0 1", HasSubstr("may have made further keys")));
  EXPECT_THAT(Replayed(Log({"MOVEVALUE a b", "DEL a"})), ElementsAre(HasSubstr("may have made further keys")));
}

// Returns a KeyDB dump with the key "k", whose member "m" expires in the year 2100. The dump has no checksum.
std::string KeyDbDump(char type, const std::string& members) {
  const auto text = [](const std::string& bytes) { return static_cast<char>(bytes.size()) + bytes; };
  return absl::StrCat("REDIS0009", std::string(1, type), text("k"), members, "\xfa", text("keydb-subexpire-key"),
                      text("m"), "\xfa", text("keydb-subexpire-when"), text("4102444800000"), "\xff",
                      std::string(8, '\0'));
}

TEST(AppendOnlyTest, TheExpiriesOfKeyDbStayWithFieldsAndAreRefusedForOtherMembers) {
  EXPECT_THAT(Replayed(KeyDbDump(4, "\2\1m\1v\1n\1w"), FileFormat::kRdb), ElementsAre("0 k@0 m,v,4102444800000 n,w"));
  EXPECT_THAT(Replayed(KeyDbDump(2, "\1\1m"), FileFormat::kRdb),
              ElementsAre(HasSubstr("KeyDB lets 1 of its members expire")));
}

TEST(AppendOnlyTest, CommandsOfRedis8HaveTheirEffects) {
  EXPECT_THAT(Replayed(Log({"MSETEX 2 a 1 b 2 NX PXAT 5", "SET a s IFNE 0", "BITOP DIFF c a b",
                            "XADD s IDMP p i MAXLEN = 1 LIMIT 9 1-1 f v", "XGROUP CREATE s g 1-1 ENTRIESREAD 1",
                            "XNACK s g FAIL IDS 1 1-1 RETRYCOUNT 3 FORCE"})),
              ElementsAre("0 a@0 s", "0 b@5 2", "0 c@0 A", "0 s@0 1-1,f,v 1-1,1,0-0 g,1-1,1 g, g,,1-1,0,3"));
}

}  // namespace append_only_test
}  // namespace henge::cli
