// Declarations that the source files of ScanCoordinator share. The pages of ranges use the same size limits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "coordinator/scan/cursor_scope.h"
#include "coordinator/scan/scan_coordinator.h"
#include "coordinator/scan/scan_share.h"
#include "core/base/limits.h"

namespace henge {

// By default, gRPC's clients refuse a larger message.
inline constexpr size_t kGrpcMessageBytes = size_t{4} << 20;
// Maximum size of a page's records on the wire. The rest of the message is for the cursor and the other fields.
inline constexpr size_t kPageWireBytesMax = kGrpcMessageBytes - 2 * kKeyBytesMax;
// An upper bound on the Protobuf tags and lengths of one record or one value, including its expiry.
inline constexpr size_t kFieldWireBytes = 16;
// A scan returns a larger string or hash without its value or its fields.
inline constexpr size_t kScannedValueBytesMax = size_t{3} << 20;

struct ScanCoordinator::Scan {
  BucketId bucket;
  ScanScope scope;
  ScanCursor cursor;
  std::string prefix;
  ScanShare share;
  uint32_t bytes_max = 0;
  uint32_t quorum = 0;  // 0 means a majority.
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
  uint64_t exchange = 0;  // Bucket::exchange, which is a part of a typed key's version.
  // The hash tag of the tablet's partition, with which `prefix` and each stored key of the page begin. A page holds the
  // keys of only one tablet.
  std::string_view tag;
  MonotonicTime deadline;
};

size_t WireBytesOf(const ScanRecord& record);

// Converts `value` into a ScanRecord without a key. Returns nullopt if a client would see no value. A collection's
// members are omitted if it spans several records (pages), or has fields that expire.
std::optional<ScanRecord> ShowTyped(TypedValue value, int64_t now_ms, bool with_expired);

}  // namespace henge
