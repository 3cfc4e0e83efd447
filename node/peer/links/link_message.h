// The bytes of a link between sites <-> their message on the wire (proto/henge/v1/sites.proto).
//
// A LinkCodec keeps the buffers of Zstandard from one message to the next. One thread at a time.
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

// Of a LinkMessage. Bytes that don't shrink travel as they are, so only the tags and lengths come on top.
inline constexpr size_t kLinkWireBytesMax = kLinkMessageBytesMax + 64;

// The size that `message` claims to have without compression.
inline size_t PlainBytesOf(const v1::LinkMessage& message) {
  return message.plain_bytes() != 0 ? message.plain_bytes() : message.body().size();
}

class LinkCodec {
 public:
  LinkCodec();

  // INVALID_ARGUMENT above kLinkMessageBytesMax.
  absl::StatusOr<v1::LinkMessage> Pack(std::string plain);
  // INVALID_ARGUMENT above that size, too, or unless the body holds exactly the size that the message claims.
  absl::StatusOr<std::string> Unpack(v1::LinkMessage message);

 private:
  const std::unique_ptr<ZSTD_CCtx_s, size_t (*)(ZSTD_CCtx_s*)> packer_;
  const std::unique_ptr<ZSTD_DCtx_s, size_t (*)(ZSTD_DCtx_s*)> unpacker_;
};

}  // namespace henge
