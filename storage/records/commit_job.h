// One batch on its way to the commit worker. Internal to storage.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "core/runtime/batch_worker.h"
#include "core/runtime/executor.h"
#include "storage/records/store_engine.h"

namespace henge {

struct CommitJob : WorkItem {
  CommitJob(std::vector<CommitItem> items, Executor* loop, StoreEngine::CommitDone done);

  std::vector<CommitItem> items;
  std::string meta_name;  // a metadata note to write instead of items; empty = none
  std::string meta_value;
  NoteChanges notes;  // the same for several
  Sync notes_sync = Sync::kLater;
  std::optional<LeafId> rewrite;  // the leaf to compute instead of items; `rewritten` gets the answer
  StoreEngine::RewriteDone rewritten;
  std::optional<LeafId> drop;  // the leaf to delete instead of items, if it still has `drop_hash`
  uint64_t drop_hash = 0;
  StoreEngine::DropDone dropped;
  std::optional<ReleaseLevel> level;    // the mark of the store to write instead of items
  std::optional<WholePartition> whole;  // the partition to drop instead of items; `dropped` gets the answer
  absl::AnyInvocable<void()> step;      // to run between two batches, instead of items
  Executor* loop;
  StoreEngine::CommitDone done;
  bool rest = false;  // nothing to write: the store is idle and gives memory back
  size_t bytes = 0;   // what the items take in a WriteBatch, at most
};

}  // namespace henge
