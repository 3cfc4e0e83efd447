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
#include "core/model/ring/cluster_state.h"
#include "core/model/ring/databases.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/output_file.h"

namespace henge::cli {
namespace {

constexpr std::chrono::milliseconds kAskAgain{20};

// Whether every member that answers has this version of the cluster state.
bool AllKnow(Context& context, uint64_t version) {
  const auto encoded = FetchClusterState(context.flags().endpoints, context.ForAdmin());
  const auto state =
      encoded.ok() ? ClusterState::Decode(encoded->state) : absl::StatusOr<ClusterState>(encoded.status());
  if (!state.ok()) return false;
  return std::all_of(state->members.begin(), state->members.end(), [&](const Member& member) {
    const auto theirs = FetchClusterState(member.client_address, context.ForAdmin());
    return !theirs.ok() || theirs->version >= version;
  });
}

// A walk over one bucket after the other. Adds up the results.
WalkResult WalkBuckets(Context& context, Client& client, const WalkFlags& flags, const std::vector<BucketView>& buckets,
                       ExportWriter& writer, const std::function<absl::Status()>& on_page) {
  Progress progress(context.terminal(), !context.terminal().out_is_terminal, "keys");
  WalkResult sum;
  for (const BucketView& bucket : buckets) {
    if (bucket.kind == "cache") {
      context.Say(absl::StrCat("the bucket '", bucket.name, "' is a cache, and is left out"));
      continue;
    }
    writer.Add(bucket);
    CommonFlags of_bucket = context.flags();
    of_bucket.bucket = bucket.name;
    Context inner(context.terminal(), std::move(of_bucket));
    const WalkResult result = WalkRecords(
        inner, client, flags, WalkPosition(), progress, [&](const ScanItem& item) { writer.Add(item); },
        [&](const WalkResult&) { return on_page(); }, &writer);
    sum.records += result.records;
    sum.bytes += result.bytes;
    sum.status = result.status;
    if (!sum.status.ok()) break;
  }
  sum.done = sum.status.ok();
  return sum;
}

}  // namespace

ExitCode ExportAllBuckets(Context& context, const std::string& file, const WalkFlags& flags, ExportForm form) {
  if (context.flags().bucket != CommonFlags().bucket || flags.limit > 0 || !flags.cursor.empty()) {
    return context.UsageError("--all-buckets writes all records: leave out --bucket, --limit and --cursor");
  }
  const auto begun = std::chrono::steady_clock::now();
  const auto buckets = ListBuckets(context.flags().endpoints, context.ForAdmin());
  if (!buckets.ok()) return context.Fail(buckets.status());
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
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
  const auto on_page = [&]() -> absl::Status {
    if (output.has_value()) return output->error();
    return FlushStandardOutput(context);
  };
  WalkResult result = WalkBuckets(context, *client, flags, *buckets, writer, on_page);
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
  const Bucket* other = FindDatabase(ring.state(), *bucket->redis_db);
  if (other == nullptr || other->name == bucket->name) return absl::OkStatus();
  context.Say(absl::StrCat("bucket '", bucket->name, "' was Redis database ", *bucket->redis_db, ", which is '",
                           other->name, "' here: give it a number with 'henge bucket set --redis-db'"));
  bucket->redis_db.reset();
  return absl::OkStatus();
}

absl::Status BringBucket(Context& context, BucketOptions bucket) {
  const std::string& endpoints = context.flags().endpoints;
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  const uint32_t replicas = ring.state().replicas;
  for (std::optional<uint32_t>* quorum : {&bucket.read_quorum, &bucket.write_quorum}) {
    if (!quorum->has_value() || **quorum <= replicas) continue;
    context.Say(absl::StrCat("bucket '", bucket.name, "' had a quorum of ", **quorum, ", and this cluster keeps ",
                             replicas, replicas == 1 ? " copy" : " copies", " of a key: its quorum is ", replicas));
    *quorum = replicas;
  }
  HENGE_RETURN_IF_ERROR(LeaveOutTakenNumber(context, &bucket));
  HENGE_ASSIGN_OR_RETURN(const std::vector<BucketView> buckets, ListBuckets(endpoints, context.ForAdmin()));
  const auto present = std::find_if(buckets.begin(), buckets.end(),
                                    [&bucket](const BucketView& view) { return view.name == bucket.name; });
  uint64_t version = 0;
  if (present == buckets.end()) {
    HENGE_ASSIGN_OR_RETURN(version, CreateBucket(endpoints, bucket, context.ForAdmin()));
  } else if (present->placement != bucket.placement) {
    const auto shape = [](const std::string& placement) {
      return placement.empty() ? "not typed" : "typed and " + placement;
    };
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
    HENGE_ASSIGN_OR_RETURN(version, SetBucket(endpoints, changed, context.ForAdmin()));
  } else {
    return absl::OkStatus();
  }
  // A member that doesn't know the bucket refuses its records.
  AwaitStateVersion(context, version);
  return absl::OkStatus();
}

}  // namespace henge::cli
