// The value under a storage key (docs/internals/FORMAT.md, "Stored record"): an envelope around the object.
//
// The checksum includes the storage key, so a record under a wrong key fails its check like a damaged one. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/byte_codec.h"
#include "storage/records/store_engine.h"

namespace henge {

inline constexpr uint8_t kStoredRecordVersion = 1;

// The bytes before the object. They are made on the stack, so that storing an object doesn't copy it.
class RecordHeader {
 public:
  // `generation` is that of the record's partition (generations.h).
  RecordHeader(std::string_view storage_key, const StoredRecord& record, uint32_t generation = 0);
  std::string_view bytes() const { return {buffer_, size_}; }

  // Version, checksum, flags, time; then a generation, and a mark's lifetime, epoch and counter.
  static constexpr size_t kBytesMax = 1 + 8 + 1 + 8 + 8 + 3 * kVarintBytesMax;

 private:
  char buffer_[kBytesMax];
  size_t size_ = 0;
};

// DATA_LOSS, with the reason, if `bytes` is not a whole record of `storage_key`.
absl::StatusOr<StoredRecord> DecodeStoredRecord(std::string_view storage_key, std::string_view bytes);

// Whether `bytes` are a whole record of another generation.
bool IsOfOtherGeneration(std::string_view storage_key, std::string_view bytes, uint32_t generation);

}  // namespace henge
