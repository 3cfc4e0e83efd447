// Lua's string patterns. The library's own matcher can't be stopped, and recurses until the stack overflows.
//
// Lives on the stack of a function that Lua has called, and raises Lua's errors. It keeps views of both strings.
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
  // If `may_anchor`, a first '^' allows only a match at the place where the search begins.
  LuaPatternMatcher(lua_State* lua, std::string_view text, std::string_view pattern, bool may_anchor);

  bool anchored() const { return anchored_; }
  // Finds the first match that begins at `from` or later.
  bool Search(size_t from);

  // Of the match.
  size_t begin() const { return begin_; }
  size_t end() const { return end_; }
  size_t next_from() const { return end_ > begin_ ? end_ : end_ + 1; }
  int capture_count() const { return capture_count_; }
  // From 0. Without captures, the first one is the whole match.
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
