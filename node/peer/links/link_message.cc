#include "node/peer/links/link_message.h"

#include <zstd.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

constexpr int kZstdLevel = 1;
// Shorter messages, such as heartbeats and acknowledgements, would hardly shrink and are sent uncompressed.
constexpr size_t kPackedBytesMin = 256;

absl::Status CheckPlainBytes(size_t bytes) {
  if (bytes <= kLinkMessageBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("a message of ", bytes, " bytes is longer than a link's limit of ", kLinkMessageBytesMax));
}

}  // namespace

LinkCodec::LinkCodec() : packer_(ZSTD_createCCtx(), ZSTD_freeCCtx), unpacker_(ZSTD_createDCtx(), ZSTD_freeDCtx) {
  HENGE_CHECK(packer_ != nullptr && unpacker_ != nullptr);
}

absl::StatusOr<v1::LinkMessage> LinkCodec::Pack(std::string plain) {
  HENGE_RETURN_IF_ERROR(CheckPlainBytes(plain.size()));
  v1::LinkMessage message;
  if (plain.size() >= kPackedBytesMin) {
    std::string packed(plain.size(), '\0');
    // Compression fails if the result would be larger than the input. The message is then sent uncompressed.
    const size_t size =
        ZSTD_compressCCtx(packer_.get(), packed.data(), packed.size(), plain.data(), plain.size(), kZstdLevel);
    if (ZSTD_isError(size) == 0) {
      message.set_plain_bytes(static_cast<uint32_t>(plain.size()));
      message.set_body(packed.data(), size);
      return message;
    }
  }
  message.set_body(std::move(plain));
  return message;
}

absl::StatusOr<std::string> LinkCodec::Unpack(v1::LinkMessage message) {
  HENGE_RETURN_IF_ERROR(CheckPlainBytes(PlainBytesOf(message)));
  if (message.plain_bytes() == 0) return std::move(*message.mutable_body());
  const std::string& body = message.body();
  std::string plain(message.plain_bytes(), '\0');
  // One-shot decompression needs no memory besides `plain`, whatever window size the frame declares.
  const size_t size = ZSTD_decompressDCtx(unpacker_.get(), plain.data(), plain.size(), body.data(), body.size());
  if (size == plain.size()) return plain;
  return absl::InvalidArgumentError(
      absl::StrCat("a compressed message doesn't hold the ", plain.size(),
                   " bytes that it claims: ", ZSTD_isError(size) != 0 ? ZSTD_getErrorName(size) : "it is shorter"));
}

}  // namespace henge
