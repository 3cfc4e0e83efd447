// The messages of reaping between members, as the bodies of control calls of kind kReap (docs/internals/FORMAT.md,
// "Reaping").
//
// Pure. A leader asks other members for a step of a round. Any member may ask another one for all its eras. It may also
// ask a leader what the records of a partition wait for (reap_wait.h).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/base/ids.h"
#include "replica/model/reap_step.h"
#include "replica/model/reap_wait.h"

namespace henge {

// A record that a round handles.
struct ReapRecord {
  BucketId bucket;
  std::string key;
  uint64_t hash = 0;  // RecordHash() of merkle.h
  bool fold = false;  // it is live: only its version vector loses entries (P40)
  // Only at the leader of a joint round: its ObjectDigest, which all sites share, and its size.
  uint64_t digest = 0;
  size_t bytes = 0;

  bool operator==(const ReapRecord&) const = default;
  static auto Fields(auto& m) { return field::List(m.bucket, m.key, field::Fixed(m.hash), m.fold); }
};

struct ReapRequest {
  PartitionId partition;
  StateVersion state;  // the cluster state that the leader knows
  ReapCall call;
  std::vector<ReapRecord> records;  // of kProve and kErase
};

struct ReapReply {
  ReapAnswer answer = ReapAnswer::kDone;
  PartitionEras eras;            // of the member, after the step
  std::vector<uint32_t> proved;  // kProve: which of the records an owner holds in the same form, ascending
  ReapWait wait;                 // what the step waits for, unless it is done
};

struct ErasRequest {};
struct OutlookRequest {
  PartitionId partition;
};

std::string EncodeReapRequest(const ReapRequest& request);
std::string EncodeErasRequest();
using AnyReapRequest = std::variant<ReapRequest, ErasRequest, OutlookRequest>;
absl::StatusOr<AnyReapRequest> DecodeReapRequest(std::string_view bytes);
std::string EncodeReapReply(const ReapReply& reply);
absl::StatusOr<ReapReply> DecodeReapReply(std::string_view bytes);

// The eras of neighbouring partitions, as messages and notes hold them. A decoded list has `count` entries.
std::string EncodeEras(std::span<const PartitionEras> eras);
absl::StatusOr<std::vector<PartitionEras>> DecodeEras(std::string_view bytes, size_t count);

}  // namespace henge
