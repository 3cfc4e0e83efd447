#include "coordinator/scan/cursor_scope.h"

#include <utility>

#include "absl/status/status.h"
#include "core/base/byte_codec.h"
#include "core/base/hash.h"

namespace henge {
namespace {

// The first byte of a scan's cursor that has a scope. SealScanCursor() never writes it.
constexpr uint8_t kScopedCursorFormat = 3;

}  // namespace

std::string WithCursorChecksum(CursorKind kind, std::string body) {
  const uint64_t checksum = Hash64(body, static_cast<uint64_t>(kind));
  ByteWriter(&body).Fixed64(checksum);
  return body;
}

std::optional<std::string_view> CursorBody(CursorKind kind, std::string_view cursor) {
  if (cursor.size() < sizeof(uint64_t)) return std::nullopt;
  const std::string_view body = cursor.substr(0, cursor.size() - sizeof(uint64_t));
  if (ByteReader(cursor.substr(body.size())).Fixed64() != Hash64(body, static_cast<uint64_t>(kind)))
    return std::nullopt;
  return body;
}

ScanScope ScanScope::Of(BucketId bucket, std::string_view prefix) {
  return {bucket, Hash64(prefix, static_cast<uint64_t>(CursorKind::kScan))};
}

std::string WithScanScope(ScanScope scope, std::string_view sealed) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kScopedCursorFormat);
  out.Varint(scope.bucket.value());
  out.Fixed64(scope.prefix_hash);
  out.String(sealed);
  return WithCursorChecksum(CursorKind::kScan, std::move(bytes));
}

absl::StatusOr<std::string_view> WithoutScanScope(ScanScope scope, std::string_view cursor) {
  if (CursorBody(CursorKind::kRange, cursor).has_value()) {
    return absl::InvalidArgumentError(
        "the cursor is that of a range, and this is a scan: go on with the range, or start the scan without a cursor");
  }
  ByteReader in(CursorBody(CursorKind::kScan, cursor).value_or(""));
  const uint8_t format = in.Byte();
  const uint64_t bucket = in.Varint();
  const uint64_t prefix_hash = in.Fixed64();
  const std::string_view sealed = in.String();
  // OpenScanCursor() refuses a damaged cursor.
  if (format != kScopedCursorFormat || !in.AtEnd() || sealed.empty()) return cursor;
  if (bucket != scope.bucket.value()) {
    return absl::InvalidArgumentError(
        "the scan cursor is of another bucket, or of a dropped one with this name: give the bucket of the page that "
        "returned it, or start again without a cursor");
  }
  if (prefix_hash != scope.prefix_hash) {
    return absl::InvalidArgumentError(
        "the scan cursor is of another prefix: give the prefix of the page that returned it, or start again without a "
        "cursor");
  }
  return sealed;
}

}  // namespace henge
