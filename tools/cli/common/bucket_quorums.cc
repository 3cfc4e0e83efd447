#include "tools/cli/common/bucket_quorums.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/model/ring/replica_count.h"
#include "membership/model/quorum_overlap.h"

namespace henge::cli {
namespace {

Quorums QuorumsOfOptions(const BucketOptions& bucket) {
  if (bucket.kind == "typed" || bucket.kind == "cache") return {};
  return {bucket.read_quorum.value_or(0), bucket.write_quorum.value_or(0)};
}

void SayQuorumGap(Context& context, const std::string& name, const Quorums& quorums, uint32_t copies) {
  context.Say(absl::StrCat("warning: requests to bucket '", name, "' will ", quorums.GapText(copies),
                           ". If that is not intended, ", AdviceOnQuorums(name)));
}

void LowerQuorums(Context& context, uint32_t replicas, BucketOptions* bucket) {
  for (std::optional<uint32_t>* quorum : {&bucket->read_quorum, &bucket->write_quorum}) {
    if (!quorum->has_value() || **quorum <= replicas) continue;
    context.Say(absl::StrCat("bucket '", bucket->name, "' had a quorum of ", **quorum, ", and this cluster keeps ",
                             replicas, replicas == 1 ? " copy" : " copies", " of a key: its quorum is ", replicas));
    *quorum = replicas;
  }
}

// `overlapped` says whether the bucket's quorums overlapped where it comes from.
void FitQuorums(Context& context, const ClusterState& now, bool overlapped, BucketOptions* bucket) {
  const Quorums named = QuorumsOfOptions(*bucket);
  const uint32_t least = LeastReplicas(now);
  const uint32_t copies = MostCopies(now);
  const Quorums lowered{std::min(named.read, least), std::min(named.write, least)};
  const bool is_strict = bucket->mode == "strict";
  // While the number of copies rises, the nodes refuse a strict bucket whose quorums overlap only for now.
  if (!lowered.Overlap(copies) && (overlapped || (is_strict && lowered.Overlap(least)))) {
    context.Say(absl::StrCat("bucket '", bucket->name, "' gets majorities as its quorums: with its own it would ",
                             lowered.GapText(copies), ". 'henge bucket set' changes them"));
    bucket->read_quorum = bucket->write_quorum = 0;
    return;
  }
  LowerQuorums(context, least, bucket);
  if (is_strict && !lowered.Overlap(copies)) SayQuorumGap(context, bucket->name, lowered, copies);
}

}  // namespace

void FitRestoredQuorums(Context& context, const ClusterState& then, const ClusterState& now, BucketOptions* bucket) {
  // A cluster with few members has fewer copies than its N. A strict bucket relies on those that there are.
  const uint32_t replicas = LeastReplicas(then);
  const uint32_t copies = bucket->mode == "strict" ? std::min(replicas, MostCopies(then)) : replicas;
  FitQuorums(context, now, QuorumsOfOptions(*bucket).Overlap(copies), bucket);
}

void FitImportedQuorums(Context& context, const ClusterState& now, BucketOptions* bucket) {
  const bool overlapped = QuorumsOfOptions(*bucket).Overlap(kReplicasDefault);
  FitQuorums(context, now, overlapped && bucket->mode == "strict", bucket);
  const Quorums fitted = QuorumsOfOptions(*bucket);
  if (overlapped && !fitted.Overlap(MostCopies(now))) SayQuorumGap(context, bucket->name, fitted, MostCopies(now));
}

void WarnOfQuorumGap(Context& context, const ClusterState& state, const Bucket& bucket) {
  const Quorums quorums = Quorums::Of(bucket);
  const uint32_t copies = MostCopies(state);
  if (quorums.Overlap(copies)) return;
  if (bucket.mode == BucketMode::kStrict || quorums.Overlap(LeastReplicas(state)))
    SayQuorumGap(context, bucket.name, quorums, copies);
}

}  // namespace henge::cli
