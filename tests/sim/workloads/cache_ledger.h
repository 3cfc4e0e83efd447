// A few keys in one partition of a cache, which all clients share. The ledger checks that no hit shows a replaced value
// (I35).
//
// The TypedWorkload owns the ledger. Its times are logical: a counter that advances as commands begin and end.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "tests/sim/workloads/typed_ledger.h"

namespace henge::sim {

class CacheLedger {
 public:
  static constexpr size_t kKeys = 8;

  // `hits` and `violations` must outlive the ledger. If `in_hash` is true, the ledger uses the fields of one hash
  // instead of keys, each field in a separate record of the hash.
  CacheLedger(std::string tag, bool in_hash, uint64_t* hits, Violations* violations)
      : tag_(std::move(tag)), in_hash_(in_hash), hits_(hits), violations_(violations) {}

  TypedStep Change(SimRandom& random);
  TypedStep Flush();
  TypedStep Read(size_t key);

 private:
  std::string NameOf(size_t key) const { return tag_ + std::to_string(key); }

  CommandWords WriteOfKey(size_t key, const std::string& value, SimRandom& random) const;
  CommandWords WriteOfField(size_t key, const std::string& value, SimRandom& random) const;
  TypedStep ReadFields();
  void CheckHit(size_t key, const std::string& value, int64_t replaced);

  const std::string tag_;
  const bool in_hash_;
  uint64_t* const hits_;
  Violations* const violations_;
  int64_t now_ = 0;
  // Maps each value whose write was not refused to the time at which the write was acknowledged or a read first showed
  // the value.
  std::map<std::string, int64_t> known_at_;
  // The latest start time of an acknowledged write or delete of each key.
  std::array<int64_t, kKeys> replaced_at_ = {};
};

}  // namespace henge::sim
