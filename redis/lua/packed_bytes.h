// Converts integers and floats to and from bytes, for the Lua libraries cmsgpack and struct.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "redis/lua/sandbox.h"

namespace henge {

// Builds a string in ScriptRun::bytes, within the script's limits on work and memory.
class LuaPacker {
 public:
  explicit LuaPacker(lua_State* lua) : lua_(lua), out_(RunOf(lua).bytes) { out_.clear(); }

  size_t size() const { return out_.size(); }

  void Add(std::string_view bytes) {
    Need(bytes.size());
    out_.append(bytes);
  }
  // Appends `bits` as an integer of `size` bytes. Bytes beyond the eighth are zeros.
  void AddInteger(uint64_t bits, size_t size, std::endian order = std::endian::big) {
    Need(size);
    for (size_t i = 0; i < size; ++i) {
      const size_t place = order == std::endian::big ? size - 1 - i : i;
      out_ += static_cast<char>(place < 8 ? bits >> (8 * place) : 0);
    }
  }
  // Appends a float of `size` bytes, which is 4 or 8.
  void AddFloat(double number, size_t size, std::endian order = std::endian::big) {
    AddInteger(size == 4 ? std::bit_cast<uint32_t>(static_cast<float>(number)) : std::bit_cast<uint64_t>(number), size,
               order);
  }

  int Push() {
    PushLuaText(lua_, out_);
    return 1;
  }

 private:
  void Need(size_t bytes) {
    LuaSandbox::Spend(lua_, kStepsOfLuaValue / 2 + StepsToCopy(bytes));
    LuaSandbox::RequireCapacity(lua_, 2 * (out_.size() + bytes));
  }

  lua_State* lua_;
  std::string& out_;
};

// Parses an unsigned integer. Of more than 8 bytes, only the lowest 64 bits are kept.
inline uint64_t UnpackUnsigned(std::string_view bytes, std::endian order = std::endian::big) {
  uint64_t bits = 0;
  for (size_t i = 0; i < bytes.size(); ++i) {
    bits = bits << 8 | static_cast<uint8_t>(bytes[order == std::endian::big ? i : bytes.size() - 1 - i]);
  }
  return bits;
}

inline int64_t UnpackSigned(std::string_view bytes, std::endian order = std::endian::big) {
  const size_t unused = bytes.empty() || bytes.size() > 8 ? 0 : 64 - 8 * bytes.size();
  return static_cast<int64_t>(UnpackUnsigned(bytes, order) << unused) >> unused;
}

inline double UnpackFloat(std::string_view bytes, std::endian order = std::endian::big) {
  const uint64_t bits = UnpackUnsigned(bytes, order);
  return bytes.size() == 4 ? std::bit_cast<float>(static_cast<uint32_t>(bits)) : std::bit_cast<double>(bits);
}

}  // namespace henge
