// Decides which records an import leaves out, and which a bucket refuses. The code does no I/O. All errors are
// INVALID_ARGUMENT.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "core/model/ring/cluster_state.h"
#include "tools/cli/formats/export_line.h"

namespace henge::cli {

inline bool HasExpired(std::optional<int64_t> at_ms, int64_t now_ms) { return at_ms > 0 && at_ms <= now_ms; }
// Returns whether all values of `record` have expired.
bool HasExpired(const ImportRecord& record, int64_t now_ms);

// Checks that `record` suits the kind of bucket. Only a typed bucket takes collections, and a typed bucket takes no
// siblings.
absl::Status CheckRecordShape(const ImportRecord& record, const std::string& bucket, bool typed);
// Returns the bytes of the record's values or, for a collection, roughly the memory that its members take in a node.
uint64_t HeldBytes(const ImportRecord& record);
// Checks that `record` suits the kind of bucket and stays within the nodes' size limits. A large collection spans
// several records, so `key_bytes` is the sum of HeldBytes over this record and the key's earlier records.
absl::Status CheckRecordFits(const ImportRecord& record, uint64_t key_bytes, const Bucket& bucket);

absl::Status MergeWithoutContext(uint64_t line);

}  // namespace henge::cli
