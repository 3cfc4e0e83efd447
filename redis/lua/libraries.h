// The libraries that scripts see. Each function runs within LuaSandbox::Enter.
#pragma once

#include <lua.hpp>

namespace henge {

// Fills the globals with the base, coroutine, table, string, math and bit libraries, made safe and bounded.
void OpenStandardLibraries(lua_State* lua);
// Drops what tostring has noted during a run.
void ForgetObjectNames(lua_State* lua);
// Sets find, match, gmatch and gsub in the table on top of the stack.
void SetPatternFunctions(lua_State* lua);

// In the registry: the functions that the present library has registered, in their order.
inline constexpr const char* kFunctionsEntry = "henge.functions";
// redis.register_function.
int RegisterFunction(lua_State* lua);

// Each pushes a new table.
void PushRedisLibrary(lua_State* lua);
void PushJsonLibrary(lua_State* lua);
void PushMsgpackLibrary(lua_State* lua);
void PushStructLibrary(lua_State* lua);

}  // namespace henge
