// The slot map presents the ring to Redis Cluster clients: the members whose Redis port answers, and their slots.
//
// The map follows the tablets of database 0. It only saves a hop, because any node serves any key and never replies
// MOVED. Clients therefore keep old maps. A separate record, the SlotRoster, says which node lists which slots, so that
// KEYS and SCAN still find all keys for a client with an old map.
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

// Assigns each hash slot to one reachable member. Immutable once it is shared.
struct SlotMap {
  using Ranges = std::vector<std::pair<int, int>>;  // the first and the last slot of each

  RingPtr ring;
  RespAddresses addresses;  // The addresses of all reachable members, including this one.
  // The members shown to clients, and their slots. Never empty. If any member has a cluster port, members without one
  // are left out, because their plain port would answer for all keys.
  std::map<MemberId, Ranges> masters = {};
  bool has_cluster_ports = false;
  // The slots whose keys this node returns for KEYS and SCAN. However old a client's map is, the nodes in it together
  // cover each slot exactly once.
  SlotShare own = {};
  // Overrides `own` for each client library that has fetched a map.
  std::map<std::string, SlotShare> own_by_library = {};
  // The slots in `own`, plus all slots that some client's map may still assign to this node.
  SlotSet ever = {};

  const SlotShare& ShareFor(const std::string& library) const;
};
using SlotMapPtr = std::shared_ptr<const SlotMap>;

// Builds a map in which each slot goes to the first of its owners that is among the map's masters. That owner is
// usually the slot's sequencer. A pure function.
SlotMap MakeSlotMap(RingPtr ring, MemberId self, RespAddresses addresses);

// Returns a member's node id in the format of Redis Cluster: 40 hex digits.
std::string ClusterNodeId(const ClusterState& state, MemberId member);

// Describes a client that is about to get a slot map.
struct MapReader {
  std::string library;
  bool is_library = false;  // True if the client seems to be a library, even if `library` is empty.
  bool forgets = false;     // True if the client forgets a node whose connection breaks.
  bool is_alone = false;    // True if no connection to this node's cluster port can be using an older map.
};

// Builds slot maps from the members' addresses and the SlotRoster, and caches the last map. Thread-safe. The
// PortContext owns it.
class SlotDirectory {
 public:
  // Reads the saved SlotRoster from the local store `notes`, and blocks while it does. `notes` may be null, and
  // otherwise must outlive the loop.
  SlotDirectory(Node& node, Clock& clock, RespEndpoint own, std::string_view run_id, MetaStore* notes);

  // Builds a fresh map and passes it to `done` on the control loop. `reader` describes the client that will get the
  // map, if any. The members then first record the map in their SlotRoster, because that client may keep using it
  // indefinitely.
  void Find(absl::AnyInvocable<void(SlotMapPtr)> done, std::optional<MapReader> reader = std::nullopt);
  // Returns the cached map, or null if it has expired.
  SlotMapPtr Recent() const;
  // Returns the cached map however old it is, or null if there is none. Starts a refresh if the map has expired.
  SlotMapPtr Last();

  // These methods count the open connections of the cluster port.
  void AddConnections(int count) { connections_ += count; }
  int connections() const { return connections_; }

 private:
  // One refresh in flight. All callers of Find() during the refresh share its result.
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

  // Only the control loop uses the next four members.
  RosterKeeper keeper_;
  Search search_;
  bool has_met_majority_ = false;  // True once this process has reached a majority.
  SlotMapPtr of_ring_;             // The cached result of MakeSlotMap(), before the SlotRoster has adjusted it.

  mutable std::mutex mutex_;
  // Protected by mutex_, and written only by the control loop:
  SlotMapPtr last_;
  MonotonicTime found_at_;
};

}  // namespace henge
