// CommandBudget bounds the memory that the large commands of all connections take, from their first bytes to their
// replies.
//
// The port owns the budget, which is thread-safe. Each connection holds its portion of the budget in a Share.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <utility>

#include "core/base/limits.h"

namespace henge {

// Commands up to this size don't count against the budget, and so never fail for lack of it. The size allows for a
// command with the largest value. Other limits bound the memory of such commands, by making them wait.
inline constexpr size_t kLargeCommandBytes = kTypedValueBytesMax + (size_t{64} << 10);

class CommandBudget {
 public:
  // `bytes_max` is raised if necessary, so that one command of the maximum size always fits.
  CommandBudget(size_t command_bytes_max, size_t bytes_max)
      : command_bytes_max_(command_bytes_max), bytes_max_(std::max(bytes_max, command_bytes_max)) {}

  size_t command_bytes_max() const { return command_bytes_max_; }
  size_t bytes_max() const { return bytes_max_; }

  class Share {
   public:
    // If `budget` is null, the share has no limit.
    explicit Share(CommandBudget* budget = nullptr) : budget_(budget) {}
    ~Share() { Release(); }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // Grows the share to `bytes`. If the budget is exhausted, releases the whole share and returns false.
    bool GrowTo(size_t bytes) {
      if (budget_ == nullptr || bytes <= kLargeCommandBytes || bytes <= bytes_) return true;
      const size_t more = bytes - std::exchange(bytes_, bytes);
      if (budget_->taken_.fetch_add(more) + more <= budget_->bytes_max()) return true;
      Release();
      return false;
    }
    // Moves the bytes of `other` into this share. Both shares must belong to the same budget.
    void TakeOver(Share& other) { bytes_ += std::exchange(other.bytes_, 0); }
    void Release() {
      if (bytes_ > 0) budget_->taken_ -= std::exchange(bytes_, 0);
    }

   private:
    CommandBudget* const budget_;
    size_t bytes_ = 0;
  };

 private:
  const size_t command_bytes_max_;
  const size_t bytes_max_;
  std::atomic<size_t> taken_ = 0;
};

}  // namespace henge
