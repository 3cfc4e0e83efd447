// The one rule for whatever packs several items into one message: a client's frame, a node's replies, calls to a peer.
//
// A large item travels alone, and messages with several items stay small. So no item can fail by the size of its
// neighbours: a message passes a limit only if one of its items does.
#pragma once

#include <cstddef>

namespace henge {

// The most bytes of several items in one message. It is well below kClientFrameBytesMax and kPeerFrameBytesMax.
inline constexpr size_t kSharedFrameBytesMax = size_t{1} << 20;

// Between members, a message of this size is large: it shares no list with others, and they may overtake it (T50).
inline constexpr size_t kLargeMessageBytes = size_t{64} << 10;

// Whether an item of `item` bytes may join a message that holds `packed` bytes of others.
constexpr bool FitsBeside(size_t packed, size_t item) { return packed == 0 || packed + item <= kSharedFrameBytesMax; }

}  // namespace henge
