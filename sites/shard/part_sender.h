// Sends the parts of a shard's cuts to one site, without the bytes that it has or is about to get (S36, S37).
//
// Owned by a CutSender, on the shard's loop. The parts of a partition leave in the order in which they come.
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
    bool meets_leftovers = true;  // until the site says otherwise
    bool has_waited = false;      // for another owner's cut, so the site may have any of its records
  };
  using CutPtr = std::shared_ptr<Cut>;

  // All three outlive it.
  PartSender(ShardCore& core, Feed& feed, CutCalls& calls) : core_(core), feed_(feed), calls_(calls) {}

  // The answer is never kUnpatched.
  Completion<CutPart::End> Send(CutPtr cut, CutPart part);
  void Take(MemberId from, const StagingNews& news);
  bool is_idle() const { return tasks_.running() == 0; }

 private:
  // A large record in a whole cut under way. The site will have it when it takes the next cut.
  struct Ahead {
    uint64_t cut = 0;
    std::vector<uint64_t> chunks;
  };
  struct Partition {
    int parts = 0;                    // under way
    Completion<bool> last_has_left;   // false: it has failed before that
    std::map<uint64_t, Ahead> ahead;  // by HashOfName
    int staging_parts = 0;            // those on the link that belong to a staged cut
    MonotonicTime staging_began;
  };
  struct Comparison {
    std::vector<std::vector<RecordChunk>> chunks;  // of each record; none if it isn't compared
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
  std::map<PartitionId, Partition> partitions_;  // with parts under way
  std::map<std::pair<PartitionId, MemberId>, OtherCut> others_;
  std::map<uint64_t, MonotonicTime> unpatched_until_;  // by HashOfName
  bool tells_ = false;
  TaskScope tasks_;
};

}  // namespace henge
