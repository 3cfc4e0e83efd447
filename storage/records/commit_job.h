// One batch on its way to the commit worker. Internal to storage.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/runtime/batch_worker.h"
#include "core/runtime/executor.h"
#include "storage/records/generations.h"
#include "storage/records/store_engine.h"
#include "storage/records/stored_record.h"

namespace henge {

struct CommitJob : WorkItem {
  // An item as the store writes it.
  struct Row {
    std::string_view storage_key;  // in `storage_keys`
    const CommitItem* item;
    uint32_t generation;  // that `header` names
    RecordHeader header;
  };

  CommitJob(std::vector<CommitItem> items, Executor* loop, StoreEngine::CommitDone done);

  // Encodes, checksums and sorts the items. The shards do this, because a node has only one commit worker.
  void MakeRows(const Generations& generations);

  std::vector<CommitItem> items;
  std::string storage_keys;
  std::vector<Row> rows;
  std::vector<const Row*> sorted_rows;  // in storage order; the last one of a key comes first
  std::string meta_name;                // a metadata note to write instead of items; empty = none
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
