// Stores the eras of all partitions of a node durably (P21 to P24).
//
// Owned by the node; control loop only, except Load, which blocks and is for start-up. One note holds the eras of 128
// neighbouring partitions, so a change writes little. Changes wait for the next tick (kReapTick), and share its sync.
// In a store without notes, no round has taken place.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/limits.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/meta_store.h"
#include "replica/model/eras.h"

namespace henge {

// Each note's name is this and its number.
inline constexpr char kEraNotes[] = "eras-";

class EraNote {
 public:
  // The eras of all partitions.
  static absl::StatusOr<std::vector<PartitionEras>> Load(MetaStore& store);

  EraNote(MetaStore& store, Clock& clock, Executor& control, std::vector<PartitionEras> eras);

  const std::vector<PartitionEras>& eras() const { return eras_; }
  // `written` runs once the change is durable; never if the store fails.
  void Set(PartitionId partition, const PartitionEras& eras, Closure written);

 private:
  static constexpr size_t kPartitionsOfNote = 128;
  static constexpr size_t kNotes = kPartitionCount / kPartitionsOfNote;

  struct Note {
    bool writing = false;
    std::vector<Closure> waiting;  // for a write that has not begun yet
  };

  void WriteAtNextTick();
  void Write(size_t index);

  MetaStore& store_;
  Clock& clock_;
  Executor& control_;
  std::vector<PartitionEras> eras_;
  std::array<Note, kNotes> notes_;
  bool due_ = false;  // a write waits for its tick
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace henge
