// Three typed keys of one partition that all clients share, with the checks of their replies (I30 to I32).
//
// An entry is a transaction or a script that increments a counter, and a field with the entry's own name. Members of a
// third hash are added and removed. Owned by the TypedWorkload.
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

// A request, and what has to hear of its end.
struct TypedStep {
  CommandRequest request;
  std::function<void(const CommandEnd&)> ended;
};

class TypedLedger {
 public:
  // `violations` outlives it.
  TypedLedger(const std::string& tag, Violations* violations)
      : count_(tag + "count"), runs_(tag + "runs"), members_(tag + "members"), violations_(violations) {}

  TypedStep Enter(bool by_script);
  TypedStep AddOrRemove(SimRandom& random);
  // `at_rest`: the replicas are equal, so it must show all that was acknowledged.
  TypedStep Read(bool at_rest);

 private:
  // What replies have told.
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
  std::set<int64_t> numbers_;        // of exclusive entries
  std::set<std::string> possible_;   // entries that were not refused
  std::set<std::string> contested_;  // members that somebody has tried to remove
};

}  // namespace henge::sim
