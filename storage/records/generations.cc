#include "storage/records/generations.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/byte_codec.h"
#include "storage/records/key_format.h"
#include "storage/records/stored_record.h"

namespace henge {
namespace {

constexpr uint8_t kGenerationsVersion = 1;

}  // namespace

uint32_t Generations::OfKey(std::string_view storage_key) const {
  if (storage_key.size() < kStorageKeyHeaderBytes) return 0;
  const PartitionId partition = LeafOfKey(storage_key).partition;
  return partition.value() < kPartitionCount ? Of(partition) : 0;
}

uint32_t Generations::OfNewRecord(PartitionId partition) {
  // In this order, a caller that sees a new generation also sees the mark that came before it.
  const uint32_t generation = Of(partition);
  if (vacant_[partition.value()].load()) vacant_[partition.value()].store(false);
  return generation;
}

bool Generations::IsVacant(std::string_view storage_key) const {
  return OfKey(storage_key) != 0 && vacant_[LeafOfKey(storage_key).partition.value()].load();
}

bool Generations::Hides(std::string_view storage_key, std::string_view value) const {
  const uint32_t generation = OfKey(storage_key);
  return generation != 0 && IsOfOtherGeneration(storage_key, value, generation);
}

std::string Generations::EncodeAfter(std::span<const PartitionId> dropped, uint64_t bytes, uint64_t now_s) const {
  std::vector<uint32_t> all(of_partition_.begin(), of_partition_.end());
  for (const PartitionId partition : dropped) ++all[partition.value()];
  std::string note;
  ByteWriter out(&note);
  out.Byte(kGenerationsVersion);
  out.Varint(std::max(now_s, removed_until_s_.load() + 1));
  out.Varint(bytes + (has_leftovers() ? leftover_bytes_.load() : 0));
  for (auto run = all.begin(); run != all.end();) {
    const auto end = std::find_if(run, all.end(), [&run](uint32_t generation) { return generation != *run; });
    out.Varint(static_cast<uint64_t>(end - run));
    out.Varint(*std::exchange(run, end));
  }
  return note;
}

absl::Status Generations::Load(std::string_view note) {
  ByteReader in(note);
  if (in.Byte() != kGenerationsVersion) in.Fail();
  const Leftovers leftovers{in.Varint(), in.Varint()};
  std::vector<uint32_t> all;
  while (in.ok() && in.remaining() > 0) {
    const uint64_t length = in.VarintUpTo(kPartitionCount - all.size());
    all.insert(all.end(), length, static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
  }
  if (!in.AtEnd() || all.size() != kPartitionCount)
    return absl::DataLossError("the generations of the partitions are damaged");
  for (size_t at = 0; at < all.size(); ++at) of_partition_[at].store(all[at], std::memory_order_release);
  leftover_bytes_.store(leftovers.bytes);
  dropped_at_s_.store(leftovers.dropped_at_s);
  return absl::OkStatus();
}

}  // namespace henge
