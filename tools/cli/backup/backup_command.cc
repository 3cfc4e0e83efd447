// backup: makes, checks, lists, restores and deletes backups of the whole cluster.
#include <CLI/App.hpp>
#include <CLI/Validators.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/base/quantity.h"
#include "storage/model/backup_set.h"
#include "tools/cli/backup/backup_list.h"
#include "tools/cli/backup/backup_nodes.h"
#include "tools/cli/backup/backup_steps.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

constexpr int kKeptMax = 100'000;

ExitCode ShowBackups(Context& context) {
  const absl::StatusOr<Ring> ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  auto parts = BackupNodes(context, ring->state()).Find("");
  if (!parts.ok()) return context.Fail(parts.status());
  std::erase_if(*parts, [&context](const SeenPart& part) {
    if (part.view.member.empty()) context.Say(absl::StrCat("left out: ", part.view.status.message()));
    return part.view.member.empty();
  });
  const std::map<std::string, ListedBackup> backups = SumUp(*parts);
  if (context.output() == Output::kJson) {
    Json json = Json::array();
    for (const auto& [name, backup] : backups) {
      json.push_back({{"name", name},
                      {"taken_at_ms", backup.begun_ms},
                      {"parts", backup.parts},
                      {"missing", backup.missing},
                      {"bytes", backup.bytes},
                      {"bytes_here", backup.bytes_here},
                      {"needs", backup.needs},
                      {"problem", backup.problem}});
    }
    context.out() << PrettyJson(json) << '\n';
    return ExitCode::kOk;
  }
  using Align = Table::Align;
  Table table({{"NAME"},
               {"TAKEN (UTC)"},
               {"PARTS", Align::kRight},
               {"DATA", Align::kRight},
               {"ON DISK", Align::kRight},
               {"NEEDS"},
               {"STATE"}});
  for (const auto& [name, backup] : backups) {
    const absl::Time taken = absl::FromUnixMillis(static_cast<int64_t>(backup.begun_ms));
    const std::string state = !backup.problem.empty()   ? backup.problem
                              : !backup.missing.empty() ? absl::StrCat("without ", absl::StrJoin(backup.missing, ", "))
                                                        : "whole";
    table.AddRow({name, backup.parts == 0 ? "-" : absl::FormatTime("%Y-%m-%d %H:%M:%S", taken, absl::UTCTimeZone()),
                  absl::StrCat(backup.parts), HumanBytes(backup.bytes), HumanBytes(backup.bytes_here),
                  backup.needs.empty() ? "-" : absl::StrJoin(backup.needs, ", "), state});
  }
  table.Print(context.out());
  return ExitCode::kOk;
}

ExitCode VerifyBackup(Context& context, const BackupFlags& flags) {
  const absl::StatusOr<Ring> ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  const BackupNodes nodes(context, ring->state());
  const auto parts = nodes.Find(flags.name);
  if (!parts.ok()) return context.Fail(parts.status());
  const auto manifests = ManifestsOf(*parts, flags.name);
  if (!manifests.ok()) return context.Fail(manifests.status());
  if (absl::Status sound = VerifyBytes(nodes, *parts, flags.name); !sound.ok()) return context.Fail(sound);
  const std::vector<MemberId> missing = MissingMembers(*manifests);
  const std::string thin = TextOfRanges(ThinRanges(*manifests));
  const std::string names = manifests->front().state.NamesOf(missing);
  if (!thin.empty()) {
    return context.Fail(
        absl::DataLossError(absl::StrCat("the bytes are sound, but the parts of ", names,
                                         " are missing, and acknowledged writes with them (", thin, ")")));
  }
  if (absl::Status cut = CheckCuts(*manifests); !cut.ok()) return context.Fail(cut);
  if (absl::Status whole = VerifyRecords(context, nodes, *parts, flags.name); !whole.ok()) return context.Fail(whole);
  uint64_t bytes = 0;
  for (const SeenPart& part : *parts) bytes += part.view.bytes;
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"ok", true}, {"backup", flags.name}, {"parts", manifests->size()}, {"bytes", bytes}})
                  << '\n';
    return ExitCode::kOk;
  }
  context.out() << "backup " << flags.name << " is sound: " << manifests->size() << " parts, " << HumanBytes(bytes)
                << '\n';
  if (!missing.empty())
    context.Say(absl::StrCat("it does without ", names, ": ", TextOfRest(manifests->front().state, missing.size())));
  return ExitCode::kOk;
}

ExitCode DeleteBackupOf(Context& context, const BackupFlags& flags) {
  if (!flags.yes) return context.UsageError(absl::StrCat("backup ", flags.name, " would be gone: confirm with --yes"));
  const absl::StatusOr<Ring> ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  const BackupNodes nodes(context, ring->state());
  const auto parts = nodes.Find("");
  if (!parts.ok()) return context.Fail(parts.status());
  std::set<size_t> holders;
  for (const auto& [part, seen_by] : *parts) {
    if (part.name == flags.name) holders.insert(seen_by.begin(), seen_by.end());
    if (std::find(part.needs.begin(), part.needs.end(), flags.name) == part.needs.end()) continue;
    return context.Fail(absl::FailedPreconditionError(
        absl::StrCat("backup ", part.name, " needs files of ", flags.name, ": delete that one first, or keep both")));
  }
  if (holders.empty()) return context.Fail(absl::NotFoundError(absl::StrCat("there is no backup ", flags.name)));
  const absl::Status deleted = DeleteParts(nodes, {holders.begin(), holders.end()}, flags.name);
  if (!deleted.ok()) return context.Fail(deleted);
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"ok", true}, {"backup", flags.name}}) << '\n';
  } else {
    context.out() << "deleted backup " << flags.name << '\n';
  }
  return ExitCode::kOk;
}

// An empty name would stand for all backups.
Action OfOneBackup(const std::shared_ptr<BackupFlags>& flags, ExitCode (*run)(Context&, const BackupFlags&)) {
  return [flags, run](Context& context) {
    if (flags->name.empty())
      return context.UsageError("the name of the backup is empty: 'henge backup list' shows them");
    for (const std::string& bucket : flags->buckets) {
      // Without the new name, the records would go over those of the old bucket.
      if (!bucket.starts_with('=') && !bucket.ends_with('=')) continue;
      return context.UsageError(
          absl::StrCat("--into ", bucket, " lacks the name of a bucket: write BUCKET=NEW, or BUCKET for the old name"));
    }
    return run(context, *flags);
  };
}

}  // namespace

void DeclareBackupCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<BackupFlags>();
  CLI::App& group = AddCommandGroup(app, "backup", "Create, verify, list, restore or delete backups of the cluster");
  const auto add = [&](const char* name, const char* description, ExitCode (*run)(Context&, const BackupFlags&)) {
    CLI::App* command = &AddSubcommand(group, name, description, chosen, OfOneBackup(flags, run));
    command->add_option("NAME", flags->name, "The backup")->required();
    return command;
  };
  CLI::App& create = AddSubcommand(group, "create", "Have each member copy its data into its backup directory", chosen,
                                   [flags](Context& context) { return CreateBackup(context, *flags); });
  create.add_option("NAME", flags->name, "The backup; by default the date and time");
  create.add_option("--base", flags->base, "Copy only what this earlier backup doesn't have")->type_name("NAME");
  add("verify", "Check the bytes and the records of a backup", VerifyBackup);
  AddSubcommand(group, "list", "Show the backups, and whether each is whole", chosen, ShowBackups);
  CLI::App* restore = add("restore", "Write the records of a backup into this cluster", RestoreBackup);
  restore
      ->add_option("--into", flags->buckets, "Only this bucket, under its name or a new one; several times for several")
      ->type_name("BUCKET[=NEW]")
      ->allow_extra_args(false);  // the next word is the backup
  CLI::Option* const merge =
      restore->add_flag("--merge", flags->merge,
                        "Into buckets with data; what was written, deleted or dropped since the backup stays so");
  restore
      ->add_flag("--undelete", flags->undelete,
                 "With --merge: also the keys that hold nothing now and may have been deleted since the backup")
      ->needs(merge);
  restore->add_flag("--incomplete", flags->incomplete, "Although acknowledged writes may be missing");
  add("delete", "Delete a backup that no other one needs", DeleteBackupOf)->add_flag("--yes", flags->yes, "Confirm it");
  CLI::App& prune = AddSubcommand(group, "prune", "Delete the backups that no rule keeps, and that no kept one needs",
                                  chosen, [flags](Context& context) { return PruneBackups(context, *flags); });
  const auto add_rule = [&prune](const char* name, int& count, const char* help) {
    prune.add_option(name, count, help)
        ->type_name("N")
        ->transform(CLI::Validator(ReadWholeNumber, ""))
        ->check(CLI::Range(0, kKeptMax));
  };
  add_rule("--keep-last", flags->retention.last, "Keep the newest N backups");
  add_rule("--keep-daily", flags->retention.daily,
           "Keep the newest one of each of the last N days (UTC) that have one");
  add_rule("--keep-weekly", flags->retention.weekly, "The same for weeks, which begin on Monday");
  prune.add_flag("--dry-run", flags->dry_run, "Only show what would be deleted");
}

}  // namespace henge::cli
