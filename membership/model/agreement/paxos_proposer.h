// The proposer of single-decree Paxos: leads one ballot through prepare and accept to a decision.
//
// Pure. The driver sends each voter the message of the present phase, and passes in each answer once. It must match
// answers to the message that they answer, not just to the ballot: a restarted process may use a ballot again. If
// voters have accepted values before, the one with the highest ballot replaces the driver's own value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "membership/model/agreement/paxos_acceptor.h"

namespace henge {

// The answer of one voter. kSilent stands for a voter that can't be reached, or whose vote doesn't count.
struct PaxosAnswer {
  enum class Kind : uint8_t { kGranted, kRefused, kSilent };
  Kind kind = Kind::kSilent;
  Ballot promised;     // kRefused: what it has promised
  PaxosVote accepted;  // kGranted, of a prepare: what it had accepted
};

class PaxosProposer {
 public:
  // `quorum` of `voters` decide. It is more than half of them, so that any two quorums share a voter.
  PaxosProposer(Ballot ballot, std::string value, std::vector<MemberId> voters, size_t quorum);

  enum class Phase : uint8_t {
    kPrepare,
    kAccept,
    kDecided,  // value() is the decision
    kLost,     // this ballot can't decide any more; a later one may, perhaps on the same value
  };
  Phase phase() const { return phase_; }
  Ballot ballot() const { return ballot_; }
  // The proposed value; from kAccept on it may be another member's.
  const std::string& value() const { return value_; }

  // Takes an answer to the message of `phase`. Repeated answers of a voter and answers to an earlier phase don't count.
  void OnAnswer(Phase phase, MemberId from, PaxosAnswer answer);

  // The highest round that a voter has named. The next attempt must use a higher one.
  uint64_t round_seen() const { return round_seen_; }
  // The voters that have not granted the present phase, or the phase in which the ballot was lost.
  std::vector<MemberId> Missing() const;

 private:
  const Ballot ballot_;
  const std::vector<MemberId> voters_;
  const size_t quorum_;
  std::string value_;
  Ballot taken_over_;  // the ballot that value_ was accepted under; none = our own value
  Phase phase_ = Phase::kPrepare;
  std::set<MemberId> granted_;
  std::set<MemberId> answered_;
  uint64_t round_seen_;
};

}  // namespace henge
