// The acceptor of single-decree Paxos: what one member has promised and accepted for one version of the cluster state
// (P31).
//
// Pure. The owner stores Encode() durably before it tells anybody of a vote, and makes a new acceptor for each version.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>

#include "absl/status/statusor.h"
#include "core/base/ids.h"

namespace henge {

// One attempt to decide. Members never share a ballot; the greater of two takes precedence.
struct Ballot {
  uint64_t round = 0;  // from 1; 0 = none
  MemberId member;     // whose attempt it is

  constexpr bool IsNone() const { return round == 0; }
  constexpr auto operator<=>(const Ballot&) const = default;
  static auto Fields(auto& m) { return std::tie(m.round, m.member); }
  bool IsWellFormed() const { return IsNone() == (member == MemberId()); }
};

// The last value that a member has accepted; no ballot = none yet.
struct PaxosVote {
  Ballot ballot;
  std::string value;

  bool operator==(const PaxosVote&) const = default;
  static auto Fields(auto& m) { return std::tie(m.ballot, m.value); }
  bool IsWellFormed() const { return !ballot.IsNone() || value.empty(); }
};

class PaxosAcceptor {
 public:
  PaxosAcceptor() = default;

  // Promises to accept nothing below `ballot`, and returns whether it did. It promises only a ballot above all that it
  // has seen. A proposer that restarts and uses a ballot again therefore never gets a second quorum for it.
  bool Prepare(Ballot ballot);
  // Accepts `value` unless it has promised a higher ballot; returns whether it did.
  bool Accept(Ballot ballot, std::string value);

  Ballot promised() const { return promised_; }
  const PaxosVote& accepted() const { return accepted_; }
  bool operator==(const PaxosAcceptor&) const = default;

  // docs/internals/FORMAT.md, "Votes". `version` is the one that is voted on. DATA_LOSS for bytes that no encoder
  // wrote.
  std::string Encode(StateVersion version) const;
  struct Stored;
  static absl::StatusOr<Stored> Decode(std::string_view bytes);

 private:
  Ballot promised_;
  PaxosVote accepted_;  // its ballot is at most promised_
};

struct PaxosAcceptor::Stored {
  StateVersion version;
  PaxosAcceptor acceptor;
};

}  // namespace henge
