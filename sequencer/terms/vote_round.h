// One question to the holders of a partition, until a quorum has agreed or can't any more.
//
// Loop-affine; kept alive by its callbacks. This node is always one of the quorum. So its own record of a key, if that
// is of the present term, is the newest one that a quorum holds. Only a batch differs: this node takes it after
// another holder has, and need not be of its quorum (T30).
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

  absl::Status status;  // UNAVAILABLE, with each holder's answer, if there is no quorum
  RingPtr ring;         // by which they were counted
  uint32_t agreed = 0;
  Term promised;                // the newest that any holder has named
  std::vector<Answer> answers;  // to a kRead, kLoad, kRecall, kReport, kFetch or kFetchPages, of those that agreed
  bool refused = false;         // a holder follows another sequencer
  std::vector<MemberId> heard;  // that have answered a kAsk
};

struct RoundOptions {
  Duration timeout = std::chrono::seconds(2);
  std::vector<MemberId> required = {};  // must agree, beside a quorum
  bool lingers = false;                 // waits a moment for the other holders that are not silent
  // Runs when this node has answered, which may be after the round's end, or never if the round fails.
  absl::AnyInvocable<void(bool agreed)> own_answer = {};
  // Runs for each call to another holder that fails, also after the round's end.
  absl::AnyInvocable<void(MemberId holder)> missed = {};
  // For a kEntry: the body of a kSettle, for a holder that lacks the batch before. It agrees once it has applied that.
  absl::AnyInvocable<std::string()> previous = {};
  // For a batch: gets what follows kLacksPages in each such answer, before `own_answer`, and also after the round's
  // end.
  absl::AnyInvocable<void(std::string_view keys)> lacks_pages = {};
};

class VoteRound : public std::enable_shared_from_this<VoteRound> {
 public:
  // Asks under the core's present ring, and fills in the request's epoch.
  static Completion<Votes> Start(SequencerCore& core, VoteRequest request, RoundOptions options = {});
  // The same without a coroutine. `done` may run inside the call.
  using Done = absl::AnyInvocable<void(Votes&&)>;
  static void Start(SequencerCore& core, VoteRequest&& request, RoundOptions&& options, Done done);

  VoteRound(SequencerCore& core, VoteRequest&& request, RoundOptions&& options, Done done);

 private:
  struct Holder {
    MemberId member;
    enum class State : uint8_t { kNotAsked, kAsked, kAgreed, kFailed } state = State::kNotAsked;
    bool whole = false;
    absl::Status why = absl::OkStatus();  // it has failed
    MonotonicTime agreed_at = {};         // to a batch, for the first time
    bool asked_twice = false;
    bool reports = false;           // it was asked for a kReport, in place of a second copy of a large entry
    bool gets_large_batch = false;  // by a kSettle that is on its way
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
  // `hopeful`: also count those that have not answered.
  bool HasQuorum(bool hopeful) const;
  void Decide();
  void WakeAfter(Duration pause);
  void OnDue();
  bool AwaitsBusyHolder(size_t first = 0) const;
  bool ShouldAskAgain(const Holder& holder) const;
  // Keeps the holders from following another candidate.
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
  MonotonicTime deadline_ = begun_ + options_.timeout;  // moves on while a holder is busy (T50)
  RequestAges::Token age_;
  absl::InlinedVector<Holder, 4> holders_;  // this node first
  Votes votes_;
  Done done_;
  std::optional<TimerId> timer_;
  Duration pause_{0};
  bool lingers_ = false;
  bool finished_ = false;
};

}  // namespace henge
