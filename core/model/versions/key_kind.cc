#include "core/model/versions/key_kind.h"

#include <algorithm>
#include <bit>

#include "core/model/versions/hlc.h"

namespace henge {
namespace {

constexpr int kSlotsOfTtlLog2 = 4;
// The narrowest interval of expiry is 2^10 ms, about a second.
constexpr int kWidthLog2Min = 10;
// The latest expiry that a KeyKind can hold. No clock reaches it, and it leaves enough bits of the 64-bit `code_` free
// for the width of the expiry's interval.
constexpr int64_t kExpiryMaxMs = int64_t{1} << 56;

}  // namespace

KeyKind KeyKind::Expiring(int64_t stamped_ms, int64_t expires_at_ms) {
  const int64_t expiry = std::clamp<int64_t>(expires_at_ms, 0, kExpiryMaxMs);
  const auto ttl = static_cast<uint64_t>(std::max<int64_t>(expiry - std::clamp<int64_t>(stamped_ms, 0, expiry), 1));
  const int width_log2 = std::max(kWidthLog2Min, static_cast<int>(std::bit_width(ttl)) - 1 - kSlotsOfTtlLog2);
  const int64_t end = ((expiry >> width_log2) + 1) << width_log2;
  return KeyKind(static_cast<uint64_t>(end) << kWidthBits | static_cast<uint64_t>(width_log2));
}

// If the object has several siblings, returns the kind of the sibling that expires last.
KeyKind KeyKind::Of(const Object& object) {
  if (object.empty()) return KeyKind();
  const Sibling* last = nullptr;
  for (const Sibling& sibling : object.siblings()) {
    if (sibling.tombstone) continue;
    if (sibling.expires_at_ms == 0) return Lasting();
    if (last == nullptr || sibling.expires_at_ms > last->expires_at_ms) last = &sibling;
  }
  if (last == nullptr) return Dead();
  const uint64_t stamp = std::max(last->hlc, last->touched);
  return Expiring(static_cast<int64_t>(stamp >> HybridClock::kLogicalBits), last->expires_at_ms);
}

}  // namespace henge
