// Converts between replies and Lua values by the rules of Redis. Each function must run within LuaSandbox::Enter.
#pragma once

#include <lua.hpp>
#include <string>

#include "core/model/messages/resp_value.h"

namespace henge {

// The deepest nesting of tables in a script's result. It is below kRespDepthMax, so a transaction's reply can hold it.
inline constexpr int kScriptReplyDepthMax = 100;

void PushReply(lua_State* lua, const RespValue& reply);
// Pops a script's result, and converts it into `reply`. Runs no metamethod.
void PopReply(lua_State* lua, RespValue* reply);

// Replaces the value on top of the stack by a table with that value under `name`.
void WrapInTable(lua_State* lua, const char* name);
// Formats a number with all its digits. Lua's own conversion would round it.
std::string FormatLuaNumber(lua_Number number);

}  // namespace henge
