// Runs Lua scripts, one at a time, and keeps them compiled.
//
// Owned by a CommandRunner, on its loop. A script sees nothing of earlier ones. Its result follows from its arguments
// and its host, unless it asks for the collector's state or walks a table whose keys are tables or functions.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/model/messages/resp_value.h"
#include "redis/lua/function_library.h"
#include "redis/lua/script_host.h"
#include "redis/lua/work_budget.h"

struct lua_State;

namespace henge {

class LuaSandbox;
struct ScriptRun;

// Of the compiled scripts and the garbage between two runs. Beyond it the engine begins anew.
inline constexpr size_t kCompiledScriptBytesMax = size_t{16} << 20;
inline constexpr int kCompiledScriptsMax = 1000;

struct ScriptCall {
  std::string_view body;
  std::string_view code;  // the body without its shebang
  std::span<const std::string> keys;
  std::span<const std::string> arguments;
  // Not empty: `code` is that of a library. Its body runs first, for each call, and then this function.
  std::string_view function = {};
  bool read_only = false;  // refuses a function that may write
};

class ScriptEngine {
 public:
  // `now` may be empty.
  explicit ScriptEngine(std::function<MonotonicTime()> now);
  ~ScriptEngine();
  ScriptEngine(const ScriptEngine&) = delete;
  ScriptEngine& operator=(const ScriptEngine&) = delete;

  // The script's reply, which may be an error. ABORTED, with the text of an error reply, if it must be undone.
  absl::StatusOr<RespValue> Run(const ScriptCall& call, ScriptHost& host, WorkBudget& budget);

  // Runs the body of a library, to learn its functions. The message of an error is the reply's text.
  absl::StatusOr<FunctionLibrary> ReadLibrary(std::string_view text);

  size_t used_bytes() const;

 private:
  // Calls `body` with `entry`, and renews what the run has changed. ABORTED as above.
  absl::Status Enter(ScriptRun& run, int (*body)(lua_State*), void* entry);

  std::function<MonotonicTime()> now_;
  std::unique_ptr<LuaSandbox> sandbox_;  // made for the first script
  int compiled_ = 0;
};

}  // namespace henge
