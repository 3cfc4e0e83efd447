// Makes Lua tables read-only, so that no script can leave state behind for the next one.
//
// A script sees only an empty stand-in, whose hidden metatable leads to the real table. Each library function that
// bypasses metatables must call RefuseReadOnly or UnwrapReadOnly.
#pragma once

#include <lua.hpp>

namespace henge {

// Replaces the table on top of the stack by its stand-in: an empty proxy table that forwards reads and refuses writes.
void MakeReadOnly(lua_State* lua);

// If the value at `index` is a read-only proxy from MakeReadOnly, RefuseReadOnly raises an error, and UnwrapReadOnly
// replaces the proxy by the real table. The caller must hide the real table from the script. Both functions ignore
// other values. `index` must be positive.
void RefuseReadOnly(lua_State* lua, int index);
void UnwrapReadOnly(lua_State* lua, int index);

}  // namespace henge
