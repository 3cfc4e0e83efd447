#include "core/model/tablets/tablet_choice.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/tablets/tablet_balance.h"

namespace henge {
namespace {

// The default number of tablets per shard. Each tablet replicates its writes in its own batches, so more tablets would
// mean smaller batches (docs/internals/design/0077-tablets.md).
constexpr size_t kTabletsOfShard = 2;
constexpr std::string_view kAutomaticPrefix = "auto:";

// Returns the bucket whose tablets a new bucket should share, or null if there is none.
const Bucket* FindTabletPeer(const ClusterState& state, const TabletWish& options, size_t count, bool is_database) {
  const Bucket* peer = nullptr;
  for (const Bucket& other : state.buckets) {
    if (!other.tablets.is_ranged()) continue;
    const bool has_count = other.tablets.size() == count;
    const bool are_databases = is_database && other.redis_db.has_value() && !other.cache.has_value();
    if (are_databases && (has_count || options.kind == TabletWish::Kind::kUnsaid)) return &other;
    if (has_count && peer == nullptr) peer = &other;
  }
  return peer;
}

}  // namespace

absl::StatusOr<TabletWish> ParseTabletWish(std::string_view word, int shards) {
  using Kind = TabletWish::Kind;
  if (word.empty()) return TabletWish{.shards = shards};
  if (word == "auto") return TabletWish{.kind = Kind::kAuto, .shards = shards};
  if (word == "per-slot") return TabletWish{.kind = Kind::kPerSlot};
  size_t count = 0;
  const std::string_view digits = WithoutAutomaticPrefix(word);
  const char* const end = digits.data() + digits.size();
  if (std::from_chars(digits.data(), end, count).ptr == end && count >= 1 && count <= kTabletsOfBucketMax)
    return TabletWish{digits == word ? Kind::kCount : Kind::kAuto, count, shards};
  return absl::InvalidArgumentError(
      absl::StrCat("a bucket can't have \"", std::string(word.substr(0, kBucketNameBytesMax)),
                   "\" tablets: give a number from 1 to ", kTabletsOfBucketMax, ", auto or per-slot"));
}

bool HasAutomaticTablets(const TabletMap& tablets, const ClusterState& state) {
  const uint32_t members = std::max(CountShards(state, /*shards_of_member=*/1), 1U);
  return tablets.is_ranged() && (tablets.chosen_for() == 0 || tablets.chosen_for() % members != 0);
}

std::string AutomaticTabletsWord(size_t count) { return std::string(kAutomaticPrefix) + std::to_string(count); }

std::string_view WithoutAutomaticPrefix(std::string_view word) {
  return word.starts_with(kAutomaticPrefix) ? word.substr(kAutomaticPrefix.size()) : word;
}

uint32_t CountShards(const ClusterState& state, int shards_of_member) {
  return static_cast<uint32_t>(std::ranges::count_if(state.members, &Member::MayOwn) * shards_of_member);
}

size_t CountTablets(const ClusterState& state) {
  size_t count = 0;
  for (const Bucket& bucket : state.buckets) count += bucket.tablets.listed().size();
  return count;
}

absl::StatusOr<TabletMap> ChooseTablets(const ClusterState& state, const TabletWish& options, bool is_database) {
  if (options.kind == TabletWish::Kind::kPerSlot) return TabletMap();
  if (options.kind == TabletWish::Kind::kUnsaid && state.level < kLevelOfTablets) return TabletMap();
  HENGE_RETURN_IF_ERROR(CheckFeature("a bucket with tablets", kLevelOfTablets, state.level));
  const bool is_counted = options.kind == TabletWish::Kind::kCount;
  const uint32_t shards = CountShards(state, options.shards);
  const size_t automatic = std::clamp<size_t>(kTabletsOfShard * shards, 1, kTabletsOfBucketMax);
  const size_t count = is_counted ? options.count : std::max(options.count, automatic);
  const Bucket* const peer = FindTabletPeer(state, options, count, is_database);
  const size_t in_all = CountTablets(state) + (peer != nullptr ? peer->tablets.size() : count);
  if (in_all > kTabletsOfClusterMax) {
    if (options.kind == TabletWish::Kind::kUnsaid) return TabletMap();
    return absl::ResourceExhaustedError(absl::StrCat("all buckets together would have ", in_all,
                                                     " tablets, the limit is ", kTabletsOfClusterMax,
                                                     ": give fewer, or drop a bucket"));
  }
  const uint32_t chosen_for = is_counted ? shards : 0;
  if (peer != nullptr) {
    const TabletMap same =
        peer->tablets.Renewed(peer->tablets.size() == count ? chosen_for : peer->tablets.chosen_for());
    // The new bucket has no records yet, so it can join a split in progress even if the copying has begun.
    const bool joins_split = is_database && !peer->cache.has_value() && peer->tablets.split() != nullptr;
    return joins_split ? same.WithSplit(*peer->tablets.split()) : same;
  }
  for (const BucketSwap& swap : state.swaps) {
    if (swap.copy.has_value() && swap.copy->tablets.is_ranged() && swap.copy->tablets.size() == count)
      return swap.copy->tablets.Renewed(chosen_for);
  }
  return TabletMap::Spread(PlaceTablets(state, count, options.shards)).Renewed(chosen_for);
}

ClusterState WithoutTablets(ClusterState state) {
  for (Bucket& bucket : state.buckets) {
    if (bucket.tablets.is_ranged()) bucket.tablets = TabletMap();
  }
  return state;
}

}  // namespace henge
