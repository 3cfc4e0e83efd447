// Stores the recovering, unconfirmed and lost partitions durably (P15). They are read at the start, and updated while
// the node runs.
//
// Owned by the node; control loop only, except the static functions, which block and are for start-up. A loss must be
// stored before anything depends on it. The end of a recovery may be stored later. A crash in between only costs one
// more comparison.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/figures.h"
#include "core/base/ids.h"
#include "core/model/trees/recovery_record.h"
#include "core/runtime/executor.h"
#include "storage/records/store_engine.h"

namespace henge {

struct RecoveryFigures : FigureSet {
  Gauge unconfirmed{this, "henge_partitions_unconfirmed",
                    "Rebuilt partitions whose strict reads wait for an absent owner (P15)."};
  Gauge lost{this, "henge_partitions_lost",
             "Partitions of which no owner had a whole copy, until an operator acknowledges the loss."};
};

class RecoveryNote {
 public:
  // The recovering partitions alone.
  static absl::StatusOr<std::set<PartitionId>> Load(StoreEngine& engine);
  static absl::Status Store(StoreEngine& engine, const std::set<PartitionId>& recovering);
  static absl::StatusOr<RecoveryRecord> LoadRecord(StoreEngine& engine);

  RecoveryNote(StoreEngine& engine, Executor& control, RecoveryRecord record);

  const RecoveryRecord& record() const { return record_; }
  const std::set<PartitionId>& recovering() const { return record_.recovering; }
  // The partitions that may lack acknowledged writes: the recovering and the unconfirmed ones.
  const std::set<PartitionId>& unsure() const { return unsure_; }
  size_t size() const { return record_.recovering.size(); }
  RecoveryFigures figures() const;

  void Lost(const std::vector<PartitionId>& partitions, RecoveryCause cause = RecoveryCause::kMissingData);
  void Apply(const RecoveryNews& news);
  // Forgets the lost partitions.
  void AcknowledgeLoss();
  // `written` runs once all changes so far are durable; never if the store fails.
  void WhenWritten(Closure written);

 private:
  void Write();

  StoreEngine& engine_;
  Executor& control_;
  RecoveryRecord record_;
  std::set<PartitionId> unsure_;
  std::string details_;  // as last written
  bool writing_ = false;
  bool changed_ = false;  // since the running write began
  std::vector<Closure> waiting_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace henge
