// A line that shows the progress of long work; on a terminal only, and redrawn at most ten times a second. It needs no
// escape sequences.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "tools/cli/output/terminal.h"

namespace henge::cli {

struct ProgressState {
  double share = -1;  // 0..1 of the whole; negative = unknown
  uint64_t items = 0;
  uint64_t bytes = 0;
  double seconds = 0;
};

// "[======>                 ]", for a share of 0 to 1.
std::string ProgressBar(double share);
// "[=======>                ]  31 %  12345 keys  3.1 MiB  5120 keys/s"
std::string ProgressLine(const ProgressState& state, const std::string& unit);

class Progress {
 public:
  // Draws to `terminal.err` if that can redraw a line and `wanted`. `unit`: what Update() counts, such as "keys".
  Progress(Terminal& terminal, bool wanted, std::string unit = "");
  // Leaves the line empty.
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void Update(double share, uint64_t items, uint64_t bytes);
  // The same with a line of the caller.
  void Show(const std::string& line);
  // For messages: the line is empty until the next Update() or Show().
  void Clear();
  double seconds() const;

 private:
  bool IsDue() const;
  void Draw(const std::string& line);

  std::ostream& err_;
  const bool draws_;
  const std::string unit_;
  const std::chrono::steady_clock::time_point begun_;
  std::chrono::steady_clock::time_point drawn_at_;
  size_t drawn_bytes_ = 0;  // of the line that stands there
};

}  // namespace henge::cli
