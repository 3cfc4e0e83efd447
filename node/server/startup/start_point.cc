#include "node/server/startup/start_point.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "membership/state/state_store.h"
#include "node/peer/join_cluster.h"
#include "node/shards/identity.h"
#include "platform/net/listen_address.h"
#include "platform/runtime/os_random.h"

namespace henge {
namespace {

// The databases of a member. The records' one is the last: while it is there, the others are looked at again.
constexpr const char* kStores[] = {"hints", "hints.damaged", "synced", "data"};

std::filesystem::path Aside(const std::string& data_dir, const char* store) {
  return std::filesystem::path(data_dir) / absl::StrCat(store, ".left");
}

// Whether the other members can reach this node, if they are at `others`.
absl::Status CheckReachable(const NodeConfig& config, const std::vector<std::string>& others) {
  if (!config.peer_advertise.empty() || !IsOnlyLocal(config.peer_listen)) return absl::OkStatus();
  const auto far =
      std::find_if(others.begin(), others.end(), [](const std::string& other) { return !IsOnlyLocal(other); });
  if (far == others.end()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("this node listens on ", config.peer_listen, ", where ", *far,
                   " can't reach it: set client_listen and peer_listen, for example to 0.0.0.0:7400 and 0.0.0.0:7401"));
}

absl::StatusOr<StartPoint> Found(const NodeConfig& config, MetaStore& engine) {
  FirstStart first{config.token, config.replicas, config.members};
  // Without its addresses, because the cluster id must not depend on where a single node listens.
  if (config.single()) first.members = {InitialMember{.name = config.name}};
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> note, engine.ReadMeta(kStateNote));
  // Earlier releases took any name for a single node.
  if (!note.has_value() && !IsMemberName(config.name)) {
    return absl::InvalidArgumentError(
        "the name of this node has other characters than letters, digits, '-', '_' and '.': choose another one");
  }
  OsRandom random;
  HENGE_RETURN_IF_ERROR(CheckFirstStart(engine, random, &first));
  HENGE_ASSIGN_OR_RETURN(ClusterState state, MakeInitialState(first.token, first.replicas, first.members));
  if (config.single()) {
    const OwnAddresses own = AddressesOf(config);
    state.members[0].client_address = own.client;
    state.members[0].peer_address = own.peer;
  }
  const Member* self = state.FindMemberByName(config.name);
  if (self == nullptr) return absl::InvalidArgumentError(absl::StrCat("no member is named ", config.name));
  const MemberId id = self->id;
  StartPoint start{.state = std::move(state), .self = id, .token = first.token, .founded = {}};
  start.founded = std::move(first);
  return start;
}

// The start of a store that is a member already; none for any other one.
absl::StatusOr<std::optional<StartPoint>> GoOn(const NodeConfig& config, MetaStore& engine, const std::string& token) {
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> note, engine.ReadMeta(kStateNote));
  if (!note.has_value()) return std::nullopt;
  HENGE_ASSIGN_OR_RETURN(ClusterState state, ClusterState::Decode(*note));
  const Member* self = state.FindMemberByStore(engine.store_id());
  if (self == nullptr) return std::nullopt;
  if (config.named && self->name != config.name) {
    return absl::FailedPreconditionError(
        absl::StrCat("the data directory belongs to member ", self->name, ", this node is named ", config.name,
                     ": nothing was changed. Start it as ", self->name, ", or give another data directory"));
  }
  const MemberId id = self->id;
  if (!config.seeds.empty() && state.NextMemberId() == MemberId(2)) {
    return absl::FailedPreconditionError(
        "the data directory holds a cluster of this node alone, whose data can't come along: nothing was changed. To "
        "join another one, give an empty data directory; to go on alone, leave out join");
  }
  const OwnAddresses own = AddressesOf(config);
  if (own.peer != self->peer_address) {
    std::vector<std::string> others;
    for (const Member& member : state.members) {
      if (member.id != id) others.push_back(member.peer_address);
    }
    HENGE_RETURN_IF_ERROR(CheckReachable(config, others));
  }
  // A member that is alone decides about its addresses before it starts.
  if (state.members.size() == 1) state.members[0].client_address = own.client, state.members[0].peer_address = own.peer;
  return StartPoint{.state = std::move(state), .self = id, .token = token, .founded = std::nullopt};
}

absl::StatusOr<StartPoint> Join(const NodeConfig& config, MetaStore& engine, StopEvent& stop, Tracer& tracer) {
  const OwnAddresses own = AddressesOf(config);
  const JoinOrder order{.token = config.token,
                        .member = {.name = config.named ? config.name : "",
                                   .client_address = own.client,
                                   .peer_address = own.peer,
                                   .zone = config.zone},
                        .store = engine.store_id()};
  HENGE_ASSIGN_OR_RETURN(const Newcomer admission, JoinCluster(config.seeds, order, config.peer_tls, stop, tracer));
  HENGE_ASSIGN_OR_RETURN(ClusterState state, ClusterState::Decode(admission.state));
  if (state.FindMember(admission.member) == nullptr) {
    return absl::InternalError("the cluster has listed this node, and sent a state without it: start it again");
  }
  HENGE_RETURN_IF_ERROR(engine.WriteMeta(kJoinedNote, admission.token));
  tracer.Event(Severity::kInfo, "Joined", {{"version", state.version.value()}, {"cluster", state.cluster.value()}});
  return StartPoint{
      .state = std::move(state), .self = admission.member, .token = admission.token, .founded = std::nullopt};
}

void WarnOfIgnoredReplicas(const NodeConfig& config, const StartPoint& start, Tracer& tracer) {
  if (!start.founded.has_value() || start.founded->replicas == config.replicas) return;
  tracer.Event(Severity::kWarning, "ReplicasSettingIgnored",
               {{"advice", absl::StrCat("replicas is ", config.replicas,
                                        ", but counts only when a cluster is founded: "
                                        "'henge cluster replicas' changes the number of copies. Set it back to ",
                                        start.founded->replicas,
                                        ", or this node would not find its cluster after the loss of its disk")}});
}

}  // namespace

absl::StatusOr<NodeStores> OpenStoresUnless(StopEvent& stop, const StoreOptions& options, WorkerFactory& workers,
                                            ServiceNotice& notice, Tracer& tracer) {
  const auto on_fatal = [&stop](const absl::Status& why) {
    stop.Set({true, absl::StrCat("the store failed: ", why.ToString()), absl::IsResourceExhausted(why)});
  };
  const auto wait = [&stop, &notice] {
    notice.TellPhase(kWaitsForSpace);
    stop.WaitFor(kSpaceCheckPause);
    const std::optional<StopEvent::Reason> reason = stop.reason();
    const bool asked_to_end = reason.has_value() && !reason->failed && !reason->restart;
    return asked_to_end ? absl::CancelledError(reason->text) : absl::OkStatus();
  };
  absl::StatusOr<NodeStores> stores = OpenStores(options, workers, tracer, on_fatal, wait);
  notice.TellPhase("starting");
  return stores;
}

absl::StatusOr<bool> MayBeginAnew(const NodeConfig& config, MetaStore& engine, StopEvent& stop, Tracer& tracer) {
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> note, engine.ReadMeta(kStateNote));
  if (config.seeds.empty() || !note.has_value()) return false;
  HENGE_ASSIGN_OR_RETURN(const ClusterState state, ClusterState::Decode(*note));
  const Member* self = state.FindMemberByStore(engine.store_id());
  if (self == nullptr || self->status != MemberStatus::kRemoved) return false;
  // Its vote may still be needed.
  HENGE_ASSIGN_OR_RETURN(const bool listed,
                         IsStillListed(config.seeds, state, self->id, config.peer_tls, stop, tracer));
  if (!listed) tracer.Event(Severity::kInfo, "BeginsAnew", {{"member", uint64_t{self->id.value()}}});
  return !listed;
}

absl::Status EmptyStores(const std::string& data_dir) {
  for (const char* name : kStores) {
    const std::filesystem::path folder = std::filesystem::path(data_dir) / name;
    std::error_code error;
    if (std::filesystem::exists(folder, error)) std::filesystem::rename(folder, Aside(data_dir, name), error);
    if (error) {
      return absl::FailedPreconditionError(absl::StrCat("can't delete the data of the member that has left, in ",
                                                        folder.string(), ": ", error.message()));
    }
  }
  return DeleteAside(data_dir);
}

absl::Status DeleteAside(const std::string& data_dir) {
  for (const char* name : kStores) {
    std::error_code error;
    std::filesystem::remove_all(Aside(data_dir, name), error);
    if (error) {
      return absl::FailedPreconditionError(absl::StrCat("can't delete the data of the member that has left, in ",
                                                        Aside(data_dir, name).string(), ": ", error.message()));
    }
  }
  return absl::OkStatus();
}

OwnAddresses AddressesOf(const NodeConfig& config) {
  const auto listed = std::find_if(config.members.begin(), config.members.end(),
                                   [&config](const InitialMember& member) { return member.name == config.name; });
  if (listed != config.members.end()) return {listed->client_address, listed->peer_address};
  const auto either = [](const std::string& told, const std::string& listen) {
    return told.empty() ? ReachableAddress(listen) : told;
  };
  return {either(config.client_advertise, config.client_listen), either(config.peer_advertise, config.peer_listen)};
}

std::vector<std::string> OtherAddresses(const NodeConfig& config, const Member& member) {
  std::vector<std::string> addresses = config.seeds;
  for (const InitialMember& listed : config.members) {
    if (listed.name == member.name) addresses.push_back(listed.peer_address);
  }
  std::erase(addresses, member.peer_address);
  std::erase(addresses, AddressesOf(config).peer);
  return addresses;
}

absl::StatusOr<std::optional<StartPoint>> StoredStartPoint(const NodeConfig& config, MetaStore& engine) {
  // A store that has joined a cluster needs no setting to find it again.
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> joined, engine.ReadMeta(kJoinedNote));
  const bool joins = !config.seeds.empty();
  if (joins || (joined.has_value() && config.single())) {
    HENGE_ASSIGN_OR_RETURN(std::optional<StartPoint> known, GoOn(config, engine, joined.value_or(config.token)));
    if (known.has_value()) return known;
  }
  if (joins) {
    HENGE_RETURN_IF_ERROR(CheckMayJoin(engine));
    HENGE_RETURN_IF_ERROR(CheckReachable(config, config.seeds));
    return std::nullopt;
  }
  if (!joined.has_value()) return Found(config, engine);
  return absl::FailedPreconditionError(
      config.single()
          ? "this node stopped while it joined a cluster: start it with join again, or give another data directory"
          : "this node has joined its cluster: start it with join instead of initial_cluster, or give another data "
            "directory");
}

absl::Status CheckSeedsOf(const NodeConfig& config, const StartPoint& start, StopEvent& stop) {
  // This node doesn't answer yet, so a question to itself would only delay its start.
  const bool is_seed = std::count(config.seeds.begin(), config.seeds.end(), AddressesOf(config).peer) > 0;
  return is_seed ? absl::OkStatus() : CheckSeeds(config.seeds, start.state, start.self, config.peer_tls, stop);
}

void WarnOfIgnoredZone(const NodeConfig& config, const Member& self, Tracer& tracer) {
  if (config.zone.empty() || config.zone == self.zone) return;
  tracer.Event(
      Severity::kWarning, "ZoneSettingIgnored",
      {{"setting", config.zone},
       {"zone", self.zone},
       {"advice", absl::StrCat("the setting counts only when a node joins: run 'henge cluster zone ", self.name, " ",
                               config.zone, "', then plan and commit, or correct the setting")}});
}

absl::StatusOr<StartPoint> FindStartPoint(const NodeConfig& config, MetaStore& engine, StopEvent& stop,
                                          Tracer& tracer) {
  HENGE_ASSIGN_OR_RETURN(std::optional<StartPoint> start, StoredStartPoint(config, engine));
  if (start.has_value()) {
    HENGE_RETURN_IF_ERROR(CheckSeedsOf(config, *start, stop));
  } else {
    HENGE_ASSIGN_OR_RETURN(start, Join(config, engine, stop, tracer));
  }
  WarnOfIgnoredZone(config, start->member(), tracer);
  WarnOfIgnoredReplicas(config, *start, tracer);
  return *std::move(start);
}

}  // namespace henge
