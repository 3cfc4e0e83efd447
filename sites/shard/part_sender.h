// PartSender sends the parts of a shard's cuts (consistent transfers of a partition's changes) to one site. It omits
// the bytes that the site has, or is about to get (S36, S37).
//
// Owned by a CutSender; runs on the shard's loop. The parts of a partition leave in the order in which they arrive.
#pragma once

#include <map>
#include <memory>
#include <unordered_set>
#include <vector>

#include "sites/model/patches.h"
#include "sites/shard/cut_calls.h"

namespace henge {

class PartSender {
 public:
  // The state that all parts of one cut share.
  struct Cut {
    MonotonicTime began;
    bool has_ended = false;
    // True until the other site reports that it has no records left from an interrupted transfer.
    bool meets_leftovers = true;
    // True if the cut has waited for another owner's cut. The site may then have any of its records.
    bool has_waited = false;
  };
  using CutPtr = std::shared_ptr<Cut>;

  // All arguments must outlive the sender.
  PartSender(ShardCore& core, Feed& feed, CutCalls& calls) : core_(core), feed_(feed), calls_(calls) {}

  // Sends `part`. The answer is never kUnpatched: a part whose patches fail is resent with whole records.
  Completion<CutPart::End> Send(CutPtr cut, CutPart part);
  void Take(MemberId from, const StagingNews& news);
  bool is_idle() const { return tasks_.running() == 0; }

 private:
  // A large record that is in flight in a single-part cut. The other site will have it before it applies the next cut,
  // so that cut can refer to its bytes.
  struct Ahead {
    uint64_t cut = 0;
    std::vector<uint64_t> chunks;
  };
  struct Partition {
    int parts = 0;                   // The number of parts in flight.
    Completion<bool> last_has_left;  // Set to true when the newest part has left, or to false if it failed before that.
    std::map<uint64_t, Ahead> ahead;  // Keyed by HashOfName().
    int staging_parts = 0;            // The number of parts on the link that belong to a cut with several parts.
    MonotonicTime staging_began;
  };
  struct Comparison {
    std::vector<std::vector<RecordChunk>> chunks;  // The chunks of each record. Empty for a record that isn't compared.
    std::unordered_set<uint64_t> at_site;
  };
  struct OtherCut {
    MonotonicTime began;
    MonotonicTime heard_at;
  };

  bool IsLarge(const SharedRecord& record) const;
  Task<void> SendInTurn(CutPtr cut, CutPart part, Completion<CutPart::End> done);
  Task<CutPart::End> Compare(Cut* cut, CutPart* part, Comparison* comparison);
  Task<CutPart::End> SendPatched(CutPart* part, const Comparison* comparison);
  bool FollowsOtherOwner(PartitionId id, const Cut& cut) const;
  Task<void> TellOtherOwners();

  ShardCore& core_;
  Feed& feed_;
  CutCalls& calls_;
  std::map<PartitionId, Partition> partitions_;  // The partitions with parts in flight.
  std::map<std::pair<PartitionId, MemberId>, OtherCut> others_;
  // Until when each record is sent whole after a failed patch, by HashOfName().
  std::map<uint64_t, MonotonicTime> unpatched_until_;
  bool tells_ = false;
  TaskScope tasks_;
};

}  // namespace henge
