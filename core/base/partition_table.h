// An array with a value for each partition. It allocates each block of values at the first operator[] within that
// block.
//
// Not thread-safe. References stay valid for the life of the table.
#pragma once

#include <array>
#include <cstddef>
#include <memory>

#include "core/base/ids.h"
#include "core/base/limits.h"

namespace henge {

template <class T>
class PartitionTable {
 public:
  T& operator[](PartitionId partition) {
    std::unique_ptr<Block>& block = blocks_[partition.value() / kBlockSize];
    if (block == nullptr) block = std::make_unique<Block>();
    return (*block)[partition.value() % kBlockSize];
  }

  // Looks a value up without allocating. For an untouched partition the result is null, or points to a default value.
  T* Find(PartitionId partition) { return PlaceOf(partition); }
  const T* Find(PartitionId partition) const { return PlaceOf(partition); }

 private:
  static constexpr size_t kBlockSize = 64;
  using Block = std::array<T, kBlockSize>;

  T* PlaceOf(PartitionId partition) const {
    Block* const block = blocks_[partition.value() / kBlockSize].get();
    return block == nullptr ? nullptr : &(*block)[partition.value() % kBlockSize];
  }

  std::array<std::unique_ptr<Block>, kPartitionCount / kBlockSize> blocks_;
};

}  // namespace henge
