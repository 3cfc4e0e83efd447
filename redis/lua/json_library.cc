// The Lua library cjson. It allocates outside of Lua and can't be interrupted, so each of its functions is wrapped in a
// guard that bounds the work beforehand. The wrapped function is the guard's upvalue.
#include <algorithm>

#include "absl/strings/str_split.h"
#include "redis/lua/libraries.h"
#include "redis/lua/sandbox.h"

extern "C" {
#include <lua-cjson.h>
}

namespace henge {
namespace {

constexpr int kJsonDepthMax = 1000;
// The limit on an encoded array's highest index, as a multiple of the number of values in the array.
constexpr int kJsonSparsenessMax = 100;
constexpr size_t kJsonEscapeBytes = 6;
constexpr size_t kJsonScalarBytes = 24;
constexpr size_t kJsonDecodedValueBytes = 64;

int CallJson(lua_State* lua) {
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  if (LuaSandbox::CallUninterrupted(lua, lua_gettop(lua) - 1) == 0) return lua_gettop(lua);
  return luaL_error(lua, "%s", lua_tostring(lua, -1));  // luaL_error adds the script's line to the message.
}

// Returns an upper bound on the size of the JSON for the value on top of the stack.
uint64_t MeasureJson(lua_State* lua, int depth) {
  const size_t text = lua_type(lua, -1) == LUA_TSTRING ? lua_objlen(lua, -1) : 0;
  LuaSandbox::Spend(lua, (lua_type(lua, -1) == LUA_TNUMBER ? 6 : 2) * kStepsOfLuaValue + StepsToRead(text));
  uint64_t bytes = kJsonScalarBytes + kJsonEscapeBytes * text;
  if (!lua_istable(lua, -1)) return bytes;
  if (depth > kJsonDepthMax || lua_checkstack(lua, 4) == 0) {
    luaL_error(lua, "Cannot serialise, excessive nesting (%d)", depth);
  }
  lua_Number places = 0;
  lua_Number places_max = 0;
  for (lua_pushnil(lua); lua_next(lua, -2) != 0; places_max += kJsonSparsenessMax) {
    bytes += MeasureJson(lua, depth + 1);
    lua_pop(lua, 1);
    if (lua_type(lua, -1) == LUA_TNUMBER) places = std::max(places, lua_tonumber(lua, -1));
    bytes += lua_type(lua, -1) == LUA_TSTRING ? MeasureJson(lua, depth) : kJsonScalarBytes;
  }
  const auto nulls = static_cast<uint64_t>(std::min(places, places_max));
  LuaSandbox::Spend(lua, nulls);
  return bytes + nulls * sizeof "null";
}

int GuardJsonEncode(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  LuaSandbox::RequireCapacity(lua, MeasureJson(lua, 1));
  return CallJson(lua);
}

// Creates the text's long strings in Lua before cjson does. Lua may take quadratic time for many long, similar strings,
// and that can be interrupted here but not inside cjson.
void RehearseJsonStrings(lua_State* lua, std::string_view text) {
  constexpr size_t kRehearsedTextBytesMin = size_t{256} << 10;
  constexpr size_t kRehearsedStringBytesMin = 32;
  if (text.size() < kRehearsedTextBytesMin) return;
  lua_newtable(lua);
  int count = 0;
  for (const absl::string_view piece : absl::StrSplit(absl::string_view(text.data(), text.size()), '"')) {
    if (piece.size() < kRehearsedStringBytesMin) continue;
    LuaSandbox::Spend(lua, kStepsOfLuaValue);
    lua_pushlstring(lua, piece.data(), piece.size());
    lua_rawseti(lua, -2, ++count);
  }
  lua_pop(lua, 1);
}

int GuardJsonDecode(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  const std::string_view text = LuaText(lua, 1);
  const size_t values =
      std::ranges::count_if(text, [](char c) { return c == '[' || c == '{' || c == ',' || c == ':'; });
  LuaSandbox::Spend(lua, text.size() + 2 * kStepsOfLuaValue * values);
  LuaSandbox::RequireCapacity(lua, 2 * text.size() + kJsonDecodedValueBytes * values);
  RehearseJsonStrings(lua, text);
  return CallJson(lua);
}

int GuardJsonSetting(lua_State* lua) {
  RunOf(lua).json_configured = true;
  return CallJson(lua);
}

void CheckJsonSetting(lua_State* lua, int index, int least, int most) {
  const lua_Integer value = luaL_optinteger(lua, index, least);
  if (value >= least && value <= most) return;
  luaL_argerror(lua, index, lua_pushfstring(lua, "expected integer between %d and %d", least, most));
}

int GuardJsonDepth(lua_State* lua) {
  CheckJsonSetting(lua, 1, 1, kJsonDepthMax);
  return GuardJsonSetting(lua);
}

int GuardJsonSparseness(lua_State* lua) {
  CheckJsonSetting(lua, 2, 1, kJsonSparsenessMax);
  CheckJsonSetting(lua, 3, 0, kJsonSparsenessMax);
  return GuardJsonSetting(lua);
}

// Always turns encode_keep_buffer off, because a kept buffer would be memory that nothing accounts for.
int GuardJsonBuffer(lua_State* lua) {
  lua_settop(lua, 0);
  lua_pushboolean(lua, 0);
  return CallJson(lua);
}

int LuaNewJson(lua_State* lua) {
  PushJsonLibrary(lua);
  return 1;
}

constexpr luaL_Reg kJsonGuards[] = {
    {"encode", GuardJsonEncode},
    {"decode", GuardJsonDecode},
    {"encode_max_depth", GuardJsonDepth},
    {"decode_max_depth", GuardJsonDepth},
    {"encode_sparse_array", GuardJsonSparseness},
    {"encode_number_precision", GuardJsonSetting},
    {"encode_invalid_numbers", GuardJsonSetting},
    {"decode_invalid_numbers", GuardJsonSetting},
    {"encode_keep_buffer", GuardJsonBuffer},
    {"new", LuaNewJson},
};

}  // namespace

void PushJsonLibrary(lua_State* lua) {
  lua_newtable(lua);
  lua_pushcfunction(lua, luaopen_cjson);
  if (LuaSandbox::CallUninterrupted(lua, 0) != 0) lua_error(lua);
  for (const auto& [name, guard] : kJsonGuards) {
    lua_getfield(lua, -1, name);
    lua_pushcclosure(lua, guard, 1);
    lua_setfield(lua, -3, name);
  }
  for (const char* name : {"null", "_NAME", "_VERSION"}) {
    lua_getfield(lua, -1, name);
    lua_setfield(lua, -3, name);
  }
  lua_pop(lua, 1);
  lua_getfield(lua, -1, "encode_keep_buffer");
  lua_call(lua, 0, 0);
}

}  // namespace henge
