// Divides the bytes of a Memcached client into calls. A get becomes one for each key, and one for its end. The first
// byte of a connection tells whether it speaks the binary protocol.
//
// Pure; owned by a session. It takes any bytes in any pieces, and allocates for the bytes that have come, never for a
// length that is claimed.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "node/frontend/memcached/memcached_call.h"

namespace henge {

// A line, and the value of a client that has yet to authenticate.
inline constexpr size_t kMemcachedLineBytesMax = size_t{8} << 10;
// The line of a get.
inline constexpr size_t kMemcachedGetBytesMax = size_t{16} << 20;

class MemcachedParser {
 public:
  void Append(std::string_view bytes);
  // None if it needs more bytes, and for good after a call that ends the connection.
  std::optional<MemcachedCall> Next(bool stranger);

  size_t unparsed_bytes() const { return buffer_.size() - at_; }
  size_t held_bytes() const { return unparsed_bytes() + line_.size() + data_.size(); }
  void Shrink(size_t kept_bytes);

 private:
  struct Get {
    size_t at = 0;  // in line_
    bool with_cas = false;
    std::string lifetime = {};
  };

  std::optional<MemcachedCall> ReadLine(bool stranger);
  std::optional<MemcachedCall> ReadPacket(bool stranger);
  std::optional<MemcachedCall> BeginData(MemcachedCall call, bool stranger);
  MemcachedCall BeginGet(std::string_view name, size_t at);
  MemcachedCall NextKey();
  std::optional<MemcachedCall> ReadData();

  std::string buffer_;
  size_t at_ = 0;
  std::string line_;
  std::optional<Get> get_;
  std::optional<MemcachedCall> storing_;  // its data_bytes have yet to come
  std::string data_;
  enum class Protocol : uint8_t { kUnknown, kText, kBinary } protocol_ = Protocol::kUnknown;
  bool ended_ = false;
};

}  // namespace henge
