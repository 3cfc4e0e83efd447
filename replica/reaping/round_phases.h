// Leads the members of this cluster through the phases of a round of reaping (tombstone collection), one phase at a
// time.
//
// Owned by the Reaper of the partition's first owner, and used only on its loop. It serves both the rounds within one
// cluster and the rounds that all sites run together.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "core/runtime/task.h"
#include "replica/model/reap_books.h"
#include "replica/reaping/reap_member.h"
#include "replica/reaping/reap_message.h"
#include "replica/reaping/reaping_options.h"

namespace henge {

// Returns whether a member takes part in rounds of tombstone collection. A removed member doesn't: it keeps no hints
// that could bring an erased value back, and never will again (P19).
inline bool TakesPart(const Member& member) { return member.status != MemberStatus::kRemoved; }

struct PhaseEnd {
  bool done = false;
  std::vector<uint32_t> votes;  // After kProve: how many owners hold each record in the same form.
  ReapWait wait;                // What the last unfinished member is waiting for.
};

class RoundPhases {
 public:
  // All referenced objects must outlive this one. `behind` runs if a member's reply shows that this node's disk is an
  // old copy (P24).
  RoundPhases(const ReapingOptions& options, MemberId self, ShardEnvironment environment, ReapMember& member,
              const ReapBooks& books, RingPtr ring, std::function<void(PartitionId)> behind)
      : options_(options),
        self_(self),
        env_(environment),
        member_(member),
        books_(books),
        ring_(std::move(ring)),
        behind_(std::move(behind)) {}

  void UpdateRing(RingPtr ring) { ring_ = std::move(ring); }
  void Stop() { stopped_ = true; }

  // Reserves the partition for a round. Returns false if a round is already in progress there, because a second round
  // would abort it.
  bool Enter(PartitionId partition) { return in_round_.insert(partition).second; }
  void Leave(PartitionId partition) { in_round_.erase(partition); }

  // Returns the newest round that any member is known to have heard of.
  Era NewestRound(PartitionId partition) const;
  // Notes that a round has ended, so no member knows of a newer round than this node does.
  void NoteEnded(PartitionId partition) { heard_.erase(partition); }

  Task<PhaseEnd> Run(ReapRequest request);

 private:
  // Runs the phase in which the owners show that they hold equal records. Asks this node last, because the others'
  // replies may reveal that this node's disk is an old copy (see MayLead).
  Task<PhaseEnd> Prove(ReapRequest request);
  Task<PhaseEnd> AskAll(ReapRequest request, std::vector<MemberId> missing);
  std::vector<MemberId> AskedIn(const ReapRequest& request) const;
  Completion<absl::StatusOr<ReapReply>> Ask(MemberId member, ReapRequest request);
  // Returns whether to ask the member again. Sets `wait` to what the member is waiting for.
  bool ShouldAskAgain(MemberId member, const ReapRequest& request, const absl::StatusOr<ReapReply>& reply,
                      ReapWait* wait);

  const ReapingOptions& options_;
  const MemberId self_;
  ShardEnvironment env_;
  ReapMember& member_;
  const ReapBooks& books_;
  RingPtr ring_;
  std::function<void(PartitionId)> behind_;
  std::map<PartitionId, Era> heard_;  // The newest round that any member reported, until a round of the partition ends.
  std::set<PartitionId> in_round_;
  bool stopped_ = false;
};

}  // namespace henge
