#include "sites/model/link_message.h"

namespace henge {
namespace {

constexpr size_t kRefusalBytesMax = 1024;

struct LinkAnswer {
  uint8_t code = 0;
  std::string bytes;  // The reply if `code` is 0, or else the text of the refusal.
  static auto Fields(auto& m) { return std::tie(m.code, m.bytes); }
};

}  // namespace

std::string EncodeLinkAnswer(const absl::StatusOr<std::string>& answer) {
  if (answer.ok()) return EncodeFields(uint8_t{0}, *answer);
  return EncodeFields(static_cast<uint8_t>(answer.status().code()), std::string(answer.status().message()));
}

absl::StatusOr<std::string> DecodeLinkAnswer(std::string_view bytes) {
  std::optional<LinkAnswer> answer = DecodeFields<LinkAnswer>(bytes);
  if (!answer.has_value() || answer->code > static_cast<uint8_t>(absl::StatusCode::kUnauthenticated)) {
    return absl::UnavailableError("its answer is no message of a link: check the address, and its release");
  }
  if (answer->code == 0) return std::move(answer->bytes);
  return absl::Status(static_cast<absl::StatusCode>(answer->code), answer->bytes.substr(0, kRefusalBytesMax));
}

}  // namespace henge
