// A small world in which reaping runs: two owners, a fallback, and a network that keeps every message for ever. Tests
// explore all histories of it.
//
// The decisions are those of the product: StepOf, AgeOf, CatchUpWith, OwnPart, MergeRecord and MintVersion. One key
// is watched. A value X was deleted by T; the owners hold one of them each, and the fallback a hint with X.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "core/model/versions/object.h"
#include "replica/model/eras.h"
#include "replica/model/reap_step.h"

namespace henge::reaping_model {

// A member that loses its disk, or gets an old copy of it back.
enum class Loss : uint8_t { kNone, kWiped, kRolledBack };

struct Scenario {
  std::vector<ReapPhase> order = {ReapPhase::kProve, ReapPhase::kRaise, ReapPhase::kDrain,
                                  ReapPhase::kClose, ReapPhase::kFloor, ReapPhase::kErase};
  bool keep_hint_stamps = true;  // or hints get the era of their delivery
  bool compare_eras = true;      // or a member takes part in rounds although its disk went back
  bool other_keys = false;       // there are also rounds that condemn other keys only
  int rounds = 1;
  int messages_max = 1;
  int requests_max = 2;  // under way at once, on all members
  Loss loss = Loss::kNone;
  int loser = 0;    // the member that it happens to
  int writer = -1;  // the member through which a client writes W, after the loss if there is one
  // The record is instead a value that has expired, in one form everywhere. A member whose clock is behind touches it.
  bool touches = false;
  bool overlooks_touches = false;  // or owners erase the condemned versions whatever their expiry is by now
  bool judge_refusals = true;      // or only what comes back, and what is lost
  size_t states_max = 3'000'000;
};

struct Result {
  std::string fault;  // empty: no history breaks a promise
  std::vector<std::string> history;
  size_t states = 0;
  bool complete = true;  // all states were seen
  bool erased = false;   // some history erases the deleted record on both owners
};

Result Explore(const Scenario& scenario);

}  // namespace henge::reaping_model
