#include "tools/cli/transfer/key_copy.h"

#include <utility>

#include "core/base/limits.h"

namespace henge::cli {

absl::Status KeyCopy::TakeWhole(const std::string& key, const std::string& type, RedisValue reply) {
  if (IsCollectionType(type)) return SplitWholeReply(key, type, std::move(reply), parts.sink());
  if (reply.text.size() > kTypedValueBytesMax) return SplitString(key, reply.text, parts.sink());
  if (!reply.is_null()) text = std::move(reply.text);
  return absl::OkStatus();
}

}  // namespace henge::cli
