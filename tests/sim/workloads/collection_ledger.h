// A collection that all clients share. The ledger generates the commands and checks their replies (I33).
//
// Member names are long, so that even a small collection spans several records. The TypedWorkload owns the ledger.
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
    // In the first four kinds, each member is added once and then popped. A stream is read by a group instead of
    // popped.
    kSet,
    kSortedSet,
    kList,
    kStream,
    kCleared,   // A set that is also deleted as a whole.
    kScores,    // A sorted set whose members all clients create and increment.
    kVisitors,  // A HyperLogLog.
  };
  static constexpr int kKinds = 7;

  // `violations` must outlive the ledger.
  CollectionLedger(const std::string& tag, Kind kind, Violations* violations);

  const std::string& key() const { return key_; }
  TypedStep Change(SimRandom& random);
  // Returns a read. `at_rest` says that the replicas are equal, so the read must show all acknowledged writes.
  TypedStep Read(bool at_rest);

 private:
  // The changes that replies have confirmed.
  struct Known {
    std::map<int, int64_t> added;  // How often each member was added.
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
  std::map<int, int64_t> possible_;  // For each member, the number of adds that were not refused.
  // Maps each member whose add a majority confirmed to the first member added after the reply to that add.
  std::map<int, int> followed_by_;
  int unseen_pops_ = 0;  // The number of members that unanswered pops may have taken.
  // The number of deletes of the whole set that no majority has confirmed. Such a delete may remove any member.
  int open_clears_ = 0;
  int cleared_up_to_ = 0;  // The last member that a delete of the whole set, confirmed by a majority, may have removed.
};

}  // namespace henge::sim
