// A bitmap in pieces, in which all clients set bits, with the checks of its replies (I39).
//
// Owned by the TypedWorkload.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "tests/sim/workloads/typed_ledger.h"

namespace henge::sim {

class BitLedger {
 public:
  // `violations` outlives it.
  BitLedger(const std::string& tag, Violations* violations) : key_(tag + "bits"), violations_(violations) {}

  TypedStep Set(SimRandom& random);
  // `at_rest`: the replicas are equal, so it must show all that was acknowledged.
  TypedStep Read(bool at_rest);

 private:
  const std::string key_;
  Violations* const violations_;
  std::set<uint64_t> acknowledged_;
  std::set<uint64_t> exclusive_;
  std::set<uint64_t> possible_;
};

}  // namespace henge::sim
