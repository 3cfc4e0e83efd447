#include "tests/fuzz/decoders.h"

#include <algorithm>
#include <cstdint>

namespace henge::fuzz {

// The linker replaces Hash64 with this function, so that checksums are constant. The fuzzer's mutations would never
// pass a real checksum, but a faulty peer or client can send bad data with a correct one.
uint64_t ConstantHash(std::string_view bytes,
                      uint64_t seed) asm("__wrap__ZN5henge6Hash64ESt17basic_string_viewIcSt11char_traitsIcEEm");
uint64_t ConstantHash(std::string_view /*bytes*/, uint64_t /*seed*/) { return 1; }

std::vector<Decoder> AllDecoders() {
  std::vector<Decoder> all;
  AddBinaryDecoders(&all);
  AddPeerSocketDecoders(&all);
  AddRedisDecoders(&all);
  AddTextDecoders(&all);
  return all;
}

bool Feed(const std::vector<Decoder>& decoders, std::string_view input) {
  const size_t end = input.find('\n');
  const auto decoder = std::ranges::find(decoders, input.substr(0, end), &Decoder::name);
  if (end == std::string_view::npos || decoder == decoders.end()) return false;
  decoder->accepts(input.substr(end + 1));
  return true;
}

}  // namespace henge::fuzz
