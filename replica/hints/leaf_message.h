// The messages by which a node asks for Merkle leaves of a partition that it doesn't hold (docs/internals/FORMAT.md,
// "Leaves").
//
// Values with a canonical encoding, bodies of ControlKind::kLeaves. A node asks because it has dirty marks of the
// partition, or records of a partition that it has lost. It takes no part in anti-entropy there, and only compares the
// hashes in the answers.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/trees/merkle.h"
#include "storage/hints/hint_store.h"

namespace henge {

inline constexpr uint8_t kLeafMessageVersion = 1;
// A longer list of records is cut.
inline constexpr size_t kListedHashesMax = size_t{1} << 16;

struct LeafAsk {
  TreeParameters parameters;
  PartitionId partition;
  SegmentSet segments;
  bool lists_records = false;  // asks for the hashes of the records of one segment

  bool operator==(const LeafAsk&) const = default;
  std::string Encode() const;
  // INVALID_ARGUMENT for malformed bytes; FAILED_PRECONDITION for another version.
  static absl::StatusOr<LeafAsk> Decode(std::string_view bytes);
};

// The hashes of the requested segments, in ascending order of segment; or those of the records.
struct LeafAnswer {
  std::vector<uint64_t> hashes;

  bool operator==(const LeafAnswer&) const = default;
  std::string Encode() const;
  static absl::StatusOr<LeafAnswer> Decode(std::string_view bytes);
};

// The hashes of `segments` in `tree`, in ascending order of segment.
std::vector<uint64_t> HashesOf(const PartitionTree& tree, const SegmentSet& segments);

}  // namespace henge
