// The ring as clients of Redis Cluster see it: the members whose Redis port answers, and their slots.
//
// It follows the tablets of database 0. The map only saves a hop: any node serves any key, so none ever says MOVED.
// Clients thus keep old maps, and the slot roster sees to it that their listings are whole all the same.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "coordinator/channels/channel_hub.h"
#include "coordinator/channels/roster_keeper.h"
#include "core/model/ring/slot_share.h"
#include "core/runtime/meta_store.h"
#include "node/shards/node.h"

namespace henge {

// An immutable value.
struct SlotMap {
  using Ranges = std::vector<std::pair<int, int>>;  // the first and the last slot of each

  RingPtr ring;
  RespAddresses addresses;  // of all members in reach, with this one
  // If some of them have a cluster port, only those: another port would answer for all keys. Never empty.
  std::map<MemberId, Ranges> masters = {};
  bool has_cluster_ports = false;
  // What this node lists. Over the nodes of a client's map, of any age, each slot comes once.
  SlotShare own = {};
  std::map<std::string, SlotShare> own_by_library = {};  // in its place, for the libraries that have got a map
  // With the slots that some client may take for this node's.
  SlotSet ever = {};

  const SlotShare& ShareFor(const std::string& library) const;
};
using SlotMapPtr = std::shared_ptr<const SlotMap>;

// A slot goes to its first owner among the masters, which is usually its sequencer. Pure.
SlotMap MakeSlotMap(RingPtr ring, MemberId self, RespAddresses addresses);

// 40 hex digits.
std::string ClusterNodeId(const ClusterState& state, MemberId member);

// A client that is to get a map.
struct MapReader {
  std::string library;
  bool is_library = false;  // it may be one without a name
  bool forgets = false;     // as in SlotRoster::Audience
  bool is_alone = false;    // no connection to this node's cluster port may rely on an older map
};

// Asks the members for their addresses and the roster, and keeps the last map. Owned by the PortContext; thread-safe.
class SlotDirectory {
 public:
  // It reads the roster from `notes`, which blocks. They may be null, and outlive the loop.
  SlotDirectory(Node& node, Clock& clock, RespEndpoint own, std::string_view run_id, MetaStore* notes);

  // `done` runs on the control loop. With a `reader`, the members have the map in their rosters by then.
  void Find(absl::AnyInvocable<void(SlotMapPtr)> done, std::optional<MapReader> reader = std::nullopt);
  // Null unless the members were asked a moment ago.
  SlotMapPtr Recent() const;
  // Of any age; null before the first. If it is not recent, a new one is being found.
  SlotMapPtr Last();

  // Of the cluster port.
  void AddConnections(int count) { connections_ += count; }
  int connections() const { return connections_; }

 private:
  // All who ask while the members are being asked share the result.
  struct Search {
    std::vector<absl::AnyInvocable<void(SlotMapPtr)>> waiting = {};
    std::vector<MapReader> readers = {};
    RespAddresses addresses = {};
    int writes = 0;
  };

  void ReadRoster();
  void ApplyRoster(const RosterKeeper::Census& census);
  const SlotMapPtr& MapOfRing();
  void Finish(const SlotMapPtr& map);
  void NoteNewRoster();

  Node& node_;
  Clock& clock_;
  const RespEndpoint own_;
  MetaStore* const notes_;
  std::atomic<int> connections_ = 0;

  // Control loop only.
  RosterKeeper keeper_;
  Search search_;
  bool has_met_majority_ = false;  // since the start
  SlotMapPtr of_ring_;             // without regard to the roster

  mutable std::mutex mutex_;
  // Protected by mutex_. Only the control loop changes them.
  SlotMapPtr last_;
  MonotonicTime found_at_;
};

}  // namespace henge
