#include "core/model/ring/shared_buckets.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace henge {
namespace {

SiteRole RoleIn(const SiteState& sites, const Share& share) {
  const ShareHome home = sites.map.HomeOf(share);
  if (sites.own().phase >= SitePhase::kLeaving) return SiteRole::kReader;
  if (home.site == sites.self && home.next == SiteId())
    return home.only_writer ? SiteRole::kOnlyWriter : SiteRole::kHome;
  return home.only_writer ? SiteRole::kReader : SiteRole::kGuest;
}

Bucket CopyOfShare(const SiteState& sites, const Share& share, BucketId id) {
  const bool has_past = share.had_data || sites.own().generation > share.generation;
  return {.id = id,
          .name = {},
          .conflict = share.conflict,
          .mode = share.strict ? BucketMode::kStrict : BucketMode::kSloppy,
          .typed = share.typed,
          .tablets = share.tablets,
          .share = share.id,
          .role = has_past ? SiteRole::kLoading : SiteRole::kReader};
}

std::string UnusedName(const ClusterState& state, const std::set<std::string>& taken, const std::string& wanted) {
  std::string name = wanted;
  for (int i = 2; taken.contains(name) || state.FindBucket(name) != nullptr; ++i) name = absl::StrCat(wanted, "-", i);
  return name;
}

// Gives each shared bucket its name and Redis database number. Two sites may have concurrently given two buckets the
// same name or number. At all sites, the bucket with the lower ShareId then keeps it.
void NameSharedBuckets(ClusterState* state) {
  std::set<std::string> names;
  std::set<int> numbers;
  for (const Share& share : state->sites.map.shares) {
    const auto bucket = std::ranges::find(state->buckets, share.id, &Bucket::share);
    if (bucket == state->buckets.end()) continue;
    bucket->name = share.name;
    for (uint64_t salt = share.id.value(); !names.insert(bucket->name).second; ++salt) {
      bucket->name = absl::StrCat("shared-", absl::Hex(salt));
    }
    std::optional<int> number = share.defaults.value.redis_db;
    if (number.has_value() && !numbers.insert(*number).second) number.reset();
    bucket->redis_db = number;
    bucket->key_events = number.has_value() ? state->key_events : 0;
    bucket->ttl_ms = share.defaults.value.ttl_ms;
    if (bucket->role != SiteRole::kLoading) bucket->role = RoleIn(state->sites, share);
    if (!share.home.value.only_writer) bucket->mode = BucketMode::kSloppy;
  }
  for (Bucket& bucket : state->buckets) {
    const bool has_number = bucket.redis_db.has_value() && numbers.contains(*bucket.redis_db);
    if (bucket.shared() || (!has_number && !names.contains(bucket.name))) continue;
    bucket.name = UnusedName(*state, names, absl::StrCat("displaced-", bucket.id.value()));
    bucket.redis_db.reset();
    bucket.key_events = 0;
    state->sites.displaced.push_back(bucket.id);
  }
}

void RaiseLevelOfSites(SiteState* sites) {
  const auto is_upgraded = [sites](const Site* site) { return std::ranges::count(sites->upgraded, site->id) > 0; };
  if (sites->upgraded.empty() || !std::ranges::all_of(sites->Others(), is_upgraded)) return;
  sites->level = LevelAfter(sites->level);
  sites->upgraded.clear();
}

// Marks as removed each joining site that has the name of an active site. If two sites have invited the same cluster,
// the map has two entries for it. The cluster joins under one entry, and the other entry would stay in kJoining
// forever.
void RemoveUntakenEntries(SiteMap* map) {
  for (Site& site : map->sites) {
    const auto has_its_name = [&site](const Site& other) { return other.name == site.name && other.is_linked(); };
    if (site.phase == SitePhase::kJoining && std::ranges::any_of(map->sites, has_its_name))
      site.phase = SitePhase::kRemoved;
  }
}

}  // namespace

ClusterState WithoutSites(ClusterState state) {
  state.sites = {};
  for (Bucket& bucket : state.buckets) {
    bucket.share = ShareId();
    bucket.role = SiteRole::kLocal;
  }
  return state;
}

absl::StatusOr<ClusterState> FollowSiteMap(ClusterState state) {
  SiteState& sites = state.sites;
  if (sites.own().is_removed()) {
    SiteState former{.self = SiteId(),
                     .former_name = sites.own().name,
                     .former_generation = sites.map.generation(),
                     .level = sites.level};
    state = WithoutSites(std::move(state));
    state.sites = std::move(former);
    return state;
  }
  RemoveUntakenEntries(&sites.map);
  RaiseLevelOfSites(&sites);
  std::erase_if(state.buckets, [&](const Bucket& one) { return one.shared() && sites.map.Find(one.share)->dropped; });
  for (const Share& share : sites.map.shares) {
    if (share.dropped || state.FindBucket(share.id) != nullptr) continue;
    state.buckets.push_back(CopyOfShare(sites, share, state.next_bucket_id));
    state.next_bucket_id = BucketId(state.next_bucket_id.value() + 1);
  }
  if (state.buckets.size() > kBucketsMax || state.next_bucket_id.value() >= kPageBucketBit - 1) {
    return absl::ResourceExhaustedError("with the shared buckets this cluster would have too many: drop some");
  }
  if (sites.map.sites.size() > kSiteEntriesMax || sites.map.shares.size() > kShareEntriesMax) {
    return absl::ResourceExhaustedError(
        "the sites have added and removed too many sites or shared buckets to add more");
  }
  NameSharedBuckets(&state);
  std::erase_if(sites.paused, [&](SiteId site) { return sites.map.Find(site)->is_removed(); });
  std::erase_if(sites.displaced, [&](BucketId id) { return state.FindBucket(id) == nullptr; });
  return state;
}

std::string SiteRefusal(const ClusterState& state, const Bucket& bucket) {
  const SiteMap& map = state.sites.map;
  const std::string& own = state.sites.own().name;
  if (bucket.role == SiteRole::kLoading) {
    return absl::StrCat("LOADING the site ", own, " is still copying the bucket '", bucket.name,
                        "': use another site meanwhile, and see 'henge site status'");
  }
  if (state.sites.own().phase >= SitePhase::kLeaving) {
    return absl::StrCat("READONLY the site ", own, " is being removed: write to the bucket '", bucket.name,
                        "' at another one");
  }
  HENGE_CHECK(map.Find(bucket.share) != nullptr);
  const ShareHome home = map.HomeOf(*map.Find(bucket.share));
  const char* const what = home.only_writer ? "writes" : "pops and changes of streams";
  if (home.next != SiteId()) {
    return absl::StrCat("READONLY the home of the bucket '", bucket.name, "' is moving to ", map.NameOf(home.next),
                        ": send ", what, " there in a moment");
  }
  return absl::StrCat("READONLY the bucket '", bucket.name, "' takes ", what, " only at its home, ",
                      map.NameOf(home.site), ": send them there, or run 'henge bucket home ", bucket.name, " ", own,
                      "'");
}

absl::Status CheckSiteRole(const ClusterState& state, const Bucket& bucket, BucketUse use) {
  if (Allows(bucket.role, use)) return absl::OkStatus();
  const std::string why = SiteRefusal(state, bucket);
  return bucket.role == SiteRole::kLoading ? absl::UnavailableError(why) : absl::FailedPreconditionError(why);
}

absl::Status CheckIsLocal(const Bucket& bucket, const char* use) {
  if (!bucket.shared()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the bucket \"", bucket.name, "\" is shared with other sites, so it can't ", use));
}

void EncodeSites(const ClusterState& state, ByteWriter* out) {
  state.sites.Write(out);
  for (const Bucket& bucket : state.buckets) {
    out->Byte(static_cast<uint8_t>(bucket.role));
    if (bucket.shared()) out->Fixed64(bucket.share.value());
  }
  if (!state.sites.uses_cuts() && state.sites.upgraded.empty()) return;
  out->Varint(state.sites.level.value());
  out->Varint(state.sites.upgraded.size());
  for (const SiteId site : state.sites.upgraded) out->Fixed64(site.value());
}

void DecodeSites(ByteReader* in, ClusterState* state) {
  state->sites = SiteState::Read(in);
  const SiteMap& map = state->sites.map;
  for (const SiteId site : state->sites.paused) {
    if (map.Find(site) == nullptr) in->Fail();
  }
  for (Bucket& bucket : state->buckets) {
    bucket.role = static_cast<SiteRole>(in->VarintUpTo(static_cast<uint8_t>(SiteRole::kLoading)));
    if (bucket.role == SiteRole::kLocal) continue;
    bucket.share = ShareId(in->Fixed64());
    if (map.Find(bucket.share) == nullptr) in->Fail();
  }
  if (in->remaining() == 0) return;
  SiteState& sites = state->sites;
  sites.level = ReleaseLevel(static_cast<uint32_t>(in->VarintUpTo(state->level.value())));
  sites.upgraded.resize(in->VarintUpTo(kSiteEntriesMax));
  for (SiteId& site : sites.upgraded) site = SiteId(in->Fixed64());
  if (!sites.uses_cuts() && sites.upgraded.empty()) in->Fail();
}

}  // namespace henge
