// A Lua state whose steps and memory are bounded. Its owner uses it on one thread, for one run at a time.
//
// Lua raises errors by longjmp, also when out of memory, and so skips destructors. A function that calls Lua must
// therefore have no local object with a destructor. It keeps such objects in the ScriptRun.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <lua.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "core/model/messages/resp_value.h"
#include "redis/lua/function_library.h"
#include "redis/lua/script_host.h"
#include "redis/lua/work_budget.h"

namespace henge {

// The memory that one run may add to the Lua state, including its garbage.
inline constexpr size_t kScriptMemoryBytesMax = size_t{64} << 20;
// A long run (a script's second try, with wider limits) gets extra memory for the replies of its commands, up to this
// total.
inline constexpr size_t kLongScriptMemoryBytesMax = size_t{768} << 20;

// The cost in work steps of a Lua call, and of handling one value in a library.
inline constexpr size_t kStepsOfLuaValue = 10;

struct ScriptRun {
  WorkBudget& budget;
  ScriptHost* host = nullptr;                // Null while no script runs.
  RespVersion protocol = RespVersion::kTwo;  // The protocol in which redis.call gets its replies.
  std::optional<uint64_t> random = {};       // The state of math.random.
  int objects_named = 0;                     // How many objects tostring has numbered.
  bool json_configured = false;
  std::string error_place = {};
  FunctionLibrary* library = nullptr;  // The library whose body is registering its functions, or null.
  std::string_view stopped = {};       // If not empty, the run ends with this error, even if the script catches it.

  // Scratch space. Any function may use it while it runs no Lua code.
  CommandWords words = {};
  std::string bytes = {};
  RespValue value = {};
};

class LuaSandbox {
 public:
  // `now` is the clock for time limits. If it is empty, only steps are limited.
  explicit LuaSandbox(std::function<MonotonicTime()> now);
  ~LuaSandbox();
  LuaSandbox(const LuaSandbox&) = delete;
  LuaSandbox& operator=(const LuaSandbox&) = delete;

  // Calls `body` with `data` as a light userdata argument. Returns false if it raised an error or was stopped.
  bool Enter(ScriptRun& run, lua_CFunction body, void* data);

  size_t used_bytes() const { return used_bytes_; }
  // Returns whether an allocation was refused. Lua may then have been interrupted anywhere, even in its collector, so
  // the sandbox must not be entered again.
  bool has_refused_memory() const { return has_refused_memory_; }

  // The remaining methods are for functions that Lua calls. `lua` may be a coroutine.
  static LuaSandbox& Of(lua_State* lua);
  ScriptRun& run() { return *run_; }

  // These raise an error that ends the run. Stop always does, Spend does once the budget is exhausted, and
  // RequireCapacity does if `bytes` more would exceed the memory limit.
  static void Stop(lua_State* lua, std::string_view error);
  static void Spend(lua_State* lua, uint64_t steps);
  static void RequireCapacity(lua_State* lua, uint64_t bytes);
  // Raises the script's memory limit by up to `bytes`. Has an effect only in a run with wide limits (RunLength::kLong).
  static void AddCapacity(lua_State* lua, uint64_t bytes);

  // Like lua_pcall, for a C function that would leak if interrupted. The caller must have bounded its work and memory.
  static int CallUninterrupted(lua_State* lua, int arguments);

  // Compiles `code`, and pushes the function. On an error it pushes the message and returns false. Refuses bytecode.
  static bool Compile(lua_State* lua, std::string_view code, const char* name);

 private:
  static void* Allocate(void* self, void* block, size_t old_bytes, size_t new_bytes);
  static void Hook(lua_State* lua, lua_Debug* event);

  std::function<MonotonicTime()> now_;
  ScriptRun* run_ = nullptr;
  size_t used_bytes_ = 0;
  size_t used_bytes_max_ = 0;
  size_t added_bytes_ = 0;
  int64_t clock_due_at_step_ = 0;
  int instructions_of_hook_ = 0;
  bool has_large_block_ = false;
  bool uninterrupted_ = false;
  bool has_refused_memory_ = false;
  lua_State* lua_;
};

inline ScriptRun& RunOf(lua_State* lua) { return LuaSandbox::Of(lua).run(); }

// Returns the string at `index`, converting a number in place. Raises an error for any other type. The view is followed
// by a NUL.
inline std::string_view LuaText(lua_State* lua, int index) {
  size_t size = 0;
  const char* text = luaL_checklstring(lua, index, &size);
  return {text, size};
}

inline void PushLuaText(lua_State* lua, std::string_view text) {
  // Charge here, because the allocator never sees a string that Lua has already interned.
  LuaSandbox::Spend(lua, StepsToCopy(text.size()));
  lua_pushlstring(lua, text.data(), text.size());
}

// Rounds towards zero. A number out of range gives INT64_MIN, as in Redis on x86.
inline int64_t TruncateLuaNumber(lua_Number number) {
  return number >= -0x1p63 && number < 0x1p63 ? static_cast<int64_t>(number) : INT64_MIN;
}

}  // namespace henge
