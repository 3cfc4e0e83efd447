// A Lua state whose steps and memory are bounded. Its owner uses it on one thread, for one run at a time.
//
// Lua raises an error by longjmp, also for a lack of memory, and so skips destructors. A function that calls Lua
// therefore has no local object with a destructor. It keeps such things in the ScriptRun.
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

// The memory that one run may add to the state, with its garbage.
inline constexpr size_t kScriptMemoryBytesMax = size_t{64} << 20;
// A long run gets more for the replies of its commands, up to this.
inline constexpr size_t kLongScriptMemoryBytesMax = size_t{768} << 20;

// The steps of a call, and of handling one value in a library.
inline constexpr size_t kStepsOfLuaValue = 10;

struct ScriptRun {
  WorkBudget& budget;
  ScriptHost* host = nullptr;                // null while no script runs
  RespVersion protocol = RespVersion::kTwo;  // of redis.call
  std::optional<uint64_t> random = {};       // the state of math.random
  int objects_named = 0;                     // by tostring
  bool json_configured = false;
  std::string error_place = {};
  FunctionLibrary* library = nullptr;  // not null while its body registers its functions
  std::string_view stopped = {};       // not empty: the run ends with this error, whatever the script catches

  // For any function that runs no Lua code meanwhile.
  CommandWords words = {};
  std::string bytes = {};
  RespValue value = {};
};

class LuaSandbox {
 public:
  // `now` may be empty.
  explicit LuaSandbox(std::function<MonotonicTime()> now);
  ~LuaSandbox();
  LuaSandbox(const LuaSandbox&) = delete;
  LuaSandbox& operator=(const LuaSandbox&) = delete;

  // Calls `body`, whose argument is `data` as light userdata. False if it has raised an error or was stopped.
  bool Enter(ScriptRun& run, lua_CFunction body, void* data);

  size_t used_bytes() const { return used_bytes_; }
  // Lua may have been interrupted anywhere, even in its collector. Don't enter it again.
  bool has_refused_memory() const { return has_refused_memory_; }

  // The rest is for functions that Lua calls. `lua` may be a coroutine.
  static LuaSandbox& Of(lua_State* lua);
  ScriptRun& run() { return *run_; }

  // These raise an error that ends the run: always, beyond the budget, or if so many more bytes would not fit.
  static void Stop(lua_State* lua, std::string_view error);
  static void Spend(lua_State* lua, uint64_t steps);
  static void RequireCapacity(lua_State* lua, uint64_t bytes);
  // Raises the bound of a long run.
  static void AddCapacity(lua_State* lua, uint64_t bytes);

  // lua_pcall for a C function that leaks if it is interrupted. The caller must have bounded its work and memory.
  static int CallUninterrupted(lua_State* lua, int arguments);

  // Pushes the function, or else the error's text. It takes no bytecode.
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

// Raises an error unless the value is a string or a number, which it turns into a string. A zero follows the view.
inline std::string_view LuaText(lua_State* lua, int index) {
  size_t size = 0;
  const char* text = luaL_checklstring(lua, index, &size);
  return {text, size};
}

inline void PushLuaText(lua_State* lua, std::string_view text) {
  LuaSandbox::Spend(lua, StepsToCopy(text.size()));  // the allocator doesn't see a string that Lua has already
  lua_pushlstring(lua, text.data(), text.size());
}

// Towards zero. A number out of range gives the least integer, as in Redis on x86.
inline int64_t TruncateLuaNumber(lua_Number number) {
  return number >= -0x1p63 && number < 0x1p63 ? static_cast<int64_t>(number) : INT64_MIN;
}

}  // namespace henge
