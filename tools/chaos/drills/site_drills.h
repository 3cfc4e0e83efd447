// The steps of the drills on several sites. They run on the thread that drives the cluster, which must be local.
#pragma once

#include "tools/chaos/drills/drill.h"

namespace henge::chaos {

// Buckets for the writes of the drill itself, which are not in the history.
absl::Status ShareProbeBuckets(Stage& stage);

absl::Status MeasureSiteDelay(Stage& stage);
absl::Status SplitSites(Stage& stage);
absl::Status BlockTriangle(Stage& stage);
absl::Status LoseHomeSite(Stage& stage);
absl::Status OutlastJournal(Stage& stage);

absl::Status CompareSites(Stage& stage);
// The final reads come after it, so they show a key that has come back after reaping.
absl::Status ReapAndCompareSites(Stage& stage);

}  // namespace henge::chaos
