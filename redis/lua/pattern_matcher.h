// Matches Lua's string patterns. Lua's own matcher can't be interrupted, and recurses until the stack overflows.
//
// Lives on the stack of a function that Lua has called, and raises Lua errors. The text and the pattern must outlive
// it.
#pragma once

#include <array>
#include <cstddef>
#include <lua.hpp>
#include <optional>
#include <string_view>

#include "redis/lua/work_budget.h"

namespace henge {

class LuaPatternMatcher {
 public:
  // With `may_anchor`, a leading '^' allows a match only at the position where the search begins.
  LuaPatternMatcher(lua_State* lua, std::string_view text, std::string_view pattern, bool may_anchor);

  bool anchored() const { return anchored_; }
  // Finds the first match that begins at `from` or later.
  bool Search(size_t from);

  // These describe the match that the last Search found.
  size_t begin() const { return begin_; }
  size_t end() const { return end_; }
  size_t next_from() const { return end_ > begin_ ? end_ : end_ + 1; }
  int capture_count() const { return capture_count_; }
  // Pushes the capture with this index, counted from 0. Without captures, index 0 is the whole match.
  void PushCapture(int index) const;
  int PushCaptures() const;

 private:
  struct Capture {
    enum class State { kOpen, kClosed, kPosition } state;
    size_t begin;
    size_t end;
  };

  bool Match(size_t at, std::string_view rest, int depth);
  bool MatchCapture(size_t at, std::string_view rest, int depth);
  bool MatchRepeated(size_t at, std::string_view item, std::string_view rest, int depth);
  std::optional<size_t> TakeSpecial(size_t at, std::string_view* rest);
  std::string_view TakeItem(std::string_view* rest);
  bool FitsAt(size_t at, std::string_view item);
  void Spend(size_t steps);

  lua_State* lua_;
  WorkBudget& budget_;
  std::string_view text_;
  std::string_view pattern_;
  bool anchored_;
  size_t begin_ = 0;
  size_t end_ = 0;
  int capture_count_ = 0;
  std::array<Capture, LUA_MAXCAPTURES> captures_;
};

}  // namespace henge
