#include "client/src/calls/reconnect_pause.h"

#include <algorithm>

#include "core/base/backoff.h"

namespace henge::sdk {
namespace {

constexpr SteadyDuration kReconnectPauseUnit = std::chrono::milliseconds(20);
constexpr int kPauseDoublingsMax = 10;

}  // namespace

SteadyDuration ReconnectPause(int failures, uint64_t random) {
  const SteadyDuration longest =
      std::min(BackoffAfter(failures, kReconnectPauseUnit, kPauseDoublingsMax), kReconnectPauseMax);
  const SteadyDuration shortest = longest / 4;
  return shortest + SteadyDuration(random % static_cast<uint64_t>((longest - shortest).count()));
}

}  // namespace henge::sdk
