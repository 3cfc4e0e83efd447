// What the source files of ScanCoordinator share. Ranges use the same bounds for their pages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "coordinator/scan/scan_coordinator.h"
#include "coordinator/scan/scan_share.h"
#include "core/base/limits.h"

namespace henge {

// By default, gRPC's clients refuse a larger message.
inline constexpr size_t kGrpcMessageBytes = size_t{4} << 20;
// The rest is for the cursor and the other fields.
inline constexpr size_t kPageWireBytesMax = kGrpcMessageBytes - 2 * kKeyBytesMax;
// At most, for the tags and lengths of a record or of a value, with its expiry.
inline constexpr size_t kFieldWireBytes = 16;
// A larger string or hash comes without its value or its fields.
inline constexpr size_t kScannedValueBytesMax = size_t{3} << 20;

struct ScanCoordinator::Scan {
  BucketId bucket;
  ScanCursor cursor;
  std::string prefix;
  ScanShare share;
  uint32_t bytes_max = 0;
  uint32_t quorum = 0;  // 0 = a majority
  bool patient = false;
  bool strict = false;
  bool linearizable = false;
  bool with_expired = false;
  bool keys_only = false;
  bool any_owner = false;
  bool reads_pages = false;
  bool typed = false;
  TabletMap tablets;
  uint32_t conversions = 0;
  std::string_view tag;  // before each key of the page, and before `prefix`. A page has the keys of one listed tablet
  MonotonicTime deadline;
};

size_t WireBytesOf(const ScanRecord& record);

// Without its key. None if a client would see no value. The members are omitted if `value` counts pages, or has fields
// that expire.
std::optional<ScanRecord> ShowTyped(TypedValue value, int64_t now_ms, bool with_expired);

}  // namespace henge
