#include "core/model/tablets/tablet_choice.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/tablets/tablet_balance.h"

namespace henge {
namespace {

// With more, batches get smaller (docs/design/0077-tablets.md).
constexpr size_t kTabletsOfShard = 2;

size_t CountOfWish(const ClusterState& state, const TabletWish& wish, bool is_database) {
  if (wish.kind == TabletWish::Kind::kCount) return wish.count;
  for (const Bucket& other : state.buckets) {
    const bool is_peer = is_database && other.redis_db.has_value() && !other.cache.has_value();
    if (wish.kind == TabletWish::Kind::kUnsaid && is_peer && other.tablets.is_ranged()) return other.tablets.size();
  }
  const auto members = static_cast<size_t>(std::ranges::count_if(state.members, &Member::MayOwn));
  return std::clamp<size_t>(kTabletsOfShard * members * static_cast<size_t>(wish.shards), 1, kTabletsOfBucketMax);
}

}  // namespace

absl::StatusOr<TabletWish> ParseTabletWish(std::string_view word, int shards) {
  using Kind = TabletWish::Kind;
  if (word.empty()) return TabletWish{.shards = shards};
  if (word == "auto") return TabletWish{.kind = Kind::kAuto, .shards = shards};
  if (word == "per-slot") return TabletWish{.kind = Kind::kPerSlot};
  size_t count = 0;
  const char* const end = word.data() + word.size();
  if (std::from_chars(word.data(), end, count).ptr == end && count >= 1 && count <= kTabletsOfBucketMax)
    return TabletWish{Kind::kCount, count, shards};
  return absl::InvalidArgumentError(
      absl::StrCat("a bucket can't have \"", std::string(word.substr(0, kBucketNameBytesMax)),
                   "\" tablets: give a number from 1 to ", kTabletsOfBucketMax, ", auto or per-slot"));
}

absl::StatusOr<TabletMap> ChooseTablets(const ClusterState& state, const TabletWish& wish, bool is_database) {
  if (wish.kind == TabletWish::Kind::kPerSlot) return TabletMap();
  if (wish.kind == TabletWish::Kind::kUnsaid && state.level < kLevelOfTablets) return TabletMap();
  HENGE_RETURN_IF_ERROR(CheckFeature("a bucket with tablets", kLevelOfTablets, state.level));
  const size_t count = CountOfWish(state, wish, is_database);
  size_t in_all = count;
  for (const Bucket& bucket : state.buckets) in_all += bucket.tablets.listed().size();
  if (in_all > kTabletsOfClusterMax) {
    if (wish.kind == TabletWish::Kind::kUnsaid) return TabletMap();
    return absl::ResourceExhaustedError(absl::StrCat("all buckets together would have ", in_all,
                                                     " tablets, the limit is ", kTabletsOfClusterMax,
                                                     ": give fewer, or drop a bucket"));
  }
  for (const TabletMap& known : DistinctTabletMaps(state)) {
    if (known.size() == count) return known;
  }
  return TabletMap::Spread(PlaceTablets(state, count, wish.shards));
}

ClusterState WithoutTablets(ClusterState state) {
  for (Bucket& bucket : state.buckets) {
    if (bucket.tablets.is_ranged()) bucket.tablets = TabletMap();
  }
  return state;
}

}  // namespace henge
