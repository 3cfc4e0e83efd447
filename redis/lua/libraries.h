// The Lua libraries that scripts see. Each function must run within LuaSandbox::Enter.
#pragma once

#include <lua.hpp>

namespace henge {

// Fills the globals with the base, coroutine, table, string, math and bit libraries, made safe and bounded.
void OpenStandardLibraries(lua_State* lua);
// Forgets the serial numbers that tostring has shown in place of objects' addresses while a script ran.
void ForgetObjectNames(lua_State* lua);
// Sets find, match, gmatch and gsub in the table on top of the stack.
void SetPatternFunctions(lua_State* lua);

// The key in Lua's registry of the functions that the current library has registered, in order.
inline constexpr const char* kFunctionsEntry = "henge.functions";
// Implements redis.register_function.
int RegisterFunction(lua_State* lua);

// Each of these pushes a new table with its library.
void PushRedisLibrary(lua_State* lua);
void PushJsonLibrary(lua_State* lua);
void PushMsgpackLibrary(lua_State* lua);
void PushStructLibrary(lua_State* lua);

}  // namespace henge
