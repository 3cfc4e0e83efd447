// Counts the bytes that the read workers of a store have read, and that no loop has taken yet. Internal to storage.
//
// The size of a record is unknown until it is read, and workers may read faster than a loop serves. Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>

namespace henge {

class UndeliveredBytes {
 public:
  // The bytes of one answer. They count until the answer is destroyed, which may be after the end of the store.
  class Part {
   public:
    explicit Part(const UndeliveredBytes& all) : all_(all.bytes_) {}
    ~Part() { all_->fetch_sub(bytes_.load(std::memory_order_relaxed), std::memory_order_relaxed); }
    Part(const Part&) = delete;
    Part& operator=(const Part&) = delete;

    void Add(size_t bytes) {
      bytes_.fetch_add(bytes, std::memory_order_relaxed);
      all_->fetch_add(bytes, std::memory_order_relaxed);
    }

   private:
    const std::shared_ptr<std::atomic<size_t>> all_;
    std::atomic<size_t> bytes_{0};
  };

  // Whether further reads have to wait.
  bool full() const { return bytes_->load(std::memory_order_relaxed) >= kUndeliveredBytesMax; }

 private:
  static constexpr size_t kUndeliveredBytesMax = size_t{16} << 20;

  const std::shared_ptr<std::atomic<size_t>> bytes_ = std::make_shared<std::atomic<size_t>>(0);
};

}  // namespace henge
