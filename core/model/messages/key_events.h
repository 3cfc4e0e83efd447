// Parses and formats the set of key events that a bucket publishes: the letters of Redis's notify-keyspace-events, as a
// bit mask.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace henge {

// A letter's index is its bit in Bucket::key_events. That mask is stored, so the order must not change.
inline constexpr std::string_view kKeyEventLetters = "g$lshzxetdnKEm";

constexpr uint32_t KeyEventBit(char letter) { return uint32_t{1} << kKeyEventLetters.find(letter); }

// Parses `letters` into a mask, or returns nullopt for an unknown letter. 'A' stands for "g$lshzxetd".
std::optional<uint32_t> ParseKeyEvents(std::string_view letters);
// Formats the mask as CONFIG GET shows it.
std::string FormatKeyEvents(uint32_t events);

}  // namespace henge
