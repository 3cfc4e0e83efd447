// The memory for the large commands of all connections, from their first bytes to their replies.
//
// Owned by the port; thread-safe. A share belongs to one connection.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <utility>

#include "core/base/limits.h"

namespace henge {

// A smaller command takes no share. It has room for the largest value, which other bounds let wait for its turn.
inline constexpr size_t kLargeCommandBytes = kTypedValueBytesMax + (size_t{64} << 10);

class CommandBudget {
 public:
  // The largest command always fits alone.
  CommandBudget(size_t command_bytes_max, size_t bytes_max)
      : command_bytes_max_(command_bytes_max), bytes_max_(std::max(bytes_max, command_bytes_max)) {}

  size_t command_bytes_max() const { return command_bytes_max_; }
  size_t bytes_max() const { return bytes_max_; }

  class Share {
   public:
    // Without a room, all fits.
    explicit Share(CommandBudget* room = nullptr) : room_(room) {}
    ~Share() { Release(); }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // False, and it holds nothing, if the room lacks that much.
    bool GrowTo(size_t bytes) {
      if (room_ == nullptr || bytes <= kLargeCommandBytes || bytes <= bytes_) return true;
      const size_t more = bytes - std::exchange(bytes_, bytes);
      if (room_->taken_.fetch_add(more) + more <= room_->bytes_max()) return true;
      Release();
      return false;
    }
    // `other` is of the same room.
    void TakeOver(Share& other) { bytes_ += std::exchange(other.bytes_, 0); }
    void Release() {
      if (bytes_ > 0) room_->taken_ -= std::exchange(bytes_, 0);
    }

   private:
    CommandBudget* const room_;
    size_t bytes_ = 0;
  };

 private:
  const size_t command_bytes_max_;
  const size_t bytes_max_;
  std::atomic<size_t> taken_ = 0;
};

}  // namespace henge
