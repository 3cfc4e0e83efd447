// Three typed keys in one partition, which all clients share. The ledger generates the commands and checks their
// replies (I30 to I32).
//
// An *entry* is a transaction or a script that increments a counter, and also a hash field named after the entry. The
// third key is a hash whose members are added and removed. The TypedWorkload owns the ledger.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/cluster/command_client.h"

namespace henge::sim {

// A request, and the callback that must receive its result.
struct TypedStep {
  CommandRequest request;
  std::function<void(const CommandEnd&)> ended;
};

class TypedLedger {
 public:
  // `violations` must outlive the ledger.
  TypedLedger(const std::string& tag, Violations* violations)
      : count_(tag + "count"), runs_(tag + "runs"), members_(tag + "members"), violations_(violations) {}

  TypedStep Enter(bool by_script);
  TypedStep AddOrRemove(SimRandom& random);
  // Returns a read. `at_rest` says that the replicas are equal, so the read must show all acknowledged writes.
  TypedStep Read(bool at_rest);

 private:
  // The changes that replies have confirmed.
  struct Known {
    int64_t count = 0;
    std::set<std::string> entries;
    std::set<std::string> added;
    std::set<std::string> removed;
  };

  void Judge(const Known& known, const RespValue& shown, bool at_rest);
  void Expect(bool holds, const char* invariant, const std::string& what);

  const std::string count_, runs_, members_;
  Violations* const violations_;
  int names_ = 0;
  Known acknowledged_;
  Known exclusive_;
  // The counter values in the replies that a majority of the owners stood behind. No value may occur twice.
  std::set<int64_t> numbers_;
  // The names of the transactions and scripts that were not refused, and so may have run.
  std::set<std::string> possible_;
  std::set<std::string> contested_;  // The members that some client has tried to remove.
};

}  // namespace henge::sim
