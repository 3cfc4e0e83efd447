#include "node/frontend/grpc/hidden_buckets.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace henge {
namespace {

template <class List, class Test>
void EraseFromReply(List* list, Test is_hidden) {
  list->erase(std::remove_if(list->begin(), list->end(), is_hidden), list->end());
}

// Returns true if a word of `text`, which is meant for people, is the name of a hidden bucket.
bool NamesHiddenBucket(const BucketSight& sight, const ClusterState& state, const std::string& text) {
  const auto is_hidden = [&](absl::string_view word) {
    return state.FindBucket(StdText(word)) != nullptr && !sight.Shows(StdText(word));
  };
  const std::vector<absl::string_view> words = absl::StrSplit(text, absl::ByAnyChar(" \n\"'`,:;()"));
  return std::ranges::any_of(
      words, [&](absl::string_view word) { return is_hidden(word) || is_hidden(absl::StripSuffix(word, ".")); });
}

void HideNamesIn(const BucketSight& sight, const ClusterState& state, std::string* text) {
  if (NamesHiddenBucket(sight, state, *text)) *text = "a cause that only an administrator of the cluster may see";
}

// The totals of the node would tell the number of keys in the hidden buckets, so they become those of the others.
void HideFigures(const BucketSight& sight, v1::NodeStatusReply* reply) {
  EraseFromReply(reply->mutable_figures(), [&sight](const v1::Figure& figure) {
    const auto bucket = figure.labels().find("bucket");
    return bucket != figure.labels().end() && !sight.Shows(bucket->second);
  });
  uint64_t live = 0;
  uint64_t records = 0;
  for (const v1::BucketKeys& keys : reply->keys()) {
    live += keys.live();
    records += keys.records();
  }
  for (v1::Figure& figure : *reply->mutable_figures()) {
    if (figure.name() == "henge_keys") figure.set_value(live);
    if (figure.name() == "henge_records") figure.set_value(records);
  }
}

}  // namespace

ClusterState WithShownBuckets(const BucketSight& sight, ClusterState state) {
  std::erase_if(state.buckets, [&sight](const Bucket& bucket) { return !sight.Shows(bucket.name); });
  state.next_bucket_id = BucketId(state.buckets.empty() ? 1 : state.buckets.back().id.value() + 1);
  return state;
}

void HideBuckets(const BucketSight& sight, const ClusterState& /*state*/, v1::RingReply* reply) {
  EraseFromReply(reply->mutable_buckets(), [&sight](const v1::RingBucket& one) { return !sight.Shows(one.name()); });
}

void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::NodeStatusReply* reply) {
  if (sight.is_total()) return;
  const auto is_hidden = [&](uint32_t id) {
    const Bucket* const bucket = state.FindBucket(BucketId(id));
    return bucket == nullptr || bucket->name.empty() || !sight.Shows(bucket->name);
  };
  EraseFromReply(reply->mutable_keys(), [&](const v1::BucketKeys& keys) { return is_hidden(keys.bucket()); });
  EraseFromReply(reply->mutable_shared_buckets(), is_hidden);
  EraseFromReply(reply->mutable_large_slots(), [&](const v1::LargeSlot& slot) { return !sight.Shows(slot.bucket()); });
  HideFigures(sight, reply);
  if (reply->has_split() && !sight.Shows(reply->split().bucket())) reply->clear_split();
  if (reply->has_split()) HideNamesIn(sight, state, reply->mutable_split()->mutable_waits_for());
  // A size is that of all buckets with a tablet in the partition.
  for (const Bucket& bucket : state.buckets) {
    if (sight.Shows(bucket.name)) continue;
    for (const Tablet& tablet : bucket.tablets.listed())
      reply->mutable_tablet_bytes()->erase(uint32_t{tablet.partition.value()});
  }
}

void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::PlanReply* reply) {
  if (sight.is_total()) return;
  const auto is_hidden = [&](const std::string& rule) { return NamesHiddenBucket(sight, state, rule); };
  EraseFromReply(reply->mutable_broken_rules(), is_hidden);
  EraseFromReply(reply->mutable_unkept_rules(), is_hidden);
  HideNamesIn(sight, state, reply->mutable_refusal());
}

void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::SitesReply* reply) {
  if (sight.is_total()) return;
  EraseFromReply(reply->mutable_buckets(),
                 [&](const v1::SitesReply::OfBucket& one) { return !sight.Shows(one.name()); });
  HideNamesIn(sight, state, reply->mutable_reaping_waits_for());
  for (v1::SitesReply::OfSite& site : *reply->mutable_sites()) HideNamesIn(sight, state, site.mutable_link_error());
}

// A manifest holds the cluster state of its backup, with all buckets.
void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::BackupsReply* reply) {
  if (sight.is_total()) return;
  reply->clear_successors();
  for (v1::BackupsReply::Part& part : *reply->mutable_parts()) part.clear_manifest();
  if (reply->has_work()) HideNamesIn(sight, state, reply->mutable_work()->mutable_message());
}

void HideBuckets(const BucketSight& sight, const ClusterState& state, v1::ConvertBucketReply* reply) {
  if (!sight.is_total()) HideNamesIn(sight, state, reply->mutable_waits_for());
}

}  // namespace henge
