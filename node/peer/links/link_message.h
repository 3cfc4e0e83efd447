// Converts between the plain bytes of a link between sites and the compressed LinkMessage (proto/henge/v1/sites.proto).
//
// A LinkCodec reuses its Zstandard buffers from one message to the next, so only one thread may use it at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/runtime/site_links.h"
#include "henge/v1/sites.pb.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace henge {

// The maximum size of an encoded LinkMessage. Incompressible bytes travel as they are, so the encoding adds only tags
// and lengths.
inline constexpr size_t kLinkWireBytesMax = kLinkMessageBytesMax + 64;

// Returns the uncompressed size that `message` claims to have.
inline size_t PlainBytesOf(const v1::LinkMessage& message) {
  return message.plain_bytes() != 0 ? message.plain_bytes() : message.body().size();
}

class LinkCodec {
 public:
  LinkCodec();

  // Compresses `plain` if that saves space. Returns INVALID_ARGUMENT if it is longer than kLinkMessageBytesMax.
  absl::StatusOr<v1::LinkMessage> Pack(std::string plain);
  // Returns the plain bytes, or INVALID_ARGUMENT if they exceed kLinkMessageBytesMax or differ from the claimed size.
  absl::StatusOr<std::string> Unpack(v1::LinkMessage message);

 private:
  const std::unique_ptr<ZSTD_CCtx_s, size_t (*)(ZSTD_CCtx_s*)> packer_;
  const std::unique_ptr<ZSTD_DCtx_s, size_t (*)(ZSTD_DCtx_s*)> unpacker_;
};

}  // namespace henge
