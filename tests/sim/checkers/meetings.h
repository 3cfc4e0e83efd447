// Counts which pairs of operator tasks and faults overlapped in time during a simulated run.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace henge::sim {

enum class Happening : uint8_t {
  kFlush,
  kConversion,
  kBackup,
  kRestore,
  kMove,
  kLargeValue,
  kReplicaChange,
  kCrash,
  kFreeze,
  kSplit,
  kBadLink,
  kFullDisk
};
inline constexpr std::array kHappeningNames = {"flush",    "conversion", "backup", "restore", "move",     "large-value",
                                               "replicas", "crash",      "freeze", "split",   "bad-link", "full-disk"};

class Meetings {
 public:
  void Begin(Happening what) {
    const auto one = static_cast<size_t>(what);
    for (size_t other = 0; other < kKinds; ++other) met_[one][other] += under_way_[other];
    ++under_way_[one];
  }
  void End(Happening what) { --under_way_[static_cast<size_t>(what)]; }

  bool IsUnderWay(Happening what) const { return under_way_[static_cast<size_t>(what)] > 0; }

  void Add(const Meetings& run) {
    for (size_t one = 0; one < kKinds; ++one) {
      for (size_t other = 0; other < kKinds; ++other) met_[one][other] += run.met_[one][other];
    }
  }

  // Returns the pairs that never overlapped, each in the form "flush+move".
  std::vector<std::string> NeverMet() const {
    std::vector<std::string> pairs;
    for (size_t one = 0; one < kKinds; ++one) {
      for (size_t other = one + 1; other < kKinds; ++other) {
        if (met_[one][other] + met_[other][one] == 0)
          pairs.push_back(std::string(kHappeningNames[one]) + "+" + kHappeningNames[other]);
      }
    }
    return pairs;
  }

 private:
  static constexpr size_t kKinds = kHappeningNames.size();

  std::array<uint32_t, kKinds> under_way_ = {};
  std::array<std::array<uint32_t, kKinds>, kKinds> met_ = {};
};

}  // namespace henge::sim
