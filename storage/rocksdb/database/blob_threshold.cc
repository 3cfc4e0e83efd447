#include "storage/rocksdb/database/blob_threshold.h"

#include <rocksdb/db.h>
#include <rocksdb/table_properties.h>

#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "storage/rocksdb/database/plans/space_plan.h"

namespace henge {
namespace {

constexpr uint64_t kBytesMinOfEarlierReleases = 8192;
constexpr uint64_t kRefreshPeriodS = 60;

// A count for another threshold says nothing about this one.
std::string PropertyName(uint64_t bytes_min) { return absl::StrCat("henge.bytes_of_values_from_", bytes_min); }

class Collector final : public rocksdb::TablePropertiesCollector {
 public:
  explicit Collector(uint64_t bytes_min) : bytes_min_(bytes_min) {}

  const char* Name() const override { return "LargeValues"; }
  rocksdb::Status AddUserKey(const rocksdb::Slice& /*key*/, const rocksdb::Slice& value, rocksdb::EntryType /*type*/,
                             rocksdb::SequenceNumber /*sequence*/, uint64_t /*file_size*/) override {
    if (value.size() >= bytes_min_) bytes_ += value.size();
    return rocksdb::Status::OK();
  }
  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    properties->merge(GetReadableProperties());
    return rocksdb::Status::OK();
  }
  rocksdb::UserCollectedProperties GetReadableProperties() const override {
    return {{PropertyName(bytes_min_), absl::StrCat(bytes_)}};
  }

 private:
  const uint64_t bytes_min_;
  uint64_t bytes_ = 0;
};

class Collectors final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  explicit Collectors(uint64_t bytes_min) : bytes_min_(bytes_min) {}

  const char* Name() const override { return "LargeValues"; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return new Collector(bytes_min_);
  }

 private:
  const uint64_t bytes_min_;
};

// At worst the large values lose all that the table's compression has saved. Without a count, all values may be large.
uint64_t GrowthOf(const rocksdb::TableProperties& table, const std::string& property) {
  const uint64_t raw_bytes = table.raw_key_size + table.raw_value_size;
  if (raw_bytes <= table.data_size) return 0;
  uint64_t large_bytes = 0;
  const auto count = table.user_collected_properties.find(property);
  if (count == table.user_collected_properties.end() || !absl::SimpleAtoi(count->second, &large_bytes)) {
    large_bytes = table.raw_value_size;
  }
  const double saved_share = static_cast<double>(raw_bytes - table.data_size) / static_cast<double>(raw_bytes);
  return static_cast<uint64_t>(static_cast<double>(large_bytes) * saved_share);
}

}  // namespace

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> BlobThreshold::MakeCollectors(uint64_t bytes_min) {
  return std::make_shared<Collectors>(bytes_min);
}

BlobThreshold::BlobThreshold(rocksdb::DB& db, uint64_t bytes_min, Tracer& tracer)
    : db_(db), bytes_min_(bytes_min), tracer_(tracer) {
  if (bytes_min >= kBytesMinOfEarlierReleases) growth_bytes_.store(0);
}

void BlobThreshold::Fit(uint64_t spare_bytes) {
  if (growth_bytes_.load() == kUnknown) {
    if (spare_bytes >= kSpareBytesForAnyGrowth) return;
    Measure();
  }
  const bool was_raised = is_raised_.load();
  const uint64_t needed_bytes = SpareBytesForGrowth(growth_bytes_.load(), store_bytes_.load(), was_raised);
  const bool raise = spare_bytes < needed_bytes;
  if (raise == was_raised) return;
  const uint64_t bytes_min = raise ? kBytesMinOfEarlierReleases : bytes_min_;
  if (!db_.SetOptions({{"min_blob_size", absl::StrCat(bytes_min)}}).ok()) return;
  if (is_raised_.exchange(raise) == raise) return;
  if (raise) {
    const uint64_t to_lower = SpareBytesForGrowth(growth_bytes_.load(), store_bytes_.load(), /*is_stopped=*/true);
    tracer_.Event(Severity::kWarning, "BlobMinRaised", {{"missing_bytes", to_lower - spare_bytes}});
  } else {
    tracer_.Event(Severity::kInfo, "BlobMinRestored", {{"bytes", bytes_min}});
  }
}

void BlobThreshold::Refresh(uint64_t now_s) {
  // Only a raised threshold lets such values into compressed tables.
  if (growth_bytes_.load() == 0 && !is_raised_.load()) return;
  if (now_s >= refreshed_at_s_ && now_s < refreshed_at_s_ + kRefreshPeriodS) return;
  refreshed_at_s_ = now_s;
  Measure();
}

void BlobThreshold::Measure() {
  rocksdb::TablePropertiesCollection tables;
  const bool has_all = db_.GetPropertiesOfAllTables(&tables).ok();  // Reads report the damage.
  const std::string property = PropertyName(bytes_min_);
  // Tables that can't be read now may grow by any amount. Refresh() asks again.
  uint64_t growth_bytes = has_all ? 0 : kSpareBytesForAnyGrowth;
  uint64_t store_bytes = 0;
  db_.GetIntProperty(rocksdb::DB::Properties::kLiveBlobFileSize, &store_bytes);
  for (const auto& [name, table] : tables) {  // order-free: sums
    growth_bytes += GrowthOf(*table, property);
    store_bytes += table->data_size;
  }
  store_bytes_.store(store_bytes);
  growth_bytes_.store(growth_bytes);
}

}  // namespace henge
