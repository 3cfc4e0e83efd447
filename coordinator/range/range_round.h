// RangeRound asks the replicas of one partition for their pages of a range, until the answers form a quorum (P57).
//
// A round lives in the frame of its request, on the shard's loop. Answers that arrive after its end are dropped. It
// asks as many owners as the read quorum needs, this node first, and one more owner for each that fails or is late.
// With a sloppy quorum, a fallback node replaces an owner that has failed or is unreachable, and lists the hinted
// writes that it keeps. A page takes longer than a get, so a late page doesn't lower a replica's health rating. The
// round sends that replica a small probe instead (P39). An owner that answers probes, but not the page, may have lost
// the call, and is asked once more if no other one can help.
//
// The answers count in the shard's memory for reads. One that finds no room there is dropped, and ends the round. A
// round that asks for few bytes has reserved little. So it asks its peers only once its own node's answer has found
// room.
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
#include "core/runtime/read_budget.h"
#include "core/runtime/task.h"
#include "core/runtime/transport.h"

namespace henge {

// The bytes that a range first asks of each replica while the shard's memory for reads is scarce.
inline constexpr uint32_t kRangeRoundBytesMin = uint32_t{16} << 10;

class RangeRound {
 public:
  // `replicas` serves the calls to this node. `read` and `room` must outlive the round. The round makes `room` cover
  // its answers, in addition to the `held_bytes` of earlier rounds.
  RangeRound(CorePtr core, PeerHandler& replicas, const CheckedRequest& read, ScanRequest request,
             ReadBudget::Ticket* room, size_t held_bytes);

  // Runs the round. Returns UNAVAILABLE if no quorum is reachable, and DEADLINE_EXCEEDED if the time runs out first.
  // Returns RESOURCE_EXHAUSTED if an answer finds no room. Call it only once.
  Task<absl::Status> Run();

  // The accessors below report the state at the end of Run().
  std::vector<ScanReply> TakePages();
  // Returns the size of the largest answer if one has found no room, and otherwise 0.
  size_t lacking_bytes() const { return lacks_room_ ? answer_bytes_max_ : 0; }
  int owners_answered() const { return Count(/*owners=*/true, State::kAnswered, State::kAnswered); }
  int fallbacks_answered() const { return Count(/*owners=*/false, State::kAnswered, State::kAnswered); }
  // Returns the newest era (the number of the partition's last round of tombstone garbage collection) among the
  // answers, if it is newer than both the request's era and the era of another answer. That other answer may come from
  // an old disk, and show deleted keys. The caller then asks again with the newer era, which such a replica refuses
  // (P24).
  std::optional<Era> RaisedEra() const;

 private:
  // Count() takes a range of these states, so their order matters: the later the state, the more the round relies on
  // the replica.
  enum class State : uint8_t {
    kIdle,
    kFailed,
    kLeft,  // The replica is unreachable. It counts again if it answers.
    kLate,  // The replica is late, so another owner may be asked in addition.
    kAsked,
    kAnswered,
  };
  struct Source {
    MemberId member;
    bool is_owner = false;
    State state = State::kIdle;
    MonotonicTime sent_at = {};
    bool is_probed = false;
    bool is_repeated = false;
    ScanReply page = {};
    absl::Status error = {};
  };
  // Receives the answers from the callbacks, so that no callback refers to the round itself.
  struct Inbox {
    std::vector<std::pair<size_t, absl::StatusOr<PeerReply>>> answers;
    Completion<bool> news;
  };

  int Count(bool owners, State from, State to) const;
  void AddOwners();
  void AddFallbacks();
  // Asks one more replica if the answered and pending calls are too few for a quorum. Returns true if it has asked one.
  bool AskMore();
  bool AskNext(bool owner);
  // Repeats one call that may have been lost. Returns true if it has done so.
  bool AskAgain();
  void Send(size_t index);
  void Note(size_t index, absl::StatusOr<PeerReply> reply);
  // Makes `room_` cover `page` too. Returns false if there is no room.
  bool Cover(const ScanReply& page);
  // Sets the state of each asked replica that is now late or unreachable. Returns when to call this function again.
  MonotonicTime Review();
  bool IsMet() const;
  std::string Describe() const;

  const CorePtr core_;
  PeerHandler& replicas_;
  const CheckedRequest& read_;
  const ScanRequest request_;
  ReadBudget::Ticket& room_;
  size_t held_bytes_;  // With the answers so far.
  size_t answer_bytes_max_ = 0;
  bool lacks_room_ = false;
  std::vector<Source> sources_;
  bool has_fallbacks_ = false;  // True once the fallbacks are in `sources_`, or if the round may use none.
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();
};

}  // namespace henge
