// The state of one record that a restore is sending to its replicas. Internal to the BackupService, on the control
// loop.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "node/backup/backup_service.h"

namespace henge {

struct BackupService::Sending {
  RecordKey key;
  std::string object;
  Era era;
  bool live = false;           // True if the record has a value. Failing to restore a record without one loses nothing.
  std::vector<MemberId> have;  // The members that have stored the record durably.
  // True if an owner has collected tombstones since the backup. Replicas then refuse the record, because it could bring
  // a deleted key back.
  bool stale = false;
  // With RestoreInto::kSameUndeleting, this object is sent instead if the key has no record in the cluster.
  struct Undeletion {
    RecordKey head;
    std::string object;
    Era era;
  };
  std::optional<Undeletion> if_absent = {};
  absl::Status last;  // The last error that a replica returned for this record.

  // Returns true if the record in a replica's reply `held` has every version of this record, or a later version.
  bool IsKnownTo(const ReadReply& held) const {
    if (held.same) return true;
    const absl::StatusOr<Object> theirs = Object::Decode(held.object);
    const absl::StatusOr<Object> ours = Object::Decode(object);
    return held.found && theirs.ok() && ours.ok() &&
           std::all_of(ours->siblings().begin(), ours->siblings().end(), [&](const Sibling& version) {
             return theirs->vv().Covers(version.dot) || ours->IsOverruled(version, theirs->retried());
           });
  }
};

}  // namespace henge
