// The anti-entropy of one shard. It continuously compares the shard's partitions with each peer that also owns them,
// and repairs the differences.
//
// Loop-affine, owned by the shard. Every few seconds a round compares with the next peer that is not dead. Two equal
// peers exchange one hash. Between rounds nothing runs. Anti-entropy also ends the recovery of a partition (P15). It
// needs a complete round with every other live owner, begun after the loss, and for strict reads with all of them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/runtime/transport.h"
#include "replica/antientropy/anti_entropy_options.h"
#include "replica/antientropy/entropy_core.h"
#include "replica/antientropy/round.h"
#include "replica/antientropy/tree_server.h"

namespace henge {

class AntiEntropy {
 public:
  // `settled` gets the progress of the recovery, and must store it durably.
  using SettledFn = std::function<void(RecoveryNews)>;
  AntiEntropy(AntiEntropyOptions options, AntiEntropyPlace place, ShardEnvironment environment, StoreEngine& engine,
              Replica& replica, Recovery& recovery, EntropyBudgets budgets, RingPtr ring, SettledFn settled);
  AntiEntropy(const AntiEntropy&) = delete;
  AntiEntropy& operator=(const AntiEntropy&) = delete;

  void Start();
  // Starts no further round.
  void Stop();
  void UpdateRing(RingPtr ring);
  // The next round is with a peer that has come back.
  void UpdateLiveness(LivenessPtr liveness);
  // Starts the next round soon, for example because a partition has begun to recover.
  void Wake();
  // Compares with every live peer now, one after the other without a pause.
  void CompareNow();

  void Serve(MemberId from, TreeRequest request, PeerHandler::ReplyFn reply);

  // Repairs a segment that can't be scanned here. Merges each record that another owner lists in it, which also
  // replaces the unreadable ones (P35). `done` runs once, with true if all owners were asked and no damaged record is
  // left.
  void Mend(LeafId leaf, absl::AnyInvocable<void(bool)> done);

  AntiEntropyFigures figures() const;
  // The peers that share partitions with this shard, ascending by member.
  std::vector<PeerEntropy> PeerFigures();

 private:
  Task<void> Run();
  Task<void> Sleep(Duration duration);
  Task<RoundEnd> RunRound(MemberId peer);
  Task<void> RunMend(LeafId leaf, absl::AnyInvocable<void(bool)> done);
  void Note(MemberId peer, const RoundEnd& end, MonotonicTime began, LayoutEpoch layout);
  Duration PauseAfter(const std::optional<RoundEnd>& end, bool look_again);
  std::optional<Duration> TimeToConverge(MemberId peer, uint64_t leaves);
  std::optional<MemberId> NextPeer();
  // Forgets the differences in partitions that this node and the peer don't both hold.
  void ForgetUnshared(MemberId peer);
  // The begin of the last round with the peer under `layout` whose differences are all gone.
  std::optional<MonotonicTime> SettledWith(MemberId peer, LayoutEpoch layout) const;
  bool IsPeer(MemberId member);
  // `duration`, varied at random by up to half.
  Duration Jittered(Duration duration);
  Recovery::Others OthersOf(PartitionId partition) const;
  void SettleRecovery();
  // Tells the recovery which partitions this node has to gather by the present ring (P58).
  void NoteGathering();
  void SettleGathering();

  struct PeerRounds {
    std::optional<MonotonicTime> finished;  // the end of the last complete round
    // The begin of the last round that compared all leaves and noted each difference, and the layout that it compared.
    std::optional<MonotonicTime> compared;
    LayoutEpoch layout;
    // These two are about rounds that compared all leaves.
    std::optional<MonotonicTime> compared_until;    // the end of the round that began at `compared`
    std::optional<MonotonicTime> settled;           // the start of the last one whose differences are all gone
    bool failed = false;                            // the last round
    absl::StatusCode told = absl::StatusCode::kOk;  // the last error of the peer that was logged
  };

  EntropyCore core_;
  TreeServer server_;
  SettledFn settled_;
  std::map<MemberId, PeerRounds> peers_;
  std::optional<MemberId> under_way_;  // the peer of the running round
  int hasty_rounds_ = 0;               // rounds left to run without a pause, for a recovery
  bool awaits_live_peer_ = false;      // an unconfirmed partition does
  MemberId last_;
  std::optional<MemberId> next_;  // compared next, out of turn
  std::set<MemberId> asked_for_;  // compared without a pause
  std::optional<Completion<bool>> wake_;
  bool stopped_ = false;
};

}  // namespace henge
