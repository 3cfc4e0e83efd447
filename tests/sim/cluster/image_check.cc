#include "tests/sim/cluster/image_check.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"

namespace henge::sim {
namespace {

bool CoversAny(const absl::StatusOr<Object>& object, const std::vector<Dot>& dots) {
  return object.ok() && std::ranges::any_of(dots, [&](const Dot& dot) { return object->vv().Covers(dot); });
}

// Returns how many nodes other than owners hold the version as a hint. A hint that was delivered meanwhile counts too.
uint32_t HintsOnDisks(const ImagePlace& place, const RecordKey& key, const std::vector<Dot>& dots) {
  uint32_t keepers = 0;
  for (const auto& node : place.nodes) {
    if (!place.moves && place.ring.IsOwner(key.partition, node->member())) continue;
    const bool keeps = place.monitor.MayHaveRemovedHint(static_cast<int>(node->member().value()), key.key) ||
                       CoversAny(node->ReadDurableHints(key, place.nodes.size()), dots);
    keepers += keeps ? 1 : 0;
  }
  return keepers;
}

}  // namespace

void CheckImages(const ImagePlace& place, BucketId bucket, const MutationRecord& mutation, Violations* out) {
  const RecordKey key{PartitionOf(mutation.key), bucket, mutation.key};
  const std::vector<Dot> dots = place.monitor.DotsOf(mutation.id);
  if (dots.empty() && mutation.last_writer_wins) return;
  uint32_t holders = 0;
  for (const auto& node : place.nodes) {
    const bool may_own = place.moves || place.ring.IsOwner(key.partition, node->member());
    if (may_own && CoversAny(node->ReadDurableImage(key), dots)) ++holders;
  }
  if (holders < mutation.primaries) {
    out->push_back({"I12", absl::StrCat("v", mutation.id, " was acknowledged as durable on ", mutation.primaries,
                                        " owners; the disks of ", holders, " have it")});
  }
  if (mutation.fallbacks == 0) return;
  if (const uint32_t keepers = HintsOnDisks(place, key, dots); keepers < mutation.fallbacks) {
    out->push_back({"I12", absl::StrCat("v", mutation.id, " was acknowledged as durable on ", mutation.fallbacks,
                                        " fallbacks; the disks of ", keepers, " have a hint of it")});
  }
}

}  // namespace henge::sim
