// Replaces a record that this node can't read from its disk by the merged copies of all other owners (P35).
//
// Loop-affine; owned by the replica. Runs one repair per key at a time, for a bounded number of keys. After a failed
// repair and a pause, the next use of the record starts another one. Until a repair succeeds, each read of the record
// fails. It never reads as absent, and no merge starts from it.
//
// All other owners must answer, so a repair waits for those that are down. Otherwise a version could be lost that only
// such an owner and the damaged copy hold.
#pragma once

#include <map>
#include <memory>

#include "core/base/figures.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "storage/records/replica_store.h"

namespace henge {

class RecordRepair {
 public:
  // Counts each repaired record in `mended`, which outlives this object.
  RecordRepair(MemberId self, ShardEnvironment environment, ReplicaStore& store, Counter& mended);
  ~RecordRepair();
  RecordRepair(const RecordRepair&) = delete;
  RecordRepair& operator=(const RecordRepair&) = delete;

  // Starts the repair of `key`, which was read as DATA_LOSS. Does nothing if a repair is in flight or failed a moment
  // ago. `era` is this node's: an owner with an older copy refuses to answer (P24).
  void Begin(const RecordKey& key, const RingPtr& ring, Era era);

 private:
  struct Mend {
    RingPtr ring;
    int missing = 0;  // owners that have not answered
    bool failed = false;
    bool found = false;
    Object object;  // the merge of the answers
  };

  void OnAnswer(const RecordKey& key, absl::StatusOr<PeerReply> reply);
  void Finish(const RecordKey& key);
  void Write(const RecordKey& key, Object object);
  void End(const RecordKey& key, const char* event, const absl::Status& status);

  const MemberId self_;
  ShardEnvironment env_;
  ReplicaStore& store_;
  std::map<RecordKey, std::shared_ptr<Mend>> under_way_;
  std::map<RecordKey, MonotonicTime> not_before_;  // when a failed repair may start again
  Counter& mended_;
  std::shared_ptr<bool> alive_;  // late answers find it expired
};

}  // namespace henge
