// Randomness in the simulated world. All of it comes from the run's seed.
#pragma once

#include <string_view>

#include "core/base/time.h"
#include "core/runtime/xoshiro.h"

namespace henge::sim {

// A stream of random numbers. Each part of the world has its own, split from its parent's by name. It depends only on
// the seed and the names, so a new draw in one part changes nothing in another.
class SimRandom final : public Xoshiro {
 public:
  explicit SimRandom(uint64_t seed) : Xoshiro(seed), seed_(seed) {}

  SimRandom Split(std::string_view name) const;
  SimRandom Split(std::string_view name, uint64_t number) const;
  uint64_t seed() const { return seed_; }

  // True with probability `p`.
  bool Chance(double p) { return p > 0 && Unit() < p; }
  // Uniform in [low, high].
  uint64_t Between(uint64_t low, uint64_t high) { return low + Below(high - low + 1); }
  Duration Between(Duration low, Duration high);
  // Exponential with this mean, cut at 20 times the mean.
  Duration Exponential(Duration mean);

 private:
  uint64_t seed_;
};

}  // namespace henge::sim
