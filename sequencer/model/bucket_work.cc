#include "sequencer/model/bucket_work.h"

namespace henge {

void BucketWork::AddMetrics(const ClusterState& state, FigureList* sum) {
  std::erase_if(commands_, [&state](const auto& one) { return state.FindBucket(one.first) == nullptr; });
  for (const Bucket& bucket : state.buckets) {
    if (!bucket.typed || bucket.name.empty()) continue;
    BucketWorkMetrics metrics(bucket.name);
    metrics.commands += commands_[bucket.id];
    sum->Add(metrics);
  }
}

}  // namespace henge
