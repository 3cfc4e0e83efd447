// Which records an import leaves out, and which ones a bucket refuses. Pure. All errors are INVALID_ARGUMENT.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "core/model/ring/cluster_state.h"
#include "tools/cli/formats/export_line.h"

namespace henge::cli {

inline bool HasExpired(std::optional<int64_t> at_ms, int64_t now_ms) { return at_ms > 0 && at_ms <= now_ms; }
// Whether the time of all its values is over.
bool HasExpired(const ImportRecord& record, int64_t now_ms);

// Only a typed bucket has collections, and it has no siblings.
absl::Status CheckRecordShape(const ImportRecord& record, const std::string& bucket, bool typed);
// The bytes of its values, or about the memory of its members in a node.
uint64_t HeldBytes(const ImportRecord& record);
// Checks the shape, and the limits of the nodes. `key_bytes` are the HeldBytes of this part and the parts before it.
absl::Status CheckRecordFits(const ImportRecord& record, uint64_t key_bytes, const Bucket& bucket);

absl::Status MergeWithoutContext(uint64_t line);

}  // namespace henge::cli
