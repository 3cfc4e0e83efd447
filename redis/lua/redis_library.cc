// The Lua library redis. Its errors are tables with the field "err".
#include <algorithm>
#include <utility>

#include "redis/lua/libraries.h"
#include "redis/lua/lua_replies.h"
#include "redis/lua/sandbox.h"
#include "redis/lua/script_text.h"

namespace henge {
namespace {

constexpr size_t kStepsOfRedisCall = 15 * kStepsOfLuaValue;

int PushRedisError(lua_State* lua, const char* text) {
  lua_pushfstring(lua, "ERR %s", text);
  WrapInTable(lua, "err");
  return 1;
}

int RaiseRedisError(lua_State* lua, const char* text) {
  PushRedisError(lua, text);
  return lua_error(lua);
}

// Copies the Lua arguments into ScriptRun::words. Returns the text of an error, or null.
const char* ReadCommandWords(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count == 0) return "Please specify at least one argument for this redis lib call";
  CommandWords& words = RunOf(lua).words;
  words.clear();
  size_t bytes = 0;
  for (int i = 1; i <= count; ++i) {
    if (lua_isstring(lua, i) == 0) return "Lua redis lib command arguments must be strings or integers";
    if (lua_type(lua, i) == LUA_TNUMBER) {
      words.push_back(FormatLuaNumber(lua_tonumber(lua, i)));
      continue;
    }
    const std::string_view word = LuaText(lua, i);
    bytes += word.size();
    LuaSandbox::RequireCapacity(lua, bytes);
    LuaSandbox::Spend(lua, 2 * StepsToCopy(word.size()));
    words.emplace_back(word);
  }
  return nullptr;
}

// Parses ScriptRun::bytes into ScriptRun::value. This function may have locals with destructors, because it never calls
// Lua, whose errors skip destructors.
void ParseCommandReply(ScriptRun& run) {
  absl::StatusOr<RespValue> reply = ParseRespValue(run.bytes);
  if (!reply.ok()) reply = RespValue{.kind = RespValue::Kind::kError, .text = "ERR " + reply.status().ToString()};
  run.value = *std::move(reply);
}

template <bool Raises>
int LuaRedisCall(lua_State* lua) {
  if (RunOf(lua).library != nullptr) return RaiseRedisError(lua, "a library can call commands only in its functions");
  if (const char* wrong = ReadCommandWords(lua))
    return Raises ? RaiseRedisError(lua, wrong) : PushRedisError(lua, wrong);
  LuaSandbox::Spend(lua, kStepsOfRedisCall);
  ScriptRun& run = RunOf(lua);
  run.bytes.clear();
  if (!run.host->Call(run.words, run.protocol, &run.bytes)) LuaSandbox::Stop(lua, "ERR the script was undone");
  // Estimate the number of values in the reply from its number of lines: each string in a RESP array takes two lines.
  const size_t values = run.bytes.starts_with('$') ? 1 : std::ranges::count(run.bytes, '\r') / 2;
  const size_t parsed_bytes = 2 * run.bytes.size() + values * sizeof(RespValue);
  // Raise the memory limit by three times the parsed size: once for the reply, once for what the script builds from the
  // reply, and once for the script's own result.
  LuaSandbox::AddCapacity(lua, 3 * parsed_bytes);
  LuaSandbox::RequireCapacity(lua, parsed_bytes);
  LuaSandbox::Spend(lua, 2 * StepsToCopy(run.bytes.size()));
  ParseCommandReply(run);
  lua_settop(lua, 0);
  PushReply(lua, run.value);
  return Raises && run.value.kind == RespValue::Kind::kError ? lua_error(lua) : 1;
}

int LuaAclCheckCommand(lua_State* lua) {
  if (const char* wrong = ReadCommandWords(lua)) return RaiseRedisError(lua, wrong);
  const std::optional<bool> permitted = RunOf(lua).host->Permits(RunOf(lua).words[0]);
  if (!permitted) return RaiseRedisError(lua, "Invalid command passed to redis.acl_check_cmd()");
  lua_pushboolean(lua, *permitted);
  return 1;
}

bool HasOneString(lua_State* lua) { return lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING; }

int LuaStatusReply(lua_State* lua) {
  if (!HasOneString(lua)) return PushRedisError(lua, "wrong number or type of arguments");
  WrapInTable(lua, "ok");
  return 1;
}

// Implements redis.error_reply. If the text has several words, the first is the error's code; otherwise the code is
// ERR.
int LuaErrorReply(lua_State* lua) {
  if (!HasOneString(lua)) return PushRedisError(lua, "wrong number or type of arguments");
  std::string_view text = lua_tostring(lua, 1);
  LuaSandbox::Spend(lua, StepsToRead(text.size()));
  if (text.starts_with('-')) text.remove_prefix(1);
  const size_t code_size = text.find(' ') + 1;
  PushLuaText(lua, code_size == 0 ? "ERR " : text.substr(0, code_size));
  text.remove_prefix(std::min(text.size(), text.find_first_not_of("\r\n", code_size)));
  PushLuaText(lua, text.substr(0, text.find_last_not_of("\r\n") + 1));
  lua_concat(lua, 2);
  WrapInTable(lua, "err");
  return 1;
}

int LuaSha1Hex(lua_State* lua) {
  if (lua_gettop(lua) != 1) return RaiseRedisError(lua, "wrong number of arguments");
  const std::string_view text = lua_isstring(lua, 1) != 0 ? LuaText(lua, 1) : "";
  LuaSandbox::Spend(lua, 20 * kStepsOfLuaValue + StepsToRead(text.size()));
  RunOf(lua).bytes = ScriptSha1(text);
  PushLuaText(lua, RunOf(lua).bytes);
  return 1;
}

int LuaSetResp(lua_State* lua) {
  if (lua_gettop(lua) != 1) return RaiseRedisError(lua, "redis.setresp() requires one argument.");
  const lua_Integer version = lua_tointeger(lua, 1);
  if (version != 2 && version != 3) return RaiseRedisError(lua, "RESP version must be 2 or 3.");
  RunOf(lua).protocol = static_cast<RespVersion>(version);
  return 0;
}

// Implements redis.log, which logs nothing here: a script may be run more than once, and the node's log must hold no
// keys or values.
int LuaRedisLog(lua_State* lua) {
  if (lua_gettop(lua) < 2) return RaiseRedisError(lua, "redis.log() requires two arguments or more.");
  if (lua_isnumber(lua, 1) == 0) return RaiseRedisError(lua, "First argument must be a number (log level).");
  const lua_Integer level = lua_tointeger(lua, 1);
  return level < 0 || level > 3 ? RaiseRedisError(lua, "Invalid debug level.") : 0;
}

// redis.set_repl only checks its argument. All changes are replicated, whatever a script asks for.
int LuaSetRepl(lua_State* lua) {
  if (lua_gettop(lua) != 1) return RaiseRedisError(lua, "redis.set_repl() requires two arguments.");
  const lua_Integer flags = lua_tointeger(lua, 1);
  if (flags >= 0 && flags <= 3) return 0;
  return RaiseRedisError(lua, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
}

template <bool Answer>
int LuaAnswer(lua_State* lua) {
  lua_pushboolean(lua, Answer);
  return 1;
}

constexpr luaL_Reg kRedisFunctions[] = {
    {"call", LuaRedisCall<true>},
    {"pcall", LuaRedisCall<false>},
    {"acl_check_cmd", LuaAclCheckCommand},
    {"status_reply", LuaStatusReply},
    {"error_reply", LuaErrorReply},
    {"register_function", RegisterFunction},
    {"sha1hex", LuaSha1Hex},
    {"setresp", LuaSetResp},
    {"log", LuaRedisLog},
    {"set_repl", LuaSetRepl},
    {"replicate_commands", LuaAnswer<true>},
    // These two do nothing, as in Redis without its debugger.
    {"breakpoint", LuaAnswer<false>},
    {"debug", [](lua_State*) { return 0; }},
    {},
};

constexpr std::pair<const char*, int> kRedisNumbers[] = {
    {"LOG_DEBUG", 0}, {"LOG_VERBOSE", 1}, {"LOG_NOTICE", 2},   {"LOG_WARNING", 3}, {"REPL_NONE", 0},
    {"REPL_AOF", 1},  {"REPL_SLAVE", 2},  {"REPL_REPLICA", 2}, {"REPL_ALL", 3},    {"REDIS_VERSION_NUM", 0x070400}};

}  // namespace

void PushRedisLibrary(lua_State* lua) {
  lua_newtable(lua);
  luaL_register(lua, nullptr, kRedisFunctions);
  for (const auto& [name, number] : kRedisNumbers) {
    lua_pushinteger(lua, number);
    lua_setfield(lua, -2, name);
  }
  lua_pushliteral(lua, "7.4.0");
  lua_setfield(lua, -2, "REDIS_VERSION");
}

}  // namespace henge
