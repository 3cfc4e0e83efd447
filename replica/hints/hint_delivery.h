// Hinted handoff: delivers the hints of one shard to the owners that missed the writes (P18).
//
// Loop-affine, owned by the shard. A delivery round goes through one target's hints in storage order, one bounded page
// at a time. It sends each hint as a merge, and removes it by compare-and-delete once the merge is durably
// acknowledged. A round begins soon after a hint was stored for a live target. It begins at once when a target comes
// back, when the ring changes, and when the process starts (H20). After each failure the next pause is longer. A target
// that seems dead gets a single hint now and then, because gossip may be wrong. Without hints there is no timer.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "core/runtime/local_replica.h"
#include "core/runtime/task_scope.h"
#include "membership/model/gossip/liveness.h"
#include "replica/background_budget.h"
#include "replica/hints/hint_keeper.h"
#include "replica/hints/hint_route.h"

namespace henge {

struct HintDeliveryOptions {
  MemberId self;
  Duration settle = std::chrono::milliseconds(500);  // between a hint and its first delivery, so that more hints gather
  Duration backoff_min = std::chrono::milliseconds(500);
  Duration backoff_max = std::chrono::seconds(60);  // also between two attempts with a target that seems dead
  Duration call_timeout = std::chrono::seconds(5);
  size_t page_bytes = size_t{256} << 10;  // in flight at once, to one target
  size_t page_items = 64;
};

class HintDelivery {
 public:
  // All references outlive the delivery. It begins with the hints that the keeper's shelf holds.
  HintDelivery(HintDeliveryOptions options, ShardEnvironment environment, HintKeeper& keeper, LocalReplica& replica,
               BackgroundBudget& budget, RingPtr ring);
  ~HintDelivery();

  void UpdateRing(RingPtr ring);
  void UpdateLiveness(LivenessPtr liveness);
  // A hint for `target` has become durable.
  void Consider(MemberId target);
  // Starts no further rounds. Running ones end after their page.
  void Stop();

 private:
  // The state of the delivery to one target.
  struct Course {
    bool running = false;
    bool check_routes = true;  // the ring may have moved this target's hints to other owners
    Duration backoff{0};
    MonotonicTime not_before{};
    bool armed = false;
    MonotonicTime armed_for{};
    TimerId timer;
    // Some hints stay only because a member of their route is dead. The other members have those from before
    // `spread_ms`, except those in `grown`. Valid while changes_ is `spread_in`.
    int64_t spread_ms = 0;
    uint64_t spread_in = 0;
    SegmentSet grown;  // with hints that took a further write since
  };
  enum class Kind : uint8_t {
    kAll,         // the target seems alive
    kRoutesOnly,  // only the hints that go to other owners
    kProbe,       // the target seems dead: one hint first
  };
  struct PageRun;
  struct Item;

  // Logs the hints that an earlier process left behind (H20).
  void NoteFound();
  void NoteReplaced(const Ring& before, const Ring& now) const;
  void Reconsider(MemberId target, Course* course);
  void Arm(MemberId target, Course* course, MonotonicTime when);
  void Disarm(Course* course);
  void Begin(MemberId target);
  Task<void> Round(MemberId target, Kind kind);
  Task<absl::StatusOr<HintStore::Page>> ReadPage(MemberId target, std::string cursor, size_t items_max);
  Task<bool> SendPage(HintStore::Page page, Kind kind, std::shared_ptr<PageRun> run);
  void SayIfStranger(MemberId target);
  void SayDamaged(MemberId target, const HintShelf::Pass& pass);
  // `stays`: the hint is not removed after the acks.
  void Send(HintKey key, StoredHint hint, HintRoute route, bool stays, std::shared_ptr<PageRun> run);
  // The hint stays here for a dead member of the route, but the living ones get it now.
  void SendToLiving(HintKey key, StoredHint hint, HintRoute route, std::shared_ptr<PageRun> run);
  void SendTo(std::shared_ptr<Item> item, HintRoute route);
  void GoAround(std::shared_ptr<Item> item);
  void OnReply(std::shared_ptr<Item> item, MemberId from, const absl::Status& status);
  void Remove(std::shared_ptr<Item> item);
  void Drop(HintKey key, uint64_t digest, std::shared_ptr<PageRun> run);
  void End(MemberId target, Kind kind, bool failed, bool left_some);
  bool IsAlive(MemberId member) const { return liveness_ == nullptr || liveness_->Of(member) == Liveness::kAlive; }
  bool MayTake(MemberId member) const { return member == options_.self || IsAlive(member); }
  // Whether `member` may take hints now, as far as this round knows.
  bool Takes(MemberId member, const PageRun& run) const;
  bool AllTake(const HintRoute& route, const PageRun& run) const;

  const HintDeliveryOptions options_;
  ShardEnvironment env_;
  HintKeeper& keeper_;
  LocalReplica& replica_;
  BackgroundBudget& budget_;
  RingPtr ring_;
  LivenessPtr liveness_;
  uint64_t changes_ = 1;  // how often the ring has changed, or a member has come back
  std::map<MemberId, Course> courses_;
  std::set<MemberId> found_;  // targets that still have hints from before this process
  bool stopped_ = false;
  TaskScope tasks_;
};

}  // namespace henge
