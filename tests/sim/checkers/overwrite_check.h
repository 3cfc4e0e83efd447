// Checks each write that a replica makes without first reading the stored record. The CommitItem must describe the
// stored record correctly, and the new record must equal the result of a merge with the stored one (P44).
//
// The MonitoredEngine of one process owns the check.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/model/ring/ring.h"
#include "storage/records/store_engine.h"

namespace henge::sim {

class OverwriteCheck {
 public:
  // Returns what is wrong with `item`, or nullopt. Call it for each item before `engine` gets the item.
  std::optional<std::string> OnCommit(const CommitItem& item, StoreEngine& engine, const Ring& ring);

  // Forgets the last write of `key`. Call it when the key has changed without a commit, for example by an ingested
  // table.
  void Forget(const RecordKey& key) { written_.erase(key); }

 private:
  // Returns the newest record of `key`, or "" if the key has none. Returns nullopt if only a disk read could tell.
  std::optional<std::string> Newest(const RecordKey& key, StoreEngine& engine) const;

  std::map<RecordKey, std::string> written_;  // The last record that this process wrote for each key. "" means erased.
};

}  // namespace henge::sim
