// HeldOutput keeps a session's output back while the other members learn of its subscriptions (T68). Holds end in the
// order in which they began.
//
// Owned by the session, on its loop.
#pragma once

#include <cstddef>
#include <list>
#include <string>
#include <utility>

#include "core/base/check.h"

namespace henge {

class HeldOutput {
 public:
  bool empty() const { return pieces_.empty(); }
  // Returns true if the session must do nothing more until a hold has ended.
  bool is_full() const {
    size_t bytes = 0;
    for (const std::string& piece : pieces_) bytes += piece.size();
    return pieces_.size() >= kHoldsMax || bytes >= kBytesMax;
  }
  // Returns the place for further output. A hold must be in force.
  std::string& newest() { return pieces_.back(); }

  void Begin() { pieces_.emplace_back(); }
  // Ends the oldest hold, and returns the output from its beginning to that of the next one.
  std::string End() {
    HENGE_CHECK(!empty());
    std::string piece = std::move(pieces_.front());
    pieces_.pop_front();
    return piece;
  }

 private:
  static constexpr size_t kHoldsMax = 256;
  static constexpr size_t kBytesMax = size_t{1} << 20;

  std::list<std::string> pieces_;
};

}  // namespace henge
