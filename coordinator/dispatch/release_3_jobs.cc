#include "coordinator/dispatch/release_3_jobs.h"

#include <span>
#include <utility>

#include "absl/strings/match.h"
#include "redis/arguments.h"
#include "redis/sessions/sdk_commands.h"

namespace henge {
namespace {

// Runs a command if the key has the expected value. Returns 1 if the command ran, or else the key's value. ARGV holds:
// whether the key must have a value, the expected value, whether to persist the key, and the command.
constexpr char kCompareScript[] =
    "local value = redis.pcall('get', KEYS[1]) "
    "if value ~= (ARGV[1] == '1' and ARGV[2]) then return value end "
    "redis.call(unpack(ARGV, 4)) "
    "if ARGV[3] == '1' then redis.call('persist', KEYS[1]) end "
    "return 1";
// Increments the key, and returns the sum as text, since Lua's numbers have only 53 bits. ARGV holds the delta, and a
// command that runs only if the key is new.
constexpr char kIncrementScript[] =
    "local is_new = redis.call('exists', KEYS[1]) == 0 "
    "local sum = redis.pcall('incrby', KEYS[1], ARGV[1]) "
    "if type(sum) == 'table' then return sum end "
    "sum = redis.call('get', KEYS[1]) "
    "if is_new then redis.call(unpack(ARGV, 2)) end "
    "return sum";

CommandWords CompareByScript(const CommandWords& words) {
  const std::string& key = words[1];
  const bool sets = words[0] == kSdkSetIf;
  const bool persists = sets && words.size() == 6;
  CommandWords script = {"eval",
                         kCompareScript,
                         "1",
                         key,
                         words[2] == kSdkIfEqual ? "1" : "0",
                         words[3],
                         persists ? "1" : "0",
                         sets ? "set" : "del",
                         key};
  if (sets) script.insert(script.end(), words.begin() + 4, persists ? words.end() - 1 : words.end());
  return script;
}

CommandWords IncrementByScript(const CommandWords& words) {
  const std::string& key = words[1];
  const std::span<const std::string> expiry = std::span(words).subspan(3);
  if (expiry.empty()) return {"incrby", key, words[2]};
  if (expiry.size() == 1) return {"eval", kIncrementScript, "1", key, words[2], "persist", key};
  return {"eval", kIncrementScript, "1", key, words[2], expiry[0] == "px" ? "pexpire" : "pexpireat", key, expiry[1]};
}

}  // namespace

CommandWords CommandOfRelease3(CommandWords words) {
  if (words[0] == kSdkSetIf || words[0] == kSdkDeleteIf) return CompareByScript(words);
  if (words[0] == kSdkIncrement) return IncrementByScript(words);
  return words;
}

std::string ErrorOfRelease3(std::string error) {
  if (error.starts_with(kNotAnInteger)) return kSdkNoInteger;
  if (absl::StrContains(error, "would overflow")) return kSdkOverflow;
  return error;
}

}  // namespace henge
