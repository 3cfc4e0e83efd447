// The steps of the drills in which data moves, or a disk is lost. They last as long as the cluster needs.
#pragma once

#include "tools/chaos/drills/drill.h"

namespace henge::chaos {

absl::Status WipeOneDisk(Stage& stage);
absl::Status RestoreOldDisk(Stage& stage);
absl::Status GrowByOne(Stage& stage);
absl::Status MoveAndKill(Stage& stage);
absl::Status GrowAndShrink(Stage& stage);

absl::Status PrepareLostDisks(Stage& stage);
absl::Status LoseDisks(Stage& stage);
absl::Status InspectLostDisks(Stage& stage);

}  // namespace henge::chaos
