// Implements string.find, match, gmatch and gsub on a matcher that counts its steps.
#include <algorithm>
#include <cstring>

#include "redis/lua/libraries.h"
#include "redis/lua/pattern_matcher.h"
#include "redis/lua/sandbox.h"

namespace henge {
namespace {

size_t StartOfSearch(lua_State* lua, std::string_view text) {
  const lua_Integer given = luaL_optinteger(lua, 3, 1);
  return std::clamp<lua_Integer>(given < 0 ? given + std::ssize(text) : given - 1, 0, std::ssize(text));
}

int PushNoMatch(lua_State* lua) {
  lua_pushnil(lua);
  return 1;
}

int PushPlaces(lua_State* lua, size_t begin, size_t end) {
  lua_pushinteger(lua, begin + 1);
  lua_pushinteger(lua, end);
  return 2;
}

int LuaFind(lua_State* lua) {
  const std::string_view text = LuaText(lua, 1);
  const std::string_view pattern = LuaText(lua, 2);
  const size_t from = StartOfSearch(lua, text);
  if (lua_toboolean(lua, 4) != 0 || std::strpbrk(pattern.data(), "^$*+?.([%-") == nullptr) {
    // Unlike string_view::find, memmem takes linear time.
    const void* found = memmem(text.data() + from, text.size() - from, pattern.data(), pattern.size());
    const size_t at = found == nullptr ? text.size() : static_cast<const char*>(found) - text.data();
    LuaSandbox::Spend(lua, StepsToRead(at - from + pattern.size()));
    return found == nullptr ? PushNoMatch(lua) : PushPlaces(lua, at, at + pattern.size());
  }
  LuaPatternMatcher matcher(lua, text, pattern, /*may_anchor=*/true);
  if (!matcher.Search(from)) return PushNoMatch(lua);
  const int places = PushPlaces(lua, matcher.begin(), matcher.end());
  return places + (matcher.capture_count() > 0 ? matcher.PushCaptures() : 0);
}

int LuaMatch(lua_State* lua) {
  const std::string_view text = LuaText(lua, 1);
  LuaPatternMatcher matcher(lua, text, LuaText(lua, 2), /*may_anchor=*/true);
  return matcher.Search(StartOfSearch(lua, text)) ? matcher.PushCaptures() : PushNoMatch(lua);
}

// The iterator that gmatch returns. Its upvalues are the text, the pattern and the next position.
int NextOfGmatch(lua_State* lua) {
  LuaPatternMatcher matcher(lua, LuaText(lua, lua_upvalueindex(1)), LuaText(lua, lua_upvalueindex(2)),
                            /*may_anchor=*/false);
  if (!matcher.Search(lua_tointeger(lua, lua_upvalueindex(3)))) return 0;
  lua_pushinteger(lua, matcher.next_from());
  lua_replace(lua, lua_upvalueindex(3));
  return matcher.PushCaptures();
}

int LuaGmatch(lua_State* lua) {
  LuaText(lua, 1);
  LuaText(lua, 2);
  lua_settop(lua, 2);
  lua_pushinteger(lua, 0);
  lua_pushcclosure(lua, NextOfGmatch, 3);
  return 1;
}

void AddCounted(lua_State* lua, std::string_view text, luaL_Buffer* out) {
  LuaSandbox::Spend(lua, 1 + StepsToRead(text.size()));
  luaL_addlstring(out, text.data(), text.size());
}

// Appends gsub's replacement if argument 3 is a string. In that string, %0 to %9 stand for the match and its captures.
void AddExpanded(lua_State* lua, const LuaPatternMatcher& matcher, std::string_view match, luaL_Buffer* out) {
  std::string_view rest = LuaText(lua, 3);
  for (size_t at = rest.find('%'); at != std::string_view::npos; at = rest.find('%')) {
    LuaSandbox::Spend(lua, kStepsOfLuaValue);
    AddCounted(lua, rest.substr(0, at), out);
    const char sign = at + 1 < rest.size() ? rest[at + 1] : '\0';
    rest.remove_prefix(std::min(at + 2, rest.size()));
    if (sign >= '1' && sign <= '9') {
      matcher.PushCapture(sign - '1');
      luaL_addvalue(out);
    } else {
      AddCounted(lua, sign == '0' ? match : std::string_view(&sign, 1), out);
    }
  }
  AddCounted(lua, rest, out);
}

// Appends gsub's replacement if argument 3 is a function or a table.
void AddLookedUp(lua_State* lua, const LuaPatternMatcher& matcher, std::string_view match, luaL_Buffer* out) {
  if (lua_istable(lua, 3)) {
    matcher.PushCapture(0);
    lua_gettable(lua, 3);
  } else {
    lua_pushvalue(lua, 3);
    lua_call(lua, matcher.PushCaptures(), 1);
  }
  if (lua_isstring(lua, -1) != 0) {
    LuaSandbox::Spend(lua, StepsToCopy(LuaText(lua, -1).size()));
    return luaL_addvalue(out);
  }
  if (lua_toboolean(lua, -1) != 0) luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
  lua_pop(lua, 1);
  AddCounted(lua, match, out);
}

int LuaGsub(lua_State* lua) {
  const std::string_view text = LuaText(lua, 1);
  LuaPatternMatcher matcher(lua, text, LuaText(lua, 2), /*may_anchor=*/true);
  const lua_Integer most =
      std::min<lua_Integer>(luaL_optinteger(lua, 4, INT32_MAX), matcher.anchored() ? 1 : INT32_MAX);
  const bool expands = lua_isstring(lua, 3) != 0;
  luaL_argcheck(lua, expands || lua_isfunction(lua, 3) || lua_istable(lua, 3), 3, "string/function/table expected");
  luaL_Buffer out;
  luaL_buffinit(lua, &out);
  lua_Integer count = 0;
  size_t copied = 0;
  for (size_t from = 0; count < most && matcher.Search(from); from = matcher.next_from(), ++count) {
    LuaSandbox::Spend(lua, kStepsOfLuaValue);
    AddCounted(lua, text.substr(copied, matcher.begin() - copied), &out);
    copied = matcher.end();
    (expands ? AddExpanded : AddLookedUp)(lua, matcher, text.substr(matcher.begin(), copied - matcher.begin()), &out);
  }
  AddCounted(lua, text.substr(copied), &out);
  luaL_pushresult(&out);
  lua_pushinteger(lua, count);
  return 2;
}

constexpr luaL_Reg kPatternFunctions[] = {{"find", LuaFind},    {"match", LuaMatch}, {"gmatch", LuaGmatch},
                                          {"gfind", LuaGmatch}, {"gsub", LuaGsub},   {}};

}  // namespace

void SetPatternFunctions(lua_State* lua) { luaL_register(lua, nullptr, kPatternFunctions); }

}  // namespace henge
