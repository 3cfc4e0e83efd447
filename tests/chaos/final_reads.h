// The last reads of a run: every key through every node. A node forwards requests for keys that it does not own.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/tls.h"
#include "tests/chaos/load_history.h"
#include "tests/sim/checkers/checkers.h"

namespace henge::chaos {

// To be called after the clients have ended. Each read asks `replicas` owners, and is tried several times.
absl::StatusOr<std::vector<LoadHistory::FinalReads>> ReadAllKeys(const std::vector<std::string>& client_addresses,
                                                                 int keys, uint32_t replicas,
                                                                 const TlsOptions& tls = {});

// The verdict of the history on these reads, and an I17 for each node through which keys can't be read.
sim::Violations JudgeAll(LoadHistory& history, const std::vector<LoadHistory::FinalReads>& finals);

}  // namespace henge::chaos
