// HENGE_INVARIANT states one condition in a function CheckInvariants(), and makes it return INTERNAL if that is false.
//
// Such a function may walk a whole structure, so only tests and the simulator call it. A condition that is cheap enough
// for production belongs in a HENGE_CHECK.
#pragma once

#include "absl/status/status.h"

#define HENGE_INVARIANT(condition)                                                         \
  do {                                                                                     \
    if (!(condition)) return absl::InternalError(__FILE__ ": " #condition " is not true"); \
  } while (false)
