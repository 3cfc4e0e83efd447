// Provokes situations in some of the seeds that random faults reach too seldom. Each could happen to any cluster at
// that instant.
//
//   blackout        every node loses power at once (H16)
//   clock           the wall clock of a node with hints jumps by ten hours (H21). Only in runs with clock jumps
//   expiring keys   values are replaced by ones that expire soon, during reads and repairs (H23, H24)
//   strange trees   a peer asks for Merkle trees of another format (H27)
//   drift           a Merkle leaf does not match its records (H28)
//   other state     a peer claims another cluster state of the same version (H37)
//   stranger        a node of another cluster connects (H38)
//   clone           a copy of a running node replaces a value, and the node hears of that before it goes on (H5)
//   late news       a hint reaches an owner that already took part in the delete of its value (H19). Without fallbacks,
//                   an owner misses a delete, and no client reads the key (H22)
//
// Owned by the world; acts in events of the scheduler, until the heal.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/model/ring/ring.h"
#include "membership/model/agreement/state_message.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/sim/seams/sim_tracer.h"
#include "tests/sim/world.h"

namespace henge::sim {

// The situations that a seed provokes.
struct ProvocationOptions {
  bool blackout = false, clock = false, expiring = false, strange_trees = false, drift = false, late_news = false;
  bool other_state = false, stranger = false, clone = false;

  static ProvocationOptions Of(const WorldOptions& options);
  // The scrub's options. With `drift`, it is fast enough to find the wrong leaf within the run.
  ScrubOptions Scrub() const;
};

struct ProvocationPlace {
  SimScheduler& scheduler;
  SimNetwork& network;
  const RingPtr& ring;  // the first one; after the heal, the one that the run has ended with
  std::vector<std::unique_ptr<SimNode>>& nodes;
  std::vector<SeriousEvent>& serious;
  const Monitor& monitor;
  std::function<void(size_t)> restart_later;
  std::function<void(const std::string&)> show;
};

class Provocations {
 public:
  // `key` is one that the workload uses.
  Provocations(const WorldOptions& options, ProvocationPlace place, std::string key);

  void Start();
  // Whether a provocation caused `event`.
  bool Explains(const SeriousEvent& event) const {
    return (what_.drift && event.event == "LeafDrifted") ||
           (what_.other_state && event.event == "ClusterStateDiffers") ||
           (event.event == "LifetimeClosed" && event.node == clone_.node);
  }
  // The keys that the provocations wrote, or tried to.
  std::vector<std::string> Keys() const;
  // From now on no link is cut. Operators have ended all that only they can end.
  void Heal();
  // After the heal: reports the harm that the provocations did.
  void Finish(Violations* out);

 private:
  // A key that must have no value at the end.
  struct Fleeting {
    std::string key;
    bool gone = false;  // acknowledged: the value was deleted, or replaced by one that expires
    MutationId replaced = 0;
  };
  // A key that a node and its copy write.
  struct Cloned {
    std::string key;
    std::string node;       // once the copy has written
    bool answered = false;  // the node has the copy's version, and acknowledged another one of its own
  };

  void Blackout();
  void AwaitHints();
  void AskStrangely();
  void ClaimOtherState();
  void ComeFromOtherCluster();
  void SendState(SimNode& to, const StateSender& sender, PeerHandler::ReplyFn reply);
  MemberId PeerOf(SimNode& node);
  void Drift();
  void PutLasting(size_t index);
  void PutExpiring(size_t index, std::string context);
  void ReadExpiring(size_t index);
  void LateNews();
  bool HasFallbacks() const;
  void DeleteLate(const std::string& context);
  void CutTarget(bool cut, bool from_owners);
  void Clone();
  void WriteAsClone(const std::string& context);
  void WriteBesideClone(std::string context);
  SimNode& FirstOwner(const std::string& key);
  absl::StatusOr<ClientReply> ReadFromAll(MemberId node, const std::string& key);
  void CheckGone(const std::string& key, Violations* out);
  void CheckCloned(Violations* out);
  ClientRequest RequestOf(ClientOp op, const std::string& key) const;
  // An operation id that no client of the workload uses.
  OpId NextOpId();
  MemberId AnyNode() { return MemberId(static_cast<uint32_t>(1 + random_.Below(place_.nodes.size()))); }
  void At(Duration latest, Closure event) {
    place_.scheduler.After(random_.Between(Duration(0), latest), std::move(event));
  }

  const WorldOptions& options_;
  const ProvocationOptions what_;
  const ProvocationPlace place_;
  const std::string key_;
  SimRandom random_;
  SimTracer tracer_;
  SimClient client_;
  SimTime ends_at_{};
  uint64_t op_ids_ = 0;
  std::vector<Fleeting> expiring_;
  Fleeting late_;
  Cloned clone_;
  bool healed_ = false;
  std::optional<size_t> doubtful_;  // the node that was told of another state, and changes nothing since
  Violations violations_;
};

}  // namespace henge::sim
