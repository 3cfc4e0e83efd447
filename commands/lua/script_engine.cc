#include "commands/lua/script_engine.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "commands/lua/libraries.h"
#include "commands/lua/lua_replies.h"
#include "commands/lua/read_only.h"
#include "commands/lua/sandbox.h"
#include "commands/lua/script_text.h"
#include "core/base/text.h"

namespace henge {
namespace {

// In the registry: the table behind the read-only globals, and the compiled scripts by their code.
constexpr const char* kGlobalsEntry = "henge.globals";
constexpr const char* kScriptsEntry = "henge.scripts";

int RefuseUnknownGlobal(lua_State* lua) {
  return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'", luaL_checkstring(lua, 2));
}

// Pops a table.
void SetLibrary(lua_State* lua, int globals, const char* name) {
  MakeReadOnly(lua);
  lua_setfield(lua, globals, name);
}

int OpenScriptGlobals(lua_State* lua) {
  OpenStandardLibraries(lua);
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  const int globals = lua_gettop(lua);
  for (const char* name : {"_G", "bit", "coroutine", "math", "string", "table"}) {
    lua_getfield(lua, globals, name);
    SetLibrary(lua, globals, name);
  }
  for (const auto& [name, push] : {std::pair("redis", &PushRedisLibrary),
                                   {"cjson", &PushJsonLibrary},
                                   {"cmsgpack", &PushMsgpackLibrary},
                                   {"struct", &PushStructLibrary}}) {
    push(lua);
    SetLibrary(lua, globals, name);
  }

  // The metatable of strings would lead to the string library itself.
  lua_pushliteral(lua, "");
  lua_getmetatable(lua, -1);
  lua_getfield(lua, globals, "string");
  WrapInTable(lua, "__index");
  MakeReadOnly(lua);
  lua_setfield(lua, -2, "__metatable");
  lua_settop(lua, globals);

  lua_pushcfunction(lua, RefuseUnknownGlobal);
  WrapInTable(lua, "__index");
  lua_setmetatable(lua, globals);
  lua_getfield(lua, globals, "_G");
  lua_replace(lua, LUA_GLOBALSINDEX);
  lua_setfield(lua, LUA_REGISTRYINDEX, kGlobalsEntry);
  lua_newtable(lua);
  lua_setfield(lua, LUA_REGISTRYINDEX, kScriptsEntry);
  return 0;
}

// The handler of a script's errors. It notes the innermost line of Lua while the frames are still there.
int NoteErrorPlace(lua_State* lua) {
  lua_Debug frame;
  for (int level = 1; lua_getstack(lua, level, &frame) != 0; ++level) {
    lua_getinfo(lua, "Sl", &frame);
    RunOf(lua).error_place = absl::StrCat(frame.source, ":", frame.currentline);
    if (std::string_view(frame.what) != "C") break;
  }
  return 1;
}

// Of the error on top of the stack.
const char* PushErrorText(lua_State* lua) {
  if (lua_istable(lua, -1)) {
    lua_pushliteral(lua, "err");
    lua_rawget(lua, -2);
    return lua_isstring(lua, -1) != 0 ? lua_tostring(lua, -1) : "ERR unknown error";
  }
  if (lua_isboolean(lua, -1)) return lua_toboolean(lua, -1) != 0 ? "ERR true" : "ERR false";
  return lua_pushfstring(lua, "ERR %s", lua_isstring(lua, -1) != 0 ? lua_tostring(lua, -1) : luaL_typename(lua, -1));
}

void SetWordList(lua_State* lua, int globals, const char* name, std::span<const std::string> words) {
  lua_createtable(lua, static_cast<int>(words.size()), 0);
  int place = 0;
  for (const std::string& word : words) {
    PushLuaText(lua, word);
    lua_rawseti(lua, -2, ++place);
  }
  lua_setfield(lua, globals, name);
}

struct ScriptEntry {
  const ScriptCall& call;
  int& compiled;
  RespValue reply = {};
};

// Pushes the function, or else the error's text.
bool PushCompiledScript(lua_State* lua, ScriptEntry& entry) {
  lua_getfield(lua, LUA_REGISTRYINDEX, kScriptsEntry);
  const int scripts = lua_gettop(lua);
  PushLuaText(lua, entry.call.code);
  lua_pushvalue(lua, -1);
  lua_rawget(lua, scripts);
  if (lua_isfunction(lua, -1)) return true;
  if (!LuaSandbox::Compile(lua, entry.call.code, kScriptChunkName)) return false;
  ++entry.compiled;
  lua_pushvalue(lua, scripts + 1);
  lua_pushvalue(lua, -2);
  lua_rawset(lua, scripts);
  return true;
}

int RunScriptEntry(lua_State* lua) {
  ScriptEntry& entry = *static_cast<ScriptEntry*>(lua_touserdata(lua, 1));
  lua_getfield(lua, LUA_REGISTRYINDEX, kGlobalsEntry);
  const int globals = lua_gettop(lua);
  SetWordList(lua, globals, "KEYS", entry.call.keys);
  SetWordList(lua, globals, "ARGV", entry.call.arguments);
  lua_pushcfunction(lua, NoteErrorPlace);
  const int handler = lua_gettop(lua);
  if (!PushCompiledScript(lua, entry)) {
    entry.reply.kind = RespValue::Kind::kError;
    entry.reply.text = CompileError(LuaText(lua, -1));
  } else if (lua_pcall(lua, 0, 1, handler) == 0) {
    PopReply(lua, &entry.reply);
  } else {
    const char* text = PushErrorText(lua);
    entry.reply.kind = RespValue::Kind::kError;
    entry.reply.text =
        absl::StrCat(text, " script: ", ScriptSha1(entry.call.body), ", on ", RunOf(lua).error_place, ".");
  }
  return 0;
}

int RenewJsonAndNames(lua_State* lua) {
  ForgetObjectNames(lua);
  lua_getfield(lua, LUA_REGISTRYINDEX, kGlobalsEntry);
  const int globals = lua_gettop(lua);
  PushJsonLibrary(lua);
  SetLibrary(lua, globals, "cjson");
  return 0;
}

// For the engine's own work, which no script pays for.
bool EnterWithoutScript(LuaSandbox& sandbox, lua_CFunction body) {
  WorkBudget budget;
  ScriptRun run{budget};
  return sandbox.Enter(run, body, nullptr);
}

}  // namespace

ScriptEngine::ScriptEngine(std::function<MonotonicTime()> now) : now_(std::move(now)) {}

ScriptEngine::~ScriptEngine() = default;

absl::StatusOr<RespValue> ScriptEngine::Run(const ScriptCall& call, ScriptHost& host, WorkBudget& budget) {
  if (sandbox_ == nullptr) {
    auto sandbox = std::make_unique<LuaSandbox>(now_);
    if (!EnterWithoutScript(*sandbox, OpenScriptGlobals))
      return absl::AbortedError("ERR Lua could not start: try again");
    sandbox_ = std::move(sandbox);
    compiled_ = 0;
  }
  ScriptRun run{budget, &host};
  ScriptEntry entry{call, compiled_};
  const bool ended = sandbox_->Enter(run, RunScriptEntry, &entry);

  const bool left_traces = run.json_configured || run.objects_named > 0;
  if (sandbox_->has_refused_memory() || used_bytes() > kCompiledScriptBytesMax || compiled_ > kCompiledScriptsMax ||
      (left_traces && !EnterWithoutScript(*sandbox_, RenewJsonAndNames))) {
    sandbox_.reset();
  }
  if (ended) return std::move(entry.reply);
  return absl::AbortedError(run.stopped.empty() ? "ERR Lua failed, and the script was undone" : AbslText(run.stopped));
}

size_t ScriptEngine::used_bytes() const { return sandbox_ == nullptr ? 0 : sandbox_->used_bytes(); }

}  // namespace henge
