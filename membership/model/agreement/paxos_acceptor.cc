#include "membership/model/agreement/paxos_acceptor.h"

#include <utility>

#include "absl/status/status.h"
#include "core/base/check.h"
#include "core/base/fields.h"

namespace henge {
namespace {

constexpr uint8_t kAcceptorVersion = 1;

}  // namespace

bool PaxosAcceptor::Prepare(Ballot ballot) {
  HENGE_CHECK(accepted_.ballot <= promised_);  // P31: a vote is a promise, too
  if (ballot <= promised_) return false;
  promised_ = ballot;
  return true;
}

bool PaxosAcceptor::Accept(Ballot ballot, std::string value) {
  if (ballot.IsNone() || ballot < promised_) return false;
  promised_ = ballot;
  HENGE_CHECK(accepted_.ballot <= ballot);  // P31: no earlier ballot replaces a vote
  accepted_ = {ballot, std::move(value)};
  return true;
}

std::string PaxosAcceptor::Encode(StateVersion version) const {
  return EncodeMessage(kAcceptorVersion, version, promised_, accepted_);
}

absl::StatusOr<PaxosAcceptor::Stored> PaxosAcceptor::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  const bool known = in.Byte() == kAcceptorVersion;
  Stored stored;
  PaxosAcceptor& acceptor = stored.acceptor;
  ReadFields(&in, stored.version, acceptor.promised_, acceptor.accepted_);
  if (!known || !in.AtEnd() || acceptor.promised_ < acceptor.accepted_.ballot) {
    return absl::DataLossError(
        "the votes that this node has stored are damaged: start the node with an empty data directory, so that the "
        "other members bind it anew");
  }
  return stored;
}

}  // namespace henge
