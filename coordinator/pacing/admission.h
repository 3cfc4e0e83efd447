// Limits the client work in flight, by the number of requests and by their bytes. Requests above the limit are refused
// at once.
//
// Loop-affine.
#pragma once

#include <cstddef>
#include <utility>

namespace henge {

class Admission {
 public:
  // The share of one request in the limits. The destructor gives it back. The Admission outlives it.
  class Ticket {
   public:
    Ticket(Ticket&& other) noexcept : admission_(std::exchange(other.admission_, nullptr)), bytes_(other.bytes_) {}
    Ticket& operator=(Ticket&&) = delete;
    ~Ticket() {
      if (admission_ != nullptr) admission_->Release(bytes_);
    }
    static Ticket Refused() { return {nullptr, 0}; }
    // False for a request that was refused.
    bool admitted() const { return admission_ != nullptr; }

   private:
    friend class Admission;
    Ticket(Admission* admission, size_t bytes) : admission_(admission), bytes_(bytes) {}

    Admission* admission_;
    size_t bytes_;
  };

  Admission(int count_max, size_t bytes_max) : count_max_(count_max), bytes_max_(bytes_max) {}
  Admission(const Admission&) = delete;
  Admission& operator=(const Admission&) = delete;

  // If nothing else is in flight, a request is admitted even if it alone exceeds the limit of bytes. Otherwise it could
  // never run. `waiting` of those in flight don't count, because they have a limit of their own.
  Ticket Enter(size_t bytes, int waiting = 0) {
    const bool full = count_ - waiting >= count_max_ || (count_ > 0 && bytes_ + bytes > bytes_max_);
    if (full) return Ticket(nullptr, 0);
    ++count_;
    bytes_ += bytes;
    return Ticket(this, bytes);
  }

  int count() const { return count_; }
  size_t bytes() const { return bytes_; }

 private:
  void Release(size_t bytes) {
    --count_;
    bytes_ -= bytes;
  }

  int count_max_;
  size_t bytes_max_;
  int count_ = 0;
  size_t bytes_ = 0;
};

}  // namespace henge
