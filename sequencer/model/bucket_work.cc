#include "sequencer/model/bucket_work.h"

namespace henge {

void BucketWork::AddMetrics(const ClusterState& state, FigureList* sum) {
  std::erase_if(counts_, [&state](const auto& one) { return state.FindBucket(one.first) == nullptr; });
  for (const Bucket& bucket : state.buckets) {
    if (!bucket.typed || bucket.name.empty()) continue;
    const Counts& counts = counts_[bucket.id];
    BucketWorkMetrics metrics(bucket.name);
    metrics.jobs += counts.jobs;
    metrics.commands += counts.commands;
    sum->Add(metrics);
  }
}

}  // namespace henge
