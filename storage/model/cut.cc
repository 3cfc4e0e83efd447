#include "storage/model/cut.h"

#include <algorithm>
#include <functional>
#include "core/base/check.h"

namespace henge {
namespace {

// Returns an index such that the merge of `copies` has every batch of writes before that index. `needed` is the number
// of copies that overlaps every majority. `copies` must be sorted by `needs`.
uint64_t ReachOfCopies(std::span<const BatchSpan> copies, size_t needed) {
  HENGE_CHECK(needed >= 1 && needed <= copies.size());
  // A batch is applied only once a majority has applied all earlier batches (T41). Any `needed` copies include one of
  // that majority. So the merge has all batches before the highest index that `needed` copies have reached.
  std::vector<uint64_t> ends(copies.size());
  std::ranges::transform(copies, ends.begin(), &BatchSpan::has);
  std::ranges::sort(ends, std::greater());
  uint64_t reach = ends[needed - 1];
  for (const BatchSpan& copy : copies) {
    if (copy.needs <= reach) reach = std::max(reach, copy.has);
  }
  return reach;
}

}  // namespace

std::optional<std::vector<bool>> ChooseCut(std::span<const BatchSpan> copies, size_t needed) {
  std::vector<BatchSpan> rest(copies.begin(), copies.end());
  std::ranges::sort(rest, {}, &BatchSpan::needs);
  for (; needed > 0 && rest.size() >= needed; rest.pop_back()) {
    const uint64_t reach = ReachOfCopies(rest, needed);
    if (rest.back().needs > reach) continue;
    std::vector<bool> chosen(copies.size());
    for (size_t i = 0; i < copies.size(); ++i) chosen[i] = copies[i].needs <= reach;
    return chosen;
  }
  return std::nullopt;
}

bool IsCutByBatches(const ClusterState& state, BucketId bucket) {
  const Bucket* const listed = state.FindBucket(ListedBucketOf(bucket));
  // A bucket without a name is the target of a conversion, and has no batches yet.
  if (listed == nullptr || !listed->typed || listed->cache.has_value() || listed->name.empty()) return false;
  return listed->mode == BucketMode::kStrict || listed->write_quorum == 0 || listed->write_quorum > state.replicas / 2;
}

}  // namespace henge
