// A small world in which a backup is taken and restored while records are deleted and reaped: two owners and a
// fallback. Tests explore all histories of it.
//
// The decisions are those of the product: StepOf, AgeOf, RestoreStamp, MergeRecord and MintVersion. One key is watched.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace henge::backup_model {

enum class Start : uint8_t {
  kLive,     // both owners hold the value X
  kHinted,   // only the fallback holds X, as a hint, and has acknowledged it
  kDeleted,  // X was deleted, but one owner has missed that so far
};

struct Scenario {
  Start start = Start::kLive;
  // The rules. Each one that is false is a planted bug.
  bool stamps_old = true;     // what is restored has the era of the backup, or else the present one
  bool holds_reaping = true;  // no round goes on while the members take their parts
  bool hints_first = true;    // the hints are taken before the records, or else after them
  int rounds = 2;
};

struct Result {
  std::string fault;  // empty: no history breaks a promise
  std::vector<std::string> history;
  size_t states = 0;
  bool erased = false;    // some history erases the deleted record
  bool restored = false;  // some history brings a lost value back from the backup
};

Result Explore(const Scenario& scenario);

}  // namespace henge::backup_model
