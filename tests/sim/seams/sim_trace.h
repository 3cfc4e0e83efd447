// The trace of a run: every event is mixed into one hash. Two runs of one seed must have equal hashes.
//
// If they differ, compare the lines of both runs. The first different line names the event.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "tests/sim/seams/sim_time.h"

namespace henge::sim {

class SimTrace {
 public:
  // `what` is a constant name in PascalCase. Everything that may differ between runs belongs in the numbers or in
  // `text`, but never a memory address.
  void Add(SimTime now, std::string_view what, uint64_t a = 0, uint64_t b = 0, uint64_t c = 0);
  void AddText(SimTime now, std::string_view what, uint64_t a, std::string_view text);

  uint64_t hash() const { return hash_; }
  uint64_t events() const { return events_; }

  // Shows each event as a line, from now on. Changes no hash.
  void ShowLines(std::function<void(const std::string&)> show) { show_ = std::move(show); }

  // A 64-bit digest of a message or a file, for use as one of the numbers.
  static uint64_t DigestOf(std::string_view bytes);

 private:
  void Mix(uint64_t value);

  uint64_t hash_ = 0;
  uint64_t events_ = 0;
  std::function<void(const std::string&)> show_;
};

}  // namespace henge::sim
