// The metadata of a store for a trial of the start: it reads the real notes, and keeps its writes to itself.
//
// Owned by the trial; one thread.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/runtime/meta_store.h"
#include "storage/rocksdb/store_inspection.h"

namespace henge {

class TrialNotes : public MetaStore {
 public:
  explicit TrialNotes(StoreNotes real) : real_(std::move(real)) {}

  // A new store would draw an id.
  StoreId store_id() const override { return real_.store_id != StoreId() ? real_.store_id : StoreId(1); }

  absl::StatusOr<std::optional<std::string>> ReadMeta(std::string_view name) override {
    const auto own = written_.find(name);
    if (own != written_.end()) return own->second;
    return real_.read(name);
  }
  absl::Status WriteMeta(std::string_view name, std::string_view value) override {
    written_[std::string(name)] = value;
    return absl::OkStatus();
  }
  void CommitMeta(std::string name, std::string value, Executor& loop, MetaDone done) override {
    loop.Post([status = WriteMeta(name, value), done = std::move(done)]() mutable { done(status); });
  }

  ReleaseLevel level() const override { return level_; }
  absl::Status WriteLevel(ReleaseLevel level) override {
    level_ = std::max(level_, level);
    return absl::OkStatus();
  }
  void CommitLevel(ReleaseLevel level, Executor& loop, MetaDone done) override {
    loop.Post([status = WriteLevel(level), done = std::move(done)]() mutable { done(status); });
  }

 private:
  const StoreNotes real_;
  std::map<std::string, std::string, std::less<>> written_;
  ReleaseLevel level_ = kLevelFirst;
};

}  // namespace henge
