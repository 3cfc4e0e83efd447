#include "tools/cli/cluster/tablet_list.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "henge/admin.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

// Maps each partition to the size in bytes of its largest copy.
using TabletSizes = std::map<uint32_t, uint64_t>;

TabletSizes FetchTabletSizes(Context& context, const ClusterState& state) {
  AdminOptions options = context.ForAdmin();
  // A member that hangs must not hold the command up, since the other owners know the sizes too.
  options.timeout = std::min(options.timeout, std::chrono::milliseconds(1000));
  TabletSizes sizes;
  for (const MemberAnswer& answer : AskMembers(state, options)) {
    if (!answer.status.ok()) continue;
    for (const auto& [partition, bytes] : answer.status->tablet_bytes)
      sizes[partition] = std::max(sizes[partition], bytes);
  }
  return sizes;
}

// Returns the size of the tablet's partition, or nullopt if no owner has reported one.
std::optional<uint64_t> BytesAtTablet(const TabletSizes& sizes, const Tablet& tablet) {
  const auto found = sizes.find(tablet.partition.value());
  if (found == sizes.end()) return std::nullopt;
  return found->second;
}

std::optional<Tablet> RangedTabletOfKey(const TabletMap& tablets, const std::string& key) {
  if (!tablets.is_ranged()) return std::nullopt;
  return tablets.TabletIn(tablets.PartitionOfKey(key));
}

}  // namespace

TabletMap TabletsOfChosenBucket(const Context& context, const ClusterState& state) {
  const Bucket* const bucket = state.FindBucket(context.flags().bucket);
  return bucket == nullptr ? TabletMap() : bucket->tablets;
}

void PrintTablets(Context& context, const Ring& ring) {
  const TabletMap tablets = TabletsOfChosenBucket(context, ring.state());
  if (tablets.is_per_slot()) return;
  const TabletSizes sizes = FetchTabletSizes(context, ring.state());
  Table table({{"SLOTS"}, {"PARTITION", Table::Align::kRight}, {"SIZE", Table::Align::kRight}, {"OWNERS"}});
  for (const Tablet& tablet : tablets.listed()) {
    const std::optional<uint64_t> bytes = BytesAtTablet(sizes, tablet);
    table.AddRow({absl::StrCat(tablet.first_slot, "-", tablet.last_slot), absl::StrCat(tablet.partition.value()),
                  bytes.has_value() ? HumanBytes(*bytes) : "-", ring.state().NamesOf(ring.Owners(tablet.partition))});
  }
  context.out() << "\ntablets of bucket '" << context.flags().bucket
                << "'; a size counts all buckets in that partition\n\n";
  table.Print(context.out());
}

void AddTabletsToJson(Context& context, const Ring& ring, Json& json) {
  const TabletMap tablets = TabletsOfChosenBucket(context, ring.state());
  if (tablets.is_per_slot()) return;
  const TabletSizes sizes = FetchTabletSizes(context, ring.state());
  for (const Tablet& tablet : tablets.listed()) {
    const std::optional<uint64_t> bytes = BytesAtTablet(sizes, tablet);
    Json row = {
        {"first_slot", tablet.first_slot}, {"last_slot", tablet.last_slot}, {"partition", tablet.partition.value()}};
    row["partition_bytes"] = bytes.has_value() ? Json(*bytes) : Json(nullptr);
    row["owners"] = Json::array();
    for (const MemberId owner : ring.Owners(tablet.partition)) row["owners"].push_back(ring.state().NameOf(owner));
    json["tablets"].push_back(std::move(row));
  }
}

std::string TabletOfKeyInWords(const TabletMap& tablets, const std::string& key) {
  const std::optional<Tablet> tablet = RangedTabletOfKey(tablets, key);
  if (!tablet.has_value()) return "";
  return absl::StrCat("slots ", tablet->first_slot, "-", tablet->last_slot, " (the key has slot ",
                      PartitionOf(key).value(), ")");
}

void AddTabletOfKeyToJson(const TabletMap& tablets, const std::string& key, Json& json) {
  const std::optional<Tablet> tablet = RangedTabletOfKey(tablets, key);
  if (!tablet.has_value()) return;
  json["slot"] = PartitionOf(key).value();
  json["tablet"] = Json{{"first_slot", tablet->first_slot}, {"last_slot", tablet->last_slot}};
}

std::string TabletSizeInWords(Context& context, const ClusterState& state, uint32_t partition) {
  const uint64_t bytes = FetchTabletSizes(context, state)[partition];
  return bytes == 0 ? "" : absl::StrCat(", ", HumanBytes(bytes));
}

std::map<std::string, std::string> SummarizeTablets(Context& context) {
  const absl::StatusOr<Ring> ring = FetchRing(context);
  std::map<std::string, std::string> summaries;
  if (!ring.ok()) return summaries;
  TabletSizes sizes;
  for (const Bucket& bucket : ring->state().buckets) {
    if (!bucket.tablets.is_ranged()) continue;
    if (summaries.empty()) sizes = FetchTabletSizes(context, ring->state());
    std::set<MemberId> nodes;
    uint64_t largest = 0;
    for (const Tablet& tablet : bucket.tablets.listed()) {
      for (const MemberId owner : ring->Owners(tablet.partition)) nodes.insert(owner);
      if (!bucket.cache.has_value()) largest = std::max(largest, BytesAtTablet(sizes, tablet).value_or(0));
    }
    summaries[bucket.name] =
        absl::StrCat(bucket.tablets.size(), " on ", nodes.size(), nodes.size() == 1 ? " node" : " nodes",
                     largest == 0 ? "" : ", up to " + HumanBytes(largest));
  }
  return summaries;
}

std::string NameOfSplit(const SplitView& split) {
  return absl::StrCat("the split of slots ", split.first_slot, "-", split.last_slot, " of bucket ", split.bucket);
}

bool AreSplitsPaused(const std::vector<MemberAnswer>& answers) {
  return std::ranges::any_of(answers,
                             [](const MemberAnswer& one) { return one.status.ok() && one.status->splits_paused; });
}

void SaySplits(Context& context, const std::vector<MemberAnswer>& answers) {
  if (AreSplitsPaused(answers)) {
    context.Say("the splits of tablets are paused: run 'henge cluster resume --splits'");
    return;
  }
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    const std::optional<SplitView>& split = answer.status->split;
    if (!split.has_value()) continue;
    context.Say(split->waits_for.empty() ? absl::StrCat(NameOfSplit(*split), " has copied ", Percent(split->share, 1))
                                         : absl::StrCat(NameOfSplit(*split), " waits: ", split->waits_for));
  }
}

}  // namespace henge::cli
