// Memcached's binary protocol: a request becomes one of the calls that the text protocol has, too. Pure.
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

// How many bytes CallOfPacket needs: those before the value, or only the header if that is malformed.
size_t BytesBeforeValue(std::string_view header);
// `data_bytes` of the result is the size of the value that follows.
MemcachedCall CallOfPacket(std::string_view packet);

// As WriteMemcachedReply.
bool WriteBinaryReply(const MemcachedCall& call, std::string_view reply, std::string* out);
// The last one has an empty name.
void WriteBinaryStat(const MemcachedCall& call, std::string_view name, std::string_view value, std::string* out);

}  // namespace henge
