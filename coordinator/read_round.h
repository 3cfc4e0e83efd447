// One read of one record. It asks owners until R have answered, merges the records, and repairs the replicas that were
// behind. If an owner is late, it also asks another one.
//
// Loop-affine; kept alive by its callbacks. It reads the local durable record first, and sends its digest to the peers.
// A peer with an equal record answers only "same". If the local record is only on the disk, the peers get no digest.
//
// In sloppy mode, on a node with hints, the read asks fallbacks for their hints if too few owners are left. A hint
// counts as an answer. A fallback without a hint counts only beside an owner, and only once the other owners are out of
// reach (P54). If no owner answers at all, the hints are the result (P14).
//
// An answer may show a round of reaping that this node didn't know when the read began. The answers so far may then be
// from old copies of disks, so the read starts over (P24).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "coordinator/request_round.h"
#include "core/model/messages/messages.h"
#include "core/model/quorum/tally.h"
#include "core/model/versions/object.h"
#include "core/runtime/task.h"

namespace henge {

class BoundedRead;

// The quorum of a read, and the role of its coordinator.
struct ReadPlan {
  int needed = 1;  // R
  bool strict = false;
  bool as_fallback = false;         // this node is no owner: it reads its hints (P12)
  bool absent_hint_counts = false;  // to find out whether any node in reach knows an op_id
  bool stand_ins_suffice = false;   // if no owner answers, the hints of fallbacks are the result (P14)
  bool patient = false;             // the client asks no other node
  // The read settles for so many nodes, an owner among them, if the others are out of reach (P54). 0 = `needed`.
  int at_least = 0;
  // The read finds out whether `needed` owners are in reach. Hints count for nothing, and owners get more time.
  bool tests_reach = false;
  bool counts_new_copies = false;  // also in a strict read, an owner counts before it has confirmed its new disk (P15)
  BoundedRead* bound = nullptr;    // says whether there is memory for an answer; set by it
};

class ReadRound : public RequestRound, public std::enable_shared_from_this<ReadRound> {
 public:
  static std::shared_ptr<ReadRound> Start(CorePtr core, RecordKey key, ReadPlan plan, MonotonicTime deadline);

  ReadRound(CorePtr core, RecordKey key, ReadPlan plan, MonotonicTime deadline);

  const RecordKey& key() const { return key_; }
  // kMet; kImpossible: too many failed; kPending: the deadline came first.
  const Completion<Verdict>& done() const { return done_; }

  // After kMet: the merge of all answers, and its canonical bytes (empty if no replica has a record).
  const Object& merged() const { return versions_[merged_].object; }
  const std::string& merged_bytes() const { return versions_[merged_].bytes; }
  Era era() const { return era_; }
  // The owners that answered with the merged record: they hold it durably.
  absl::InlinedVector<MemberId, 4> Holders() const;

  // The owners that have answered.
  int owners() const;
  // Whether they are fewer than the read wanted.
  bool partial() const { return owners() < plan_.needed; }
  // Whether an owner has answered that has not confirmed its new disk yet, and so may lack acknowledged writes (P15).
  bool has_new_copy() const { return has_new_copy_; }
  // The fallbacks that count: those with a hint, and those that have filled the quorum.
  int fallbacks() const { return answered_by_hints() + (settled_ ? without_hint() : 0); }
  // Whether this was a sloppy read that no owner answered.
  bool without_owner() const { return sloppy_ && tally_.owner_answers() == 0; }
  // Owners that answered and were behind.
  int stale() const;
  // Why it was not met: "1 of 2 needed owners answered (n1: answered; n2: UNAVAILABLE: connection refused)".
  std::string Describe() const;

  // In the background: merges the result into the replicas that were behind, and into no others. Replicas that answer
  // late are among them (H25).
  void Repair();

  // The operation needs the result no longer. A large one stays for late answers only if the limit of repairs has room.
  void Leave();

  // Called at the end of the turn: a read whose local record is only on the disk may now ask its peers.
  void OnTurnEnd();

 private:
  friend class RequestRound;  // calls OnDue
  struct Version {
    std::string bytes;
    Object object;
  };

  void Begin();
  void AskFirst();
  void StartOver(Era seen);
  void ReadLocally();
  void AskPeers();
  bool EnoughAsked() const;
  // Whom to ask next: an owner, then a fallback.
  std::optional<size_t> Next();
  bool LoadFallbacks();
  void Ask(size_t index, bool first);
  void Send(size_t index);
  void AskAgain();
  bool NotToWaitFor(MemberId member) const;
  void OnDue();
  // Ends the round if there is no memory for `reply`.
  bool EndsForMemory(const absl::StatusOr<ReadReply>& reply);
  void OnLocal(absl::StatusOr<ReadReply> reply);
  void OnPeer(size_t index, absl::StatusOr<PeerReply> reply);
  void OnLateAnswer(size_t index, absl::StatusOr<ReadReply> reply);
  void Record(size_t index, absl::StatusOr<ReadReply> reply);
  // Why an answer counts for nothing (P15, P24); OK if it counts.
  absl::Status CheckCounts(size_t index, const ReadReply& reply);
  // The index in versions_ of what was answered.
  absl::StatusOr<int> VersionOf(ReadReply& reply);
  void Decide();
  int answered_by_hints() const { return tally_.answers() - tally_.owner_answers(); }
  int without_hint() const;
  bool MaySettle() const;
  void Settle();
  bool IsFutile() const;
  bool StandInsDecide() const;
  bool MoreToCome() const;
  void Finish(Verdict verdict);
  void MergeVersions();
  bool AnsweredAsOwner(const Attempt& attempt) const { return attempt.IsOwner() && attempt.state == State::kAnswered; }
  void SendRepair(MemberId member);

  // The book lists this node, then the other owners in order of preference, then the fallbacks once they are needed. An
  // attempt's answer is an index of versions_.

  ConflictPolicy conflict_;
  ReadPlan plan_;
  ReadTally tally_;
  absl::InlinedVector<Version, 1> versions_;  // the distinct records answered
  int merged_ = 0;                            // which of them is the merge of all
  Era known_;                                 // the newest round that this node knew, or that an answer has shown
  int pass_ = 0;                              // how often the read has started over
  MemberId awaited_;                          // by a replica whose answer this strict read didn't count
  std::optional<uint64_t> own_leaf_;          // that includes the local answer
  bool peers_asked_ = false;
  bool fallbacks_loaded_;
  bool settled_ = false;  // it has ended with fewer answers than it wanted (P54)
  bool repairing_ = false;
  bool has_new_copy_ = false;
  std::optional<Admission::Ticket> kept_;  // of a large result, after Leave()
  Completion<Verdict> done_;
};

}  // namespace henge
