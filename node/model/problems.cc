#include "node/model/problems.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/model/ring/replica_count.h"
#include "membership/model/quorum_overlap.h"

namespace henge {
namespace {

// With fewer copies no bucket has a margin, and `henge status` says so in its last line.
constexpr size_t kCopiesForAMargin = 3;

std::string Counted(uint64_t count, const char* thing) {
  return absl::StrCat(count, " ", thing, count == 1 ? "" : "s");
}

// The zones of the members that may own partitions. A member without a zone is one of its own.
size_t CountZonesOfOwners(const ClusterState& state) {
  std::set<std::string_view> named;
  size_t unnamed = 0;
  for (const Member& member : state.members) {
    if (!member.MayOwn()) continue;
    if (member.zone.empty()) {
      ++unnamed;
    } else {
      named.insert(member.zone);
    }
  }
  return named.size() + unnamed;
}

// For each zone, the partitions that have several copies in it.
std::map<std::string_view, int> CountByZone(const ClusterState& state, int* partitions) {
  std::map<std::string_view, int> zones;
  const bool named = std::ranges::any_of(state.members, [](const Member& member) { return !member.zone.empty(); });
  if (!named || CountZonesOfOwners(state) < 2) return zones;
  std::map<MemberId, std::string_view> zone_of;
  for (const Member& member : state.members) zone_of[member.id] = member.zone;
  for (size_t p = 0; p < state.owners.size(); ++p) {
    const PreferenceList& owners = OwnersAfterMoves(state, PartitionId(static_cast<uint16_t>(p)));
    const auto shared = std::find_if(owners.begin(), owners.end(), [&](MemberId owner) {
      const std::string_view zone = zone_of[owner];
      return !zone.empty() &&
             std::count_if(owners.begin(), owners.end(), [&](MemberId other) { return zone_of[other] == zone; }) > 1;
    });
    if (shared == owners.end()) continue;
    ++zones[zone_of[*shared]];
    ++*partitions;
  }
  return zones;
}

void AddZones(const ClusterState& state, std::vector<Problem>* problems) {
  int partitions = 0;
  std::string names;
  for (const auto& [zone, count] : CountByZone(state, &partitions)) {
    absl::StrAppend(&names, names.empty() ? "" : ", ", std::string(zone));
  }
  if (partitions == 0) return;
  const size_t zones = CountZonesOfOwners(state);
  problems->push_back(
      {absl::StrCat("one zone (", names, ") holds several copies of ", Counted(partitions, "partition"),
                    ", and they would fail together"),
       zones >= state.replicas
           ? "'henge cluster plan' and 'henge cluster commit' spread the copies over the zones"
           : absl::StrCat("the members are in ", zones, " zones, and each key has ", state.replicas,
                          " copies; add a member in a further zone, or correct one by 'henge cluster zone'")});
}

// A sloppy bucket promises no more than this, so only strict ones count. The plan tells of an N that is only staged.
void AddQuorumGaps(const ClusterState& state, std::vector<Problem>* problems) {
  const uint32_t copies = std::min(state.replicas, MostCopies(state));
  std::vector<std::string> names;
  for (const Bucket& bucket : state.buckets) {
    if (bucket.mode == BucketMode::kStrict && !Quorums::Of(bucket).Overlap(copies)) names.push_back(bucket.name);
  }
  if (names.empty()) return;
  problems->push_back({absl::StrCat("the quorums of the strict ", BucketsText(names), " don't overlap among ", copies,
                                    " copies, so a read can miss an acknowledged write"),
                       AdviceOnQuorums(names.front())});
}

}  // namespace

int CountPausedMoves(const ClusterState& state) {
  return static_cast<int>(
      std::count_if(state.moves.begin(), state.moves.end(), [](const auto& move) { return move.second.paused; }));
}

int CountSharingAZone(const ClusterState& state) {
  int partitions = 0;
  CountByZone(state, &partitions);
  return partitions;
}

std::vector<Problem> ProblemsOfState(const ClusterState& state) {
  std::vector<Problem> problems;
  if (const int paused = CountPausedMoves(state); paused > 0) {
    problems.push_back({absl::StrCat("the moves of ", Counted(paused, "partition"), " are paused"),
                        "'henge cluster resume' continues them, and 'henge cluster abort' turns them back"});
  }
  if (state.moves.empty() && !state.partition_replicas.empty()) {
    problems.push_back(
        {absl::StrCat("a change of the number of copies has stopped halfway: ", ReplicasText(CountByReplicas(state))),
         absl::StrCat("'henge cluster plan' and 'henge cluster commit' give all keys ", state.WantedReplicas(),
                      ", and 'henge cluster replicas' first chooses another number")});
  }
  AddZones(state, &problems);
  const std::vector<std::string> buckets = BucketsWithoutMargin(state);
  if (!buckets.empty() && std::min<size_t>(state.members.size(), state.replicas) >= kCopiesForAMargin) {
    problems.push_back({absl::StrCat("a quorum of ", BucketsText(buckets),
                                     " needs all owners, so requests fail whenever one of them is down"),
                        "'henge bucket set' changes the quorums"});
  }
  AddQuorumGaps(state, &problems);
  return problems;
}

std::vector<Problem> ProblemsOfMetrics(const std::string& name, const MetricReader& metric) {
  std::vector<Problem> problems;
  if (const uint64_t lost = metric("henge_partitions_lost"); lost > 0) {
    problems.push_back(
        {absl::StrCat("reports the loss of ", Counted(lost, "partition"), ", so keys may be gone"),
         "restore a backup ('henge backup restore NAME --merge'), then run 'henge cluster acknowledge-loss'",
         /*critical=*/true});
  }
  if (const uint64_t unconfirmed = metric("henge_partitions_unconfirmed"); unconfirmed > 0) {
    problems.push_back({absl::StrCat("has rebuilt ", Counted(unconfirmed, "partition"),
                                     " without an owner that is down, and answers no strict reads of them"),
                        "start that owner. If it is lost for good, replace or remove it; if it has never started, run "
                        "'henge cluster bootstrap --without NAME'"});
  }
  if (const uint64_t damaged =
          metric("henge_records_quarantined_total") + metric("henge_storage_unreadable_blocks_total");
      damaged > 0) {
    problems.push_back({absl::StrCat("has read damaged data ", Counted(damaged, "time"), " since its start"),
                        "the other owners repair it; check the disk, and replace it if it has errors"});
  }
  if (metric("henge_security_files_refused") > 0) {
    problems.push_back({"refuses a changed certificate or access file, and goes on with the last good one",
                        absl::StrCat("correct the file; the event FilesRefused in the log of ", name, " names it")});
  }
  if (const uint64_t lines = metric("henge_log_lines_lost_total"); lines > 0) {
    problems.push_back({absl::StrCat("has lost ", Counted(lines, "line"),
                                     " of its log since its start, which may include audit lines"),
                        "free space on the disk of the log, or raise log.level"});
  }
  return problems;
}

Problem RestartProblem() { return {"could not start again", "don't stop it; 'henge doctor' gives the reasons"}; }

ServingMember AbilitiesOf(uint64_t recovering_partitions, std::string_view disk, const MetricReader& metric) {
  return {.reads = recovering_partitions == 0,
          .writes = TakesPuts(disk),
          .strict_reads = metric("henge_partitions_unconfirmed") == 0,
          .reports_loss = metric("henge_partitions_lost") > 0};
}

}  // namespace henge
