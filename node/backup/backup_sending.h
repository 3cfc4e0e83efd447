// A restored record on its way to its holders. Internal to the BackupService, on the control loop.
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
  bool live = false;           // has a value: who lacks a record without one lacks nothing
  std::vector<MemberId> have;  // they hold it durably
  bool stale = false;          // an owner has erased deleted records since the backup
  // With RestoreInto::kSameUndeleting: what to send instead if the key has no record.
  struct Undeletion {
    RecordKey head;
    std::string object;
    Era era;
  };
  std::optional<Undeletion> if_absent = {};
  absl::Status last;  // the last error of a holder

  // Whether a holder's record has taken in each version of this one: it has them still, or what came after them.
  bool IsKnownTo(const ReadReply& held) const {
    if (held.same) return true;
    const absl::StatusOr<Object> theirs = Object::Decode(held.object);
    const absl::StatusOr<Object> ours = Object::Decode(object);
    return held.found && theirs.ok() && ours.ok() &&
           std::all_of(ours->siblings().begin(), ours->siblings().end(),
                       [&theirs](const Sibling& version) { return theirs->vv().Covers(version.dot); });
  }
};

}  // namespace henge
