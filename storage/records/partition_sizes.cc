#include "storage/records/partition_sizes.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"

namespace henge {
namespace {

constexpr uint8_t kSizesVersion = 1;
// With so few counts, a row is too short for a blob file.
constexpr size_t kSizesPerNote = 512;
constexpr size_t kSizeNotes = kPartitionCount / kSizesPerNote;
constexpr uint64_t kPartitionBytesMax = uint64_t{1} << 48;
// A crash loses changes of about this size, or of this part of all data if that is more.
constexpr uint64_t kUnnotedBytesMin = uint64_t{4} << 20;
constexpr uint64_t kUnnotedPartOfAll = 1024;

std::string NameOfSizeNote(size_t note) {
  return absl::StrCat(kPartitionSizesPrefix, absl::Dec(note, absl::kZeroPad2));
}

}  // namespace

void PartitionSizes::Add(PartitionId partition, int64_t bytes) {
  if (bytes == 0) return;
  bytes_[partition.value()].fetch_add(bytes, std::memory_order_relaxed);
  changed_bytes_.fetch_add(static_cast<uint64_t>(std::abs(bytes)), std::memory_order_relaxed);
}

bool PartitionSizes::HasChangedMuch() const {
  return is_complete_.load() &&
         changed_bytes_.load() >= std::max(kUnnotedBytesMin, noted_bytes_.load() / kUnnotedPartOfAll);
}

PartitionSizes::Notes PartitionSizes::TakeNotes() {
  changed_bytes_.store(0);
  uint64_t sum = 0;
  Notes notes;
  for (size_t note = 0; note < kSizeNotes; ++note) {
    ByteWriter out(&notes.emplace_back(NameOfSizeNote(note), "").second);
    out.Byte(kSizesVersion);
    for (size_t p = note * kSizesPerNote; p < (note + 1) * kSizesPerNote; ++p) {
      const auto bytes = static_cast<uint64_t>(std::max<int64_t>(bytes_[p].load(std::memory_order_relaxed), 0));
      out.Varint(bytes);
      sum += bytes;
    }
  }
  noted_bytes_.store(sum);
  return notes;
}

bool PartitionSizes::Load(const Notes& notes) {
  if (notes.size() != kSizeNotes) return false;
  std::vector<uint64_t> loaded;
  loaded.reserve(kPartitionCount);
  for (size_t note = 0; note < kSizeNotes; ++note) {
    ByteReader in(notes[note].second);
    if (notes[note].first != NameOfSizeNote(note) || in.Byte() != kSizesVersion) return false;
    for (size_t i = 0; i < kSizesPerNote; ++i) loaded.push_back(in.VarintUpTo(kPartitionBytesMax));
    if (!in.AtEnd()) return false;
  }
  uint64_t sum = 0;
  for (size_t p = 0; p < loaded.size(); ++p) {
    bytes_[p].store(static_cast<int64_t>(loaded[p]), std::memory_order_relaxed);
    sum += loaded[p];
  }
  noted_bytes_.store(sum);
  return true;
}

}  // namespace henge
