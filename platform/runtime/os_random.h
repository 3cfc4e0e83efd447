// Random numbers, seeded by the operating system. No two processes, and no two loops of a process, share a stream.
#pragma once

#include "core/runtime/xoshiro.h"

namespace henge {

// Loop-affine, like every Random: make one per loop.
class OsRandom final : public Xoshiro {
 public:
  OsRandom();
};

}  // namespace henge
