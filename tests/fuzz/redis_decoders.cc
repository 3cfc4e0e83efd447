// Fuzz targets for the input of Redis and Memcached clients: the protocols, and the arguments of commands and of our
// Lua libraries.
#include <chrono>

#include "core/base/check.h"
#include "core/model/messages/resp_value.h"
#include "node/frontend/memcached/memcached_parser.h"
#include "node/frontend/resp/parsing/request_parser.h"
#include "redis/command_runner.h"
#include "redis/lua/script_engine.h"
#include "redis/model/rdb/function_payload.h"
#include "redis/model/rdb/rdb_format.h"
#include "tests/fuzz/decoders.h"
#include "tests/unit/redis/memory_keyspace.h"

namespace henge::fuzz {
namespace {

std::vector<CommandWords> CommandsIn(std::string_view bytes, size_t piece) {
  RequestParser parser;
  std::vector<CommandWords> commands;
  for (size_t at = 0; at < bytes.size(); at += piece) {
    parser.Append(bytes.substr(at, piece));
    for (CommandWords words; parser.Next(/*stranger=*/false, &words) == RequestParser::Result::kCommand;)
      commands.push_back(words);
  }
  return commands;
}

bool ParsesInAnyPieces(std::string_view bytes) {
  const std::vector<CommandWords> commands = CommandsIn(bytes, bytes.size());
  HENGE_CHECK(CommandsIn(bytes, 1) == commands);
  return !commands.empty();
}

// Runs the commands, and checks that each gets exactly one reply. Returns false if any reply is an error.
bool RunsCommands(const std::vector<CommandWords>& commands) {
  MemoryKeyspace keys;
  CommandRunner runner([now = MonotonicTime()]() mutable { return now += std::chrono::milliseconds(10); });
  bool served = true;
  for (const CommandWords& words : commands) {
    std::string reply;
    runner.Run(words, keys, words.size() % 2 == 0 ? RespVersion::kTwo : RespVersion::kThree, &reply);
    if (keys.aborted()) return false;
    HENGE_CHECK(ParseRespValue(reply).ok());
    served &= !reply.starts_with('-');
  }
  return served;
}

std::string MemcachedReplies(std::string_view bytes, size_t piece) {
  MemcachedParser parser;
  MemoryKeyspace keys;
  CommandRunner runner;
  std::string out;
  for (size_t at = 0; at < bytes.size(); at += piece) {
    parser.Append(bytes.substr(at, piece));
    while (const std::optional<MemcachedCall> call = parser.Next(/*stranger=*/false)) {
      std::string reply;
      if (!call->words.empty()) runner.Run(call->words, keys, RespVersion::kTwo, &reply);
      if (keys.aborted()) return out;
      HENGE_CHECK(call->words.empty() || ParseRespValue(reply).ok());
      WriteMemcachedReply(*call, reply, &out);
    }
    parser.Shrink(0);
  }
  return out;
}

bool AnswersInAnyPieces(std::string_view bytes) {
  const std::string replies = MemcachedReplies(bytes, bytes.size());
  HENGE_CHECK(MemcachedReplies(bytes, 1) == replies);
  return !replies.empty() && replies.find("ERROR") == std::string::npos;
}

// Returns `value` as a payload for RESTORE. The checksum is computed here, because the fuzzer would never guess a valid
// one.
std::string PayloadOfValue(std::string_view value, int version) {
  std::string payload(value);
  AppendLittleEndian(version, 2, &payload);
  AppendLittleEndian(RdbChecksum(0, payload), 8, &payload);
  return payload;
}

// Checks that a value that RESTORE accepts can be dumped and restored again.
bool Restores(std::string_view value) {
  MemoryKeyspace keys;
  CommandRunner runner;
  const auto call = [&](const CommandWords& words) {
    std::string reply;
    runner.Run(words, keys, RespVersion::kTwo, &reply);
    return ParseRespValue(reply).value_or(RespValue()).text;
  };
  const int version = value.size() % 2 == 0 ? kRdbVersionOfRedis7 : kRdbVersionOfValkey9;
  if (call({"RESTORE", "a", "0", PayloadOfValue(value, version)}) != "OK" || keys.aborted()) return false;
  const std::string again = call({"RESTORE", "b", "0", call({"DUMP", "a"})});
  HENGE_CHECK(again == "OK" || keys.aborted());
  return true;
}

std::vector<std::string> SamplesOfValues() {
  using namespace std::string_literals;  // NOLINT(google-build-using-namespace): for literals with zero bytes
  // A compressed string, an intset, a hash as a ziplist, and a sorted set and a list as listpacks.
  std::vector<std::string> samples = {"\0\xc3\5\x0a\0a\xe0\0\0"s, "\x0b\x0c\2\0\0\0\2\0\0\0\1\0\xff\xff"s,
                                      "\x0d\x10\x10\0\0\0\x0d\0\0\0\2\0\0\1k\3\xf2\xff"s,
                                      "\x11\x0c\x0c\0\0\0\2\0\x81m\2\7\1\xff"s,
                                      "\x12\1\2\x0c\x0c\0\0\0\2\0\x81m\2\7\1\xff"s};
  MemoryKeyspace keys;
  CommandRunner runner;
  std::string reply;
  for (const CommandWords& words :
       CommandsIn("XADD x 1 f a\nXADD x 2 g b\nXGROUP CREATE x g 0\nXREADGROUP GROUP g c STREAMS x >\nDUMP x\n", 1)) {
    reply.clear();
    runner.Run(words, keys, RespVersion::kTwo, &reply);
  }
  const std::string payload = ParseRespValue(reply).value_or(RespValue()).text;
  samples.push_back(payload.substr(0, payload.size() - PayloadOfValue("", 0).size()));
  return samples;
}

std::string SamplePacket(char opcode, const std::string& extras, const std::string& key, const std::string& value) {
  std::string packet = {'\x80', opcode};
  AppendBigEndian(key.size(), 2, &packet);
  AppendBigEndian(extras.size() << 24, 4, &packet);
  AppendBigEndian(extras.size() + key.size() + value.size(), 4, &packet);
  return packet + std::string(12, '\0') + extras + key + value;
}

// Returns a decoder that runs `script` with two arguments: the input before its first line break, and the rest.
Decoder ScriptDecoder(const char* name, const char* script, const char* sample) {
  return {"commands", name, {sample}, [script](std::string_view bytes) {
            const size_t end = bytes.find('\n');
            return RunsCommands(
                {{"EVAL", script, "0", std::string(bytes.substr(0, end)), std::string(bytes.substr(end + 1))}});
          }};
}

}  // namespace

void AddRedisDecoders(std::vector<Decoder>* all) {
  all->push_back(
      {"resp", "request", {"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", "SET \"a\\x41\\n\" 'b c'\r\nPING\n"}, ParsesInAnyPieces});
  all->push_back({"resp",
                  "reply",
                  {"*3\r\n:1\r\n$-1\r\n-ERR no\r\n", "|1\r\n+a\r\n_\r\n%1\r\n=5\r\ntxt:k\r\n~2\r\n,1.5\r\n#t\r\n"},
                  [](auto bytes) { return ParseRespValue(bytes).ok(); }});
  all->push_back(
      {"commands",
       "dialogue",
       {"SET a 1 PX 100 NX\nINCRBYFLOAT a 1e3\nSETRANGE a 2 x\nGETRANGE a 0 -1\nEXPIRE a 5 GT\nLCS a b IDX\n",
        "BITFIELD a OVERFLOW SAT INCRBY i5 #1 9 GET u4 0\nBITPOS a 1 0 -1 BIT\nPFADD h x\nPFCOUNT h\n",
        "HSET h f 1\nHINCRBY h f 2\nHSCAN h 0 MATCH [a-f]*\nSADD s 1 2\nSORT s BY h->* LIMIT 0 1 GET #\n",
        "ZADD z GT 1.5 a 2 b\nZRANGE z (1 +inf BYSCORE LIMIT 0 1\nZLEXCOUNT z [a +\nZUNION 1 z WEIGHTS 2\n",
        "HSETEX h FNX PX 9 FIELDS 1 f 1\nHEXPIRE h 5 GT FIELDS 2 f g\nHGETEX h PERSIST FIELDS 1 f\nHTTL h FIELDS 1 f\n",
        "GEOADD g 13.4 52.5 a\nGEOSEARCH g FROMLONLAT 13 52 BYBOX 200 200 km WITHDIST\n",
        "RPUSH l a b\nLINSERT l BEFORE b c\nLPOS l c RANK -1\nLTRIM l 1 -1\nBLMOVE l m LEFT RIGHT 0.1\n",
        "XADD x MAXLEN ~ 5 1-* f v\nXGROUP CREATE x g 0\nXREADGROUP GROUP g c STREAMS x >\nXAUTOCLAIM x g d 0 0\n"},
       [](auto bytes) { return RunsCommands(CommandsIn(bytes, bytes.size())); }});
  all->push_back(
      {"memcached",
       "memcached-dialogue",
       {"set k 1 0 1\r\n7\r\nincr k 2 noreply\r\nappend k 0 0 1\r\n0\r\ngats 9 k j\r\ndelete k 0\r\nflush_all\r\n",
        "cas k 0 -1 1 5\r\nx\r\ntouch k 2592001\r\nverbosity 1\r\nstats items\r\nquit\r\n",
        "mg aw== b k v c t N30 R5 Ox\r\nms k 1 C0 I F3 T9 MS q\r\n1\r\nmd k I T3\r\nma k N0 J1 D2 M- v\r\nme k\r\n"},
       AnswersInAnyPieces});
  all->push_back(
      {"memcached",
       "memcached-binary",
       {SamplePacket(1, std::string(8, '\0'), "k", "7") + SamplePacket(5, std::string(20, '\1'), "k", "") +
        SamplePacket(0x0d, "", "k", "") + SamplePacket(0x0e, "", "k", "x") + SamplePacket(0x10, "", "items", "")},
       AnswersInAnyPieces});
  all->push_back({"rdb", "rdb-functions", {"\xf5\3abc"}, [](std::string_view bytes) {
                    return ReadFunctionPayload(PayloadOfValue(bytes, kRdbVersionOfRedis7), 1 << 20).ok();
                  }});
  all->push_back({"commands",
                  "library",
                  {"#!lua name=a\nredis.register_function('f', function() end)"},
                  [](std::string_view bytes) { return ScriptEngine(nullptr).ReadLibrary(bytes).ok(); }});
  all->push_back({"rdb", "rdb-value", SamplesOfValues(), Restores});
  all->push_back(ScriptDecoder("msgpack", "return cmsgpack.pack(cmsgpack.unpack(ARGV[2]))",
                               "\n\x93\x01\xa1x\x81\xa1k\xcd\x01\x02"));
  all->push_back(ScriptDecoder("struct", "return {struct.unpack(ARGV[1], ARGV[2])}", ">!2Bc0i2f\n\x01xyzklmn"));
  all->push_back(
      ScriptDecoder("pattern", "return string.gsub(ARGV[2], ARGV[1], '%1')", "(%a+)%b()[^x-z]-%f[%d]\nab(c)d1"));
}

}  // namespace henge::fuzz
