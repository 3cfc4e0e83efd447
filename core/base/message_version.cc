#include "core/base/message_version.h"

#include "absl/strings/str_cat.h"

namespace henge {

absl::Status ReadMessageVersion(ByteReader& in, uint8_t known, const char* message) {
  const uint8_t version = in.Byte();
  if (!in.ok()) return absl::InvalidArgumentError(absl::StrCat(message, " that is empty"));
  if (version == known) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(message, " of version ", version, ", this node knows ", known,
                                                    ": upgrade this node, or the sender"));
}

absl::Status CorruptMessage(const char* message) {
  return absl::InvalidArgumentError(absl::StrCat(message, " that is truncated or corrupt"));
}

}  // namespace henge
