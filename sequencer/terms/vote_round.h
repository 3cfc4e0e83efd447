// Sends one vote request to the holders of a partition (the nodes with its replicas), and ends once a quorum has agreed
// or can no longer agree.
//
// Runs on the sequencer's loop, and is kept alive by its callbacks. This node is always part of the quorum. So if this
// node's record of a key was written in the current term, no quorum has a newer record. Batches of typed keys are the
// exception: this node stores a batch only after another holder has stored it, and need not be part of that quorum
// (T30).
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "core/runtime/task.h"
#include "sequencer/terms/sequencer_core.h"

namespace henge {

struct Votes {
  struct Answer {
    MemberId member;
    VoteReply reply;
  };

  absl::Status status;  // Without a quorum this is UNAVAILABLE, and lists each holder's answer.
  RingPtr ring;         // The ring by which the votes were counted.
  uint32_t agreed = 0;
  Term promised;  // The newest term that any holder has named.
  // The replies of the holders that agreed to a kRead, kLoad, kRecall, kReport, kFetch, kFetchPages or kList.
  std::vector<Answer> answers;
  bool refused = false;         // True if a replica has refused because it has accepted another sequencer.
  std::vector<MemberId> heard;  // The holders that have answered a kAsk.
};

struct RoundOptions {
  Duration timeout = std::chrono::seconds(2);
  std::vector<MemberId> required = {};  // These holders must agree, in addition to a quorum.
  bool lingers = false;  // If true, the round waits a moment beyond its quorum for the holders that are not silent.
  // Runs when this node's own replica has answered. That may be after the round's end, and may never happen if the
  // round fails.
  absl::AnyInvocable<void(bool agreed)> own_answer = {};
  // Runs for each call to another holder that fails, also after the round's end.
  absl::AnyInvocable<void(MemberId holder)> missed = {};
  // Used in a kEntry round, which replicates a batch. Returns the previous batch, as the body of a kSettle request, for
  // a replica that has missed it. That replica agrees once it has applied the previous batch.
  absl::AnyInvocable<std::string()> previous = {};
  // Runs when a replica answers a batch with kLacksPages, which means that it lacks pages of cached collections. `keys`
  // is the rest of that reply. It runs before `own_answer`, and also after the round's end.
  absl::AnyInvocable<void(std::string_view keys)> lacks_pages = {};
};

class VoteRound : public std::enable_shared_from_this<VoteRound> {
 public:
  // Starts a round under the core's current ring, and fills in the request's epoch.
  static Completion<Votes> Start(SequencerCore& core, VoteRequest request, RoundOptions options = {});
  // The second Start() reports by a callback, which may run inside the call.
  using Done = absl::AnyInvocable<void(Votes&&)>;
  static void Start(SequencerCore& core, VoteRequest&& request, RoundOptions&& options, Done done);

  VoteRound(SequencerCore& core, VoteRequest&& request, RoundOptions&& options, Done done);

 private:
  struct Holder {
    MemberId member;
    enum class State : uint8_t { kNotAsked, kAsked, kAgreed, kFailed } state = State::kNotAsked;
    bool whole = false;
    absl::Status why = absl::OkStatus();  // Why the holder has failed.
    MonotonicTime agreed_at = {};         // When the holder last agreed to the batch.
    bool asked_twice = false;
    // True if the holder was only asked whether it has a large batch (kReport), instead of being sent the batch again.
    bool reports = false;
    bool gets_large_batch = false;  // True if a kSettle with a large batch has been sent to the holder.
  };
  using State = Holder::State;

  void Begin();
  void Ask(size_t index);
  void AskTheRest();
  void Send(size_t index, const VoteRequest& request);
  void OnPeerAnswer(MemberId member, absl::StatusOr<VoteReply>&& reply);
  void SendPrevious(size_t index);
  bool CarriesBatch() const { return request_.kind == VoteKind::kBatch || request_.kind == VoteKind::kEntry; }
  void OnAnswer(size_t index, absl::StatusOr<VoteReply>&& reply);
  void OnOwnAgreement();
  void OnBatchTaken(size_t index);
  bool AwaitsMore() const;
  // Returns whether a quorum has agreed. If `hopeful` is true, the holders that have yet to answer count as agreeing.
  bool HasQuorum(bool hopeful) const;
  void Decide();
  void WakeAfter(Duration pause);
  void OnDue();
  bool AwaitsBusyHolder(size_t first = 0) const;
  bool ShouldAskAgain(const Holder& holder) const;
  // Sends a kConfirm to all replicas. It shows them that this sequencer is alive, so that they don't elect another one.
  void ConfirmTerm();
  VoteRequest WithoutBody(VoteKind kind) const {
    return {request_.key, request_.epoch, request_.era, kind, request_.term};
  }
  void Finish(bool met);
  std::string Describe() const;

  SequencerCore& core_;
  VoteRequest request_;
  RoundOptions options_;
  const MonotonicTime begun_;
  // Extended while a replica has announced that it is busy with large work (T50).
  MonotonicTime deadline_ = begun_ + options_.timeout;
  RequestAges::Token age_;
  absl::InlinedVector<Holder, 4> holders_;  // This node is at index 0.
  Votes votes_;
  Done done_;
  std::optional<TimerId> timer_;
  Duration pause_{0};
  bool lingers_ = false;
  bool finished_ = false;
};

}  // namespace henge
