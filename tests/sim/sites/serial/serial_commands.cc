#include "tests/sim/sites/serial/serial_commands.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace henge::sim {
namespace {

constexpr int kKeysOfKind = 2;
// A few values of this size fill a page (one record of a collection).
constexpr size_t kSerialLargeBytes = 1500;
constexpr int64_t kSerialLongLifeMs = 600'000;
constexpr char kAnyKind = '*';

// Templates of commands. The first letter is the kind of the key: counter, text, bitmap, HyperLogLog, hash of counters,
// hash, set, sorted set, list or stream. A placeholder stands for one word throughout its line:
//   $K  a key of that kind    $O  perhaps another one    $F  a member    $V  a value    $N  a small number
//   $R  a fraction            $T  an expiry              $I  a new id    $P  a recent id
constexpr auto kSerialLines = std::to_array<const char*>({
    "c INCRBY $K $N",
    "c INCR $K; PEXPIREAT $K $T",
    "c DECR $K; PEXPIREAT $K $T NX",
    "c INCRBYFLOAT $K $R",
    "c SET $K $N KEEPTTL",
    "c SET $K $N PXAT $T",
    "t SET $K $V",
    "t SET $K $V NX PXAT $T",
    "t APPEND $K $V",
    "t SETRANGE $K $N $V",
    "t GETEX $K PXAT $T",
    "t GETDEL $K",
    "t MSET $K $V $O $N",
    "b SETBIT $K $N 1",
    "b SETBIT $K $N 0",
    "b BITOP OR $K $K $O",
    "b BITFIELD $K INCRBY u8 $N 3",
    "p PFADD $K $F",
    "p PFMERGE $K $O",
    "n HINCRBY $K $F 1; HPEXPIREAT $K $T FIELDS 1 $F",
    "n HINCRBY $K $F 1; HPEXPIREAT $K $T FIELDS 1 $F; HGET $K $F",
    "n HPEXPIREAT $K $T FIELDS 1 $F; HINCRBY $K $F $N",
    "n HINCRBY $K $F $N; HPEXPIREAT $K $T NX FIELDS 1 $F",
    "n HINCRBY $K $F $N",
    "n HINCRBYFLOAT $K $F $R",
    "n HSET $K $F $N",
    "n HPERSIST $K FIELDS 1 $F",
    "n HSET $K filler$N $V",
    "n HDEL $K $F",
    "h HSET $K $F $V",
    "h HSETNX $K $F $V; HPEXPIREAT $K $T FIELDS 1 $F",
    "h HPEXPIREAT $K $T GT FIELDS 2 $F m0",
    "h HPEXPIRETIME $K FIELDS 1 $F",
    "h HDEL $K $F",
    "s SADD $K $F $V",
    "s SREM $K $F",
    "s SMOVE $K $O $F",
    "s SUNIONSTORE $K $K $O",
    "z ZADD $K $N $F $R $V",
    "z ZADD $K GT CH $N $F",
    "z ZADD $K LT CH $R $F",
    "z ZADD $K NX $N $F",
    "z ZINCRBY $K $N $F",
    "z ZINCRBY $K $R $F",
    "z ZREM $K $F",
    "z ZPOPMIN $K",
    "l RPUSH $K $V $F",
    "l LPUSH $K $V",
    "l LPOP $K",
    "l LMOVE $K $O RIGHT LEFT",
    "l LSET $K 0 $V",
    "l LINSERT $K BEFORE $F $N",
    "l LREM $K 0 $F",
    "l LTRIM $K 1 -1",
    "x XADD $K $I $F $V",
    "x XADD $K MAXLEN 6 $I $F $V",
    "x XGROUP CREATE $K g 0 MKSTREAM; XADD $K $I $F $N",
    "x XREADGROUP GROUP g worker COUNT 2 STREAMS $K >",
    "x XREADGROUP GROUP g worker STREAMS $K >; XPENDING $K g",
    "x XACK $K g $P",
    "x XDEL $K $P",
    "x XGROUP SETID $K g $P",
    "x XGROUP DESTROY $K g; XGROUP CREATE $K g $P",
    "* DEL $K",
    "* PEXPIREAT $K $T",
    "* PERSIST $K",
    "* RENAME $K $O",
    "* COPY $K $O REPLACE",
});

std::string StemOfKey(const std::string& key) { return key.substr(0, key.rfind('.')); }

}  // namespace

SerialCommands::SerialCommands(SimRandom random)
    : random_(random), members_(random_.OneIn(2) ? 2 : 6), any_kind_rarity_(random_.OneIn(2) ? 10 : 100) {
  for (const char kind : std::string("ctbpnhszlx")) {
    if (random_.OneIn(4)) kinds_.push_back(kind);
  }
  if (kinds_.empty() || random_.OneIn(3)) kinds_ = "n";
  // Keeps only a random subset of the commands. If no remaining command overwrites a value, the value builds up a long
  // history. The first line of each kind is always kept, so that keys of that kind get a value.
  const uint64_t rarity = random_.Between(1, 3);
  for (const char* const line : kSerialLines) {
    std::vector<std::string>& of_kind = lines_[line[0]];
    if (of_kind.empty() || random_.OneIn(rarity)) of_kind.emplace_back(line + 2);
  }
  for (const char kind : kinds_) {
    for (int number = 0; number < kKeysOfKind; ++number)
      generations_[absl::StrCat(kSerialTag, std::string(1, kind), number)] = 0;
  }
}

std::string SerialCommands::DrawKey(char kind) {
  if (kind == kAnyKind) kind = kinds_[random_.Below(kinds_.size())];
  const std::string stem = absl::StrCat(kSerialTag, std::string(1, kind), random_.Below(kKeysOfKind));
  return absl::StrCat(stem, ".", generations_.at(stem));
}

std::string SerialCommands::DrawWord(char placeholder, int64_t earliest_ms) {
  const uint64_t number = random_.Below(20);
  switch (placeholder) {
    case 'F':
      return absl::StrCat("m", random_.Below(members_));
    case 'V':
      return absl::StrCat("v", number, std::string(random_.OneIn(3) ? kSerialLargeBytes : 0, '.'));
    case 'R':
      return absl::StrCat(number, ".25");
    case 'T':
      return absl::StrCat(earliest_ms + (random_.OneIn(4) ? kSerialLongLifeMs : 0) + random_.Between(500, 4000));
    case 'I':
      return absl::StrCat(++entries_, "-0");
    case 'P':
      return absl::StrCat(entries_ + 1 - std::min(entries_, number % 6), "-0");
    default:
      return absl::StrCat(number);
  }
}

std::vector<SerialCommand> SerialCommands::Draw(int64_t earliest_ms) {
  const char kind = random_.OneIn(any_kind_rarity_) ? kAnyKind : kinds_[random_.Below(kinds_.size())];
  const std::vector<std::string>& lines = lines_.at(kind);
  std::map<char, std::string> drawn = {{'K', DrawKey(kind)}};
  drawn['O'] = DrawKey(drawn['K'][sizeof(kSerialTag) - 1]);
  std::vector<SerialCommand> commands;
  for (const absl::string_view text : absl::StrSplit(lines[random_.Below(lines.size())], "; ")) {
    SerialCommand& command = commands.emplace_back();
    command.words = absl::StrSplit(text, ' ');
    for (std::string& word : command.words) {
      const size_t at = word.find('$');
      if (at == std::string::npos) continue;
      const char placeholder = word[at + 1];
      if (!drawn.contains(placeholder)) drawn[placeholder] = DrawWord(placeholder, earliest_ms);
      word.replace(at, 2, drawn[placeholder]);
      if (placeholder == 'K' || placeholder == 'O') command.keys.push_back(word);
    }
  }
  return commands;
}

std::vector<std::string> SerialCommands::Keys() const {
  std::vector<std::string> keys;
  keys.reserve(generations_.size());
  for (const auto& [stem, generation] : generations_) keys.push_back(absl::StrCat(stem, ".", generation));
  return keys;
}

bool SerialCommands::IsRetired(const std::string& key) const {
  const std::string stem = StemOfKey(key);
  return key != absl::StrCat(stem, ".", generations_.at(stem));
}

void SerialCommands::Retire(const std::string& key) {
  if (!IsRetired(key)) ++generations_.at(StemOfKey(key));
}

}  // namespace henge::sim
