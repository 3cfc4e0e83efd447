// A cluster of acceptors and proposers: runs one random history at a time. The network loses, duplicates and reorders
// messages, and machines crash before a promise is durable.
#pragma once

#include <cstdint>
#include <set>
#include <string>

namespace henge::paxos_test {

enum class Plant : uint8_t {
  kNone,
  kForgetsPromise,     // an acceptor loses its promise before it is asked to accept
  kIgnoresAccepted,    // a proposer keeps its own value
  kPromiseNotDurable,  // an answer leaves before the promise is durable
  kGrantsTwice,        // an acceptor promises the same ballot twice
};

struct MutationOutcome {
  std::set<std::string> decided;  // more than one value: two states under one version number
  int crashes = 0, ballots = 0;
};

MutationOutcome RunHistory(uint64_t seed, Plant plant);

}  // namespace henge::paxos_test
