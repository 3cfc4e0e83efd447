// backup create: has all members take their parts at the same time.
#include <algorithm>
#include <chrono>
#include <random>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "storage/model/backup_set.h"
#include "tools/cli/backup/backup_nodes.h"
#include "tools/cli/backup/backup_steps.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/sites/site_calls.h"

namespace henge::cli {
namespace {

constexpr int kAttempts = 20;
constexpr std::chrono::milliseconds kAttemptPause{500};

struct TakenBackup {
  std::vector<MemberId> without;  // members whose part is missing
  std::vector<std::string> why;   // one sentence for each of them
  std::string rest;               // what the others hold
  uint64_t bytes = 0;
};

void Lack(const BackupNodes::Node& node, const absl::Status& why, TakenBackup* taken) {
  taken->without.push_back(node.id);
  taken->why.push_back(absl::StrCat(node.name, ": ", why.message()));
}

bool IsSilent(const absl::Status& status) { return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status); }

absl::Status TooFew(const ClusterState& state, const TakenBackup& taken) {
  const std::string thin = TextOfThin(state, taken.without);
  if (thin.empty()) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("there is no backup, because acknowledged writes could be missing in it (",
                                             thin, "). ", absl::StrJoin(taken.why, "; ")));
}

// Ends the work of all nodes, and deletes what some have finished.
void TakeBack(Context& context, const BackupNodes& nodes, const std::vector<size_t>& begun, const BackupStep& step) {
  nodes.OrderAll(begun, {.action = BackupStep::Action::kStop, .name = step.name});
  nodes.Await(begun, step.name);
  const absl::Status deleted = DeleteParts(nodes, begun, step.name, step.number);
  if (!deleted.ok()) context.Say(absl::StrCat("parts of this attempt are left: ", deleted.message()));
}

// Returns the sequence number of a new backup, or an error if its name is taken: two backups of one name would pass for
// one.
absl::StatusOr<uint64_t> SequenceOfNew(const BackupNodes& nodes, const std::string& name) {
  absl::StatusOr<std::vector<SeenPart>> parts = nodes.Find("");
  // A directory with very many backups may take too long. The backup then has only its time.
  const bool knows_all = !absl::IsDeadlineExceeded(parts.status());
  if (!knows_all) parts = nodes.Find(name);
  if (!parts.ok()) return parts.status();
  uint64_t last = 0;
  for (const SeenPart& part : *parts) {
    last = std::max(last, part.view.sequence);
    if (part.view.name != name || absl::IsUnavailable(part.view.status)) continue;  // that one was never finished
    return absl::AlreadyExistsError(
        absl::StrCat("there is a backup ", name, " already: choose another name, or delete it first"));
  }
  return knows_all ? last + 1 : 0;
}

// The first node that answers is asked alone. So of two commands at once, one gets all nodes and the other none.
absl::Status HoldAll(const BackupNodes& nodes, const ClusterState& state, const BackupStep& step,
                     std::vector<size_t>* ready, TakenBackup* taken) {
  absl::Status refused;
  for (size_t next = 0; next < nodes.nodes().size() && refused.ok();) {
    std::vector<size_t> asked = {next++};
    while (!ready->empty() && next < nodes.nodes().size()) asked.push_back(next++);
    const std::vector<absl::Status> held = nodes.OrderAll(asked, step);
    for (size_t i : asked) {
      if (held[i].ok()) {
        ready->push_back(i);
      } else if (IsSilent(held[i])) {
        Lack(nodes.nodes()[i], held[i], taken);
      } else {
        refused.Update(absl::Status(held[i].code(), absl::StrCat(nodes.nodes()[i].name, ": ", held[i].message())));
      }
    }
    refused.Update(TooFew(state, *taken));
  }
  return refused;
}

// ABORTED if the finished parts make no cut of some partition (T52).
absl::Status CheckTakenParts(const BackupNodes& nodes, const ClusterState& state, const std::string& name) {
  if (std::ranges::none_of(state.buckets, &Bucket::typed)) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const std::vector<SeenPart> parts, nodes.Find(name));
  HENGE_ASSIGN_OR_RETURN(const std::vector<BackupManifest> manifests, ManifestsOf(parts, name));
  const absl::Status cut = CheckCuts(manifests);
  if (cut.ok()) return absl::OkStatus();
  return absl::AbortedError(
      absl::StrCat("there is no backup: ", cut.message(),
                   ". Check the links between the members; a site that is catching up has to finish that first"));
}

// One attempt. ABORTED: the cluster changes just now, and the next attempt may succeed.
absl::StatusOr<TakenBackup> TakeOnce(Context& context, const BackupNodes& nodes, const ClusterState& state,
                                     const BackupFlags& flags, uint64_t sequence) {
  std::random_device random;
  BackupStep step{.action = BackupStep::Action::kHold,
                  .name = flags.name,
                  .number = uint64_t{random()} << 32 | random() | 1,
                  .state_version = state.version.value(),
                  .base = flags.base,
                  .sequence = sequence};
  TakenBackup taken;
  std::vector<size_t> ready;
  if (absl::Status held = HoldAll(nodes, state, step, &ready, &taken); !held.ok()) {
    nodes.OrderAll(ready, {.action = BackupStep::Action::kStop, .number = step.number});  // lets the next backup in
    return held;
  }
  step.action = BackupStep::Action::kTake;
  const std::vector<absl::Status> begun = nodes.OrderAll(ready, step);
  std::vector<size_t> working;
  absl::Status refused;
  for (size_t i : ready) {
    if (begun[i].ok()) {
      working.push_back(i);
    } else if (IsSilent(begun[i])) {
      Lack(nodes.nodes()[i], begun[i], &taken);
    } else {
      refused.Update(absl::Status(begun[i].code(), absl::StrCat(nodes.nodes()[i].name, ": ", begun[i].message())));
    }
  }
  if (!refused.ok()) {
    TakeBack(context, nodes, working, step);
    return refused;
  }
  const std::vector<BackupWorkView> works = nodes.Await(working, step.name);
  for (size_t i = 0; i < works.size(); ++i) {
    taken.bytes += works[i].total;
    if (!works[i].status.ok()) Lack(nodes.nodes()[working[i]], works[i].status, &taken);
  }
  absl::Status enough = TooFew(state, taken);
  if (enough.ok()) enough = CheckTakenParts(nodes, state, step.name);
  if (!enough.ok()) TakeBack(context, nodes, working, step);
  HENGE_RETURN_IF_ERROR(enough);
  taken.rest = TextOfRest(state, taken.without.size());
  return taken;
}

}  // namespace

ExitCode CreateBackup(Context& context, const BackupFlags& flags) {
  BackupFlags named = flags;
  if (named.name.empty()) named.name = absl::FormatTime("%Y%m%d-%H%M%S", absl::Now(), absl::UTCTimeZone());
  const SitesView sites = SitesIfAny(context).value_or(SitesView());
  for (const SitesView::OfBucket& bucket : sites.buckets) {
    if (!bucket.loading) continue;
    context.Say(
        absl::StrCat("this site is still copying bucket ", bucket.name, ", so the backup has only a part of it"));
  }
  const auto begun = std::chrono::steady_clock::now();
  absl::StatusOr<TakenBackup> taken = absl::AbortedError("");
  size_t members = 0;
  absl::StatusOr<uint64_t> sequence = 0;
  for (int attempt = 0; absl::IsAborted(taken.status()) && attempt < kAttempts; ++attempt) {
    if (attempt > 0) std::this_thread::sleep_for(kAttemptPause);
    const absl::StatusOr<Ring> ring = FetchRing(context);
    if (!ring.ok()) return context.Fail(ring.status());
    for (const Bucket& bucket : ring->state().buckets) {
      const absl::Status stored = CheckIsStored(bucket, "be part of a backup");
      if (!stored.ok() && bucket.name == context.flags().bucket) return context.Fail(stored);
      if (!stored.ok() && attempt == 0) context.Say(std::string(stored.message()));
    }
    const BackupNodes nodes(context, ring->state());
    members = nodes.nodes().size();
    if (attempt == 0) sequence = SequenceOfNew(nodes, named.name);
    if (!sequence.ok()) return context.Fail(sequence.status());
    taken = TakeOnce(context, nodes, ring->state(), named, *sequence);
  }
  if (!taken.ok()) return context.Fail(taken.status());
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count();
  const size_t parts = members - taken->without.size();
  for (const std::string& why : taken->why) {
    context.Say(absl::StrCat("a part is missing, but ", taken->rest, ". ", why));
  }
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"ok", true},
                                 {"backup", named.name},
                                 {"parts", parts},
                                 {"members", members},
                                 {"bytes", taken->bytes},
                                 {"seconds", seconds}})
                  << '\n';
  } else {
    context.out() << "backup " << named.name << ": " << parts << " of " << members << " members, "
                  << HumanBytes(taken->bytes) << " in " << HumanDuration(seconds) << '\n';
  }
  return ExitCode::kOk;
}

}  // namespace henge::cli
