#include "redis/lua/lua_replies.h"

#include <algorithm>
#include <cstdlib>

#include "redis/lua/sandbox.h"
#include "redis/model/types/double_text.h"

namespace henge {
namespace {

void PushReplyElements(lua_State* lua, const RespValue& reply) {
  const bool map = reply.kind == RespValue::Kind::kMap;
  const bool set = reply.kind == RespValue::Kind::kSet;
  lua_newtable(lua);
  for (size_t i = 0; i < reply.elements.size(); ++i) {
    if (!map && !set) lua_pushinteger(lua, i + 1);
    PushReply(lua, reply.elements[i]);
    if (map) PushReply(lua, reply.elements[++i]);
    if (set) lua_pushboolean(lua, 1);
    lua_rawset(lua, -3);
  }
  if (map || set) WrapInTable(lua, map ? "map" : "set");
}

// Converts a script's result into a reply, and charges the script's work budget for the reply's size. Tables may share
// subtables, so a small Lua value can make a huge reply.
class ScriptResultReader {
 public:
  explicit ScriptResultReader(lua_State* lua) : lua_(lua) {}

  void Pop(int depth, RespValue* out) {
    const int index = lua_gettop(lua_);
    const int type = lua_type(lua_, index);
    luaL_checkstack(lua_, 6, "in the script's result");
    LuaSandbox::Spend(lua_, (type == LUA_TTABLE ? 8 : 2) * kStepsOfLuaValue);
    LuaSandbox::RequireCapacity(lua_, ++values_ * sizeof(RespValue));
    if (type == LUA_TSTRING) {
      SetText(Kind::kBulk, LuaText(lua_, index), out);
    } else if (type == LUA_TNUMBER) {
      out->kind = Kind::kInteger;
      out->integer = TruncateLuaNumber(lua_tonumber(lua_, index));
    } else if (type == LUA_TBOOLEAN) {
      out->integer = lua_toboolean(lua_, index);
      const Kind in_resp2 = out->integer != 0 ? Kind::kInteger : Kind::kNull;
      out->kind = RunOf(lua_).protocol == RespVersion::kThree ? Kind::kBoolean : in_resp2;
    } else if (type == LUA_TTABLE) {
      ReadTable(index, depth, out);
    }
    lua_settop(lua_, index - 1);
  }

 private:
  using Kind = RespValue::Kind;

  void SetText(Kind kind, std::string_view text, RespValue* out) {
    bytes_ += text.size();
    const RunLength length = RunOf(lua_).budget.length();
    if (bytes_ > ReplyBytesMaxOf(length)) LuaSandbox::Stop(lua_, ReplyTooLargeFor(length));
    out->kind = kind;
    out->text = text;
  }

  // Pushes the table's field `name` and returns true if it has this type. Otherwise pushes nothing.
  bool Finds(int table, const char* name, int type) {
    lua_pushstring(lua_, name);
    lua_rawget(lua_, table);
    if (lua_type(lua_, -1) == type) return true;
    lua_pop(lua_, 1);
    return false;
  }

  void ReadTable(int table, int depth, RespValue* out) {
    if (depth >= kScriptReplyDepthMax) return SetText(Kind::kError, "ERR reached lua stack limit", out);
    if (Finds(table, "err", LUA_TSTRING)) return SetText(Kind::kError, lua_tostring(lua_, -1), out);
    if (Finds(table, "ok", LUA_TSTRING)) return SetText(Kind::kSimple, lua_tostring(lua_, -1), out);
    if (Finds(table, "double", LUA_TNUMBER)) {
      out->kind = Kind::kDouble;
      out->text = FormatLuaNumber(lua_tonumber(lua_, -1));
    } else if (Finds(table, "big_number", LUA_TSTRING)) {
      SetText(Kind::kBigNumber, LuaText(lua_, -1), out);
      for (const char line_end : {'\r', '\n'}) std::ranges::replace(out->text, line_end, ' ');
    } else if (Finds(table, "verbatim_string", LUA_TTABLE) && Finds(table + 1, "format", LUA_TSTRING) &&
               Finds(table + 1, "string", LUA_TSTRING)) {
      SetText(Kind::kVerbatim, LuaText(lua_, -1), out);
      const std::string_view format = LuaText(lua_, -2).substr(0, 3);
      out->text.insert(0, "   :").replace(0, format.size(), format);
    } else if (Finds(table, "map", LUA_TTABLE)) {
      ReadPairs(Kind::kMap, depth, out);
    } else if (Finds(table, "set", LUA_TTABLE)) {
      ReadPairs(Kind::kSet, depth, out);
    } else {
      out->kind = Kind::kArray;
      for (int i = 1; lua_rawgeti(lua_, table, i), !lua_isnil(lua_, -1); ++i)
        Pop(depth + 1, &out->elements.emplace_back());
    }
  }

  void ReadPairs(Kind kind, int depth, RespValue* out) {
    out->kind = kind;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0;) {
      lua_pushvalue(lua_, -2);
      Pop(depth + 1, &out->elements.emplace_back());
      kind == Kind::kMap ? Pop(depth + 1, &out->elements.emplace_back()) : lua_pop(lua_, 1);
    }
  }

  lua_State* lua_;
  size_t values_ = 0;
  size_t bytes_ = 0;
};

}  // namespace

void PushReply(lua_State* lua, const RespValue& reply) {
  using Kind = RespValue::Kind;
  luaL_checkstack(lua, 4, "in the reply of a command");
  LuaSandbox::Spend(lua, 3 * kStepsOfLuaValue);
  const std::string_view text = reply.text;
  switch (reply.kind) {
    case Kind::kNull:
      return RunOf(lua).protocol == RespVersion::kThree ? lua_pushnil(lua) : lua_pushboolean(lua, 0);
    case Kind::kInteger:
      return lua_pushnumber(lua, static_cast<lua_Number>(reply.integer));
    case Kind::kBoolean:
      return lua_pushboolean(lua, reply.integer != 0);
    case Kind::kBulk:
      return PushLuaText(lua, text);
    case Kind::kSimple:
    case Kind::kError:
    case Kind::kBigNumber:
      PushLuaText(lua, text);
      return WrapInTable(lua, reply.kind == Kind::kSimple ? "ok" : reply.kind == Kind::kError ? "err" : "big_number");
    case Kind::kDouble:
      lua_pushnumber(lua, std::strtod(reply.text.c_str(), nullptr));
      return WrapInTable(lua, "double");
    case Kind::kVerbatim:
      PushLuaText(lua, text.substr(4));
      WrapInTable(lua, "string");
      PushLuaText(lua, text.substr(0, 3));
      lua_setfield(lua, -2, "format");
      return WrapInTable(lua, "verbatim_string");
    case Kind::kArray:
    case Kind::kPush:
    case Kind::kMap:
    case Kind::kSet:
      return PushReplyElements(lua, reply);
  }
}

void PopReply(lua_State* lua, RespValue* reply) { ScriptResultReader(lua).Pop(0, reply); }

void WrapInTable(lua_State* lua, const char* name) {
  lua_createtable(lua, 0, 1);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, name);
}

std::string FormatLuaNumber(lua_Number number) { return number == 0 ? "0" : FormatRedisDouble(number); }

}  // namespace henge
