// Pure functions for Memcached's binary protocol. A request becomes the same MemcachedCall as in the text protocol.
//
// A packet is a header of 24 bytes, then extras, a key and a value. Numbers are big-endian.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "node/frontend/memcached/memcached_call.h"

namespace henge {

inline constexpr char kBinaryRequestMagic = '\x80';
inline constexpr size_t kBinaryHeaderBytes = 24;

// Returns how many bytes CallOfPacket() needs: the header, extras and key, or only the header if that is malformed.
size_t BytesBeforeValue(std::string_view header);
// Parses a packet up to its value. The result's `data_bytes` is the size of the value that follows.
MemcachedCall CallOfPacket(std::string_view packet);

// Appends the reply to a binary call. The arguments and the result are as for WriteMemcachedReply().
bool WriteBinaryReply(const MemcachedCall& call, std::string_view reply, std::string* out);
// Appends one statistic. An empty `name` ends the list.
void WriteBinaryStat(const MemcachedCall& call, std::string_view name, std::string_view value, std::string* out);

}  // namespace henge
