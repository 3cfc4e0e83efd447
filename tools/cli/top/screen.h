// A terminal that is redrawn as a whole, and gives each key at once. The destructor restores it.
//
// Thread-safe only in Restore(), for an interrupt.
#pragma once

#include <termios.h>

#include <atomic>
#include <chrono>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

namespace henge::cli {

class Screen {
 public:
  // Standard input and `out` must be the terminal.
  explicit Screen(std::ostream& out) : out_(out) {}
  ~Screen() { Restore(); }
  Screen(const Screen&) = delete;
  Screen& operator=(const Screen&) = delete;

  struct Size {
    size_t width = 80;
    size_t height = 24;
    bool operator==(const Size&) const = default;
  };
  static Size size();

  // Changes the terminal. Until then Restore() does nothing.
  void Enter();
  void Draw(const std::vector<std::string>& lines);
  // The next key, or none within `patience`. 'q' also if the terminal is gone.
  static std::optional<char> Key(std::chrono::milliseconds patience);
  void Restore();

 private:
  std::ostream& out_;
  termios before_{};
  std::atomic<bool> restored_ = true;
};

}  // namespace henge::cli
