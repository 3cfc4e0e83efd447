// The key events that a bucket publishes: the letters of Redis's notify-keyspace-events, as bits. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace henge {

// The place of a letter is its bit in Bucket::key_events, which is stored.
inline constexpr std::string_view kKeyEventLetters = "g$lshzxetdnKEm";

constexpr uint32_t KeyEventBit(char letter) { return uint32_t{1} << kKeyEventLetters.find(letter); }

// Nothing if a letter is unknown. 'A' stands for "g$lshzxetd".
std::optional<uint32_t> ParseKeyEvents(std::string_view letters);
// As CONFIG GET shows them.
std::string FormatKeyEvents(uint32_t events);

}  // namespace henge
