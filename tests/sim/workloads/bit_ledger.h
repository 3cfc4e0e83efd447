// A bitmap that spans several records, and in which all clients set bits. The ledger generates the commands and checks
// their replies (I39).
//
// The TypedWorkload owns the ledger.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "tests/sim/workloads/typed_ledger.h"

namespace henge::sim {

class BitLedger {
 public:
  // `violations` must outlive the ledger.
  BitLedger(const std::string& tag, Violations* violations) : key_(tag + "bits"), violations_(violations) {}

  TypedStep Set(SimRandom& random);
  // Returns a read. `at_rest` says that the replicas are equal, so the read must show all acknowledged writes.
  TypedStep Read(bool at_rest);

 private:
  const std::string key_;
  Violations* const violations_;
  std::set<uint64_t> acknowledged_;
  std::set<uint64_t> exclusive_;
  std::set<uint64_t> possible_;
};

}  // namespace henge::sim
