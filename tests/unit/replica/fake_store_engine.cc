#include "tests/unit/replica/fake_store_engine.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/model/ring/bucket.h"
#include "storage/records/key_format.h"

namespace henge::node_test {

StoreEngine::ReadResult FakeStoreEngine::ReadOne(const RecordKey& key) const {
  if (unreadable.contains(key.key)) return absl::DataLossError("the record does not pass its checksum");
  auto record = records.find(key);
  if (record == records.end()) return std::optional<StoredRecord>();
  return std::optional<StoredRecord>(record->second);
}

std::vector<StoreEngine::ReadResult> FakeStoreEngine::ReadCached(std::span<const RecordKey* const> keys) {
  std::vector<ReadResult> results;
  for (const RecordKey* key : keys) {
    results.push_back(on_disk ? ReadResult(absl::UnavailableError("needs the disk")) : ReadOne(*key));
  }
  return results;
}

void FakeStoreEngine::ReadBlocking(std::vector<RecordKey> keys, Executor& loop, ReadDone done) {
  held_reads_.push_back([this, keys = std::move(keys), &loop, done = std::move(done)]() mutable {
    std::vector<ReadResult> results;
    for (const RecordKey& key : keys) results.push_back(ReadOne(key));
    loop.Post([results = std::move(results), done = std::move(done)]() mutable { done(std::move(results)); });
  });
}

void FakeStoreEngine::Commit(std::vector<CommitItem> items, Executor& loop, CommitDone done) {
  ++commits;
  synced = std::any_of(items.begin(), items.end(), [](const CommitItem& item) { return item.sync == Sync::kNow; });
  syncs += synced ? 1 : 0;
  Closure commit = [this, items = std::move(items), &loop, done = std::move(done)]() mutable {
    if (commit_error.ok()) {
      for (const CommitItem& item : items) {
        if (mended_by_writing) unreadable.erase(item.key.key);
        if (item.erase) {
          records.erase(item.key);
        } else {
          records[item.key] = item.record;
        }
      }
    }
    loop.Post([status = commit_error, items = std::move(items), done = std::move(done)]() mutable {
      done(std::move(status), std::move(items));
    });
  };
  held_commits_.push_back(std::move(commit));
  if (!hold_commits) loop_.Post([this] { ReleaseCommits(); });
}

void FakeStoreEngine::Scan(PartitionId partition, std::string cursor, size_t bytes_max, Executor& loop, ScanDone done) {
  ++scans;
  if (!scan_error.ok()) {
    loop.Post([error = scan_error, done = std::move(done)]() mutable { done(error); });
    return;
  }
  Page page{.cursor = cursor, .done = true};
  std::map<std::string, const RecordKey*> in_order;
  for (const auto& [key, record] : records) {
    if (key.partition == partition) in_order.emplace(StorageKey(key), &key);
  }
  size_t bytes = 0;
  for (auto at = in_order.upper_bound(cursor); at != in_order.end(); ++at) {
    const auto& [key, record] = *records.find(*at->second);
    if (bytes >= bytes_max) {
      page.done = false;
      break;
    }
    bytes += record.object.size();
    page.cursor = at->first;
    page.items.emplace_back(key, record);
  }
  loop.Post([page = std::move(page), done = std::move(done)]() mutable { done(std::move(page)); });
}

void FakeStoreEngine::ScanKeys(PartitionId partition, BucketId only, std::string cursor, size_t bytes_max,
                               Executor& loop, ScanDone done) {
  Scan(partition, std::move(cursor), bytes_max, loop,
       [only, done = std::move(done)](absl::StatusOr<Page> page) mutable {
         const auto is_other = [only](const auto& item) {
           return only == BucketId() ? IsPageBucket(item.first.bucket) : item.first.bucket != only;
         };
         if (page.ok()) std::erase_if(page->items, is_other);
         done(std::move(page));
       });
}

std::vector<BucketKeys> FakeStoreEngine::CountKeys(int64_t /*now_ms*/) const {
  if (!counted.empty()) return counted;
  std::map<BucketId, uint64_t> counts;
  for (const auto& [key, record] : records) ++counts[key.bucket];
  std::vector<BucketKeys> keys;
  for (const auto& [bucket, count] : counts) keys.push_back({.bucket = bucket, .records = count});
  return keys;
}

void FakeStoreEngine::Seek(PartitionId from, BucketId bucket, std::string prefix, Executor& loop, SeekDone done) {
  int found = kPartitionCount;
  for (const auto& [key, record] : records) {
    if (key.partition < from || key.bucket != bucket || !key.key.starts_with(prefix)) continue;
    found = std::min<int>(found, key.partition.value());
  }
  loop.Post([found, done = std::move(done)]() mutable { done(found); });
}

absl::Status FakeStoreEngine::OpenTrees(ClusterId cluster) {
  tree_key_ = cluster;
  return absl::OkStatus();
}

PartitionTree FakeStoreEngine::ReadTree(PartitionId partition) const {
  PartitionTree tree;
  for (auto at = records.lower_bound({partition, BucketId(), ""}); at != records.end(); ++at) {
    const auto& [key, record] = *at;
    if (key.partition != partition) break;
    tree.Apply(SegmentOf(key.bucket, key.key), RecordHash(tree_key_, key.bucket, key.key, record.object));
  }
  for (const auto& [leaf, wrong] : drift) {
    if (leaf.partition == partition) tree.Apply(leaf.segment, wrong);
  }
  return tree;
}

void FakeStoreEngine::ScanLeaf(LeafId leaf, std::optional<RecordKey> after, size_t, Executor& loop, LeafDone done) {
  ++leaf_scans;
  if (unreadable_leaves.contains(leaf)) {
    loop.Post([done = std::move(done)]() mutable { done(absl::DataLossError("a block of the leaf is broken")); });
    return;
  }
  LeafPage page{.records = {}, .done = true};
  for (const auto& [key, record] : records) {
    if (key.partition != leaf.partition || SegmentOf(key.bucket, key.key) != leaf.segment) continue;
    if (after.has_value() && key <= *after) continue;
    page.records.push_back({key.bucket, key.key, RecordHash(tree_key_, key.bucket, key.key, record.object)});
  }
  loop.Post([page = std::move(page), done = std::move(done)]() mutable { done(std::move(page)); });
}

void FakeStoreEngine::RewriteLeaf(LeafId leaf, Executor& loop, RewriteDone done) {
  const auto found = drift.extract(leaf);
  const uint64_t wrong = found.empty() ? 0 : found.mapped();
  loop.Post([wrong, done = std::move(done)]() mutable { done(wrong); });
}

void FakeStoreEngine::DropLeaf(LeafId leaf, uint64_t hash, Executor& loop, DropDone done) {
  const bool same = ReadTree(leaf.partition).leaf(leaf.segment) == hash;
  if (same) {
    std::erase_if(records, [leaf](const auto& one) {
      return one.first.partition == leaf.partition && SegmentOf(one.first.bucket, one.first.key) == leaf.segment;
    });
    drift.erase(leaf);
  }
  loop.Post([same, done = std::move(done)]() mutable { done(same); });
}

absl::StatusOr<std::optional<std::string>> FakeStoreEngine::ReadMeta(std::string_view name) {
  auto found = meta_.find(std::string(name));
  if (found == meta_.end()) return std::optional<std::string>();
  return std::optional<std::string>(found->second);
}

absl::Status FakeStoreEngine::WriteMeta(std::string_view name, std::string_view value) {
  meta_[std::string(name)] = std::string(value);
  return absl::OkStatus();
}

void FakeStoreEngine::CommitMeta(std::string name, std::string value, Executor& loop, MetaDone done) {
  held_commits_.push_back(
      [this, name = std::move(name), value = std::move(value), &loop, done = std::move(done)]() mutable {
        if (commit_error.ok()) meta_[name] = value;
        loop.Post([status = commit_error, done = std::move(done)]() mutable { done(std::move(status)); });
      });
  if (!hold_commits) loop_.Post([this] { ReleaseCommits(); });
}

absl::Status FakeStoreEngine::WriteLevel(ReleaseLevel level) {
  if (level <= level_) return absl::OkStatus();
  if (commit_error.ok()) level_ = level;
  return commit_error;
}

void FakeStoreEngine::CommitLevel(ReleaseLevel level, Executor& loop, MetaDone done) {
  held_commits_.push_back([this, level, &loop, done = std::move(done)]() mutable {
    loop.Post([status = WriteLevel(level), done = std::move(done)]() mutable { done(std::move(status)); });
  });
  if (!hold_commits) loop_.Post([this] { ReleaseCommits(); });
}

void FakeStoreEngine::ReleaseCommits() {
  for (Closure& commit : std::exchange(held_commits_, {})) commit();
}

void FakeStoreEngine::ReleaseReads() {
  for (Closure& read : std::exchange(held_reads_, {})) read();
}

}  // namespace henge::node_test
