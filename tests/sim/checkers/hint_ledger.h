// I15: every hint is accounted for. A durable hint is delivered, merged into another one for the same owner and key,
// replaced by a dirty mark, or still stored.
//
// The ledger watches the hint stores of all nodes. A new hint must contain the one that it replaces (P16). A hint may
// be removed only after its target holds all of it durably (P18). Durable hints survive every restart, and only a wiped
// disk loses them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/base/time.h"
#include "core/model/versions/version_vector.h"
#include "storage/hints/hint_store.h"
#include "tests/sim/checkers/checkers.h"

namespace henge::sim {

struct HintLedgerFigures {
  uint64_t created = 0;
  uint64_t joined = 0;     // merged into a stored one
  uint64_t delivered = 0;  // and removed
  uint64_t marked = 0;     // replaced by a dirty mark
  uint64_t wiped = 0;      // lost with a wiped disk
};

class HintLedger {
 public:
  // A hint is handed to the store of `node`.
  void OnPut(int node, const HintKey& key, const VersionVector& vv);
  // That hint is durable.
  void OnPutDurable(int node, const HintKey& key, const VersionVector& vv);
  // A read of the store of `node` shows this hint, so it is durable. A crash may have dropped the earlier report.
  void OnSeen(int node, const HintKey& key, const VersionVector& vv);
  // A removal is handed to the store, and later ends. `delivered`: whether those who had to get the hint hold all of a
  // version vector durably.
  void OnRemoval(int node, const HintKey& key);
  void OnRemovalEnd(int node, const HintKey& key, bool removed,
                    const std::function<bool(const VersionVector&)>& delivered);
  // Like OnRemovalEnd, for a hint that a dirty mark replaces (P17). `needed`: the W that the mark was made for.
  // `holders_of`: how many nodes hold all of a version vector durably.
  void OnMarkEnd(int node, const HintKey& key, bool marked, uint32_t needed,
                 const std::function<uint32_t(const VersionVector&)>& holders_of);
  // Removals in flight on `node` may have taken effect, or not.
  void OnCrash(int node);
  void OnWipe(int node);
  // The store of `node` was opened, and counts `hints` hints.
  void OnOpened(int node, uint64_t hints);
  // To be called once no node keeps a hint: reports every hint that was lost.
  void CheckAllDelivered();

  // How many hints `node` must still hold.
  uint64_t Pending(int node) const;
  const HintLedgerFigures& figures() const { return figures_; }
  const Violations& violations() const { return violations_; }

 private:
  using Place = std::pair<int, HintKey>;
  struct Entry {
    VersionVector vv;
    bool maybe_gone = false;  // a removal was in flight at a crash
  };

  void EndRemoval(const Place& place);
  void Forget(std::map<Place, Entry>::iterator at);
  void Report(const Place& place, const std::string& what);

  std::map<Place, Entry> entries_;          // durable, except for maybe_gone
  std::map<Place, VersionVector> removed_;  // what a late read may still show
  std::map<Place, int> removals_;           // in flight
  HintLedgerFigures figures_;
  Violations violations_;
};

}  // namespace henge::sim
