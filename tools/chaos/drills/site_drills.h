// The steps of the drills on several sites. They run on the thread that drives the cluster, which must be local.
#pragma once

#include "tools/chaos/drills/drill.h"

namespace henge::chaos {

// Creates shared buckets for the drill's own writes, which are not in the history.
absl::Status ShareProbeBuckets(Stage& stage);

absl::Status MeasureSiteDelay(Stage& stage);
absl::Status SplitSites(Stage& stage);
absl::Status BlockTriangle(Stage& stage);
absl::Status LoseHomeSite(Stage& stage);
absl::Status OutlastJournal(Stage& stage);

absl::Status CompareSites(Stage& stage);
// Waits until the tombstones of all deleted records are erased, and then compares the sites. The final reads follow
// this step, so they show any deleted key that came back once its tombstone was gone.
absl::Status ReapAndCompareSites(Stage& stage);

}  // namespace henge::chaos
