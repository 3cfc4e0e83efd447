// Tables that scripts can read but not change, so that no script leaves anything to the next one.
//
// A script sees only an empty stand-in, whose hidden metatable leads to the table. Each function of the libraries that
// bypasses metatables must use one of the last two functions.
#pragma once

#include <lua.hpp>

namespace henge {

// Replaces the table on top of the stack by its stand-in.
void MakeReadOnly(lua_State* lua);

// Both take a positive index, and ignore values that are no stand-ins. The first raises an error. The second puts the
// table in the stand-in's place, and the caller must keep it from the script.
void RefuseReadOnly(lua_State* lua, int index);
void UnwrapReadOnly(lua_State* lua, int index);

}  // namespace henge
