// Converts between replies and Lua's values, by the rules of Redis. Each function runs within LuaSandbox::Enter.
#pragma once

#include <lua.hpp>
#include <string>

#include "core/model/messages/resp_value.h"

namespace henge {

// Of the tables in a script's result. It leaves room within kRespDepthMax for a transaction around it.
inline constexpr int kScriptReplyDepthMax = 100;

void PushReply(lua_State* lua, const RespValue& reply);
// Pops the result of a script. It runs no metamethod.
void PopReply(lua_State* lua, RespValue* reply);

// Replaces the value on top of the stack by a table with that value under `name`.
void WrapInTable(lua_State* lua, const char* name);
// With all its digits, which Lua's own conversion would round.
std::string FormatLuaNumber(lua_Number number);

}  // namespace henge
