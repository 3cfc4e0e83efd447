// Lua's standard libraries. A function that could run for long, crash, or change state that scripts share is replaced
// by a guard. The guard holds the original function as upvalue 1, and calls it after its checks.
#include <algorithm>
#include <cmath>

#include "redis/lua/libraries.h"
#include "redis/lua/read_only.h"
#include "redis/lua/sandbox.h"

extern "C" {
#include <lua-bitop.h>
}

namespace henge {
namespace {

constexpr const char* kObjectNames = "henge.object_names";
constexpr size_t kStepsToFormat = 5 * kStepsOfLuaValue;

// Calls the original library function that a guard (a checking wrapper) holds as its upvalue. The call stays in the
// guard's stack frame, so that errors show the function's name and the script's line.
int CallGuarded(lua_State* lua) { return lua_tocfunction(lua, lua_upvalueindex(1))(lua); }

size_t StepsToReadValue(lua_State* lua, int index) {
  return lua_type(lua, index) == LUA_TSTRING ? 1 + StepsToRead(lua_objlen(lua, index)) : kStepsToFormat;
}

int GuardReadsArguments(lua_State* lua) {
  for (int i = lua_gettop(lua); i > 0; --i) LuaSandbox::Spend(lua, StepsToReadValue(lua, i));
  return CallGuarded(lua);
}

int GuardMakesResults(lua_State* lua) {
  const int results = CallGuarded(lua);
  const bool text = results == 1 && lua_type(lua, -1) == LUA_TSTRING;
  RunOf(lua).budget.Spend(text ? StepsToCopy(lua_objlen(lua, -1)) : results);
  return results;
}

int GuardWritesTable(lua_State* lua) {
  RefuseReadOnly(lua, 1);
  return CallGuarded(lua);
}

int GuardReadsTable(lua_State* lua) {
  UnwrapReadOnly(lua, 1);
  return CallGuarded(lua);
}

// Implements Lua's `pairs`. Its upvalue is the sandbox's wrapper of `next`.
int LuaPairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

int LengthOfTable(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  const size_t length = lua_objlen(lua, 1);
  // A sparse table with only a few keys can report a huge length.
  luaL_argcheck(lua, length < INT32_MAX / 2, 1, "array too big");
  return static_cast<int>(length);
}

// Replaces Lua's `unpack`, because the original's count of results can overflow (CVE-2025-46817).
int LuaUnpack(lua_State* lua) {
  const int length = LengthOfTable(lua);
  const int64_t first = luaL_optint(lua, 2, 1);
  const int64_t count = std::max<int64_t>(0, luaL_optint(lua, 3, length) - first + 1);
  if (count > LUAI_MAXCSTACK || lua_checkstack(lua, static_cast<int>(count)) == 0) {
    return luaL_error(lua, "too many results to unpack");
  }
  LuaSandbox::Spend(lua, count);
  for (int64_t i = 0; i < count; ++i) lua_rawgeti(lua, 1, static_cast<int>(first + i));
  return static_cast<int>(count);
}

// As in Redis, pcall returns a command's error as a string instead of a table.
int GuardPcall(lua_State* lua) {
  const int results = CallGuarded(lua);
  if (lua_toboolean(lua, -results) != 0 || !lua_istable(lua, -1)) return results;
  lua_pushliteral(lua, "err");
  lua_rawget(lua, -2);
  lua_remove(lua, lua_isstring(lua, -1) != 0 ? -2 : -1);
  return results;
}

// Calls the script's xpcall handler, unless the sandbox has stopped the script. The debug hook that enforces the limits
// is off while Lua handles an error raised by that hook, so the handler could then run forever.
int HandleUnlessStopped(lua_State* lua) {
  if (!RunOf(lua).stopped.empty()) return 1;
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  // The call is protected, because an error in the handler would call the handler again.
  lua_pcall(lua, 1, 1, 0);
  return 1;
}

int GuardXpcall(lua_State* lua) {
  luaL_checkany(lua, 2);
  lua_settop(lua, 2);
  lua_pushcclosure(lua, HandleUnlessStopped, 1);
  return CallGuarded(lua);
}

int LuaLoadString(lua_State* lua) {
  const std::string_view code = LuaText(lua, 1);
  if (LuaSandbox::Compile(lua, code, luaL_optstring(lua, 2, code.data()))) return 1;
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

// Replaces Lua's `load`. Reads all pieces of the source before compiling them, because no script code may run inside
// the compiler.
int LuaLoad(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  lua_settop(lua, 2);
  lua_pushstring(lua, luaL_optstring(lua, 2, "=(load)"));
  lua_replace(lua, 2);
  luaL_Buffer code;
  luaL_buffinit(lua, &code);
  while (true) {
    lua_pushvalue(lua, 1);
    lua_call(lua, 0, 1);
    if (lua_isnil(lua, -1)) break;
    if (lua_isstring(lua, -1) == 0) return luaL_error(lua, "reader function must return a string");
    if (LuaText(lua, -1).empty()) break;
    luaL_addvalue(&code);
  }
  lua_pop(lua, 1);
  luaL_pushresult(&code);
  lua_replace(lua, 1);
  return LuaLoadString(lua);
}

// Wraps collectgarbage so that a script can't change the garbage collector's settings, which later scripts would
// inherit.
int GuardCollectGarbage(lua_State* lua) {
  const std::string_view what = luaL_optstring(lua, 1, "collect");
  if (what == "stop" || what == "restart" || what == "setpause" || what == "setstepmul") {
    lua_pushinteger(lua, 0);
    return 1;
  }
  if (what != "count") LuaSandbox::Spend(lua, LuaSandbox::Of(lua).used_bytes() / 8);
  return CallGuarded(lua);
}

// Shows objects with serial numbers instead of addresses, which differ between runs and must not reach clients.
int GuardToString(lua_State* lua) {
  LuaSandbox::Spend(lua, kStepsToFormat);
  if (!lua_istable(lua, 1) && !lua_isfunction(lua, 1) && !lua_isthread(lua, 1)) return CallGuarded(lua);
  if (luaL_callmeta(lua, 1, "__tostring") != 0) return 1;
  luaL_newmetatable(lua, kObjectNames);  // This finds or creates the registry's table of names.
  lua_pushvalue(lua, 1);
  lua_rawget(lua, -2);
  if (!lua_isnil(lua, -1)) return 1;
  lua_pushfstring(lua, "%s: 0x%d", luaL_typename(lua, 1), ++RunOf(lua).objects_named);
  lua_pushvalue(lua, 1);
  lua_pushvalue(lua, -2);
  lua_rawset(lua, -5);
  return 1;
}

int GuardRep(lua_State* lua) {
  const size_t size = LuaText(lua, 1).size();
  const uint64_t times = std::clamp<lua_Integer>(luaL_checkinteger(lua, 2), 0, INT32_MAX);
  LuaSandbox::RequireCapacity(lua, size * times);
  LuaSandbox::Spend(lua, times + StepsToRead(size * times));
  lua_pushinteger(lua, static_cast<lua_Integer>(times));
  lua_replace(lua, 2);
  return CallGuarded(lua);
}

int GuardConcat(lua_State* lua) {
  const int length = LengthOfTable(lua);
  const size_t separator = lua_isnoneornil(lua, 2) ? 0 : StepsToRead(LuaText(lua, 2).size());
  bool valid = true;
  for (int64_t i = luaL_optint(lua, 3, 1), last = luaL_optint(lua, 4, length); valid && i <= last; ++i) {
    lua_rawgeti(lua, 1, static_cast<int>(i));
    valid = lua_isstring(lua, -1) != 0;
    LuaSandbox::Spend(lua, kStepsOfLuaValue + separator + StepsToReadValue(lua, -1));
    lua_pop(lua, 1);
  }
  return CallGuarded(lua);
}

// Charges for the elements that table.insert and table.remove have to shift. They shift only if the call names a
// position, in which case the call has `Arguments` arguments.
template <int Arguments>
int GuardShift(lua_State* lua) {
  const int length = LengthOfTable(lua);
  const int64_t position = lua_gettop(lua) >= Arguments ? luaL_optint(lua, 2, length) : length;
  LuaSandbox::Spend(lua, 3 * std::max<int64_t>(0, length - position));
  return GuardWritesTable(lua);
}

int GuardMaxN(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  for (lua_pushnil(lua); lua_next(lua, 1) != 0; lua_pop(lua, 1)) LuaSandbox::Spend(lua, kStepsOfLuaValue);
  return CallGuarded(lua);
}

int CountedLessThan(lua_State* lua) {
  if (lua_type(lua, 1) == LUA_TSTRING) LuaSandbox::Spend(lua, StepsToReadValue(lua, 1));
  lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
  return 1;
}

int GuardSort(lua_State* lua) {
  LuaSandbox::Spend(lua, LengthOfTable(lua));
  if (lua_isnoneornil(lua, 2)) {
    lua_settop(lua, 1);
    lua_pushcfunction(lua, CountedLessThan);
  }
  return GuardWritesTable(lua);
}

// Clamps the width, because bit.tohex overruns its buffer for a width of -2^31 (CVE-2024-31449).
int GuardToHex(lua_State* lua) {
  if (!lua_isnone(lua, 2)) {
    lua_pushinteger(lua, std::clamp<int64_t>(TruncateLuaNumber(luaL_checknumber(lua, 2)), -8, 8));
    lua_replace(lua, 2);
  }
  return CallGuarded(lua);
}

// The generator is POSIX's lrand48, so a seed gives the same numbers as in Redis.
int LuaRandomSeed(lua_State* lua) {
  RunOf(lua).random = uint64_t{static_cast<uint32_t>(luaL_checkinteger(lua, 1))} << 16 | 0x330E;
  return 0;
}

int LuaRandom(lua_State* lua) {
  ScriptRun& run = RunOf(lua);
  run.random = ((run.random ? *run.random : run.host->Random()) * 0x5DEECE66D + 11) % (uint64_t{1} << 48);
  lua_Number number = static_cast<lua_Number>((*run.random >> 17) % INT32_MAX) / INT32_MAX;
  const int arguments = lua_gettop(lua);
  if (arguments > 2) return luaL_error(lua, "wrong number of arguments");
  if (arguments > 0) {
    const lua_Number least = arguments == 2 ? luaL_checkint(lua, 1) : 1;
    const lua_Number most = luaL_checkint(lua, arguments);
    luaL_argcheck(lua, least <= most, arguments, "interval is empty");
    number = least + std::floor(number * (most - least + 1));
  }
  lua_pushnumber(lua, number);
  return 1;
}

struct LibraryGuard {
  const char* library;
  const char* name;
  lua_CFunction guard;
};

constexpr LibraryGuard kLibraryGuards[] = {
    {"_G", "collectgarbage", GuardCollectGarbage},
    {"_G", "load", LuaLoad},
    {"_G", "loadstring", LuaLoadString},
    {"_G", "next", GuardReadsTable},
    {"_G", "pcall", GuardPcall},
    {"_G", "rawget", GuardReadsTable},
    {"_G", "rawset", GuardWritesTable},
    {"_G", "setmetatable", GuardWritesTable},
    {"_G", "tonumber", GuardReadsArguments},
    {"_G", "tostring", GuardToString},
    {"_G", "unpack", LuaUnpack},
    {"_G", "xpcall", GuardXpcall},
    {"bit", "tohex", GuardToHex},
    {"math", "random", LuaRandom},
    {"math", "randomseed", LuaRandomSeed},
    {"string", "byte", GuardMakesResults},
    {"string", "dump", GuardMakesResults},
    {"string", "format", GuardReadsArguments},
    {"string", "lower", GuardReadsArguments},
    {"string", "rep", GuardRep},
    {"string", "reverse", GuardReadsArguments},
    {"string", "sub", GuardMakesResults},
    {"string", "upper", GuardReadsArguments},
    {"table", "concat", GuardConcat},
    {"table", "insert", GuardShift<3>},
    {"table", "maxn", GuardMaxN},
    {"table", "remove", GuardShift<2>},
    {"table", "sort", GuardSort},
};

}  // namespace

void OpenStandardLibraries(lua_State* lua) {
  for (const lua_CFunction open : {luaopen_base, luaopen_table, luaopen_string, luaopen_math, luaopen_bit}) {
    lua_pushcfunction(lua, open);
    lua_call(lua, 0, 0);
  }
  // Remove the unsafe functions. newproxy is the only way to get a finalizer, which would run without the debug hook
  // that enforces the script's limits.
  for (const char* name : {"dofile", "loadfile", "print", "getfenv", "setfenv", "newproxy"}) {
    lua_pushnil(lua);
    lua_setglobal(lua, name);
  }
  for (const auto& [library, name, guard] : kLibraryGuards) {
    lua_getglobal(lua, library);
    lua_getfield(lua, -1, name);
    lua_pushcclosure(lua, guard, 1);
    lua_setfield(lua, -2, name);
    lua_pop(lua, 1);
  }
  lua_getglobal(lua, "next");
  lua_pushcclosure(lua, LuaPairs, 1);
  lua_setglobal(lua, "pairs");
  lua_getglobal(lua, "string");
  SetPatternFunctions(lua);
  lua_pop(lua, 1);
}

void ForgetObjectNames(lua_State* lua) {
  lua_pushnil(lua);
  lua_setfield(lua, LUA_REGISTRYINDEX, kObjectNames);
}

}  // namespace henge
