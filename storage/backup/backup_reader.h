// Reads a whole backup. For each key it merges the records and hints of all parts.
//
// All calls block, so a worker must make them. The parts are opened read-only, through links in the scratch folder. So
// the backup doesn't change.
//
// If a block of a part can't be read, the reader goes on behind it, because other parts may have its records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/model/ring/record_key.h"
#include "core/model/versions/object.h"
#include "storage/backup/backup_files.h"
#include "storage/model/backup_manifest.h"

namespace rocksdb {
class Env;
}

namespace henge {

class CollectionSpool;

class BackupReader {
 public:
  // `parts` are of one backup (CheckOneBackup).
  static absl::StatusOr<std::unique_ptr<BackupReader>> Open(BackupPlace place, std::vector<BackupManifest> parts);
  // Reads the two databases of each part where they lie, in an environment that outlives the reader.
  struct Database {
    std::string path;
    rocksdb::Env* env = nullptr;
  };
  struct Stores {
    BackupManifest manifest;
    Database records;
    Database hints;
    bool whole = true;  // not if a file has lost its end
  };
  static absl::StatusOr<std::unique_ptr<BackupReader>> OpenStores(std::vector<Stores> parts);
  // The same for databases whose bytes `env` downloads. This reader keeps `env`, and avoids reading a value twice.
  static absl::StatusOr<std::unique_ptr<BackupReader>> OpenRemote(BackupPlace place, std::vector<Stores> parts,
                                                                  std::shared_ptr<rocksdb::Env> env);
  ~BackupReader();

  struct Record {
    RecordKey key;
    Object object;
    Era era;  // the oldest of the merged copies (P21)
  };
  struct Page {
    std::vector<Record> records;
    uint64_t bytes = 0;  // of the objects
    // How many further records are damaged in all parts that have them, by bucket. None: the key is damaged, too.
    std::map<BucketId, uint64_t> damaged;
    bool done = false;  // the partition has no further record
    // Only if `done`: too few parts can be read in the partition, so that acknowledged writes may be missing.
    bool unreadable = false;
  };
  // The first partition, from `partition` on, that may have records in a part; kPartitionCount if there is none.
  absl::StatusOr<int> NextUsed(int partition);

  // The next records of `partition`, each key once: about `bytes_max` bytes and at most `records_max` records. Read all
  // pages of a partition before the next one. A call for another partition begins at its first record.
  absl::StatusOr<Page> Read(PartitionId partition, size_t bytes_max, size_t records_max);

  // Announces, before the first Read(), that FindPage() will be called for the heads of this typed bucket. Read() may
  // then return those heads at the end of their partition. Only the caller can tell which heads have pages.
  using HasPagesFn = bool (*)(const Object& head);
  void ExpectLookups(BucketId bucket, HasPagesFn has_pages);
  // One page of a collection in the partition of the last Read(). Its object is empty if no part has it intact. Read()
  // returns the page as well, and reports its damage.
  absl::StatusOr<Record> FindPage(const RecordKey& key) const;

 private:
  struct Part;
  class Hints;

  explicit BackupReader(BackupPlace place);
  // Links the databases of a part into one folder.
  absl::StatusOr<Stores> LinkFiles(BackupManifest manifest) const;
  absl::Status OpenPart(Stores stores, int open_files_max);
  absl::Status Enter(PartitionId partition);
  absl::Status ReadHints(Part& part, PartitionId partition);
  void Merge(Record* into, Object object, Era era) const;
  bool IsUnreadable(PartitionId partition) const;
  absl::Status AddRecord(Record record, Page* page);
  // Adds a head that was held back, or else ends the partition.
  absl::Status AddRest(PartitionId partition, Page* page);

  const BackupPlace place_;
  std::shared_ptr<rocksdb::Env> remote_;  // null if the files are local
  std::vector<std::unique_ptr<Part>> parts_;
  std::unique_ptr<Hints> hints_;  // of the present partition
  std::map<BucketId, HasPagesFn> spooled_buckets_;
  std::unique_ptr<CollectionSpool> spool_;  // of the present partition
  int partition_ = -1;
};

}  // namespace henge
