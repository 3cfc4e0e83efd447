// Checks the history of a versioned key that clients claim, by a put on the condition that it is absent (I60, P67).
// Another client reads the key strictly, and releases it by a strict delete on the condition that it is unchanged.
//
// Of the claims that had the key's lease, at most one wins between two releases. A released value never returns, and a
// refused one never appears. An acknowledged one stays until its release. A first attempt on a key that is surely
// absent isn't refused.
#pragma once

#include <string>
#include <vector>

#include "core/model/messages/messages.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/seams/sim_time.h"

namespace henge::sim {

struct ClaimedKey {
  // One call with all its attempts.
  struct Write {
    // The value of a claim, or the values that a release has read.
    std::vector<std::string> values;
    SimTime begun{};
    SimTime over = SimTime::max();  // A write with an unknown outcome may take effect at any time.
    MutationOutcome outcome = MutationOutcome::kUnknown;
    bool is_aborted = false;
    bool leased = false;
    int attempts = 1;
    bool meets_reaping = false;  // Reaping has taken versions of the key while the call was under way.
  };
  struct Read {
    SimTime begun{};
    std::vector<std::string> values;
  };

  std::string key;
  bool last_writer_wins = false;
  bool is_strict = false;  // If false, a node without a majority may serve a claim, without the lease.
  std::vector<Write> claims = {};
  std::vector<Write> releases = {};
  std::vector<Read> reads = {};  // The last one was made after all faults and writes.
};

void CheckClaims(const ClaimedKey& key, Violations* out);

}  // namespace henge::sim
