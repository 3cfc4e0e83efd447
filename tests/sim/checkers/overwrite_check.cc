#include "tests/sim/checkers/overwrite_check.h"

#include <array>
#include <utility>

#include "core/model/versions/conflict.h"

namespace henge::sim {
namespace {

std::optional<std::string> FaultOfOverwrite(const CommitItem& item, const std::string& replaced, ClusterId tree_key,
                                            ConflictPolicy conflict) {
  const RecordKey& key = item.key;
  const absl::StatusOr<Object> before = replaced.empty() ? Object() : Object::Decode(replaced);
  const absl::StatusOr<Object> after = Object::Decode(item.record.object);
  if (!before.ok() || !after.ok()) return "one of the records can't be decoded";
  if (!RecordIncludes(conflict, *after, *before)) return "the new record lacks a part of the old one";
  const uint64_t hash = replaced.empty() ? 0 : RecordHash(tree_key, key.bucket, key.key, replaced);
  if (item.leaf_delta != LeafDelta(hash, RecordHash(tree_key, key.bucket, key.key, item.record.object))) {
    return "the leaf's delta is that of another record";
  }
  if (item.keys.before != KeyKind::Of(*before) || item.keys.after != KeyKind::Of(*after)) {
    return "the change of the key counts is wrong";
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> OverwriteCheck::Newest(const RecordKey& key, StoreEngine& engine) const {
  if (const auto written = written_.find(key); written != written_.end()) return written->second;
  const std::array<const RecordKey*, 1> keys = {&key};
  StoreEngine::ReadResult stored = std::move(engine.ReadCached(keys).front());
  if (!stored.ok()) return std::nullopt;
  return stored->value_or(StoredRecord()).object;
}

std::optional<std::string> OverwriteCheck::OnCommit(const CommitItem& item, StoreEngine& engine, const Ring& ring) {
  std::optional<std::string> fault;
  const std::optional<std::string> replaced = item.unread ? Newest(item.key, engine) : std::nullopt;
  if (replaced.has_value()) {
    fault = FaultOfOverwrite(item, *replaced, engine.tree_key(), ring.ConflictOf(item.key.bucket));
  }
  written_[item.key] = item.record.object;
  return fault;
}

}  // namespace henge::sim
