// Test cases for the table of merges in docs/reference/site-guarantees.md.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "tests/sim/sites/site_merges.h"

namespace henge::sim {
namespace {

// The write commands of one type. Each write is tested with a delete before it and with a delete after it. `add` is
// tested with each of kWaysToDelete.
//
// In `writes`, a write may be followed by " > " and further commands. These build the value that is expected if the
// other site has deleted the key earlier. They are needed where that value differs from a write to an absent key,
// because the write also stores data that it found at its own site. " > whole" expects the key exactly as the writing
// site had it after the write.
struct TypeWrites {
  const char* before;
  const char* add;
  const char* writes;  // separated by " | "
};

constexpr TypeWrites kTypeWrites[] = {
    {"SET K 10; SET O 3", "INCRBY K 5",
     "SET K 1 | SETEX K 900 1 | PSETEX K 900000 1 | MSET K 1 O 2 | GETSET K 1 | SETNX K 1 > SET O 3 | "
     "MSETNX K 1 > SET O 3 | INCR K | DECR K | DECRBY K 2 | INCRBYFLOAT K 0.25 | GETDEL K | DELIFEQ K 10 | "
     "GETEX K EX 900 | EXPIRE K 900 | PEXPIRE K 900000 | EXPIREAT K 9000000000 | PEXPIREAT K 9000000000000 | PERSIST K "
     "| "
     "APPEND K x > whole | SETRANGE K 1 x > whole | SETBIT K 30 1 > whole | BITFIELD K SET u8 16 65 > whole | "
     "BITOP OR K O O | RENAMENX O K > SET O 3"},
    {"PFADD K a; PFADD O b", "", "PFADD K c > whole | PFMERGE K O > whole"},
    {"HSET K a 1 b 2; HSET O o 1", "HSET K z 1",
     "HSET K a 1 | HMSET K c 3 | HSETNX K c 3 | HDEL K a | HINCRBY K a 2 | HINCRBYFLOAT K a 0.5 | HGETDEL K FIELDS 1 a "
     "| "
     "HSETEX K EX 900 FIELDS 1 c 3 | HGETEX K EX 900 FIELDS 1 a | HEXPIRE K 900 FIELDS 1 a | HPERSIST K FIELDS 1 a | "
     "HPEXPIRE K 900000 FIELDS 1 a | HEXPIREAT K 9000000000 FIELDS 1 a | HPEXPIREAT K 9000000000000 FIELDS 1 a"},
    {"SADD K a; SADD O o", "SADD K z",
     "SADD K a | SREM K a | SPOP K | SMOVE O K o | SUNIONSTORE K O | SINTERSTORE K O | SDIFFSTORE K O"},
    {"ZADD K 1 a 2 b; GEOADD O 10 10 o", "ZADD K 9 z",
     "ZADD K 1 a | ZADD K GT 5 a | ZADD K LT 0 a | ZINCRBY K 2 a | ZINCRBY K 0.5 a | ZREM K a | ZPOPMIN K | ZPOPMAX K "
     "| "
     "BZPOPMIN K 0.01 | BZPOPMAX K 0.01 | ZMPOP 1 K MIN | BZMPOP 0.01 1 K MIN | ZREMRANGEBYRANK K 0 0 | "
     "ZREMRANGEBYSCORE K 0 1 | ZREMRANGEBYLEX K - + | ZUNIONSTORE K 1 O | ZINTERSTORE K 1 O | ZDIFFSTORE K 1 O | "
     "ZRANGESTORE K O 0 -1 | GEOADD K 1 1 g | GEOSEARCHSTORE K O FROMMEMBER o BYRADIUS 1 km | "
     "GEORADIUS O 10 10 1 km STORE K | GEORADIUSBYMEMBER O o 1 km STORE K"},
    {"RPUSH K a b; RPUSH O o", "RPUSH K z",
     "LPUSH K c | LPUSHX K c > RPUSH K c; RPUSH O o | RPUSHX K c > RPUSH K c; RPUSH O o | "
     "LSET K 0 c > RPUSH K c; RPUSH O o | LINSERT K AFTER a c > RPUSH K c; RPUSH O o | LPOP K | RPOP K | BLPOP K 0.01 "
     "| "
     "BRPOP K 0.01 | LMPOP 1 K LEFT | BLMPOP 0.01 1 K LEFT | LREM K 0 a | LTRIM K 1 1 | LMOVE O K LEFT LEFT | "
     "BLMOVE O K LEFT LEFT 0.01 | RPOPLPUSH O K | BRPOPLPUSH O K 0.01 | SORT O ALPHA STORE K"},
    {"XADD K 1 f v; XADD K 2 f v; XGROUP CREATE K g 0; XREADGROUP GROUP g c COUNT 1 STREAMS K >; XADD O 5 f v",
     "XADD K 9 f v",
     "XDEL K 1 | XTRIM K MAXLEN 1 | XSETID K 7 | XGROUP CREATE K h 0 | XREADGROUP GROUP g c STREAMS K > | XACK K g 1 | "
     "XCLAIM K g d 0 1 | XAUTOCLAIM K g d 0 0 | XACKDEL K g ACKED IDS 1 1 | XDELEX K DELREF IDS 1 1"},
};

constexpr const char* kWaysToDelete[] = {"DEL K",         "UNLINK K",          "EXPIRE K 0",
                                         "PEXPIREAT K 1", "SET K gone PXAT 1", "SUNIONSTORE K {merge}none",
                                         "RENAME O K",    "COPY O K REPLACE",  "RESTORE K 0 DUMP REPLACE"};

// Two concurrent writes, tested with each site writing first. The commands in `alike` build the expected result. If
// `alike` is null, the expected result is that of running both writes in time order.
struct WritePair {
  const char* before;
  const char* first;
  const char* second;
  const char* alike = nullptr;
};

constexpr WritePair kWritePairs[] = {
    {"", "INCRBYFLOAT K 0.1", "INCRBYFLOAT K 0.2; INCRBYFLOAT K -1e2", "SET K -99.7"},
    {"SET K 1", "INCRBYFLOAT K 0.5", "INCRBY K 2", "SET K 3.5"},
    {"HSET K f 1.5", "HINCRBYFLOAT K f 0.5", "HINCRBYFLOAT K f 0.25"},
    {"", "ZINCRBY K 0.5 m; ZINCRBY K 1 m", "ZADD K INCR 2 m"},
    {"ZADD K 1 m", "ZADD K 0.5 m", "ZINCRBY K 1 m"},
    {"ZINCRBY K 0.5 m", "ZREM K m", "ZINCRBY K 0.25 m"},
    {"INCRBYFLOAT K 0.5", "SET K 10", "INCRBYFLOAT K 0.25"},
    {"", "ZADD K GT 900 m", "ZADD K GT 20 m"},
    {"ZADD K 5 m", "ZADD K LT -900 m", "ZADD K LT -20 m"},
    {"", "ZADD K 900 m", "ZADD K GT 95 m"},
    {"", "ZADD K GT 900 m", "ZADD K NX 0 m; ZADD K GT 20 m"},
    {"", "ZADD K NX 1 m", "ZADD K NX 2 m"},
    {"", "ZINCRBY K 900 m", "ZADD K NX 0 m; ZINCRBY K 1 m"},
    {"", "ZINCRBY K 900 m", "ZADD K GT 20 m", "ZADD K GT 20 m; ZINCRBY K 900 m"},
    {"ZINCRBY K 10 m", "ZINCRBY K 900 m", "ZADD K GT 20 m", "ZADD K 920 m"},
    {"", "ZINCRBY K 900 m", "ZADD K 5 m; ZADD K GT 20 m"},
    {"SADD K a", "PEXPIRE K 900; DEL K", "SADD K b"},
    {"HSETEX K EX 6 FIELDS 1 f 7", "HPERSIST K FIELDS 1 f", "HDEL K f"},
    {"", "ZADD K GT 900 m", "ZADD K 5 m; ZADD K GT 7 m"},
    {"HSET K f 1 g 1", "HDEL K f", "HGETEX K EX 900 FIELDS 1 f"},
    {"HSET K f 1", "HSET K f 2", "HGETEX K EX 900 FIELDS 1 f", "HSET K f 2"},
    {"HINCRBY K f 1", "HDEL K f", "HEXPIRE K 900 FIELDS 1 f"},
    {"HINCRBY K f 1", "HEXPIRE K 900 FIELDS 1 f", "HINCRBY K f 1"},
    {"HINCRBY K f 10; HEXPIRE K 6 FIELDS 1 f", "HPERSIST K FIELDS 1 f", "HGET K f"},
    {"HSETEX K EX 6 FIELDS 2 f 1 g 1", "HEXPIRE K 900 FIELDS 1 f", "HSET K h 1",
     "HSETEX K EX 900 FIELDS 1 f 1; HSET K h 1"},
    {"HSETEX K EX 6 FIELDS 1 f 7", "HPERSIST K FIELDS 1 f", "HINCRBY K f 1", "HSET K f 1"},
    {"SET K 1 EX 6", "PERSIST K", "GET K"},
    {"", "INCRBY K 100; EXPIRE K 1", "INCR K; EXPIRE K 600", "SET K 1 EX 600"},
    {"", "SADD K a; EXPIRE K 1", "SADD K b", "SADD K b"},
    {"", "HINCRBY K f 100; HEXPIRE K 1 FIELDS 1 f", "HINCRBY K f 1", "HSET K f 1"},
    {"", "HSETEX K EX 1 FIELDS 1 f 100", "HINCRBY K f 1; HEXPIRE K 600 FIELDS 1 f", "HSETEX K EX 600 FIELDS 1 f 1"},
    {"", "SET K 1", "GETDEL K"},
    {"", "SET K 1", "GETEX K PXAT 1"},
    {"", "SETBIT K 1 1", "SETBIT K 2 1"},
    {"SADD K a", "SADD K b", "RENAME K O", "SADD O a"},
};

MergeCase InOrder(const std::string& before, const std::string& first, const std::string& second, bool home_is_first) {
  return {before, first, second, absl::StrCat(before, "; ", first, "; ", second), home_is_first};
}

void AddCasesOf(const TypeWrites& type, std::vector<MergeCase>* cases) {
  for (const absl::string_view row : absl::StrSplit(type.writes, " | ")) {
    const std::pair<std::string, std::string> write = absl::StrSplit(row, " > ");
    cases->push_back(InOrder(type.before, write.first, "DEL K", /*home_is_first=*/true));
    MergeCase& later = cases->emplace_back(InOrder(type.before, "DEL K", write.first, /*home_is_first=*/false));
    if (!write.second.empty())
      later.alike = write.second == "whole" ? absl::StrCat(type.before, "; ", write.first) : write.second;
  }
  if (*type.add == '\0') return;
  for (const char* const way : kWaysToDelete) {
    cases->push_back(InOrder(type.before, type.add, way, /*home_is_first=*/true));
    cases->push_back(InOrder(type.before, way, type.add, /*home_is_first=*/false));
    cases->push_back(InOrder(absl::StrCat(type.before, "; DEL K"), type.add, way, /*home_is_first=*/true));
  }
}

// Returns a command that fills the collection's first record, so that further members go into additional records
// (pages). Returns "" unless `pair` writes a hash or a sorted set.
std::string FillerFor(const WritePair& pair) {
  const char family = *pair.first;
  if (family != 'H' && family != 'Z') return "";
  std::string command = family == 'H' ? "HSET K" : "ZADD K";
  for (int i = 1000; i < 1100; ++i) absl::StrAppend(&command, " ", i, " ", i);
  return command + "; ";
}

}  // namespace

std::vector<MergeCase> AllMergeCases() {
  std::vector<MergeCase> cases;
  for (const TypeWrites& type : kTypeWrites) AddCasesOf(type, &cases);
  for (const WritePair& pair : kWritePairs) {
    for (const std::string& filler : std::set{std::string(), FillerFor(pair)}) {
      for (const bool home_is_first : {false, true}) {
        cases.push_back(InOrder(filler + pair.before, pair.first, pair.second, home_is_first));
        if (pair.alike != nullptr) cases.back().alike = filler + pair.alike;
      }
    }
  }
  return cases;
}

}  // namespace henge::sim
