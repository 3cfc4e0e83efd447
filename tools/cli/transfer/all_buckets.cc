#include "tools/cli/transfer/all_buckets.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/messages/key_events.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/tablets/tablet_choice.h"
#include "henge/backups.h"
#include "henge/sites.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/giving_way.h"
#include "tools/cli/common/libraries.h"
#include "tools/cli/output/output_file.h"

namespace henge::cli {
namespace {

constexpr std::chrono::milliseconds kAskAgain{20};
constexpr int kPlacingAttemptsMax = 3;

// Whether every member that answers has this version of the cluster state.
bool AllKnow(Context& context, uint64_t version) {
  const auto encoded = FetchClusterState(context.flags().endpoints, context.ForAdmin());
  const auto state =
      encoded.ok() ? ClusterState::Decode(encoded->state) : absl::StatusOr<ClusterState>(encoded.status());
  if (!state.ok()) return false;
  return std::all_of(state->members.begin(), state->members.end(), [&](const Member& member) {
    const auto theirs =
        FetchClusterState(member.client_address, ForMember(context.ForAdmin(), state->origin(), member.id));
    return !theirs.ok() || theirs->version >= version;
  });
}

// While the cluster can go back to 0.3, that release must be able to import the file. Earlier ones have no key events.
absl::StatusOr<uint32_t> KeyEventsToExport(Context& context) {
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  const uint32_t events = ring.state().key_events;
  if (events == 0) return 0;
  HENGE_ASSIGN_OR_RETURN(const UpgradeView upgrade,
                         OrderUpgrade(context.flags().endpoints, UpgradeOrder::kLook, context.ForAdmin()));
  if (upgrade.release != ReleaseOf(kLevelOfTerms)) return events;
  context.Say(
      absl::StrCat("at cluster version 0.3 the file lacks notify-keyspace-events, which is ", FormatKeyEvents(events)));
  return 0;
}

// The bucket of the flags, or else all Redis databases.
absl::StatusOr<std::vector<BucketView>> BucketsOfRdb(Context& context, std::vector<BucketView> buckets) {
  if (!context.flags().bucket_given) {
    std::erase_if(buckets, [](const BucketView& bucket) { return !bucket.redis_db.has_value(); });
    if (buckets.empty()) context.Say("no bucket is a Redis database: name a typed one with --bucket");
    return buckets;
  }
  const std::string& name = context.flags().bucket;
  std::erase_if(buckets, [&name](const BucketView& bucket) { return bucket.name != name; });
  if (buckets.empty())
    return absl::NotFoundError(absl::StrCat("there is no bucket '", name, "': see 'henge bucket list'"));
  if (buckets.front().kind == "typed" || buckets.front().kind == "linearizable") return buckets;
  return absl::InvalidArgumentError(absl::StrCat("an RDB file takes a typed or a linearizable bucket, and '", name,
                                                 "' is neither: leave out --format rdb"));
}

// A walk over one bucket after the other. Adds up the results.
WalkResult WalkBuckets(Context& context, Client& client, const WalkFlags& flags, const std::vector<BucketView>& buckets,
                       uint32_t key_events, ExportWriter& writer, const std::function<absl::Status()>& on_page) {
  Progress progress(context.terminal(), !context.terminal().out_is_terminal, "keys");
  WalkResult sum;
  for (const BucketView& bucket : buckets) {
    if (bucket.kind == "cache") {
      context.Say(absl::StrCat("the bucket '", bucket.name, "' is a cache, and is left out"));
      continue;
    }
    writer.Add(bucket, bucket.redis_db.has_value() ? key_events : 0);
    CommonFlags of_bucket = context.flags();
    of_bucket.bucket = bucket.name;
    Context inner(context.terminal(), std::move(of_bucket));
    const WalkResult result = WalkRecords(
        inner, client, flags, WalkPosition(), progress, [&](const ScanItem& item) { writer.Add(item); },
        [&](const WalkResult&) { return on_page(); }, &writer);
    sum.records += result.records;
    sum.bytes += result.bytes;
    sum.left_out += result.left_out;
    if (result.status.ok()) continue;
    sum.status = {result.status.code(), absl::StrCat("bucket '", bucket.name, "': ", result.status.message())};
    break;
  }
  sum.done = sum.status.ok();
  return sum;
}

// A client may have written to one of them after its keys were counted. That one stays.
absl::Status DropDisplaced(Context& context, const ClusterState& before, const std::vector<uint32_t>& ids) {
  if (ids.empty()) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  HENGE_ASSIGN_OR_RETURN(auto keys, CountKeys(context, ring.state()));
  for (const uint32_t id : ids) {
    const std::string& name = before.FindBucket(BucketId(id))->name;
    const Bucket* displaced = ring.state().FindBucket(BucketId(id));
    if (displaced == nullptr || displaced->name == name) continue;
    if (keys[id].none_live()) {
      HENGE_RETURN_IF_ERROR(DropBucket(context.flags().endpoints, displaced->name, context.ForAdmin()).status());
      context.Say(absl::StrCat("the empty bucket '", name, "', which a client's first use had made, has given way"));
    } else {
      context.Say(absl::StrCat("clients wrote to '", name, "' as it gave way: those keys are in the bucket '",
                               displaced->name, "'"));
    }
  }
  return absl::OkStatus();
}

// Creates or changes `bucket`, in the place of those that give way.
absl::Status PlaceBucket(Context& context, const BucketOptions& bucket, bool is_new) {
  const auto propose = is_new ? CreateBucketInPlaceOf : SetBucketInPlaceOf;
  for (int attempt = 1;; ++attempt) {
    HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
    const ClusterState& state = ring.state();
    std::vector<uint32_t> displaced;
    if (is_new || KeeperOfNumber(state, bucket.name, bucket.redis_db, {}) != nullptr) {
      HENGE_ASSIGN_OR_RETURN(displaced, BucketsGivingWay(context, state, is_new ? bucket.name : "", bucket.redis_db));
    }
    const absl::StatusOr<uint64_t> version = propose(context.flags().endpoints, bucket, displaced, context.ForAdmin());
    if (version.ok()) {
      // A member that doesn't know the bucket refuses its records.
      AwaitStateVersion(context, *version);
      return DropDisplaced(context, state, displaced);
    }
    // A client's first use may have come in between.
    const bool taken = absl::IsAlreadyExists(version.status()) || absl::IsFailedPrecondition(version.status());
    if (!taken || attempt == kPlacingAttemptsMax) return version.status();
  }
}

}  // namespace

ExitCode ExportAllBuckets(Context& context, const std::string& file, const WalkFlags& flags, ExportForm form) {
  if (!form.rdb && (context.flags().bucket != CommonFlags().bucket || flags.limit > 0 || !flags.cursor.empty())) {
    return context.UsageError("--all-buckets writes all records: leave out --bucket, --limit and --cursor");
  }
  const auto begun = std::chrono::steady_clock::now();
  auto buckets = ListBuckets(context.flags().endpoints, context.ForAdmin());
  if (buckets.ok() && form.rdb) buckets = BucketsOfRdb(context, *std::move(buckets));
  if (!buckets.ok()) return context.Fail(buckets.status());
  const absl::StatusOr<uint32_t> key_events = form.rdb ? 0 : KeyEventsToExport(context);
  if (!key_events.ok()) return context.Fail(key_events.status());
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  const auto libraries = form.rdb ? FetchLibraries(context, *client) : std::vector<std::string>();
  if (!libraries.ok()) return context.Fail(libraries.status());
  std::optional<OutputFile> output;
  if (!file.empty()) {
    auto opened = OutputFile::Open(file);
    if (!opened.ok()) return context.Fail(opened.status());
    if (!opened->is_private()) context.Say(absl::StrCat("others may read ", file, ": its file system refuses chmod"));
    output.emplace(*std::move(opened));
  }
  ExportWriter writer(form, [&](std::string_view bytes) {
    if (output.has_value()) {
      output->Append(bytes);
    } else {
      context.out() << bytes;
    }
  });
  for (const std::string& library : *libraries) writer.AddLibrary(library);
  const auto on_page = [&]() -> absl::Status {
    if (output.has_value()) return output->error();
    return FlushStandardOutput(context);
  };
  WalkResult result = WalkBuckets(context, *client, flags, *buckets, *key_events, writer, on_page);
  if (result.status.ok()) writer.End();
  writer.Seal();
  if (output.has_value() && result.status.ok()) result.status = output->Publish();
  if (!result.status.ok()) {
    if (output.has_value()) {
      output->Discard();
    } else {
      writer.EndWithFailure(result.status, "");
    }
    return context.Fail(result.status);
  }
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
  if (output.has_value()) {
    ReportExport(context, file, result, took.count());
  } else {
    SayExported(context, result, took.count());
  }
  return ExitCode::kOk;
}

void AwaitStateVersion(Context& context, uint64_t version) {
  const auto until = std::chrono::steady_clock::now() + context.flags().timeout;
  while (!AllKnow(context, version) && std::chrono::steady_clock::now() < until) std::this_thread::sleep_for(kAskAgain);
}

absl::Status LeaveOutTakenNumber(Context& context, BucketOptions* bucket) {
  if (!bucket->redis_db.has_value()) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  if (KeeperOfNumber(ring.state(), bucket->name, bucket->redis_db, {}) == nullptr) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const auto giving_way, BucketsGivingWay(context, ring.state(), "", bucket->redis_db));
  const Bucket* other = KeeperOfNumber(ring.state(), bucket->name, bucket->redis_db, giving_way);
  if (other == nullptr) return absl::OkStatus();
  context.Say(
      absl::StrCat("bucket '", bucket->name, "' was Redis database ", *bucket->redis_db, ", which is '", other->name,
                   "' here, so clients don't see its keys: give it a number with 'henge bucket set --redis-db'"));
  bucket->redis_db.reset();
  return absl::OkStatus();
}

absl::Status BringBucket(Context& context, const BucketOptions& bucket) {
  const std::string& endpoints = context.flags().endpoints;
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  HENGE_ASSIGN_OR_RETURN(const std::vector<BucketView> buckets, ListBuckets(endpoints, context.ForAdmin()));
  const auto present = std::find_if(buckets.begin(), buckets.end(),
                                    [&bucket](const BucketView& view) { return view.name == bucket.name; });
  if (present == buckets.end()) return BringNewBucket(context, bucket);
  // A node of an older release has no sites, and refuses the question.
  const absl::StatusOr<SitesView> sites = OrderSites(endpoints, {}, context.ForAdmin());
  if (!sites.ok() && !absl::IsUnimplemented(sites.status())) return sites.status();
  if (sites.ok() && std::ranges::count(sites->buckets, bucket.name, &SitesView::OfBucket::name) > 0) {
    // A drop, or a new TTL or number, would hold at all sites.
    if (present->placement.empty() == bucket.placement.empty() && present->conflict == bucket.conflict)
      return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("bucket '", bucket.name,
                     "' is shared with other sites, and of another kind than the file's: import into a new one"));
  }
  if (present->placement != bucket.placement) {
    HENGE_ASSIGN_OR_RETURN(const auto giving_way, BucketsGivingWay(context, ring.state(), bucket.name, std::nullopt));
    if (!giving_way.empty()) return BringNewBucket(context, bucket);
  }
  if (present->placement.empty() != bucket.placement.empty()) {
    const auto shape = [](const std::string& placement) { return placement.empty() ? "not typed" : "typed"; };
    return absl::FailedPreconditionError(absl::StrCat("bucket '", bucket.name, "' is ", shape(present->placement),
                                                      ", which never changes, and the file's is ",
                                                      shape(bucket.placement), ": drop that bucket first"));
  } else if (present->conflict != bucket.conflict) {
    return absl::FailedPreconditionError(absl::StrCat("bucket '", bucket.name, "' is there with the conflict policy ",
                                                      present->conflict, ", which never changes, and the file wants ",
                                                      bucket.conflict, ": drop that bucket first"));
  } else if (present->read_quorum != bucket.read_quorum || present->write_quorum != bucket.write_quorum ||
             present->mode != bucket.mode || present->durability != bucket.durability || present->ttl != bucket.ttl ||
             (bucket.redis_db.has_value() && present->redis_db != bucket.redis_db)) {
    BucketOptions changed = bucket;
    changed.conflict.clear();
    changed.kind.clear();
    changed.placement.clear();
    changed.tablets.clear();
    return PlaceBucket(context, changed, /*is_new=*/false);
  }
  return absl::OkStatus();
}

absl::Status BringNewBucket(Context& context, const BucketOptions& bucket) {
  BucketOptions possible = bucket;
  if (!bucket.tablets.empty() && bucket.tablets != "per-slot") {
    HENGE_ASSIGN_OR_RETURN(const UpgradeView upgrade,
                           OrderUpgrade(context.flags().endpoints, UpgradeOrder::kLook, context.ForAdmin()));
    const auto lacks_tablets = [&upgrade](ReleaseLevel level) {
      return level < kLevelOfTablets && ReleaseOf(level) == upgrade.release;
    };
    if (std::ranges::any_of(AllLevels(), lacks_tablets)) {
      context.Say(absl::StrCat("cluster version ", upgrade.release, " has no tablets: bucket '", bucket.name,
                               "' gets a partition for each slot"));
      possible.tablets = "per-slot";
    } else if (upgrade.release == ReleaseOf(kLevelOfTablets)) {
      // A node of that release knows only a plain number.
      possible.tablets = WithoutAutomaticPrefix(bucket.tablets);
    }
  }
  return PlaceBucket(context, possible, /*is_new=*/true);
}

absl::Status BringKeyEvents(Context& context, uint32_t events) {
  if (events == 0) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  const uint32_t all = ring.state().key_events | events;
  if (all == ring.state().key_events) return absl::OkStatus();
  const std::string letters = FormatKeyEvents(all);
  const absl::StatusOr<uint64_t> version = AddKeyEvents(context.flags().endpoints, letters, context.ForAdmin());
  if (!version.ok()) {
    return absl::FailedPreconditionError(absl::StrCat("the key events can't be set (", version.status().message(),
                                                      "): send CONFIG SET notify-keyspace-events '", letters,
                                                      "' to the Redis port, and repeat the command"));
  }
  AwaitStateVersion(context, *version);
  context.Say(absl::StrCat("notify-keyspace-events is now ", letters));
  return absl::OkStatus();
}

}  // namespace henge::cli
