// Backups, step by step, as `henge backup` makes them. Most programs want that command.
//
// Every function blocks, and opens a connection of its own to one node. henge/admin.h explains the arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/admin.h"

namespace henge {
inline namespace v0 {

struct BackupStep {
  enum class Action : uint8_t {
    kHold = 1,     // holds the reaping of deleted records up, and takes the hints
    kTake = 2,     // after all members have done that: takes the records, and begins to copy both
    kVerify = 3,   // begins to compare the bytes of parts with their checksums
    kRestore = 4,  // begins to send records to their owners
    kDelete = 5,
    kStop = 6,  // ends the present work if it is for `name`, and leaves nothing unfinished
    kRead = 7,  // begins to read records as kRestore does, and sends none
  };
  struct OfBucket {
    std::string from;  // in the backup
    std::string to;    // in the cluster
    // 1 the bucket that the backup was taken of, 2 one made for this, 3 another one that is empty. 4 is as 1, but keys
    // without a record come back even if they may have been deleted.
    uint32_t into = 0;
  };
  Action action = Action::kVerify;
  std::string name;                  // of the backup
  uint64_t number = 0;               // kHold, kTake: random, the same for all members; kDelete: only its parts, 0 = all
  uint64_t state_version = 0;        // as well: of the cluster state
  std::string base;                  // kTake: the backup whose files need no copy; empty = none
  std::vector<std::string> members;  // kVerify: whose parts
  std::vector<OfBucket> buckets;     // kRestore
  uint32_t share = 0;                // kRestore, kRead: the partitions that are `share` modulo `shares`
  uint32_t shares = 1;
  uint64_t sequence = 0;  // kTake: above that of all earlier backups in the directory; 0 if that is unknown
};
absl::Status OrderBackup(std::string_view endpoint, const BackupStep& step, const AdminOptions& options);

// One member's part of a backup, in the folder of the node that was asked.
struct BackupPartView {
  std::string name;  // of the backup
  std::string member;
  absl::Status status;  // why the part can't be used
  uint64_t number = 0;
  uint64_t begun_ms = 0;             // Unix time
  uint64_t ended_ms = 0;             // as well
  uint64_t bytes = 0;                // of all its files
  uint64_t bytes_here = 0;           // without those that lie in earlier backups
  std::vector<std::string> needs;    // these backups
  std::vector<std::string> members;  // of the cluster when it was taken
  std::string manifest;              // without its files; only if the backup was named
  uint64_t sequence = 0;             // a later backup has a greater one, whatever the clocks show; 0 if it has none
};
// The last work of a node.
struct BackupWorkView {
  BackupStep::Action action = BackupStep::Action::kVerify;
  std::string name;
  bool running = false;
  absl::Status status;  // of work that has ended
  uint64_t done = 0;    // of `total`
  uint64_t total = 0;
  uint64_t records = 0;  // kRestore: those that the owners have by now; kRead: those that can be restored
  uint64_t bytes = 0;    // of these
  uint64_t refused = 0;  // values that the owners lack, and refuse as too old
  uint64_t damaged = 0;  // kRestore, kRead: records that are damaged in all parts that have them
  std::vector<uint32_t> damaged_partitions;  // the first ones with such records, ascending
  // kRestore, kRead: partitions in which too few parts can be read, so that acknowledged writes may be missing.
  uint64_t unreadable = 0;
  std::vector<uint32_t> unreadable_partitions;  // the first ones of these, ascending
  uint64_t undeleted = 0;  // kRestore: keys that came back although they may have been deleted since the backup
};
// A bucket that has taken the place of others by conversions or flushes.
struct SuccessorView {
  uint32_t id = 0;
  uint32_t first_id = 0;  // of the first bucket in its line
  uint32_t conversions = 0;
};
struct BackupsView {
  std::vector<BackupPartView> parts;
  std::optional<BackupWorkView> work;
  std::vector<SuccessorView> successors = {};
};
// Without a name no parts are listed, with an empty one those of all backups. Work that nobody asks about for half a
// minute stops.
absl::StatusOr<BackupsView> GetBackups(std::string_view endpoint, const std::optional<std::string>& name,
                                       const AdminOptions& options);

// As CreateBucket and SetBucket. In the same step, the Redis databases with the ids `displaced` give up their names and
// numbers. Each keeps its keys, as the bucket "displaced-ID". To displace any needs an administrator of all buckets.
absl::StatusOr<uint64_t> CreateBucketInPlaceOf(std::string_view endpoints, const BucketOptions& bucket,
                                               const std::vector<uint32_t>& displaced, const AdminOptions& options);
absl::StatusOr<uint64_t> SetBucketInPlaceOf(std::string_view endpoints, const BucketOptions& bucket,
                                            const std::vector<uint32_t>& displaced, const AdminOptions& options);

// Adds `letters` to the cluster's notify-keyspace-events. Returns the version of the cluster state that has them.
absl::StatusOr<uint64_t> AddKeyEvents(std::string_view endpoints, std::string_view letters,
                                      const AdminOptions& options);

}  // namespace v0
}  // namespace henge
