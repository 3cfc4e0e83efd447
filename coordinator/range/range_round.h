// Asks the replicas of one partition for their pages of a range, until the answers make a quorum (P57).
//
// Loop-affine. A round lives in the frame of its request, and answers that come after its end are dropped. It asks R
// owners, this node first. Another owner joins one that fails or is late. In a sloppy round, a fallback takes the place
// of an owner that has failed or is out of reach, and lists its hints. A page takes longer than a get, so a late page
// is no strike: a probe judges its replica (P39).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/coordinator_core.h"
#include "coordinator/request_checks.h"
#include "core/model/messages/messages.h"
#include "core/runtime/task.h"
#include "core/runtime/transport.h"

namespace henge {

class RangeRound {
 public:
  // `replicas` answers for this node. `read` outlives the round.
  RangeRound(CorePtr core, PeerHandler& replicas, const CheckedRequest& read, ScanRequest request);

  // UNAVAILABLE if the quorum is out of reach, and DEADLINE_EXCEEDED if the time runs out first. Call it once.
  Task<absl::Status> Run();

  // These tell the state at the end of Run().
  std::vector<ScanReply> TakePages();
  int owners_answered() const { return Count(/*owners=*/true, State::kAnswered, State::kAnswered); }
  int fallbacks_answered() const { return Count(/*owners=*/false, State::kAnswered, State::kAnswered); }
  // The newest era of all answers, if it is newer than the request's and another answer lacks it. That answer may then
  // come from an old copy, which refuses a request with the newer era (P24).
  std::optional<Era> RaisedEra() const;

 private:
  // The order matters to Count(): the round relies on the later states more.
  enum class State : uint8_t {
    kIdle,
    kFailed,
    kLeft,  // out of reach; it counts again if it answers
    kLate,  // another owner may be asked beside it
    kAsked,
    kAnswered,
  };
  struct Source {
    MemberId member;
    bool is_owner = false;
    State state = State::kIdle;
    MonotonicTime sent_at = {};
    bool is_probed = false;
    ScanReply page = {};
    absl::Status error = {};
  };
  // Where the callbacks leave the answers, so that none of them refers to the round.
  struct Inbox {
    std::vector<std::pair<size_t, absl::StatusOr<PeerReply>>> answers;
    Completion<bool> news;
  };

  int Count(bool owners, State from, State to) const;
  void AddOwners();
  void AddFallbacks();
  // Asks further replicas while too few are relied on. Returns whether it has asked any.
  bool AskMore();
  bool AskNext(bool owner);
  void Note(size_t index, absl::StatusOr<PeerReply> reply);
  // Finds the replicas that are late or out of reach, and returns when to look again.
  MonotonicTime Review();
  bool IsMet() const;
  std::string Describe() const;

  const CorePtr core_;
  PeerHandler& replicas_;
  const CheckedRequest& read_;
  const ScanRequest request_;
  std::vector<Source> sources_;
  bool has_fallbacks_ = false;  // they are in `sources_`, or the round may use none
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();
};

}  // namespace henge
