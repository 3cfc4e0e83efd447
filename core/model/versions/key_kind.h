// How a record counts in the key counts: as absent, as dead but still stored, as live forever, or as live until some
// time. A pure value.
#pragma once

#include <compare>
#include <cstdint>

#include "core/model/versions/object.h"

namespace henge {

class KeyKind {
 public:
  constexpr KeyKind() = default;  // there is no record
  static constexpr KeyKind Dead() { return KeyKind(1); }
  static constexpr KeyKind Lasting() { return KeyKind(2); }
  // Returns the kind of a live value that was written at `stamped_ms` and expires at `expires_at_ms`.
  static KeyKind Expiring(int64_t stamped_ms, int64_t expires_at_ms);
  static KeyKind Of(const Object& object);

  constexpr bool exists() const { return code_ != 0; }
  constexpr bool lasting() const { return code_ == 2; }
  constexpr bool expiring() const { return code_ > 2; }
  // An expiry is stored only approximately, as a time interval that contains it. These two methods return the end and
  // the width of that interval. expiring() must be true.
  constexpr int64_t slot_end_ms() const { return static_cast<int64_t>(code_ >> kWidthBits); }
  constexpr int64_t slot_width_ms() const { return int64_t{1} << (code_ & ((1U << kWidthBits) - 1)); }

  constexpr uint64_t code() const { return code_; }
  static constexpr KeyKind FromCode(uint64_t code) { return KeyKind(code); }
  constexpr auto operator<=>(const KeyKind&) const = default;

 private:
  static constexpr int kWidthBits = 6;
  constexpr explicit KeyKind(uint64_t code) : code_(code) {}

  uint64_t code_ = 0;  // For an expiring kind, (end of the interval << 6) | log2 of its width.
};

}  // namespace henge
