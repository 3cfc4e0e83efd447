// Tells when all requests that began before some instant have ended (P21, P25).
//
// A value of one loop. Each request holds a token of the age in which it began.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>

namespace henge {

class RequestAges {
 public:
  using Token = std::shared_ptr<const uint64_t>;

  Token Begin() const { return present_; }

  // Ends the present age, and returns its number.
  uint64_t EndAge() {
    const uint64_t number = *present_;
    past_.push_back(present_);
    present_ = std::make_shared<const uint64_t>(number + 1);
    return number;
  }

  // Whether all requests that began in this age or an earlier one have ended.
  bool HaveEnded(uint64_t age) {
    while (!past_.empty() && past_.front().expired()) past_.pop_front();
    return past_.empty() || *past_.front().lock() > age;
  }

 private:
  Token present_ = std::make_shared<const uint64_t>(1);
  std::deque<std::weak_ptr<const uint64_t>> past_;  // ascending
};

}  // namespace henge
