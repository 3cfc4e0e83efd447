// Figures as messages of henge.v1.Admin.
#pragma once

#include "core/base/figures.h"
#include "henge/v1/admin.pb.h"

namespace henge {

// Adds all `figures`. `before` holds the counters of some time ago, from which follows what counted lately.
void FiguresToProto(const FigureList& figures, const FigureList& before, v1::NodeStatusReply* out);

}  // namespace henge
