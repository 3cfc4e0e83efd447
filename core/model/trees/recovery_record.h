// What a node stores about the partitions that it has to rebuild (P15), and what it tells its peers about them.
//
// Values with a canonical encoding (docs/internals/FORMAT.md, "Recovering partitions" and "Losses").
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/model/trees/recovery.h"

namespace henge {

struct RecoveryRecord {
  std::set<PartitionId> recovering;
  // Each with the owners that it was compared with. An entry has no meaning while its partition is recovering.
  std::map<PartitionId, std::set<MemberId>> unconfirmed;
  std::set<PartitionId> unsourced;  // Recovery::NeedsSource
  std::set<PartitionId> lost;       // until an operator acknowledges it

  bool operator==(const RecoveryRecord&) const = default;
  void Lose(const std::vector<PartitionId>& partitions, RecoveryCause cause);
  void Apply(const RecoveryNews& news);

  // All fields but `recovering`, which has an older note of its own.
  std::string EncodeDetails() const;
  // FAILED_PRECONDITION for another version; DATA_LOSS for malformed bytes.
  static absl::StatusOr<RecoveryRecord> DecodeDetails(std::string_view bytes);
};

// The bodies of ControlKind::kLosses.
enum class LossCall : uint8_t {
  kTell = 1,
  kAcknowledge = 2,  // the callee forgets its lost partitions, and answers with what it had before
};
std::string EncodeLossCall(LossCall call);
// INVALID_ARGUMENT for malformed bytes; FAILED_PRECONDITION for another version.
absl::StatusOr<LossCall> DecodeLossCall(std::string_view bytes);

struct LossReport {
  std::bitset<kPartitionCount> whole;  // the callee holds them, and has lost nothing or has found a whole copy
  std::bitset<kPartitionCount> lost;

  bool operator==(const LossReport&) const = default;
  PeerCopy Of(PartitionId partition) const;
  std::string Encode() const;
  static absl::StatusOr<LossReport> Decode(std::string_view bytes);
};

}  // namespace henge
