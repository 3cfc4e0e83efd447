// Accounts in one partition, between which scripts move money: they read two accounts, and then set both (I36).
//
// An account also counts its changes. So the replies show whether the transfers and audits have one order, and whether
// that agrees with real time. Owned by the TypedWorkload.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/workloads/typed_ledger.h"

namespace henge::sim {

class BankLedger {
 public:
  // `is_promised` tells whether the bucket still has to be strictly serializable. `violations` outlives it.
  BankLedger(std::string tag, std::function<bool()> is_promised, Violations* violations)
      : tag_(std::move(tag)), is_promised_(std::move(is_promised)), violations_(violations) {}

  // With `is_long` it idles between its read and its writes, until it is a long job.
  TypedStep Transfer(SimRandom& random, bool is_long = false);
  TypedStep Audit();

 private:
  static constexpr size_t kAccounts = 5;
  struct Account {
    int64_t changes = 0;
    int64_t balance = 0;
  };
  using Changes = std::array<int64_t, kAccounts>;

  std::string KeyOf(size_t account) const;
  // A reply shows the account so. Its request began when `known` was known.
  Account Observe(size_t account, const std::string& text, const Changes& known);
  void Expect(bool holds, const std::string& what);

  const std::string tag_;
  const std::function<bool()> is_promised_;
  Violations* const violations_;
  Changes known_ = {};                                      // that replies have shown
  Changes possible_ = {};                                   // by the transfers that were not refused
  std::map<std::pair<size_t, int64_t>, int64_t> balances_;  // of an account after so many changes
  std::set<std::pair<size_t, int64_t>> made_;               // the changes of acknowledged transfers
};

}  // namespace henge::sim
