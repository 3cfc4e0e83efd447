// Reads a range of keys from the store of records and from the store of hints (P56).
#include <string>
#include <utility>
#include <vector>

#include "storage/hints/hint_format.h"
#include "storage/records/key_format.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/first_rows.h"
#include "storage/rocksdb/rocks_engine.h"
#include "storage/rocksdb/rocks_hint_store.h"

namespace henge {

absl::StatusOr<StoreEngine::Page> RocksEngine::ReadRangePage(PartitionId partition, const RecordRange& range,
                                                             size_t bytes_max) {
  const std::string bucket = StorageKey({partition, range.bucket, ""}).substr(kLeafKeyBytes);
  std::vector<std::string> runs;
  for (int segment = 0; segment < kTreeLeaves; ++segment) {
    const LeafId leaf{partition, static_cast<uint8_t>(segment)};
    // Skip each segment whose Merkle leaf is 0, which means that it has no records. A small partition then needs few
    // seeks. No acknowledged write is missed, because a write updates its leaf before it is acknowledged.
    if (tree_key_ == ClusterId{} || leaves_.Leaf(leaf) != 0) runs.push_back(LeafKey(leaf) + bucket);
  }
  FirstRows first = ReadFirstRows(*parts_.db, runs, range, bytes_max);
  if (!first.status.ok()) return ReadStatus(first.status, "can't read a range");
  Page page{.items = {}, .cursor = std::move(first.last), .done = first.done};
  page.items.reserve(first.rows.size());
  for (const FirstRows::Row& row : first.rows) {
    std::optional<KeyedRecord> stored = ParseStored(row.key, row.value);
    if (stored.has_value()) page.items.emplace_back(std::move(stored->key), std::move(stored->record));
  }
  return page;
}

// Skips damaged hints without an error, because hinted handoff deals with them when it tries to deliver them.
absl::StatusOr<HintStore::Page> RocksHintStore::RangeNow(const RangeQuery& query, size_t bytes_max) {
  std::vector<std::string> runs;
  runs.reserve(query.targets.size());
  for (const MemberId target : query.targets) {
    runs.push_back(EncodeHintKey({target, {query.partition, query.keys.bucket, ""}}));
  }
  FirstRows first = ReadFirstRows(*base_.db, runs, query.keys, bytes_max);
  if (!first.status.ok()) return FromRocksRead(first.status, "can't read a range of hints");
  Page page;
  page.cursor = std::move(first.last);
  page.done = first.done;
  for (const FirstRows::Row& row : first.rows) {
    absl::StatusOr<HintKey> key = DecodeHintKey(row.key);
    absl::StatusOr<StoredHint> hint = DecodeStoredHint(row.key, row.value);
    if (key.ok() && hint.ok()) page.items.emplace_back(*std::move(key), *std::move(hint));
  }
  return page;
}

}  // namespace henge
