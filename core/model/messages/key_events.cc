#include "core/model/messages/key_events.h"

namespace henge {
namespace {

constexpr uint32_t kKeyEventsOfA = KeyEventBit('n') - 1;

}  // namespace

std::optional<uint32_t> ParseKeyEvents(std::string_view letters) {
  uint32_t events = 0;
  for (const char letter : letters) {
    if (letter != 'A' && kKeyEventLetters.find(letter) == std::string_view::npos) return std::nullopt;
    events |= letter == 'A' ? kKeyEventsOfA : KeyEventBit(letter);
  }
  return events;
}

std::string FormatKeyEvents(uint32_t events) {
  std::string letters;
  if ((events & kKeyEventsOfA) == kKeyEventsOfA) {
    letters = "A";
    events &= ~kKeyEventsOfA;
  }
  for (const char letter : kKeyEventLetters) {
    if ((events & KeyEventBit(letter)) != 0) letters += letter;
  }
  return letters;
}

}  // namespace henge
