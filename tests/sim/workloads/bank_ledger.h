// Accounts in one partition, between which scripts move money. Each script reads two accounts and then sets both (I36).
//
// Each account also counts its changes. The replies therefore show whether the transfers and audits have one order, and
// whether that order agrees with real time. The TypedWorkload owns the ledger.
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
  // `is_promised` tells whether the bucket still has to be strictly serializable. `violations` must outlive the ledger.
  BankLedger(std::string tag, std::function<bool()> is_promised, Violations* violations)
      : tag_(std::move(tag)), is_promised_(std::move(is_promised)), violations_(violations) {}

  // Returns a random transfer. If `is_long` is true, the script spins between its read and its writes, for so long that
  // the node pauses it to serve other partitions.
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
  // Parses and checks `text`, an account's value in a reply. `known` holds the least change counts that the reply must
  // show.
  Account Observe(size_t account, const std::string& text, const Changes& known);
  void Expect(bool holds, const std::string& what);

  const std::string tag_;
  const std::function<bool()> is_promised_;
  Violations* const violations_;
  Changes known_ = {};     // The highest change count that replies have shown for each account.
  Changes possible_ = {};  // The number of each account's transfers that were not refused.
  // The balance of an account after a given number of changes.
  std::map<std::pair<size_t, int64_t>, int64_t> balances_;
  std::set<std::pair<size_t, int64_t>> made_;  // The account and change number of each acknowledged transfer.
};

}  // namespace henge::sim
