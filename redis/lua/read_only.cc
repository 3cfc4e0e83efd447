#include "redis/lua/read_only.h"

namespace henge {
namespace {

int RefuseChange(lua_State* lua) { return luaL_error(lua, "Attempt to modify a readonly table"); }

bool IsStandIn(lua_State* lua, int index) {
  if (luaL_getmetafield(lua, index, "__newindex") == 0) return false;
  const bool is = lua_tocfunction(lua, -1) == RefuseChange;
  lua_pop(lua, 1);
  return is;
}

}  // namespace

void MakeReadOnly(lua_State* lua) {
  const int table = lua_gettop(lua);
  lua_newtable(lua);
  lua_createtable(lua, 0, 3);
  lua_pushvalue(lua, table);
  lua_setfield(lua, -2, "__index");
  lua_pushcfunction(lua, RefuseChange);
  lua_setfield(lua, -2, "__newindex");
  // With __metatable set to the empty proxy table, getmetatable returns the proxy and hides the real metatable.
  lua_pushvalue(lua, -2);
  lua_setfield(lua, -2, "__metatable");
  lua_setmetatable(lua, -2);
  lua_replace(lua, table);
}

void RefuseReadOnly(lua_State* lua, int index) {
  if (IsStandIn(lua, index)) RefuseChange(lua);
}

void UnwrapReadOnly(lua_State* lua, int index) {
  if (IsStandIn(lua, index) && luaL_getmetafield(lua, index, "__index") != 0) lua_replace(lua, index);
}

}  // namespace henge
