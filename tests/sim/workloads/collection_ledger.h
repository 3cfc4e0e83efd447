// Collections of one partition that all clients share, with the checks of their replies (I33).
//
// Names are long, so that a few members fill a page. Owned by the TypedWorkload.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/workloads/typed_ledger.h"

namespace henge::sim {

class CollectionLedger {
 public:
  enum class Kind : uint8_t {
    // Each member is added once, and popped. A stream is read by a group instead.
    kSet,
    kSortedSet,
    kList,
    kStream,
    kCleared,   // a set that is also deleted
    kScores,    // a sorted set whose members all clients create and increment
    kVisitors,  // a HyperLogLog
  };
  static constexpr int kKinds = 7;

  // `violations` outlives it.
  CollectionLedger(const std::string& tag, Kind kind, Violations* violations);

  const std::string& key() const { return key_; }
  TypedStep Change(SimRandom& random);
  // `at_rest`: the replicas are equal, so it must show all that was acknowledged.
  TypedStep Read(bool at_rest);

 private:
  // What replies have told.
  struct Known {
    std::map<int, int64_t> added;  // how often
    std::set<int> removed;
  };

  TypedStep Add(SimRandom& random);
  TypedStep Pop(int count);
  TypedStep Clear();
  void Judge(const Known& known, const RespValue& shown);
  void JudgeScores(const Known& known, const RespValue& shown);
  void Expect(bool holds, int member, const char* what);

  const Kind kind_;
  const std::string key_;
  Violations* const violations_;
  int names_ = 0;
  Known acknowledged_;
  Known exclusive_;
  std::map<int, int64_t> possible_;  // adds that were not refused
  std::map<int, int> followed_by_;   // of an exclusive add: the first member that was added after its reply
  int unseen_pops_ = 0;              // members that pops without a reply may have taken
  int open_clears_ = 0;              // without an exclusive reply: they may take any member
  int cleared_up_to_ = 0;            // the last member that the others may have taken
};

}  // namespace henge::sim
