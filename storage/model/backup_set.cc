#include "storage/model/backup_set.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/model/ring/replica_count.h"

namespace henge {
namespace {

constexpr size_t kRangesShownMax = 5;

}  // namespace

size_t CopiesNeeded(const ClusterState& state, size_t owners) {
  size_t acks = owners / 2 + 1;
  for (const Bucket& bucket : state.buckets) {
    if (bucket.write_quorum != 0) acks = std::min<size_t>(acks, bucket.write_quorum);
  }
  return owners + 1 - acks;
}

absl::Status CheckOneBackup(std::span<const BackupManifest> parts) {
  for (const BackupManifest& part : parts) {
    const BackupManifest& first = parts.front();
    if (part.number == first.number && part.name == first.name && part.state.origin() == first.state.origin()) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the parts of ", first.MemberName(), " and ", part.MemberName(), " under the name ", first.name,
                     " are of different backups: remove the foreign one from the directory"));
  }
  return absl::OkStatus();
}

std::vector<MemberId> MissingMembers(std::span<const BackupManifest> parts) {
  std::vector<MemberId> missing;
  if (parts.empty()) return missing;
  for (const Member& member : parts.front().state.members) {
    const bool there = std::any_of(parts.begin(), parts.end(),
                                   [&member](const BackupManifest& part) { return part.member == member.id; });
    if (!there && HasPart(member)) missing.push_back(member.id);
  }
  return missing;
}

bool MayLackHints(const ClusterState& state, size_t missing) {
  const auto members = static_cast<size_t>(std::count_if(state.members.begin(), state.members.end(), HasPart));
  const size_t owners = std::min<size_t>(CountByReplicas(state).begin()->first, members);
  const size_t acks = owners + 1 - CopiesNeeded(state, owners);
  const bool sloppy = std::any_of(state.buckets.begin(), state.buckets.end(),
                                  [](const Bucket& bucket) { return bucket.mode == BucketMode::kSloppy; });
  return sloppy && members > owners && missing >= acks;
}

std::vector<ThinRange> ThinRanges(std::span<const BackupManifest> parts) {
  if (parts.empty()) return {};
  return FindThin(parts.front().state, [parts](PartitionId partition, MemberId owner) {
    return std::any_of(parts.begin(), parts.end(), [&](const BackupManifest& part) {
      return part.member == owner && !part.behind[partition.value()];
    });
  });
}

bool MayLackWrites(const ClusterState& state, PartitionId partition, std::span<const BackupManifest* const> parts) {
  const PreferenceList& owners = state.owners[partition.value()];
  const auto copies = std::count_if(owners.begin(), owners.end(), [&](MemberId owner) {
    return std::any_of(parts.begin(), parts.end(), [&](const BackupManifest* part) {
      return part->member == owner && !part->behind[partition.value()];
    });
  });
  if (static_cast<size_t>(copies) < CopiesNeeded(state, owners.size())) return true;
  const auto members = static_cast<size_t>(std::count_if(state.members.begin(), state.members.end(), HasPart));
  return MayLackHints(state, members - std::min(members, parts.size()));
}

std::optional<std::vector<bool>> PartsOfCut(PartitionId partition, std::span<const BackupManifest* const> parts) {
  const PreferenceList& owners = parts.front()->state.owners[partition.value()];
  std::vector<size_t> places;
  std::vector<BatchSpan> copies;
  for (size_t i = 0; i < parts.size(); ++i) {
    const BackupManifest& part = *parts[i];
    if (part.spans.empty() || part.behind[partition.value()] || std::ranges::count(owners, part.member) == 0) continue;
    places.push_back(i);
    copies.push_back(part.spans[partition.value()]);
  }
  if (copies.empty() || copies.size() < CopiesOfCut(owners.size())) return std::vector(parts.size(), true);
  const std::optional<std::vector<bool>> cut = ChooseCut(copies, CopiesOfCut(owners.size()));
  if (!cut.has_value()) return std::nullopt;
  std::vector<bool> chosen(parts.size());
  for (size_t i = 0; i < places.size(); ++i) chosen[places[i]] = (*cut)[i];
  return chosen;
}

absl::Status CheckCuts(std::span<const BackupManifest> parts) {
  std::vector<const BackupManifest*> all;
  for (const BackupManifest& part : parts) {
    if (!part.spans.empty()) all.push_back(&part);
  }
  for (uint16_t p = 0; p < kPartitionCount && !all.empty(); ++p) {
    if (PartsOfCut(PartitionId(p), all).has_value()) continue;
    return absl::DataLossError(absl::StrCat("the parts may hold half of a transaction in partition ", p,
                                            ", because its owners missed writes while they took them"));
  }
  return absl::OkStatus();
}

std::string TextOfRanges(std::span<const ThinRange> ranges) {
  std::string text;
  for (size_t i = 0; i < std::min(ranges.size(), kRangesShownMax); ++i) {
    const ThinRange& range = ranges[i];
    absl::StrAppend(&text, i == 0 ? "" : "; ", range.first == range.last ? "partition " : "partitions ", range.first);
    if (range.first != range.last) absl::StrAppend(&text, " to ", range.last);
    absl::StrAppend(&text, ": ", range.copies, range.copies == 1 ? " copy, " : " copies, ", range.needed, " needed");
  }
  if (ranges.size() > kRangesShownMax)
    absl::StrAppend(&text, "; and ", ranges.size() - kRangesShownMax, " more ranges");
  return text;
}

}  // namespace henge
