// `henge backup prune`: deletes the backups that a retention policy doesn't keep.
#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/status_macros.h"
#include "storage/model/restored.h"
#include "tools/cli/backup/backup_steps.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

// How far the nodes' clocks may be ahead of this machine's clock.
constexpr absl::Duration kClockErrorUsual = absl::Seconds(5);

// Returns the backups to spare because they belong, or may belong, to another cluster. Clusters may share a directory,
// and a restored cluster finds its predecessor's backups there.
absl::StatusOr<KeptBackups> FindForeignBackups(const BackupNodes& nodes, const ListedBackups& backups,
                                               const ClusterState& state) {
  KeptBackups foreign;
  for (const auto& [name, backup] : backups) {
    if (!backup.problem.empty()) continue;
    HENGE_ASSIGN_OR_RETURN(const std::vector<SeenPart> parts, nodes.Find(name));
    const absl::StatusOr<std::vector<BackupManifest>> manifests = ManifestsOf(parts, name);
    if (!manifests.ok()) {
      foreign[name] = "not whole";
    } else if (!IsSameCluster(*manifests, state)) {
      foreign[name] = "of another cluster";
    }
  }
  return foreign;
}

// Returns the backups to delete, with each incremental backup before its bases. The order doesn't rely on times, since
// clocks may differ.
std::vector<std::string> OrderOfPruning(ListedBackups backups, const KeptBackups& kept) {
  std::erase_if(backups, [&kept](const auto& one) { return kept.contains(one.first); });
  std::vector<std::string> order;
  while (!backups.empty()) {
    const auto is_needed = [&backups](const auto& base) {
      return std::ranges::any_of(backups, [&base](const auto& one) { return one.second.needs.contains(base.first); });
    };
    const auto next = std::ranges::find_if_not(backups, is_needed);
    order.push_back(backups.extract(next == backups.end() ? backups.begin() : next).key());
  }
  return order;
}

absl::Status PruneOne(const BackupNodes& nodes, const std::vector<SeenPart>& parts, const std::string& name) {
  std::set<size_t> holders;
  for (const SeenPart& part : parts) {
    if (part.view.name == name) holders.insert(part.seen_by.begin(), part.seen_by.end());
  }
  return DeleteParts(nodes, {holders.begin(), holders.end()}, name);
}

}  // namespace

ExitCode PruneBackups(Context& context, const BackupFlags& flags) {
  const Retention& retention = flags.retention;
  if (retention.last + retention.daily + retention.weekly == 0) {
    return context.UsageError(
        "no backup would be left: give --keep-last, --keep-daily or --keep-weekly a number above 0");
  }
  const absl::StatusOr<Ring> ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  const BackupNodes nodes(context, ring->state());
  const absl::StatusOr<std::vector<SeenPart>> parts = nodes.Find("");
  if (!parts.ok()) return context.Fail(parts.status());
  for (const SeenPart& part : *parts) {
    if (!absl::IsFailedPrecondition(part.view.status)) continue;
    return context.Fail(
        absl::FailedPreconditionError(absl::StrCat("nothing was deleted, since nobody can tell which bases backup ",
                                                   part.view.name, " needs: ", part.view.status.message())));
  }
  const ListedBackups backups = SumUp(*parts);
  const absl::StatusOr<KeptBackups> foreign = FindForeignBackups(nodes, backups, ring->state());
  if (!foreign.ok()) return context.Fail(foreign.status());
  const KeptBackups kept = FindKept(backups, retention, *foreign, absl::ToUnixMillis(absl::Now() + kClockErrorUsual));
  const std::vector<std::string> order = OrderOfPruning(backups, kept);
  for (size_t i = 0; i < order.size() && !flags.dry_run; ++i) {
    const absl::Status deleted = PruneOne(nodes, *parts, order[i]);
    if (deleted.ok()) continue;
    return context.Fail({deleted.code(), absl::StrCat(i, " of ", order.size(), " backups are deleted, but not ",
                                                      order[i], ": ", deleted.message())});
  }
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"ok", true}, {"dry_run", flags.dry_run}, {"deleted", order}, {"kept", kept}}) << '\n';
    return ExitCode::kOk;
  }
  Table table({{"NAME"}, {"RESULT"}});
  for (const auto& [name, backup] : backups) {
    const char* const gone = flags.dry_run ? "would be deleted" : "deleted";
    table.AddRow({name, kept.contains(name) ? "kept: " + kept.at(name) : gone});
  }
  table.Print(context.out());
  return ExitCode::kOk;
}

}  // namespace henge::cli
