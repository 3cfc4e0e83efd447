// What the words of a Redis command tell about its waiting. The SDK needs this, too, and has no table of commands.
//
// Pure. The words need not be a valid command.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "core/base/time.h"

namespace henge {

// Stands for "for ever", and can be added to any clock's time.
inline constexpr Duration kEndlessWait = std::chrono::years(30);

// How long the command may wait outside a transaction, at most kEndlessWait. None if it never waits.
std::optional<Duration> WaitTimeOf(std::span<const std::string> words);

// Of the commands that wait for one key, those of one kind want the same: if one finds nothing there, all do. The
// command has `keys` keys, and this is the one at `index`.
uint64_t WaitKindOf(std::span<const std::string> words, size_t index, size_t keys);

}  // namespace henge
