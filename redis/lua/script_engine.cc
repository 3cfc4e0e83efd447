#include "redis/lua/script_engine.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "redis/lua/libraries.h"
#include "redis/lua/lua_replies.h"
#include "redis/lua/read_only.h"
#include "redis/lua/sandbox.h"
#include "redis/lua/script_text.h"

namespace henge {
namespace {

// Two keys in Lua's registry. The first holds the real table behind the read-only globals. The second holds the
// compiled scripts, indexed by their source code.
constexpr const char* kGlobalsEntry = "henge.globals";
constexpr const char* kScriptsEntry = "henge.scripts";

int RefuseUnknownGlobal(lua_State* lua) {
  return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'", luaL_checkstring(lua, 2));
}

// Pops a table, and stores a read-only proxy for it as the global `name`.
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
  lua_getfield(lua, globals, "redis");
  lua_setfield(lua, globals, "server");  // Valkey calls the library "server".

  // Hide the metatable of strings, which would let a script reach the writable string library.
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

// Records the script's line at which an error was raised. Lua calls this error handler while the stack frames still
// exist.
int NoteErrorPlace(lua_State* lua) {
  lua_Debug frame;
  for (int level = 1; lua_getstack(lua, level, &frame) != 0; ++level) {
    lua_getinfo(lua, "Sl", &frame);
    RunOf(lua).error_place = absl::StrCat(frame.source, ":", frame.currentline);
    if (std::string_view(frame.what) != "C") break;
  }
  return 1;
}

// Returns the reply's text for the error value on top of the stack.
const char* PushErrorText(lua_State* lua) {
  if (lua_istable(lua, -1)) {
    lua_pushliteral(lua, "err");
    lua_rawget(lua, -2);
    return lua_isstring(lua, -1) != 0 ? lua_tostring(lua, -1) : "ERR unknown error";
  }
  if (lua_isboolean(lua, -1)) return lua_toboolean(lua, -1) != 0 ? "ERR true" : "ERR false";
  return lua_pushfstring(lua, "ERR %s", lua_isstring(lua, -1) != 0 ? lua_tostring(lua, -1) : luaL_typename(lua, -1));
}

void PushWordList(lua_State* lua, std::span<const std::string> words) {
  lua_createtable(lua, static_cast<int>(words.size()), 0);
  int place = 0;
  for (const std::string& word : words) {
    PushLuaText(lua, word);
    lua_rawseti(lua, -2, ++place);
  }
}

struct ScriptEntry {
  const ScriptCall& call;
  int& compiled;
  RespValue reply = {};
  FunctionLibrary library = {};

  void Refuse(std::string text) { reply = {.kind = RespValue::Kind::kError, .text = std::move(text)}; }
};

// The ScriptHost that is used while a function library's top-level code runs. That code may run no Redis command.
class HostOfLibrary final : public ScriptHost {
 public:
  bool Call(const CommandWords& /*words*/, RespVersion /*protocol*/, std::string* /*reply*/) override { return false; }
  std::optional<bool> Permits(std::string_view /*command*/) override { return false; }
  uint64_t Random() override { return 0; }
};

// Pushes the script's function, from the cache or newly compiled. On an error it pushes the message and returns false.
bool PushCompiledScript(lua_State* lua, ScriptEntry& entry, const char* chunk_name) {
  lua_getfield(lua, LUA_REGISTRYINDEX, kScriptsEntry);
  const int scripts = lua_gettop(lua);
  PushLuaText(lua, chunk_name == kScriptChunkName ? entry.call.code : entry.call.body);
  lua_pushvalue(lua, -1);
  lua_rawget(lua, scripts);
  if (lua_isfunction(lua, -1)) return true;
  if (!LuaSandbox::Compile(lua, entry.call.code, chunk_name)) return false;
  ++entry.compiled;
  lua_pushvalue(lua, scripts + 1);
  lua_pushvalue(lua, -2);
  lua_rawset(lua, scripts);
  return true;
}

// Calls the function below the `arguments` values on the stack, and puts its result or error into `entry.reply`.
void CallForReply(lua_State* lua, int arguments, ScriptEntry& entry) {
  const int handler = lua_gettop(lua) - arguments;
  lua_pushcfunction(lua, NoteErrorPlace);
  lua_insert(lua, handler);
  if (lua_pcall(lua, arguments, 1, handler) == 0) return PopReply(lua, &entry.reply);
  const char* text = PushErrorText(lua);
  const ScriptCall& call = entry.call;
  entry.Refuse(absl::StrCat(text,
                            " script: ", call.function.empty() ? ScriptSha1(call.body) : std::string(call.function),
                            ", on ", RunOf(lua).error_place, "."));
}

int RunScriptEntry(lua_State* lua) {
  ScriptEntry& entry = *static_cast<ScriptEntry*>(lua_touserdata(lua, 1));
  lua_getfield(lua, LUA_REGISTRYINDEX, kGlobalsEntry);
  PushWordList(lua, entry.call.keys);
  lua_setfield(lua, -2, "KEYS");
  PushWordList(lua, entry.call.arguments);
  lua_setfield(lua, -2, "ARGV");
  if (PushCompiledScript(lua, entry, kScriptChunkName)) {
    CallForReply(lua, 0, entry);
  } else {
    entry.Refuse(CompileError(LuaText(lua, -1)));
  }
  return 0;
}

// Runs a library's body, which fills `entry.library` and the registry's table of functions. Returns false after an
// error reply.
bool RunLibraryBody(lua_State* lua, ScriptEntry& entry) {
  lua_getfield(lua, LUA_REGISTRYINDEX, kGlobalsEntry);
  for (const char* const name : {"KEYS", "ARGV"}) {
    lua_pushnil(lua);
    lua_setfield(lua, -2, name);
  }
  lua_newtable(lua);
  lua_setfield(lua, LUA_REGISTRYINDEX, kFunctionsEntry);
  if (!PushCompiledScript(lua, entry, kLibraryChunkName)) {
    const char* const text = lua_tostring(lua, -1);
    entry.Refuse(absl::StrCat("ERR Error compiling function: ", text));
    return false;
  }
  RunOf(lua).library = &entry.library;
  const int status = lua_pcall(lua, 0, 0, 0);
  RunOf(lua).library = nullptr;
  if (status == 0) return true;
  const char* const text = PushErrorText(lua);
  entry.Refuse(absl::StrCat("ERR Error registering functions: ", text));
  return false;
}

int ReadLibraryEntry(lua_State* lua) {
  RunLibraryBody(lua, *static_cast<ScriptEntry*>(lua_touserdata(lua, 1)));
  return 0;
}

int RunFunctionEntry(lua_State* lua) {
  ScriptEntry& entry = *static_cast<ScriptEntry*>(lua_touserdata(lua, 1));
  if (!RunLibraryBody(lua, entry)) return 0;
  const LibraryFunction* const function = entry.library.Find(entry.call.function);
  if (function == nullptr || (entry.call.read_only && !function->only_reads())) {
    entry.Refuse(function == nullptr ? "ERR Function not found"
                                     : "ERR Can not execute a script with write flag using *_ro command.");
    return 0;
  }
  if (function->only_reads()) RunOf(lua).host->ForbidWrites();
  lua_getfield(lua, LUA_REGISTRYINDEX, kFunctionsEntry);
  lua_rawgeti(lua, -1, static_cast<int>(function - entry.library.functions.data()) + 1);
  PushWordList(lua, entry.call.keys);
  PushWordList(lua, entry.call.arguments);
  CallForReply(lua, 2, entry);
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

// Runs the engine's own Lua work in the sandbox, with a separate work budget, so that no script is charged for it.
bool EnterWithoutScript(LuaSandbox& sandbox, lua_CFunction body) {
  WorkBudget budget;
  ScriptRun run{budget};
  return sandbox.Enter(run, body, nullptr);
}

}  // namespace

ScriptEngine::ScriptEngine(std::function<MonotonicTime()> now) : now_(std::move(now)) {}

ScriptEngine::~ScriptEngine() = default;

absl::StatusOr<RespValue> ScriptEngine::Run(const ScriptCall& call, ScriptHost& host, WorkBudget& budget) {
  ScriptRun run{budget, &host};
  ScriptEntry entry{call, compiled_};
  HENGE_RETURN_IF_ERROR(Enter(run, call.function.empty() ? RunScriptEntry : RunFunctionEntry, &entry));
  return std::move(entry.reply);
}

// The library's top-level code gets the tight limits of RunLength::kShort, because that code runs again with each call
// of one of the library's functions.
absl::StatusOr<FunctionLibrary> ScriptEngine::ReadLibrary(std::string_view text) {
  HENGE_ASSIGN_OR_RETURN(const LibraryText read, ReadLibraryText(text));
  HostOfLibrary host;
  WorkBudget budget(RunLength::kShort, nullptr);
  budget.AllowTime(kLibraryTimeMax);
  ScriptRun run{budget, &host};
  const ScriptCall call{text, read.code, {}, {}};
  ScriptEntry entry{.call = call, .compiled = compiled_, .library = {std::string(read.name)}};
  if (absl::Status ended = Enter(run, ReadLibraryEntry, &entry); !ended.ok()) {
    return budget.exhausted()
               ? absl::DeadlineExceededError("ERR Error registering functions: ERR FUNCTION LOAD timeout")
               : ended;
  }
  if (entry.reply.kind == RespValue::Kind::kError) return absl::InvalidArgumentError(entry.reply.text);
  if (entry.library.functions.empty()) return absl::InvalidArgumentError("ERR No functions registered");
  return std::move(entry.library);
}

absl::Status ScriptEngine::Enter(ScriptRun& run, int (*body)(lua_State*), void* entry) {
  if (sandbox_ == nullptr) {
    auto sandbox = std::make_unique<LuaSandbox>(now_);
    if (!EnterWithoutScript(*sandbox, OpenScriptGlobals))
      return absl::AbortedError("ERR Lua could not start: try again");
    sandbox_ = std::move(sandbox);
    compiled_ = 0;
  }
  const bool ended = sandbox_->Enter(run, body, entry);

  const bool left_traces = run.json_configured || run.objects_named > 0;
  if (sandbox_->has_refused_memory() || used_bytes() > kCompiledScriptBytesMax || compiled_ > kCompiledScriptsMax ||
      (left_traces && !EnterWithoutScript(*sandbox_, RenewJsonAndNames))) {
    sandbox_.reset();
  }
  if (ended) return absl::OkStatus();
  return absl::AbortedError(run.stopped.empty() ? "ERR Lua failed, and the script was undone" : AbslText(run.stopped));
}

size_t ScriptEngine::used_bytes() const { return sandbox_ == nullptr ? 0 : sandbox_->used_bytes(); }

}  // namespace henge
