// Converts the ring into the plain fields by which clients route their requests. A pure function.
#pragma once

#include "core/model/ring/ring.h"
#include "henge/v1/admin.pb.h"

namespace henge {

void FillRing(const Ring& ring, v1::RingReply* reply);

}  // namespace henge
