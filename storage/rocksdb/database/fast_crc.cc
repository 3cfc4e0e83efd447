// Computes the CRC32C of RocksDB's log and blob files with the SSE 4.2 instruction, which Debian's build of RocksDB
// doesn't use. The linker redirects RocksDB's calls here (storage/CMakeLists.txt). The checksums are the same.
#if defined(HENGE_FAST_CRC)

#include <nmmintrin.h>

#include <cstddef>
#include <cstdint>
#include <cstring>

namespace henge {

// Both functions extend the checksum `crc` of some earlier bytes by `data`. The first is RocksDB's original, and the
// second replaces it.
uint32_t ExtendCrcByLibrary(uint32_t crc, const char* data, size_t size) asm("__real_" HENGE_FAST_CRC);
uint32_t ExtendCrc(uint32_t crc, const char* data, size_t size) asm("__wrap_" HENGE_FAST_CRC);

namespace {

[[gnu::target("sse4.2")]] uint32_t ExtendCrcByProcessor(uint32_t crc, const char* data, size_t size) {
  uint64_t state = ~crc;
  size_t at = 0;
  for (uint64_t word = 0; size - at >= sizeof(word); at += sizeof(word)) {
    std::memcpy(&word, data + at, sizeof(word));
    state = _mm_crc32_u64(state, word);
  }
  for (; at < size; ++at) state = _mm_crc32_u8(static_cast<uint32_t>(state), static_cast<uint8_t>(data[at]));
  return ~static_cast<uint32_t>(state);
}

}  // namespace

uint32_t ExtendCrc(uint32_t crc, const char* data, size_t size) {
  return __builtin_cpu_supports("sse4.2") ? ExtendCrcByProcessor(crc, data, size) : ExtendCrcByLibrary(crc, data, size);
}

}  // namespace henge

#endif
