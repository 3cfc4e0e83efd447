// Finds out from the words of a Redis command whether and how it blocks. The SDK, which has no command table, uses
// these functions too.
//
// The functions have no side effects. The words need not be a valid command.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "core/base/time.h"

namespace henge {

// The timeout that stands for "forever". Adding it to any clock's time doesn't overflow.
inline constexpr Duration kEndlessWait = std::chrono::years(30);

// Returns how long the command may block outside a transaction, at most kEndlessWait, or nullopt if it never blocks.
std::optional<Duration> WaitTimeOf(std::span<const std::string> words);

// Returns a hash of what a blocked command waits for in its key number `index`, out of `keys` keys. Waiters on one key
// with equal hashes want the same thing: if one of them finds nothing, all do.
uint64_t WaitKindOf(std::span<const std::string> words, size_t index, size_t keys);

}  // namespace henge
