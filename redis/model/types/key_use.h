// When and how often commands have used a key, for OBJECT IDLETIME and OBJECT FREQ.
//
// A pure value. It exists only in the sequencer's memory, so that a read writes nothing to disk.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>

namespace henge {

class KeyUse {
 public:
  static constexpr int kFrequencyMax = 255;

  // Returns the state of a key that was last used at `used_at_ms`, and had `frequency` then.
  static KeyUse Of(int64_t used_at_ms, int frequency) {
    const int above = std::max(frequency - kFrequencyOfFirstUse, 0);
    KeyUse use;
    use.used_at_s_ = SecondOf(used_at_ms);
    use.uses_ = frequency == 0 ? 0 : static_cast<uint32_t>(std::max(kUsesOfStep * above * above, 1));
    return use;
  }

  bool is_known() const { return used_at_s_ != 0; }

  void Note(int64_t now_ms) {
    uses_ = std::min(UsesAt(now_ms), UINT32_MAX - 1) + 1;
    used_at_s_ = SecondOf(now_ms);
  }

  int64_t IdleSeconds(int64_t now_ms) const { return std::max<int64_t>(int64_t{SecondOf(now_ms)} - used_at_s_, 0); }

  // Approximates Redis's LFU counter with default settings: 9 after a hundred uses, and 146 after 100,000.
  int Frequency(int64_t now_ms) const {
    const uint32_t uses = UsesAt(now_ms);
    if (uses == 0) return 0;
    const auto steps = static_cast<int>(std::sqrt(static_cast<double>(uses) / kUsesOfStep));
    return std::min(kFrequencyOfFirstUse + steps, kFrequencyMax);
  }

 private:
  static constexpr int kFrequencyOfFirstUse = 5;
  static constexpr int kUsesOfStep = 5;
  static constexpr int64_t kHalfLifeSeconds = 60;

  static uint32_t SecondOf(int64_t ms) { return static_cast<uint32_t>(std::clamp<int64_t>(ms / 1000, 1, UINT32_MAX)); }

  // Returns the decayed use count, which halves at each full minute of the clock. It stays at least 1 for a minute
  // after the last use.
  uint32_t UsesAt(int64_t now_ms) const {
    const int64_t halvings = SecondOf(now_ms) / kHalfLifeSeconds - used_at_s_ / kHalfLifeSeconds;
    const uint32_t left = halvings < 32 ? uses_ >> std::max<int64_t>(halvings, 0) : 0;
    return IdleSeconds(now_ms) < kHalfLifeSeconds ? std::max(left, std::min(uses_, 1U)) : left;
  }

  uint32_t used_at_s_ = 0;  // The Unix time of the last use; 0 if unknown.
  uint32_t uses_ = 0;
};

}  // namespace henge
