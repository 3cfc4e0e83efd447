// Runs Lua scripts, one at a time, and caches their compiled form.
//
// Owned by a CommandRunner, on its loop. A script sees nothing of earlier scripts. Its result depends only on its
// arguments and its host, unless it asks for the collector's state or walks a table whose keys are tables or functions.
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

// The limits on the compiled scripts and the garbage that the Lua state keeps between two scripts. If either limit is
// exceeded, the engine discards the state.
inline constexpr size_t kCompiledScriptBytesMax = size_t{16} << 20;
inline constexpr int kCompiledScriptsMax = 1000;

struct ScriptCall {
  std::string_view body;
  std::string_view code;  // The body without its shebang line.
  std::span<const std::string> keys;
  std::span<const std::string> arguments;
  // If not empty, `code` is a library. Each call runs the library's body first, and then the function of this name.
  std::string_view function = {};
  bool read_only = false;  // If set, a function without the flag no-writes is refused.
};

class ScriptEngine {
 public:
  // `now` is the clock for time limits. If it is empty, only steps are limited.
  explicit ScriptEngine(std::function<MonotonicTime()> now);
  ~ScriptEngine();
  ScriptEngine(const ScriptEngine&) = delete;
  ScriptEngine& operator=(const ScriptEngine&) = delete;

  // Runs the script and returns its reply, which may be an error reply. Returns ABORTED, with the text of an error
  // reply, if the script must be undone.
  absl::StatusOr<RespValue> Run(const ScriptCall& call, ScriptHost& host, WorkBudget& budget);

  // Runs a library's top-level code to learn which functions it registers. On failure, the status message is the error
  // reply for the client.
  absl::StatusOr<FunctionLibrary> ReadLibrary(std::string_view text);

  size_t used_bytes() const;

 private:
  // Calls `body` with `entry` in the sandbox, then resets whatever the run has changed there. Fails like Run.
  absl::Status Enter(ScriptRun& run, int (*body)(lua_State*), void* entry);

  std::function<MonotonicTime()> now_;
  std::unique_ptr<LuaSandbox> sandbox_;  // Created on demand by the next script.
  int compiled_ = 0;
};

}  // namespace henge
