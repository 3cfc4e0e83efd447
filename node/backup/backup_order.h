// The orders of the command `henge backup` to one node, and the node's report on its work.
//
// Plain values. The command drives a backup: it orders each step from all members, and judges the parts as a set.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "storage/model/restored.h"

namespace henge {

// Where the records of one bucket go.
struct BucketRoute {
  std::string from;  // name in the backup
  std::string to;    // name in this cluster
  RestoreInto into = RestoreInto::kNew;
};

struct BackupOrder {
  enum class Action : uint8_t {
    kHold = 1,     // holds reaping up, and takes the hints
    kTake = 2,     // takes the records, and begins to copy both; only after all members have done kHold
    kVerify = 3,   // begins to compare the bytes of the parts of `members` with their checksums
    kRestore = 4,  // begins to send the records of a share of the partitions to their owners
    kDelete = 5,
    kStop = 6,  // ends the present work if it is for `name`, and leaves nothing unfinished
    kRead = 7,  // begins to read the records of a share of the partitions as kRestore does, and sends none
  };
  Action action = Action::kVerify;
  std::string name;
  uint64_t number = 0;               // kHold, kTake: of the backup; kDelete: of the parts to delete, 0 = all
  StateVersion state;                // as well: the cluster state of all parts
  std::string base;                  // kTake: the backup whose files need no copy; empty = none
  std::vector<std::string> members;  // kVerify
  std::vector<BucketRoute> buckets;  // kRestore: the others stay out
  uint32_t share = 0;                // kRestore, kRead: the partitions that are `share` modulo `shares`
  uint32_t shares = 1;
  uint64_t sequence = 0;  // kTake: as in the manifest
};

// The last work of a node that took longer than one call.
struct BackupWork {
  BackupOrder::Action action = BackupOrder::Action::kVerify;
  std::string name;
  bool running = false;
  absl::Status status;  // of work that has ended
  uint64_t done = 0;    // of `total`: bytes; kRestore, kRead: partitions
  uint64_t total = 0;
  uint64_t records = 0;  // kRestore: that the owners have now; kRead: that can be restored
  uint64_t bytes = 0;    // of these records
  // kRestore: values that the owners lack, and refuse because deleted records were erased there since.
  uint64_t refused = 0;
  uint64_t stale = 0;      // kRestore: records that owners refused for that reason, also those that they have
  uint64_t undeleted = 0;  // kRestore: keys that came back although they may have been deleted since
  uint64_t damaged = 0;    // kRestore, kRead: records that are damaged in all parts that have them
  std::vector<PartitionId> damaged_in;  // the first kDamagedPartitionsMax partitions with such records, ascending
  // kRestore, kRead: partitions in which too few parts can be read, so that acknowledged writes may be missing.
  uint64_t unreadable = 0;
  std::vector<PartitionId> unreadable_in;  // the first kDamagedPartitionsMax of them, ascending
};

// So many partitions with damage are named.
inline constexpr size_t kDamagedPartitionsMax = 100;

}  // namespace henge
