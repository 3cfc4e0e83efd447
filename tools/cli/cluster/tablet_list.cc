#include "tools/cli/cluster/tablet_list.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"
#include "henge/admin.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

// None if no owner has reported any bytes.
std::optional<uint64_t> BytesAtTablet(const absl::StatusOr<PlanView>& plan, const Tablet& tablet) {
  if (!plan.ok()) return std::nullopt;
  const auto found = plan->partition_bytes.find(tablet.partition.value());
  if (found == plan->partition_bytes.end()) return std::nullopt;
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
  const absl::StatusOr<PlanView> plan = GetPlan(context.flags().endpoints, context.ForAdmin());
  Table table({{"SLOTS"}, {"PARTITION", Table::Align::kRight}, {"ON DISK", Table::Align::kRight}, {"OWNERS"}});
  for (const Tablet& tablet : tablets.listed()) {
    const std::optional<uint64_t> bytes = BytesAtTablet(plan, tablet);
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
  const absl::StatusOr<PlanView> plan = GetPlan(context.flags().endpoints, context.ForAdmin());
  for (const Tablet& tablet : tablets.listed()) {
    const std::optional<uint64_t> bytes = BytesAtTablet(plan, tablet);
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

}  // namespace henge::cli
