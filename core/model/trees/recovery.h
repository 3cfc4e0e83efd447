// The partitions in which this replica may have lost data, and the exchanges that they still need (P15).
//
// A replica takes writes in such a partition, and those count. While the partition is *recovering*, its reads count for
// no quorum. After a complete exchange with every other live owner it is *unconfirmed*: its reads count, except for
// strict requests. After an exchange with all other owners it is whole. If none of them had a whole copy, the partition
// is reported as lost (docs/internals/design/0013-anti-entropy.md).
//
// An owner that stays while the partition's N falls has lost nothing, so all its answers count. But it *gathers*: the
// move waits until it has had an exchange with every other holder (P58). That is not stored. A restart begins it anew.
//
// A value owned by one loop; pure: the owner stores a loss before anything depends on it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/base/ids.h"

namespace henge {

// Why a partition begins to recover.
enum class RecoveryCause : uint8_t {
  kFirstStart,  // the member has never held data, so nothing is lost if the other owners have none either
  kMissingData,
};

// The copy of the other side of an exchange.
enum class PeerCopy : uint8_t {
  kPartial,    // the peer has lost data, too, and has found no whole copy yet
  kWhole,      // it has lost nothing, or has copied from a peer with a whole copy
  kAfterLoss,  // it holds all that is left of a lost partition
};

// The changes that the node has to store.
struct RecoveryNews {
  std::map<PartitionId, std::set<MemberId>> unconfirmed;  // each with the owners that it was compared with
  std::vector<PartitionId> whole;
  std::vector<PartitionId> sourced;  // they need a whole copy no longer
  std::vector<PartitionId> lost;     // also in `sourced`
  // Each with the epoch in which the gathering began.
  std::map<PartitionId, LayoutEpoch> gathered = {};

  bool empty() const { return unconfirmed.empty() && whole.empty() && sourced.empty() && gathered.empty(); }
};

class Recovery {
 public:
  // Tells which losses were noted before an exchange began. An exchange proves nothing about a later loss: it may have
  // compared the data before they were lost.
  using Ticket = uint64_t;

  // Notes that data of `partition` may be lost. Exchanges that are under way don't count for it.
  void Lost(PartitionId partition, RecoveryCause cause = RecoveryCause::kMissingData);
  // Goes on with a partition that an earlier process has left unconfirmed, after exchanges with `heard`.
  void Resume(PartitionId partition, std::set<MemberId> heard, bool needs_source);
  // The records of a recovering partition are being discarded (P24). Only exchanges that begin after that count.
  void BeginDiscard(PartitionId partition) { discarding_.insert(partition); }
  void EndDiscard(PartitionId partition);

  bool IsRecovering(PartitionId partition) const { return recovering_.contains(partition); }
  bool IsUnconfirmed(PartitionId partition) const { return unconfirmed_.contains(partition); }
  // Whether `partition` is unconfirmed, and has had no exchange with `peer`.
  bool Awaits(PartitionId partition, MemberId peer) const;
  // Whether `partition` lacks data, and no exchange with a whole copy has ended.
  bool NeedsSource(PartitionId partition) const { return unsourced_.contains(partition); }
  size_t size() const { return recovering_.size(); }
  size_t unconfirmed() const { return unconfirmed_.size(); }
  bool empty() const { return recovering_.empty() && unconfirmed_.empty() && gathering_.empty(); }
  // The recovering partitions, then the unconfirmed ones.
  std::vector<PartitionId> Partitions() const;

  // Call Begin() as an exchange begins. Call Ended() with its ticket once every difference is repaired here and durable
  // (P11), and never for an exchange that was broken off.
  Ticket Begin() const { return losses_; }
  void Ended(PartitionId partition, MemberId peer, Ticket ticket, PeerCopy copy = PeerCopy::kWhole);

  // Notes that all records of another owner have come. The exchange with it may still be under way.
  void Copied(PartitionId partition);
  // The recovering partitions for which that is so since their last loss. It shows the progress, and proves nothing.
  std::vector<PartitionId> CopiedPartitions() const;

  // The members that hold a partition, without this node.
  struct Others {
    std::vector<MemberId> live;
    std::vector<MemberId> absent;
  };
  // Takes `partition` as far as its exchanges allow. If there are other owners at all, at least one exchange is needed:
  // while all of them are down, nothing shows what was lost.
  void Settle(PartitionId partition, const Others& others);
  // This node holds `partition` no longer.
  void Drop(PartitionId partition);

  // Names all partitions that this node has to gather, each with its epoch. Those that were named with the same epoch
  // before go on, or stay done. Exchanges that are under way don't count for the others. True if there are such others.
  bool Gather(const std::map<PartitionId, LayoutEpoch>& partitions);
  // Whether `partition` is being gathered, and has had no exchange with `peer`.
  bool GathersFrom(PartitionId partition, MemberId peer) const;
  std::vector<PartitionId> GatheringPartitions() const;
  // Ends the gathering of `partition` if it has had an exchange with all `holders`.
  void SettleGathering(PartitionId partition, const std::vector<MemberId>& holders);

  // What has changed since the last call.
  RecoveryNews TakeNews() { return std::exchange(news_, {}); }

 private:
  struct Loss {
    Ticket noted = 0;
    std::set<MemberId> heard;
    bool copied = false;
    bool second_pass = false;  // all other owners were heard once, and none had a whole copy
  };

  Loss* Find(PartitionId partition);

  Ticket losses_ = 0;
  std::map<PartitionId, Loss> recovering_;
  std::map<PartitionId, Loss> unconfirmed_;
  std::set<PartitionId> unsourced_;  // of both
  std::map<PartitionId, LayoutEpoch> to_gather_;
  std::map<PartitionId, Loss> gathering_;  // those of them that are not done
  std::set<PartitionId> discarding_;
  RecoveryNews news_;
};

}  // namespace henge
