// Ties a cursor to the request that it belongs to. A cursor that is accepted in another place would silently skip keys.
//
// The functions are pure, and the cursors are untrusted input. docs/internals/FORMAT.md has the bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/ids.h"

namespace henge {

// Each cursor ends with a checksum, whose seed is its kind.
enum class CursorKind : uint64_t {
  kScan = 0x7363'616e'6375'7273,   // "scancurs"
  kRange = 0x7261'6e67'6563'7572,  // "rangecur"
};

std::string WithCursorChecksum(CursorKind kind, std::string body);
// Returns the bytes before the checksum, or nullopt if `cursor` is damaged or of another kind.
std::optional<std::string_view> CursorBody(CursorKind kind, std::string_view cursor);

// The keys that a scan lists.
struct ScanScope {
  BucketId bucket;  // Bucket::lasting_id(), so that a cursor outlasts a flush.
  uint64_t prefix_hash = 0;

  static ScanScope Of(BucketId bucket, std::string_view prefix);
};

// Wraps the result of SealScanCursor(), so that only a scan of `scope` takes it. Nodes below kLevelOfBucketScans can't
// read the result.
std::string WithScanScope(ScanScope scope, std::string_view sealed);
// Returns the part of `cursor` that OpenScanCursor() reads, which is all of it if it names no scope. Fails with
// INVALID_ARGUMENT for the cursor of another bucket, of another prefix, or of a range.
absl::StatusOr<std::string_view> WithoutScanScope(ScanScope scope, std::string_view cursor);

}  // namespace henge
