// Checks each write that a replica has made without a read against the record that a read would have found.
//
// P44 The item describes the replaced record correctly, and the new record is what a merge would have made.
//
// Owned by the MonitoredEngine of one process.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/model/ring/ring.h"
#include "storage/records/store_engine.h"

namespace henge::sim {

class OverwriteCheck {
 public:
  // To be called for each item before `engine` gets it. Returns what is wrong with it.
  std::optional<std::string> OnCommit(const CommitItem& item, StoreEngine& engine, const Ring& ring);

  // The key has changed by other means than a commit.
  void Forget(const RecordKey& key) { written_.erase(key); }

 private:
  // The newest record of `key`, empty if there is none. Nothing if only the disk could tell.
  std::optional<std::string> Newest(const RecordKey& key, StoreEngine& engine) const;

  std::map<RecordKey, std::string> written_;  // by this process; empty: erased
};

}  // namespace henge::sim
