// Passes a request from a node that is no owner to one of the owners, the healthiest first.
//
// Loop-affine; kept alive by its callbacks. If an owner fails or is late, the round asks the next one too, within the
// retry budget. The first final reply wins. If an owner may have applied a mutation already, the next one gets it as a
// retry of the same op_id (P8). The success of the earlier one then counts only if the retry has made no version (P64).
// One that could undo later writes goes to the next node only once the one before would
// refuse it, and its reply waits until no node would begin it any more. If no owner is left, or all are believed dead,
// the first live fallback coordinates a sloppy request. This node may be that fallback. If none of these nodes can be
// reached, the round begins again after a pause, or ends early (request_round.h).
#pragma once

#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "coordinator/model/forwarded_attempts.h"
#include "coordinator/request_round.h"
#include "core/model/messages/messages.h"
#include "core/runtime/task.h"

namespace henge {

struct ForwardEnd {
  ClientReply reply;
  bool here = false;  // no reply yet: this node coordinates as a fallback, and then calls EndHere
};

class ForwardRound : public RequestRound, public std::enable_shared_from_this<ForwardRound> {
 public:
  static std::shared_ptr<ForwardRound> Start(CorePtr core, ClientRequest request, RecordKey key, bool strict,
                                             MonotonicTime deadline);

  ForwardRound(CorePtr core, ClientRequest request, RecordKey key, bool strict, MonotonicTime deadline);

  Completion<ForwardEnd> done() const { return done_; }

  // After an end with `here`: the request that this node has to coordinate.
  ClientRequest RequestHere() const { return RequestOf(attempts_.count() - 1); }
  // Gets the reply of this node, and returns the final reply. Returns nothing if this node could store no hint. The
  // caller then has to await done() again.
  std::optional<ClientReply> EndHere(ClientReply reply);

 private:
  friend class RequestRound;  // calls OnDue

  // One call to a node.
  struct Asked {
    size_t index = 0;        // in the book
    uint32_t attempt = 0;    // in attempts_
    bool connected = false;  // there was a connection when the node was asked. If not, the request was never sent
  };
  struct EarlierSuccess {
    uint32_t attempt = 0;
    ClientReply reply;
  };

  ClientRequest RequestOf(uint32_t attempt) const;
  void ListOwners();
  // Whom to ask next: an owner, then a fallback. None if nobody is left.
  std::optional<size_t> Next();
  void Ask(size_t index);
  bool Undone(const Attempt& attempt, const ClientReply& reply) const;
  ClientReply Judged(ClientReply reply) const;
  MonotonicTime LateAt(MemberId member, MonotonicTime now) const;
  // The time from which the client may ask another node.
  MonotonicTime ValidUntil() const;
  void OnDue();
  void OnPeer(Asked asked, absl::StatusOr<PeerReply> reply);
  // Notes what the reply says about its attempt. A refusal that was unknown only for the sake of earlier attempts
  // becomes "not applied" if these have made no version.
  void NoteOutcome(uint32_t attempt, ClientReply* reply);
  // Keeps a success that a later attempt may have overruled, and lists its node to be asked again.
  void SetSuccessAside(Asked asked, ClientReply reply);
  // Returns that success once all later attempts are known to have made no version.
  std::optional<ClientReply> TakeEarlierSuccess();
  // The connection broke under a mutation that could undo later writes.
  void OnLost(Asked asked, const absl::Status& why);
  void OnFailure(size_t index, const absl::Status& status);
  // The attempt at `index` has done nothing. `free`: it caused no load, so the next attempt costs no budget.
  void OnUndone(size_t index, ClientReply error, bool free);
  // If no attempt is open, asks the next node. This costs budget, unless it is `free`. Ends the round if no node is
  // left that may answer.
  void GoOn(bool free);
  // Asks all owners and fallbacks once more.
  void BeginAnew();
  // Whether the mutation would undo later writes if a node began it late.
  bool MayUndoLaterWrites() const;
  // Ends the round with `reply` as soon as no other node may begin the mutation.
  void FinishOrHold(ClientReply reply);
  void Finish(ClientReply reply);

  // The book lists the owners in the order in which to ask them, then the fallbacks that may coordinate.

  ClientRequest request_;
  bool needs_most_ = false;        // more owners than a majority
  bool numbers_attempts_ = false;  // the request mints a version, which overrules those of earlier attempts (P62)
  ForwardedAttempts attempts_;
  std::optional<EarlierSuccess> earlier_success_;
  std::optional<ClientReply> last_error_;
  std::optional<ClientReply> held_reply_;  // is final, but the node that was asked last may still begin the mutation
  std::optional<size_t> here_;             // of the book: this node, while it coordinates
  std::optional<MonotonicTime> anew_at_;
  int times_begun_ = 0;
  int times_too_late_ = 0;  // nodes that refused the mutation because their time was over, or finished it late
  Completion<ForwardEnd> done_;
};

}  // namespace henge
