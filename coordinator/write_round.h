// One write of one record. It sends the record to the owners, and ends when W distinct nodes hold it durably (P10).
//
// Loop-affine; kept alive by its callbacks. Mint first makes a new version on this node (P6). Replicate sends an
// existing record. Acks that come after the end are still checked for lost versions (P7).
//
// In sloppy mode, on a node with hints, a fallback stands in for each owner that is believed dead, is avoided, is late
// or refuses. It keeps a durable hint for that one owner. If the owner answers after all, the two are one copy, and the
// fallback stands in for another. After its end, the round continues for a while until the other copies exist too.
//
// While the partition moves, the members of its second preference list count as owners here. W nodes are then needed in
// each list (P27).
//
// The first round of a replacing write also waits for the acks of R owners, as long as these are in reach. It collects
// the other versions that they name (P50).
//
// Once all nodes were asked, the round stops waiting for nodes that can't be reached and had their time. If fewer than
// W nodes are left, it asks them again, or ends before its deadline (request_round.h).
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/fallbacks.h"
#include "coordinator/request_round.h"
#include "core/model/messages/messages.h"
#include "core/model/quorum/tally.h"
#include "core/runtime/task.h"

namespace henge {

// How a round ended.
struct WriteEnd {
  Verdict verdict = Verdict::kPending;  // kPending: the deadline came first
  absl::Status not_minted;              // an error: nothing was minted, the mutation never takes effect
  bool amnesia = false;                 // P7: the version may be covered by history that was lost; mint it again
};

// The quorum of a write, and the role of its coordinator.
struct WritePlan {
  int needed = 1;         // W
  bool majority = false;  // a majority is needed, in each list of a partition that moves
  bool strict = false;
  bool as_fallback = false;  // this node is no owner: its copy is a hint (P12)
  bool patient = false;      // the client asks no other node
  int reads = 0;             // R, in the first round of a replacing write; else 0
};

class WriteRound : public RequestRound, public std::enable_shared_from_this<WriteRound> {
 public:
  // Mints on this node, and replicates the record to the other owners until `deadline`.
  static std::shared_ptr<WriteRound> Mint(CorePtr core, MintCommand command, WritePlan plan, MonotonicTime deadline);
  // Sends `object`, which has the stamp `era`, to the owners that are not among `holders`.
  static std::shared_ptr<WriteRound> Replicate(CorePtr core, RecordKey key, std::shared_ptr<const std::string> object,
                                               Era era, std::span<const MemberId> holders, WritePlan plan,
                                               MonotonicTime deadline);

  WriteRound(CorePtr core, RecordKey key, WritePlan plan, MonotonicTime deadline);

  const Completion<WriteEnd>& done() const { return done_; }

  // The minted version, without its `object`. Only after an end without `not_minted`.
  const MintResult& minted() const { return *minted_; }
  // After an end with `amnesia`: the command that mints the same mutation anew, under a new lifetime (P7).
  absl::StatusOr<MintCommand> CommandAgain() const { return CommandFrom(*object_); }

  // After the first round of a replacing write has met its quorum: the command that replaces the other versions, if an
  // ack has named any. Once.
  std::optional<MintCommand> TakeSecondRound() { return std::exchange(second_round_, std::nullopt); }
  // After a write with a context has met its quorum: whether an ack has named a version that this node doesn't know.
  bool met_unknown_version() const { return met_unknown_version_; }
  // The owners whose versions that round has seen.
  int owners_seen() const { return static_cast<int>(owners_seen_.size()); }
  // The context that the version was minted with.
  const Context& context() const { return context_; }

  const WriteTally& tally() const { return tally_; }
  // "1 of 2 needed copies are durable (n1: durable; n2: UNAVAILABLE: connection refused; n3: no answer)". For a
  // partition that moves, the text names the copies of both lists.
  std::string Describe() const;

 private:
  friend class RequestRound;  // calls OnDue

  void OnMinted(absl::StatusOr<MintResult> result);
  void AddOwners();
  void SendToOwner(size_t index);
  void Send(size_t index);
  void Transmit(size_t index);
  void TransmitAnew(size_t index);
  bool IsIncludedIn(const std::string& record) const;
  void AskAgain();
  bool EverybodyAsked() const;
  void SendLocally();
  void StoreLocally(size_t index);
  void OnPeer(size_t index, absl::StatusOr<PeerReply> reply);
  void NoteVersionsAt(const Attempt& attempt, const std::optional<Context>& others, bool incomplete);
  bool AwaitsReaders();
  bool AcksNameUnknownVersion() const;
  void PlanSecondRound();
  void StrikeFor(const Attempt& attempt, const absl::Status& error);
  void OnAck(size_t index, uint64_t minter_counter);
  void CheckBelt(size_t index, uint64_t counter);
  void OnAmnesia(size_t index);
  void MintAgainLate();
  void ReadOwnRecord(LocalReplica::ReadFn done);
  // NOT_FOUND if the record in `bytes` doesn't hold the minted version any more.
  absl::StatusOr<MintCommand> CommandFrom(const std::string& bytes) const;
  void Settle(size_t index, absl::Status status);
  void MarkSecondCopy(const Attempt& settled) const;
  void Decide();
  void Finish(WriteEnd end);

  void OnDue();

  // Fallbacks: write_stand_ins.cc.
  MonotonicTime FirstDue() const;
  MemberId NextFallback();
  void StandIn(size_t index);
  void ReassignSpare();
  std::optional<MemberId> MissingCopy() const;
  void SetAside(size_t index);
  void JoinAvoided();
  void JoinLate(MonotonicTime now);
  Duration Patience(MemberId member) const;
  // Whether the owner of that copy, or a fallback for it, holds it durably.
  bool HasCopy(MemberId target) const;
  // Whether there is work left after the end, because an owner has neither its copy nor a hint yet.
  bool Lingers() const;
  void Release();

  // The book lists this node, the other owners once there is a record to send, and then the fallbacks that were asked.
  // An owner that is held dead is not asked while a fallback for it is left.

  WritePlan plan_;
  WriteTally tally_;
  std::optional<FallbackList> fallbacks_;  // none before the first is needed
  size_t fallbacks_asked_ = 0;
  // Released at the end, or when no copy is missing any more, so that a silent peer doesn't keep it in memory.
  std::shared_ptr<const std::string> object_;
  std::optional<MintResult> minted_;
  std::optional<Actor> minter_;  // for the belt
  Context context_;              // the client's, for a mint
  uint64_t stamp_ = 0;           // of the version, if it was made under a lease (P43)
  AttemptNumber attempt_;        // that has made the version (P62)
  bool replaces_all_ = false;
  bool sending_ = false;  // there is a record: a later failure is "unknown", not "not applied"
  bool amnesia_ = false;
  bool met_unknown_version_ = false;
  // The state of a round whose acks name the other versions: that of a write with a context, or the first one of a
  // replacing write.
  OpId replacing_;  // its id; none in any other round
  MonotonicTime apply_by_;
  std::shared_ptr<const ClientPresence> client_;
  absl::InlinedVector<MemberId, 4> owners_seen_;
  std::optional<Context> others_;  // covers the versions that replicas hold beside the new one
  std::optional<MintCommand> second_round_;
  std::optional<Admission::Ticket> lingering_;
  Completion<WriteEnd> done_;
};

}  // namespace henge
