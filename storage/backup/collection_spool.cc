#include "storage/backup/collection_spool.h"

#include <rocksdb/env.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/table.h>

#include <cstring>
#include <utility>

#include "core/base/status_macros.h"
#include "core/model/ring/bucket.h"
#include "storage/records/key_format.h"
#include "storage/rocksdb/database/range_reader.h"
#include "storage/rocksdb/database/rocks_status.h"

namespace henge {
namespace {

constexpr char kSpooling[] = "can't keep the collections of the backup on the disk of the data";
// For each byte that it holds, the spool leaves this many bytes of the disk free, because the restored records and
// their compaction need the same disk.
constexpr uint64_t kFreeBytesPerSpooledByte = 2;
// Blocks are large because the table's index, which stays in memory, has a key for each block.
constexpr size_t kSpoolBlockBytes = size_t{16} << 10;

rocksdb::Options SpoolOptions() {
  rocksdb::BlockBasedTableOptions table;
  table.block_size = kSpoolBlockBytes;
  rocksdb::Options options;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

// Encodes a record for the spool. The field `era` is written in native byte order, because only this process reads the
// spool's file.
std::string EncodeSpooled(const BackupReader::Record& record) {
  const uint32_t era = record.era.value();
  return std::string(reinterpret_cast<const char*>(&era), sizeof(era)) + record.object.Encode();
}

absl::StatusOr<std::optional<BackupReader::Record>> DecodeSpooled(std::string_view key, std::string_view value) {
  uint32_t era = 0;
  if (value.size() < sizeof(era)) return absl::DataLossError(kSpooling);
  std::memcpy(&era, value.data(), sizeof(era));
  BackupReader::Record record{.era = Era(era)};
  HENGE_ASSIGN_OR_RETURN(record.key, ParseStorageKey(key));
  HENGE_ASSIGN_OR_RETURN(record.object, Object::Decode(value.substr(sizeof(era))));
  return record;
}

}  // namespace

CollectionSpool::CollectionSpool(const BackupPlace& place, size_t memory_bytes)
    : place_(place), memory_bytes_max_(memory_bytes) {}

CollectionSpool::~CollectionSpool() {
  if (writer_ != nullptr) DropScratch(place_);
}

absl::Status CollectionSpool::Add(const Record& record) {
  if (!is_full_ && memory_bytes_ > memory_bytes_max_) HENGE_RETURN_IF_ERROR(Spill());
  if (is_full_) return absl::OkStatus();
  const auto added = memory_.emplace_hint(memory_.end(), StorageKey(record.key), EncodeSpooled(record));
  memory_bytes_ += sizeof(*added) + added->first.capacity() + added->second.capacity();
  return absl::OkStatus();
}

absl::Status CollectionSpool::Spill() {
  if (writer_ == nullptr) HENGE_RETURN_IF_ERROR(ClearScratch(place_));
  uint64_t free_bytes = 0;
  HENGE_RETURN_IF_ERROR(FromRocks(rocksdb::Env::Default()->GetFreeSpace(place_.scratch, &free_bytes), kSpooling));
  const uint64_t spooled = memory_bytes_ + (writer_ == nullptr ? 0 : writer_->FileSize());
  is_full_ = free_bytes < place_.data_free_bytes_kept + kFreeBytesPerSpooledByte * spooled;
  if (is_full_) return absl::OkStatus();
  if (writer_ == nullptr) {
    writer_ = std::make_unique<rocksdb::SstFileWriter>(rocksdb::EnvOptions(), SpoolOptions(), /*column_family=*/nullptr,
                                                       /*invalidate_page_cache=*/false);
    HENGE_RETURN_IF_ERROR(FromRocks(writer_->Open(path()), kSpooling));
  }
  for (const auto& [key, value] : memory_) HENGE_RETURN_IF_ERROR(FromRocks(writer_->Put(key, value), kSpooling));
  memory_.clear();
  memory_bytes_ = 0;
  return absl::OkStatus();
}

absl::StatusOr<CollectionSpool::Entry> CollectionSpool::Seek(const std::string& key) {
  if (writer_ != nullptr && at_ == nullptr) {
    HENGE_RETURN_IF_ERROR(FromRocks(writer_->Finish(), kSpooling));
    reader_ = std::make_unique<rocksdb::SstFileReader>(SpoolOptions());
    HENGE_RETURN_IF_ERROR(FromRocks(reader_->Open(path()), kSpooling));
    at_ = OpenIterator(*reader_);
  }
  if (at_ != nullptr) {
    at_->Seek(key);
    HENGE_RETURN_IF_ERROR(FromRocks(at_->status(), kSpooling));
    if (at_->Valid()) return Entry{at_->key().ToString(), at_->value().ToString()};
  }
  const auto found = memory_.lower_bound(key);
  return found == memory_.end() ? Entry() : Entry{found->first, found->second};
}

absl::StatusOr<std::optional<CollectionSpool::Record>> CollectionSpool::Find(const RecordKey& key) {
  const std::string wanted = StorageKey(key);
  HENGE_ASSIGN_OR_RETURN(const Entry entry, Seek(wanted));
  if (entry.key != wanted) return std::nullopt;
  return DecodeSpooled(entry.key, entry.value);
}

absl::StatusOr<std::optional<CollectionSpool::Record>> CollectionSpool::NextHead() {
  for (;;) {
    HENGE_ASSIGN_OR_RETURN(const Entry entry, Seek(next_head_));
    if (entry.key.empty()) return std::nullopt;
    if (!IsPageBucket(BucketOfKey(entry.key))) {
      next_head_ = entry.key + '\0';
      return DecodeSpooled(entry.key, entry.value);
    }
    // This record is a page of a collection. Within a segment of the partition, pages sort after all other records, so
    // skip to the next segment.
    next_head_ = SegmentEnd(LeafOfKey(entry.key));
  }
}

}  // namespace henge
