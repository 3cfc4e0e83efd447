// ring: shows how much each member owns and the tablets of a bucket or, with a key, its owners.
#include <CLI/App.hpp>
#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/model/ring/assignment.h"
#include "core/model/ring/replica_count.h"
#include "core/model/ring/slot.h"
#include "tools/cli/cluster/tablet_list.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

AssignmentFigures FiguresOf(const ClusterState& state) {
  return MeasureAssignment(state.members, state.replicas, state.owners, state.owners);
}

std::string Counted(uint64_t count, const char* what) { return absl::StrCat(count, " ", what, count == 1 ? "" : "s"); }

ExitCode ShowRing(Context& context, const Ring& ring) {
  const ClusterState& state = ring.state();
  AssignmentFigures figures = FiguresOf(state);
  std::vector<Ownership> ownership = CountOwnership(state);
  if (context.output() == Output::kJson) {
    Json json = {{"cluster", Hex(state.cluster.value())},
                 {"state_version", state.version.value()},
                 {"digest", Hex(ring.digest())},
                 {"partitions", kPartitionCount},
                 {"replicas", state.replicas},
                 {"replicas_wanted", state.WantedReplicas()},
                 {"replica_sets", figures.replica_sets},
                 {"imbalance_max", figures.imbalance_max},
                 {"scatter_mean", figures.scatter_mean},
                 {"zone_violations", figures.zone_violations}};
    json["buckets"] = Json::array();
    for (const Bucket& bucket : state.buckets) json["buckets"].push_back(bucket.name);
    json["members"] = Json::array();
    for (size_t i = 0; i < state.members.size(); ++i) {
      const Member& member = state.members[i];
      json["members"].push_back({{"member", member.id.value()},
                                 {"name", member.name},
                                 {"client_address", member.client_address},
                                 {"peer_address", member.peer_address},
                                 {"zone", member.zone},
                                 {"weight", member.weight},
                                 {"owned_partitions", ownership[i].owned},
                                 {"first_partitions", ownership[i].first},
                                 {"owned_share", static_cast<double>(ownership[i].owned) / kPartitionCount}});
    }
    AddTabletsToJson(context, ring, json);
    context.out() << PrettyJson(json) << '\n';
    return ExitCode::kOk;
  }
  const uint32_t least = CountByReplicas(state).begin()->first;
  const uint32_t most = CountByReplicas(state).rbegin()->first;
  // A small cluster keeps fewer than N.
  const size_t replicas = std::min<size_t>(most, state.members.size());
  context.out() << "cluster " << Hex(state.cluster.value()) << ", state version " << state.version.value() << '\n'
                << kPartitionCount << " partitions, " << (least < replicas ? absl::StrCat(least, " to ") : "")
                << Counted(replicas, "replica") << " each, " << Counted(figures.replica_sets, "replica set") << '\n'
                << (state.members.size() == 1
                        ? "\n"
                        : absl::StrFormat("worst imbalance %.1f %%, a node shares data with %.1f others on average\n\n",
                                          figures.imbalance_max * 100, figures.scatter_mean));
  using Align = Table::Align;
  Table table({{"NAME"},
               {"ZONE"},
               {"WEIGHT", Align::kRight},
               {"PARTITIONS", Align::kRight},
               {"OWNS", Align::kRight},
               {"FIRST OF", Align::kRight},
               {"CLIENT ADDRESS"},
               {"PEER ADDRESS"}});
  for (size_t i = 0; i < state.members.size(); ++i) {
    const Member& member = state.members[i];
    table.AddRow({member.name, member.zone.empty() ? "-" : member.zone, absl::StrCat(member.weight),
                  absl::StrCat(ownership[i].owned), Percent(ownership[i].owned, kPartitionCount),
                  absl::StrCat(ownership[i].first), member.client_address, member.peer_address});
  }
  table.Print(context.out());
  PrintTablets(context, ring);
  if (figures.zone_violations > 0) {
    context.Say(absl::StrCat(figures.zone_violations, " partitions have two replicas in one zone"));
  }
  return ExitCode::kOk;
}

ExitCode ShowKey(Context& context, const Ring& ring, const std::string& key) {
  const TabletMap tablets = TabletsOfChosenBucket(context, ring.state());
  const PartitionId partition = tablets.PartitionOfKey(key);
  auto owners = ring.Owners(partition);
  std::vector<MemberId> fallbacks = ring.Fallbacks(partition);
  if (context.output() == Output::kJson) {
    Json json;
    SetBytes(json, "key", key);
    SetBytes(json, "hashed", HashTag(key));
    AddTabletOfKeyToJson(tablets, key, json);
    json["partition"] = partition.value();
    json["layout_epoch"] = ring.Epoch(partition).value();
    json["owners"] = Json::array();
    for (MemberId id : owners) json["owners"].push_back(ring.state().NameOf(id));
    json["fallbacks"] = Json::array();
    for (MemberId id : fallbacks) json["fallbacks"].push_back(ring.state().NameOf(id));
    context.out() << PrettyJson(json) << '\n';
    return ExitCode::kOk;
  }
  context.out() << "key        " << Escape(key) << '\n';
  if (HashTag(key) != key) context.out() << "hash tag   " << Escape(HashTag(key)) << '\n';
  if (tablets.is_ranged()) context.out() << "tablet     " << TabletOfKeyInWords(tablets, key) << '\n';
  context.out() << "partition  " << partition.value() << " of " << kPartitionCount << "\n\n";
  Table table({{"ROLE"}, {"NAME"}, {"ADDRESS"}, {"ZONE"}});
  auto add = [&](const std::string& role, MemberId id) {
    const Member* member = ring.state().FindMember(id);
    if (member == nullptr) return;
    table.AddRow({role, member->name, member->client_address, member->zone.empty() ? "-" : member->zone});
  };
  for (size_t i = 0; i < owners.size(); ++i) add(absl::StrCat("owner ", i + 1), owners[i]);
  for (size_t i = 0; i < fallbacks.size(); ++i) add(absl::StrCat("fallback ", i + 1), fallbacks[i]);
  table.Print(context.out());
  return ExitCode::kOk;
}

}  // namespace

void DeclareRingCommand(CLI::App& app, Action& chosen) {
  auto key = std::make_shared<std::string>();
  CLI::App* command =
      app.add_subcommand("ring", "Show each member's share, and a bucket's tablets; with a key, its owners");
  CLI::Option* option = command->add_option("KEY", *key, "Show the placement of this key");
  command->callback([&chosen, key, option] {
    bool has_key = option->count() > 0;
    chosen = [key, has_key](Context& context) {
      auto ring = FetchRing(context);
      if (!ring.ok()) return context.Fail(ring.status());
      if (ring->state().FindBucket(context.flags().bucket) == nullptr) {
        context.Say(absl::StrCat("there is no bucket '", Escape(context.flags().bucket), "': see 'henge bucket list'"));
      }
      return has_key ? ShowKey(context, *ring, *key) : ShowRing(context, *ring);
    };
  });
}

}  // namespace henge::cli
