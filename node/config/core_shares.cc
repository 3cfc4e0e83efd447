#include "node/config/core_shares.h"

#include <algorithm>

namespace henge {
namespace {

constexpr int64_t kCoresOfCompactionThread = 2;
constexpr int64_t kCompactionThreadsMax = 16;
constexpr int64_t kBackgroundRateOfCore = int64_t{48} << 20;
constexpr int64_t kBackgroundRateMax = int64_t{1} << 30;
constexpr int64_t kMoveFloorOfCore = int64_t{16} << 20;
constexpr int64_t kMoveFloorMax = int64_t{256} << 20;

}  // namespace

int64_t FitCompactionThreads(const NodeConfig& config, int64_t least) {
  return std::max(least, std::min(config.cores / kCoresOfCompactionThread, kCompactionThreadsMax));
}

int64_t FitBackgroundRate(const NodeConfig& config, int64_t least) {
  return std::max(least, std::min(config.cores * kBackgroundRateOfCore, kBackgroundRateMax));
}

int64_t FitMoveFloor(const NodeConfig& config, int64_t least) {
  return std::max(least, std::min(config.cores * kMoveFloorOfCore, kMoveFloorMax));
}

}  // namespace henge
