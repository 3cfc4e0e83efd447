// Parses the input of a Memcached client into calls. A get yields one call for each key and one for its end. The first
// byte of a connection selects the text or the binary protocol.
//
// A session owns the parser, which does no I/O. Input may be split anywhere. Memory grows with the bytes received,
// never with a length that the client claims.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "node/frontend/memcached/memcached_call.h"

namespace henge {

// The maximum size of a command line. It also limits a value that a client sends before it has authenticated.
inline constexpr size_t kMemcachedLineBytesMax = size_t{8} << 10;
// Bounds the line of a get, which may list many keys.
inline constexpr size_t kMemcachedGetBytesMax = size_t{16} << 20;

class MemcachedParser {
 public:
  void Append(std::string_view bytes);
  // Returns the next call, or nullopt if more input is needed. After a call that ends the connection, it always returns
  // nullopt. `stranger` is true while the client has not authenticated.
  std::optional<MemcachedCall> Next(bool stranger);

  size_t unparsed_bytes() const { return buffer_.size() - at_; }
  size_t held_bytes() const { return unparsed_bytes() + line_.size() + data_.size(); }
  void Shrink(size_t kept_bytes);

 private:
  struct Get {
    size_t at = 0;  // The offset of the next key in line_.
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
  // The call whose data block is being read. Its data_bytes counts the bytes still missing.
  std::optional<MemcachedCall> storing_;
  std::string data_;
  enum class Protocol : uint8_t { kUnknown, kText, kBinary } protocol_ = Protocol::kUnknown;
  bool ended_ = false;
};

}  // namespace henge
