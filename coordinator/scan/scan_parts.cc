#include "coordinator/scan/scan_parts.h"

#include <algorithm>
#include <utility>

namespace henge {

size_t WireBytesOf(const ScanRecord& record) {
  const bool is_plain = record.version == 0 && record.type == KeyType::kNone;
  size_t bytes = record.key.size() + record.context.size() + kFieldWireBytes * (is_plain ? 1 : 2);
  for (const std::string& value : record.values) bytes += value.size() + kFieldWireBytes;
  for (const auto& [name, value] : record.fields) bytes += name.size() + value.size() + kFieldWireBytes;
  return bytes;
}

std::optional<ScanRecord> ShowTyped(TypedValue value, int64_t now_ms, bool with_expired) {
  if (value.type == KeyType::kNone || !(with_expired || value.IsLiveAt(now_ms))) return std::nullopt;
  ScanRecord shown{.type = value.type};
  if (value.type == KeyType::kString && !value.in_pieces && value.text.size() <= kScannedValueBytesMax) {
    shown.values.push_back(std::move(value.text));
  } else if (value.type == KeyType::kHash && value.pages == 0 && !value.fields_expire) {
    if (value.fields.empty()) return std::nullopt;
    shown.fields = std::move(value.fields);
  } else {
    shown.members_omitted = true;
  }
  if (value.expires_at_ms != 0) shown.expires_at_ms = {std::min(value.expires_at_ms, kExpiresAtMsMax)};
  return shown;
}

}  // namespace henge
