// Judges a backup as a set of parts: whether they belong together, and whether they hold all that was acknowledged.
//
// Pure. A write is acknowledged by W members. With N owners, N-W+1 parts of owners hold at least one copy of each
// write.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/model/ring/cluster_state.h"
#include "storage/model/backup_manifest.h"

namespace henge {

// Neighbouring partitions of which a backup has too few copies.
struct ThinRange {
  int first = 0;  // partitions
  int last = 0;
  size_t copies = 0;  // that the parts have
  size_t needed = 0;  // so that no acknowledged write can be missing

  bool operator==(const ThinRange&) const = default;
};

// The ranges that are thin if `has(partition, member)` says which copies there are.
template <class Has>
std::vector<ThinRange> FindThin(const ClusterState& state, Has has);

// Whether a whole backup has a part of `member`. One that was removed holds nothing that the others lack.
inline bool HasPart(const Member& member) { return member.status != MemberStatus::kRemoved; }

// How many of a partition's `owners` must be in a backup.
size_t CopiesNeeded(const ClusterState& state, size_t owners);

// FAILED_PRECONDITION if `parts` are not of one backup of one cluster.
absl::Status CheckOneBackup(std::span<const BackupManifest> parts);
// The members whose part is missing.
std::vector<MemberId> MissingMembers(std::span<const BackupManifest> parts);
// Whether `missing` members without a part may have acknowledged a write alone, some of them in place of owners that
// were away (P12). The thin ranges count owners only.
bool MayLackHints(const ClusterState& state, size_t missing);
std::vector<ThinRange> ThinRanges(std::span<const BackupManifest> parts);
// Whether acknowledged writes of `partition` may be missing if only `parts` can be read there.
bool MayLackWrites(const ClusterState& state, PartitionId partition, std::span<const BackupManifest* const> parts);
// For each of `parts`, whether its typed records of `partition` belong to the cut (T52). All do if the parts name no
// batches, or are too few. None if they make no cut.
std::optional<std::vector<bool>> PartsOfCut(PartitionId partition, std::span<const BackupManifest* const> parts);
// DATA_LOSS if the parts make no cut of some partition.
absl::Status CheckCuts(std::span<const BackupManifest> parts);

// "partitions 0 to 5460: 1 copy, 2 needed; partition 7000: ..."; empty without ranges. Long lists are cut short.
std::string TextOfRanges(std::span<const ThinRange> ranges);

// ---- Implementation

template <class Has>
std::vector<ThinRange> FindThin(const ClusterState& state, Has has) {
  std::vector<ThinRange> thin;
  for (int p = 0; p < static_cast<int>(state.owners.size()); ++p) {
    const PreferenceList& owners = state.owners[static_cast<size_t>(p)];
    size_t copies = 0;
    for (MemberId owner : owners) copies += has(PartitionId(static_cast<uint16_t>(p)), owner) ? 1 : 0;
    const size_t needed = CopiesNeeded(state, owners.size());
    if (copies >= needed) continue;
    const bool joins =
        !thin.empty() && thin.back().last == p - 1 && thin.back().copies == copies && thin.back().needed == needed;
    if (joins) {
      thin.back().last = p;
    } else {
      thin.push_back({.first = p, .last = p, .copies = copies, .needed = needed});
    }
  }
  return thin;
}

}  // namespace henge
