#include "sites/model/site_changes.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/hash.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/shared_buckets.h"

namespace henge {
namespace {

constexpr char kUnchanged[] = "the sites are as wanted already";

std::string KindInWords(bool typed, bool together, ConflictPolicy conflict) {
  if (typed) return together ? "typed and together" : "typed and spread";
  return absl::StrCat("versioned with conflict = ", NameOf(conflict));
}

absl::Status CheckShareable(const ClusterState& state, const Bucket& bucket) {
  if (bucket.cache.has_value()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the bucket \"", bucket.name,
                     "\" is a cache, which has no records to ship: give each site a cache of its own"));
  }
  if (bucket.linearizable()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the bucket \"", bucket.name,
        "\" is linearizable, and no order holds across sites: let the clients of all sites use it at one of them"));
  }
  if (bucket.tablets.is_ranged() && !state.sites.uses_cuts() && !state.sites.Others().empty()) {
    return absl::FailedPreconditionError(absl::StrCat("the bucket \"", bucket.name,
                                                      "\" has tablets, and not all sites are known to have cluster "
                                                      "version 0.5: upgrade them, or run 'henge bucket convert ",
                                                      bucket.name, " --tablets per-slot'"));
  }
  if (state.FindSwap(bucket.id) == nullptr) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the bucket \"", bucket.name, "\" is being converted or flushed: share it afterwards"));
}

absl::Status StrictNeedsHome(const std::string& name) {
  return absl::FailedPreconditionError(
      absl::StrCat("the bucket \"", name, "\" is strict, so only one site may write it: give --writers home"));
}

}  // namespace

absl::StatusOr<ClusterState> ApplySiteEdit(const ClusterState& state, const SiteEdit& edit) {
  ClusterState next = state;
  HENGE_RETURN_IF_ERROR(edit(&next));
  if (next.sites.is_site()) {
    HENGE_ASSIGN_OR_RETURN(next, FollowSiteMap(std::move(next)));
  }
  if (next.sites == state.sites && next.buckets == state.buckets) return absl::AlreadyExistsError(kUnchanged);
  return next;
}

bool SaysUnchanged(const absl::Status& status) { return status == absl::AlreadyExistsError(kUnchanged); }

uint64_t ClusterIdentity(const ClusterState& state) {
  uint64_t identity = state.cluster.value();
  for (const Member& member : state.members) identity = Hash64(absl::StrCat(member.store.value()), identity);
  return identity;
}

absl::Status CheckIsSite(const ClusterState& state) {
  if (state.sites.is_site()) return absl::OkStatus();
  if (state.sites.former_name.empty()) {
    return absl::FailedPreconditionError(
        "this cluster is no site: run 'henge site init NAME --address HOST:PORT' first");
  }
  return absl::FailedPreconditionError(
      absl::StrCat("this cluster was removed as the site ", state.sites.former_name,
                   ", and its buckets are local now: ask another site, or add this one again without their data"));
}

absl::StatusOr<const Site*> FindSiteNamed(const ClusterState& state, const std::string& name) {
  HENGE_RETURN_IF_ERROR(CheckIsSite(state));
  if (const Site* const site = state.sites.map.FindByName(name); site != nullptr) return site;
  std::vector<std::string> names = {state.sites.own().name};
  for (const Site* const other : state.sites.Others()) names.push_back(other->name);
  return absl::NotFoundError(absl::StrCat("no site is named \"", name.substr(0, kSiteNameBytesMax), "\": give one of ",
                                          absl::StrJoin(names, ", ")));
}

absl::Status CheckSiteName(const std::string& name) {
  if (IsSiteName(name)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("a site can't be named \"", name.substr(0, kSiteNameBytesMax),
                                                 "\": give up to ", kSiteNameBytesMax,
                                                 " small letters, digits and '-', beginning with a letter"));
}

absl::Status CheckSiteAddresses(const std::vector<std::string>& addresses) {
  if (addresses.empty() || addresses.size() > kSiteAddressesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("a site has 1 to ", kSiteAddressesMax, " addresses: give HOST:PORT of its setting site_listen"));
  }
  const auto fits = [](char c) {
    return absl::ascii_isalnum(c) || std::string_view("-_.:[]%").find(c) != std::string_view::npos;
  };
  for (const std::string& address : addresses) {
    const size_t colon = address.rfind(':');
    uint32_t port = 0;
    const bool has_port = colon != std::string::npos && colon > 0 && absl::SimpleAtoi(address.substr(colon + 1), &port);
    const bool is_wildcard = address.starts_with("0.0.0.0:") || address.starts_with("[::]:");
    if (!has_port || port == 0 || port > UINT16_MAX || is_wildcard || address.size() > kAddressBytesMax ||
        !std::ranges::all_of(address, fits)) {
      return absl::InvalidArgumentError(absl::StrCat("no other site could call \"", address.substr(0, kAddressBytesMax),
                                                     "\": give HOST:PORT, such as east.example:7403"));
    }
  }
  return absl::OkStatus();
}

absl::Status InitSite(Site site, ClusterState* state) {
  HENGE_RETURN_IF_ERROR(CheckFeature("a site", kLevelOfSites, state->level));
  SiteState& sites = state->sites;
  if (sites.is_site()) {
    if (sites.own().name == site.name && sites.own().addresses.value == site.addresses.value) return absl::OkStatus();
    return absl::AlreadyExistsError(absl::StrCat("this cluster is the site ", sites.own().name,
                                                 " already: 'henge site address' changes where it is called"));
  }
  site.generation = sites.former_generation + 1;
  site.phase = SitePhase::kMember;
  sites = {.self = site.id, .map = {.sites = {std::move(site)}, .shares = {}}, .level = sites.level};
  return absl::OkStatus();
}

absl::Status AddSite(Site site, ClusterState* state) {
  HENGE_RETURN_IF_ERROR(CheckIsSite(*state));
  SiteMap& map = state->sites.map;
  if (const Site* const there = map.FindByName(site.name); there != nullptr) {
    // An earlier attempt to join has left this entry in the map. That site has received no records yet, so any cluster
    // may take its place.
    if (there->phase == SitePhase::kJoining && there->generation > site.generation) {
      map.Find(there->id)->addresses.Set(state->sites.self, site.addresses.value);
      return absl::OkStatus();
    }
    return absl::AlreadyExistsError(absl::StrCat("another cluster is the site ", site.name,
                                                 " already: choose another name, or if that one is lost, first run "
                                                 "'henge site remove ",
                                                 site.name, " --force'"));
  }
  if (state->sites.Others().size() + 1 >= kSitesMax) {
    return absl::ResourceExhaustedError(absl::StrCat("there may be at most ", kSitesMax, " sites: remove one first"));
  }
  site.generation = std::max(site.generation, map.generation()) + 1;
  map.Join({.sites = {std::move(site)}, .shares = {}});
  return absl::OkStatus();
}

absl::Status CheckMayJoin(const ClusterState& state, const std::string& name, const SiteMap& map) {
  HENGE_RETURN_IF_ERROR(CheckFeature("a site", kLevelOfSites, state.level));
  if (!state.sites.is_site()) return absl::OkStatus();
  const std::string& own = state.sites.own().name;
  const Site* const listed = map.Find(state.sites.self);
  if (listed == nullptr) {
    return absl::FailedPreconditionError(absl::StrCat(
        "that cluster is the site ", own, " of other sites: first run 'henge site remove ", own, "' there"));
  }
  if (listed->is_removed() || listed->behind || state.sites.own().behind) {
    return absl::FailedPreconditionError(
        absl::StrCat("the site ", own, listed->is_removed() ? " was removed" : " has started from old disks",
                     ", and its data may have values that were deleted since: ",
                     listed->is_removed() ? "" : absl::StrCat("run 'henge site remove ", own, " --force', "),
                     "start it with empty data directories, and add it then"));
  }
  if (own == name) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "that cluster is the site ", own, " already, and a site can't be its own peer: name another cluster"));
}

absl::Status JoinAsSite(const std::string& name, const SiteMap& map, ClusterState* state) {
  HENGE_RETURN_IF_ERROR(CheckMayJoin(*state, name, map));
  if (state->sites.is_site()) return absl::OkStatus();
  const Site* const site = map.FindByName(name);
  if (site == nullptr || site->phase != SitePhase::kJoining || site->generation <= state->sites.former_generation) {
    return absl::FailedPreconditionError(
        absl::StrCat("the other sites await no new site ", name, ": run 'henge site add' again"));
  }
  state->sites = {.self = site->id, .map = map};
  state->sites.map.Find(site->id)->phase = SitePhase::kMember;
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Bucket>> RivalsOf(const ClusterState& state, const Share& share) {
  std::vector<Bucket> rivals;
  for (const Bucket& bucket : state.buckets) {
    const bool has_number = bucket.redis_db.has_value() && bucket.redis_db == share.defaults.value.redis_db;
    if (bucket.share == share.id || (bucket.name != share.name && !has_number)) continue;
    const std::string rival = bucket.name == share.name
                                  ? absl::StrCat("its bucket \"", bucket.name, "\"")
                                  : absl::StrCat("its Redis database ", *bucket.redis_db, ", \"", bucket.name, "\",");
    if (bucket.shared()) return absl::AlreadyExistsError(absl::StrCat(rival, " is another shared bucket"));
    const std::string wanted = KindInWords(share.typed, share.tablets.is_together(), share.conflict);
    const std::string found = bucket.cache.has_value() ? "a cache"
                              : bucket.linearizable()
                                  ? "linearizable"
                                  : KindInWords(bucket.typed, bucket.tablets.is_together(), bucket.conflict);
    if (found != wanted) {
      return absl::FailedPreconditionError(absl::StrCat(rival, " is ", found, ", and the shared bucket \"", share.name,
                                                        "\" is ", wanted, ": drop it there"));
    }
    rivals.push_back(bucket);
  }
  return rivals;
}

absl::Status RemoveSite(const std::string& name, bool force, ClusterState* state) {
  HENGE_ASSIGN_OR_RETURN(const Site* const found, FindSiteNamed(*state, name));
  Site& site = *state->sites.map.Find(found->id);
  const bool is_self = site.id == state->sites.self;
  if (is_self && state->sites.Others().empty()) force = true;
  if (is_self && force && !state->sites.Others().empty()) {
    return absl::FailedPreconditionError(
        "the others would never learn of a removal by force here: run it at one of them");
  }
  if (!force && (site.behind || state->sites.own().behind)) {
    return absl::FailedPreconditionError("a site that has started from old disks can ship nothing: give --force");
  }
  site.phase =
      force || site.phase == SitePhase::kJoining ? SitePhase::kRemoved : std::max(site.phase, SitePhase::kLeaving);
  return absl::OkStatus();
}

absl::Status PauseSite(const std::string& name, bool paused, ClusterState* state) {
  HENGE_ASSIGN_OR_RETURN(const Site* const site, FindSiteNamed(*state, name));
  if (site->id == state->sites.self) {
    return absl::InvalidArgumentError(absl::StrCat(name, " is this site: name the one at the other end of the link"));
  }
  if (state->sites.IsPaused(site->id) == paused) return absl::OkStatus();
  if (std::erase(state->sites.paused, site->id) == 0) state->sites.paused.push_back(site->id);
  return absl::OkStatus();
}

absl::StatusOr<Share> ShareOf(const ClusterState& state, const SiteOrder& order, ShareId id) {
  HENGE_RETURN_IF_ERROR(CheckIsSite(state));
  const Bucket* const bucket = state.FindBucket(order.bucket);
  if (bucket == nullptr) return NoSuchBucket(state, order.bucket);
  if (bucket->shared()) return absl::AlreadyExistsError(absl::StrCat("\"", bucket->name, "\" is shared already"));
  HENGE_RETURN_IF_ERROR(CheckShareable(state, *bucket));
  const bool strict = bucket->mode == BucketMode::kStrict;
  if (strict && order.writers == ShareWriters::kAll) return StrictNeedsHome(bucket->name);
  Share share{.id = id,
              .name = bucket->name,
              .conflict = bucket->conflict,
              .typed = bucket->typed,
              .tablets = bucket->tablets.Renewed(),
              .strict = strict,
              .origin = state.sites.self,
              .generation = state.sites.map.generation(),
              .had_data = order.create == nullptr};
  share.defaults.value = {bucket->ttl_ms, bucket->redis_db};
  share.home.value = {
      .site = state.sites.self, .next = SiteId(), .only_writer = strict || order.writers == ShareWriters::kHome};
  return share;
}

absl::Status ShareBucket(const SiteOrder& order, ShareId id, ClusterState* state) {
  if (order.create != nullptr) {
    HENGE_ASSIGN_OR_RETURN(*state, order.create(*state));
  }
  HENGE_ASSIGN_OR_RETURN(Share share, ShareOf(*state, order, id));
  // Raising the sites' release level keeps clusters of release 0.4 from joining, since they couldn't read a map with
  // tablets.
  if (share.tablets.is_ranged()) state->sites.level = std::max(state->sites.level, kLevelOfTablets);
  // The level is also raised for a bucket that already has data. A site of an earlier release couldn't read the records
  // that were written to it since this cluster's upgrade.
  const ReleaseLevel of_records = share.typed ? kLevelOfLives : kLevelOfAttempts;
  if (share.had_data && state->level >= of_records && state->sites.level < of_records) {
    if (!state->sites.Others().empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the bucket \"", share.name, "\" may have records of release ", ReleaseOf(of_records),
          ", and not all sites are known to have that release: upgrade the others and finalize that, or if a site "
          "has only just joined, try again in a moment"));
    }
    state->sites.level = of_records;
  }
  Bucket& bucket = *std::ranges::find(state->buckets, order.bucket, &Bucket::name);
  bucket.share = id;
  bucket.tablets = bucket.tablets.WithSplitCancelled();
  state->sites.map.Join({.sites = {}, .shares = {std::move(share)}});
  return absl::OkStatus();
}

absl::Status ChangeHome(ShareId id, SiteId home, bool only_writer, bool force, ClusterState* state) {
  SiteMap& map = state->sites.map;
  const Bucket* const bucket = state->FindBucket(id);
  if (bucket == nullptr) return absl::NotFoundError("the bucket is not shared there: try again in a moment");
  Share& share = *map.Find(id);
  ShareHome wanted = map.HomeOf(share);
  if (!force && wanted.site != state->sites.self) {
    return absl::AbortedError(absl::StrCat("the bucket's home is ", map.NameOf(wanted.site), " by now: try again"));
  }
  if (!only_writer && bucket->mode == BucketMode::kStrict) return StrictNeedsHome(bucket->name);
  wanted.only_writer = only_writer;
  if (home != SiteId()) {
    const Site* const site = map.Find(home);
    if (site == nullptr || site->phase != SitePhase::kMember || site->behind) {
      return absl::FailedPreconditionError(absl::StrCat(
          map.NameOf(home), " is joining, leaving or behind, so it can't be a home: see 'henge site status'"));
    }
    wanted.next = force || home == wanted.site ? SiteId() : home;
    if (force) wanted.site = home;
  }
  if (wanted == map.HomeOf(share)) return absl::OkStatus();
  share.home = {share.home.changes + (force ? kChangesOfForcedMove : 1), state->sites.self, wanted};
  return absl::OkStatus();
}

std::vector<SiteId> SourcesOf(const SiteState& sites, const Share& share) {
  const bool came_later = sites.own().generation > share.generation;
  std::vector<SiteId> sources;
  for (const Site* const site : sites.Others()) {
    if (site->phase != SitePhase::kJoining && (came_later || site->id == share.origin)) sources.push_back(site->id);
  }
  return sources;
}

}  // namespace henge
