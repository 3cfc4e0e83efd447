#include "redis/lua/sandbox.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/base/check.h"

namespace henge {
namespace {

constexpr std::string_view kTooMuchMemory =
    "ERR the script needed more than 64 MiB of memory for its own values, and was undone";

constexpr int kInstructionsPerHook = 32;
constexpr int64_t kStepsPerClockReading = 1024;
// Once a string or table has this size, a single Lua instruction may be slow. From then on, each call of the debug hook
// checks the time limit.
constexpr size_t kLargeBlockBytes = size_t{64} << 10;
// If a script has huge strings, the debug hook that enforces its limits runs more often: string comparisons can examine
// at most this many bytes between two calls of the hook.
constexpr size_t kComparedBytesOfHook = size_t{32} << 20;

// Returns the cost of compiling `code`, in work steps. The cost is quadratic in the number of jumps, because Lua's
// compiler traverses its list of unresolved jumps for each new jump.
uint64_t StepsToCompile(std::string_view code) {
  uint64_t jumps = 0;
  for (const std::string_view word : {"and", "or", "break", "elseif"}) {
    for (size_t at = code.find(word); at != std::string_view::npos; at = code.find(word, at + 1)) ++jumps;
  }
  return 4 * code.size() + jumps * jumps / 2;
}

}  // namespace

LuaSandbox::LuaSandbox(std::function<MonotonicTime()> now) : now_(std::move(now)), lua_(lua_newstate(Allocate, this)) {
  HENGE_CHECK(lua_ != nullptr);
}

LuaSandbox::~LuaSandbox() {
  lua_sethook(lua_, nullptr, 0, 0);
  lua_close(lua_);
}

bool LuaSandbox::Enter(ScriptRun& run, lua_CFunction body, void* data) {
  run_ = &run;
  used_bytes_max_ = used_bytes_ + kScriptMemoryBytesMax;
  added_bytes_ = 0;
  clock_due_at_step_ = 0;
  has_large_block_ = false;
  instructions_of_hook_ = kInstructionsPerHook;
  // Coroutines inherit the hook. The hook also runs on each function call, so a script that was stopped can't catch the
  // error with another pcall and go on.
  lua_sethook(lua_, Hook, LUA_MASKCOUNT | LUA_MASKCALL, kInstructionsPerHook);
  const int status = lua_cpcall(lua_, body, data);
  lua_settop(lua_, 0);
  run_ = nullptr;
  return status == 0 && run.stopped.empty();
}

LuaSandbox& LuaSandbox::Of(lua_State* lua) {
  void* self = nullptr;
  lua_getallocf(lua, &self);
  return *static_cast<LuaSandbox*>(self);
}

void LuaSandbox::Stop(lua_State* lua, std::string_view error) {
  ScriptRun& run = RunOf(lua);
  if (run.stopped.empty()) run.stopped = error;
  lua_pushnil(lua);
  lua_error(lua);
}

void LuaSandbox::Spend(lua_State* lua, uint64_t steps) {
  LuaSandbox& self = Of(lua);
  ScriptRun& run = *self.run_;
  if (run.budget.spent() >= self.clock_due_at_step_ && self.now_) {
    run.budget.NoteTime(self.now_());
    self.clock_due_at_step_ = run.budget.spent() + kStepsPerClockReading;
  }
  if (!run.budget.Spend(steps) || !run.stopped.empty()) Stop(lua, kTooMuchWork);
}

void LuaSandbox::RequireCapacity(lua_State* lua, uint64_t bytes) {
  const LuaSandbox& self = Of(lua);
  if (self.used_bytes_ + bytes > self.used_bytes_max_) Stop(lua, kTooMuchMemory);
}

void LuaSandbox::AddCapacity(lua_State* lua, uint64_t bytes) {
  LuaSandbox& self = Of(lua);
  if (self.run_->budget.length() != RunLength::kLong) return;
  const size_t bytes_max = BoundForCommandSize(kLongScriptMemoryBytesMax, self.run_->budget.command_bytes_max());
  const size_t more = std::min<uint64_t>(bytes, bytes_max - kScriptMemoryBytesMax - self.added_bytes_);
  self.added_bytes_ += more;
  self.used_bytes_max_ += more;
}

int LuaSandbox::CallUninterrupted(lua_State* lua, int arguments) {
  LuaSandbox& self = Of(lua);
  self.uninterrupted_ = true;
  const int status = lua_pcall(lua, arguments, LUA_MULTRET, 0);
  self.uninterrupted_ = false;
  RequireCapacity(lua, 0);
  return status;
}

bool LuaSandbox::Compile(lua_State* lua, std::string_view code, const char* name) {
  if (code.starts_with(LUA_SIGNATURE[0])) {
    lua_pushliteral(lua, "bytecode is not allowed");
    return false;
  }
  Spend(lua, StepsToCompile(code));
  // Stop the collector, because the parser of Lua 5.1.5 doesn't protect the chunk's name from it (CVE-2025-49844).
  lua_gc(lua, LUA_GCSTOP, 0);
  const int status = luaL_loadbuffer(lua, code.data(), code.size(), name);
  lua_gc(lua, LUA_GCRESTART, 0);
  return status == 0;
}

void* LuaSandbox::Allocate(void* self, void* block, size_t old_bytes, size_t new_bytes) {
  LuaSandbox& box = *static_cast<LuaSandbox*>(self);
  if (new_bytes == 0) {
    std::free(block);
    box.used_bytes_ -= old_bytes;
    return nullptr;
  }
  if (new_bytes > old_bytes && box.run_ != nullptr) {
    const size_t more = new_bytes - old_bytes;
    if (!box.uninterrupted_ &&
        (more > kScriptMemoryBytesMax + box.added_bytes_ || box.used_bytes_ + more > box.used_bytes_max_)) {
      if (box.run_->stopped.empty()) box.run_->stopped = kTooMuchMemory;
      box.has_refused_memory_ = true;
      return nullptr;
    }
    // The charged steps cover filling the new block and garbage-collecting it later. If they exhaust the budget, the
    // next call of the debug hook stops the script.
    box.run_->budget.Spend(4 * (kStepsOfLuaValue + StepsToCopy(more)));
    box.has_large_block_ = box.has_large_block_ || new_bytes >= kLargeBlockBytes;
    if (new_bytes > kComparedBytesOfHook / kInstructionsPerHook) {
      box.instructions_of_hook_ =
          std::clamp(static_cast<int>(kComparedBytesOfHook / new_bytes), 2, box.instructions_of_hook_);
      lua_sethook(box.lua_, Hook, LUA_MASKCOUNT | LUA_MASKCALL, box.instructions_of_hook_);
      box.clock_due_at_step_ = 0;
    }
  }
  void* moved = std::realloc(block, new_bytes);
  if (moved != nullptr) box.used_bytes_ += new_bytes - old_bytes;
  return moved;
}

void LuaSandbox::Hook(lua_State* lua, lua_Debug* event) {
  if (event->event != LUA_HOOKCOUNT) return Spend(lua, kStepsOfLuaValue + lua_gettop(lua) / 2);
  LuaSandbox& self = Of(lua);
  if (self.has_large_block_) self.clock_due_at_step_ = 0;
  const int instructions = lua_gethookcount(lua);
  if (instructions != self.instructions_of_hook_)
    lua_sethook(lua, Hook, LUA_MASKCOUNT | LUA_MASKCALL, self.instructions_of_hook_);
  Spend(lua, instructions);
}

}  // namespace henge
