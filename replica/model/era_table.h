// The eras of a shard's partitions, in memory. The durable ones lie in the node's notes (replica/reaping/era_note.h).
//
// A value of one loop. Without any round so far it takes no room, and all eras are 0.
#pragma once

#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "replica/model/eras.h"

namespace henge {

class EraTable {
 public:
  const PartitionEras& Of(PartitionId partition) const { return RowOf(partition).eras; }
  // Stamps what is read or minted in the partition now.
  Era Now(PartitionId partition) const { return Of(partition).era; }
  // Whether records of the partition may have been reaped since this process started. They may then lack versions that
  // this process has minted.
  bool WasReaped(PartitionId partition) const { return RowOf(partition).reaped; }

  // Sets what the store knew when the process started.
  void Load(PartitionId partition, const PartitionEras& eras) { Row(partition).eras = eras; }
  void Set(PartitionId partition, const PartitionEras& eras) {
    EraRow& row = Row(partition);
    row.reaped = row.reaped || eras.floor > row.eras.floor;
    row.eras = eras;
  }

 private:
  struct EraRow {
    PartitionEras eras;
    bool reaped = false;
  };

  const EraRow& RowOf(PartitionId partition) const {
    static constexpr EraRow kNone;
    return rows_.empty() ? kNone : rows_[partition.value()];
  }
  EraRow& Row(PartitionId partition) {
    if (rows_.empty()) rows_.resize(kPartitionCount);
    return rows_[partition.value()];
  }

  std::vector<EraRow> rows_;
};

}  // namespace henge
