#include "storage/rocksdb/database/dropped_filter.h"

#include <string>
#include <utility>

namespace henge {
namespace {

// Removes the records of dropped partitions without leaving tombstones. No older version of such a key can reappear,
// because the drop hides all older versions too.
class DroppedFilter final : public rocksdb::CompactionFilter {
 public:
  explicit DroppedFilter(const Generations& generations) : generations_(generations) {}

  const char* Name() const override { return "henge.dropped"; }

  Decision FilterV2(int /*level*/, const rocksdb::Slice& key, ValueType type, const rocksdb::Slice& value,
                    std::string* /*new_value*/, std::string* skip_until) const override {
    if (type != ValueType::kValue || !generations_.Hides(key.ToStringView(), value.ToStringView()))
      return Decision::kKeep;
    return Remove(key, skip_until);
  }

  // Decides about a value in a blob file from its key alone, where it can. RocksDB would otherwise read each such value
  // just to pass it to the filter.
  Decision FilterBlobByKey(int /*level*/, const rocksdb::Slice& key, std::string* /*new_value*/,
                           std::string* skip_until) const override {
    if (generations_.IsVacant(key.ToStringView())) return Remove(key, skip_until);
    const bool may_be_hidden = generations_.has_leftovers() && generations_.OfKey(key.ToStringView()) != 0;
    return may_be_hidden ? Decision::kUndetermined : Decision::kKeep;
  }

 private:
  static Decision Remove(const rocksdb::Slice& key, std::string* skip_until) {
    *skip_until = key.ToString() + '\0';
    return Decision::kRemoveAndSkipUntil;
  }

  const Generations& generations_;
};

class DroppedFilters final : public rocksdb::CompactionFilterFactory {
 public:
  explicit DroppedFilters(std::shared_ptr<const Generations> generations) : generations_(std::move(generations)) {}

  const char* Name() const override { return "henge.dropped"; }
  bool ShouldFilterTableFileCreation(rocksdb::TableFileCreationReason /*reason*/) const override { return true; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& /*context*/) override {
    return std::make_unique<DroppedFilter>(*generations_);
  }

 private:
  const std::shared_ptr<const Generations> generations_;
};

}  // namespace

std::shared_ptr<rocksdb::CompactionFilterFactory> MakeDroppedFilters(std::shared_ptr<const Generations> generations) {
  return std::make_shared<DroppedFilters>(std::move(generations));
}

}  // namespace henge
