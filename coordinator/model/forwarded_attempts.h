// The attempts that a forwarding node has made for one mutation, and which of them may have minted a version.
//
// A pure value, owned by a ForwardRound. Attempts count from 0, in the order in which they were sent.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/container/inlined_vector.h"

namespace henge {

class ForwardedAttempts {
 public:
  // Returns the number of the new attempt. It is in doubt until NoteNotApplied.
  uint32_t Begin() {
    in_doubt_.push_back(true);
    return count() - 1;
  }
  // The attempt was never sent, or its node has said that it made no version.
  void NoteNotApplied(uint32_t attempt) { in_doubt_[attempt] = false; }

  uint32_t count() const { return static_cast<uint32_t>(in_doubt_.size()); }
  bool AnyInDoubt() const { return CountInDoubt(0) > 0; }
  bool AnyOtherInDoubt(uint32_t attempt) const { return CountInDoubt(0) > (in_doubt_[attempt] ? 1 : 0); }
  // Whether the attempt's version may have been overruled by one that nobody else has (P64).
  bool AnyLaterInDoubt(uint32_t attempt) const { return CountInDoubt(attempt + 1) > 0; }

 private:
  std::ptrdiff_t CountInDoubt(uint32_t first) const {
    return std::count(in_doubt_.begin() + first, in_doubt_.end(), true);
  }

  absl::InlinedVector<bool, 8> in_doubt_;
};

}  // namespace henge
