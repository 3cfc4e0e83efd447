// Adds the store's bookkeeping to a RocksDB write batch: named metadata values (notes) and Merkle leaves. Internal to
// storage. The functions do no I/O.
#pragma once

#include <rocksdb/write_batch.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/byte_codec.h"
#include "storage/records/key_format.h"
#include "storage/records/stored_record.h"

namespace henge {

inline rocksdb::Status PutMeta(std::string_view name, std::string_view value, rocksdb::WriteBatch* batch) {
  std::string key = MetaKey(name);
  StoredRecord record{std::string(value), std::nullopt, 0};
  RecordHeader header(key, record);
  return batch->Put(key, std::string(header.bytes()).append(value));
}

inline rocksdb::Status PutNotes(const NoteChanges& changes, rocksdb::WriteBatch* batch) {
  for (const std::string& name : changes.removed) {
    if (rocksdb::Status status = batch->Delete(MetaKey(name)); !status.ok()) return status;
  }
  for (const auto& [name, value] : changes.written) {
    if (rocksdb::Status status = PutMeta(name, value, batch); !status.ok()) return status;
  }
  return rocksdb::Status::OK();
}

// Returns an upper bound on the bytes that PutNotes adds to a batch.
inline size_t BytesOfNotes(const NoteChanges& changes) {
  constexpr size_t kNoteOverheadBytes = 32 + RecordHeader::kBytesMax;
  size_t bytes = 0;
  for (const std::string& name : changes.removed) bytes += kNoteOverheadBytes + name.size();
  for (const auto& [name, value] : changes.written) bytes += kNoteOverheadBytes + name.size() + value.size();
  return bytes;
}

inline rocksdb::Status PutLeaf(LeafId leaf, uint64_t hash, rocksdb::ColumnFamilyHandle* family,
                               rocksdb::WriteBatch* batch) {
  if (hash == 0) return batch->Delete(family, LeafKey(leaf));  // an empty leaf takes no space
  char value[sizeof(hash)];
  PutFixed64(value, hash);
  return batch->Put(family, LeafKey(leaf), rocksdb::Slice(value, sizeof(value)));
}

}  // namespace henge
