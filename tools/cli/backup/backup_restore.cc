// backup restore: judges a backup as a set, finds out what its buckets would go into, and has nodes send the records.
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/tablets/tablet_choice.h"
#include "storage/model/backup_set.h"
#include "storage/model/restored.h"
#include "tools/cli/backup/backup_nodes.h"
#include "tools/cli/backup/backup_steps.h"
#include "tools/cli/backup/restore_versions.h"
#include "tools/cli/backup/restored_settings.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/giving_way.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/sites/site_calls.h"
#include "tools/cli/transfer/all_buckets.h"

namespace henge::cli {
namespace {

constexpr std::chrono::seconds kNewBucketTime{10};  // until all nodes know a new bucket
constexpr std::chrono::milliseconds kNewBucketPause{100};
constexpr size_t kDamagedPartitionsShown = 20;

// Whether it matters what the bucket holds now. If not, a member may be down.
bool DependsOnKeys(const WantedBucket& wanted, const Bucket* there, bool same_cluster, bool merge) {
  return there != nullptr &&
         !(merge && same_cluster && (there->id == wanted.from->id || MayBeConverted(*wanted.from, *there)));
}

absl::StatusOr<std::vector<WantedBucket>> WantedBuckets(const ClusterState& then, const BackupFlags& flags) {
  std::vector<WantedBucket> wanted;
  if (flags.buckets.empty()) {
    for (const Bucket& bucket : then.buckets) {
      if (!bucket.cache.has_value()) wanted.push_back({&bucket, bucket.name});
    }
  }
  for (const std::string& text : flags.buckets) {
    const std::pair<std::string, std::string> names = absl::StrSplit(text, absl::MaxSplits('=', 1));
    const Bucket* from = then.FindBucket(names.first);
    if (from == nullptr) return absl::NotFoundError(absl::StrCat("the backup has no bucket ", names.first));
    HENGE_RETURN_IF_ERROR(CheckIsStored(*from, "be restored: the backup has none of them"));
    wanted.push_back({from, names.second.empty() ? names.first : names.second});
  }
  // Two buckets in one would hide values of each other.
  std::set<std::string> from, to;
  for (WantedBucket& bucket : wanted) {
    bucket.has_automatic_tablets = HasAutomaticTablets(bucket.from->tablets, then);
    if (from.insert(bucket.from->name).second && to.insert(bucket.to).second) continue;
    return absl::InvalidArgumentError(absl::StrCat("--into ", bucket.from->name, "=", bucket.to,
                                                   ": each bucket can be named once only. Restore again for a copy"));
  }
  // Databases come first: a client's first use gives a free number to the bucket redis-N.
  std::ranges::stable_partition(wanted, [](const WantedBucket& bucket) { return bucket.number().has_value(); });
  return wanted;
}

// What a restore does to the buckets, by their names in the cluster.
struct BucketNews {
  std::vector<std::string> created;
  std::vector<std::string> left_out;  // dropped since the backup
  std::vector<std::string> shared;    // left out, because they can't take the backup's records
  bool all_same = true;               // all records go into the buckets that they are from
};

// A drop is a delete of all keys, and --merge undoes no delete. Only --into brings such a bucket back.
std::vector<std::string> LeaveOutDropped(const ClusterState& now, std::vector<WantedBucket>* wanted) {
  const auto is_dropped = [&now](const WantedBucket& bucket) {
    const Bucket* const there = now.FindBucket(bucket.to);
    return now.IsDropped(bucket.from->id) && (there == nullptr || !MayBeConverted(*bucket.from, *there));
  };
  std::vector<std::string> names;
  for (const WantedBucket& bucket : *wanted) {
    if (is_dropped(bucket)) names.push_back(bucket.to);
  }
  std::erase_if(*wanted, is_dropped);
  return names;
}

// A shared bucket takes only the records of its own backup (S22). Its drop, or a change of its settings, would hold at
// all sites.
absl::Status LeaveOutShared(Context& context, const ClusterState& now, bool same_cluster, bool all_buckets,
                            std::vector<WantedBucket>* wanted, BucketNews* news) {
  const SitesView sites = SitesIfAny(context).value_or(SitesView());
  for (auto bucket = wanted->begin(); bucket != wanted->end();) {
    const Bucket* const there = now.FindBucket(bucket->to);
    if (there == nullptr || FindSharedBucket(sites, bucket->to) == nullptr ||
        (same_cluster && there->id == bucket->from->id)) {
      ++bucket;
      continue;
    }
    const std::string why =
        absl::StrCat("bucket ", bucket->to, " is shared with other sites, and is not the one that the ",
                     "backup was taken of. --into ", bucket->from->name, "=NAME restores into a new bucket");
    if (!all_buckets || wanted->size() == 1) return absl::FailedPreconditionError(why);
    context.Say(absl::StrCat("left out: ", why));
    news->shared.push_back(bucket->to);
    bucket = wanted->erase(bucket);
  }
  return absl::OkStatus();
}

// Chooses where the records of one bucket go. An error if that could lose or bring back anything unasked.
absl::StatusOr<RestoreInto> ChooseInto(const WantedBucket& wanted, const Bucket* there, bool same_cluster,
                                       const KeysOfBucket& keys, bool merge) {
  if (there == nullptr) return RestoreInto::kNew;
  HENGE_RETURN_IF_ERROR(CheckIsStored(*there, "take a backup's records: restore into a new bucket"));
  const std::string elsewhere = absl::StrCat("--into ", wanted.from->name, "=NAME restores into a new bucket");
  if (!DependsOnKeys(wanted, there, same_cluster, merge)) return RestoreInto::kSame;
  if (same_cluster && there->id == wanted.from->id) {
    // Keys that are only deleted would stay so, and the command would seem to have restored them.
    if (keys.records == 0) return RestoreInto::kSame;
    const std::string has = keys.live == 0 ? "deleted or expired keys" : absl::StrCat(keys.live, " keys or more");
    return absl::AlreadyExistsError(absl::StrCat("bucket ", there->name, " has ", has,
                                                 ". --merge restores over them: what was ",
                                                 "written or deleted since the backup stays so. ", elsewhere));
  }
  if (IsAsOfFirstUse(*there) && keys.none_live()) return RestoreInto::kNew;
  const auto shape = [](const Bucket& bucket) { return bucket.typed ? "typed" : "not typed"; };
  if (keys.records == 0 && there->typed != wanted.from->typed) {
    return absl::FailedPreconditionError(absl::StrCat("bucket ", there->name, " is empty, but ", shape(*there),
                                                      ", and the backup's is ", shape(*wanted.from), ". ", elsewhere));
  }
  if (keys.records == 0 && there->conflict != wanted.from->conflict) {
    return absl::FailedPreconditionError(absl::StrCat("bucket ", there->name, " is empty, but has the conflict policy ",
                                                      NameOf(there->conflict), ", and the backup's has ",
                                                      NameOf(wanted.from->conflict), ". ", elsewhere));
  }
  if (keys.records == 0) return RestoreInto::kEmpty;
  return absl::AlreadyExistsError(absl::StrCat("bucket ", there->name, " has data, and is not the one that the backup ",
                                               "was taken of: the two can't be merged. If an interrupted restore has ",
                                               "filled it, drop it and restore again. ", elsewhere));
}

absl::StatusOr<std::vector<BackupStep::OfBucket>> ChooseRoutes(Context& context, const ClusterState& state,
                                                               const std::vector<WantedBucket>& wanted,
                                                               bool same_cluster, bool merge) {
  const auto keys = CountKeys(context, state);
  std::vector<BackupStep::OfBucket> routes;
  for (const WantedBucket& bucket : wanted) {
    const Bucket* there = state.FindBucket(bucket.to);
    KeysOfBucket held;
    if (DependsOnKeys(bucket, there, same_cluster, merge)) {
      if (!keys.ok()) return keys.status();
      if (const auto counted = keys->find(there->id.value()); counted != keys->end()) held = counted->second;
    }
    HENGE_ASSIGN_OR_RETURN(const RestoreInto into, ChooseInto(bucket, there, same_cluster, held, merge));
    if (into != RestoreInto::kSame) HENGE_RETURN_IF_ERROR(CheckNumberIsFree(context, state, bucket));
    routes.push_back({bucket.from->name, bucket.to, static_cast<uint32_t>(into)});
  }
  return routes;
}

// The nodes that see all parts.
absl::StatusOr<std::vector<size_t>> NodesWithAll(const BackupNodes& nodes, const std::vector<SeenPart>& parts) {
  std::vector<size_t> with_all;
  for (size_t i = 0; i < nodes.nodes().size(); ++i) {
    const bool sees = std::all_of(parts.begin(), parts.end(), [i](const SeenPart& part) {
      return absl::IsUnavailable(part.view.status) ||
             std::find(part.seen_by.begin(), part.seen_by.end(), i) != part.seen_by.end();
    });
    if (sees) with_all.push_back(i);
  }
  if (!with_all.empty()) return with_all;
  std::string where;
  for (const SeenPart& part : parts) {
    absl::StrAppend(&where, "; ", nodes.nodes()[part.seen_by.front()].name, " has that of ", part.view.member);
  }
  return absl::FailedPreconditionError(
      absl::StrCat("no node sees all parts of the backup: copy them into the backup_dir of one node", where));
}

// The parts as only `nodes` see them. Another node may have a sound copy of a part that is damaged there.
std::vector<SeenPart> PartsAt(std::vector<SeenPart> parts, const std::vector<size_t>& nodes) {
  for (SeenPart& part : parts) {
    std::erase_if(part.seen_by,
                  [&nodes](size_t node) { return std::find(nodes.begin(), nodes.end(), node) == nodes.end(); });
  }
  return parts;
}

std::vector<BackupWorkView> Distribute(const BackupNodes& nodes, const std::vector<size_t>& with_all, BackupStep step) {
  std::vector<std::optional<BackupStep>> steps(nodes.nodes().size());
  step.shares = static_cast<uint32_t>(with_all.size());
  for (uint32_t share = 0; share < step.shares; ++share) {
    step.share = share;
    steps[with_all[share]] = step;
  }
  std::vector<absl::Status> begun(steps.size(), absl::UnavailableError(""));
  const auto until = std::chrono::steady_clock::now() + kNewBucketTime;
  for (bool waits = true; waits;) {
    const std::vector<absl::Status> answers = nodes.Order(steps);
    waits = false;
    for (size_t node : with_all) {
      if (!steps[node].has_value()) continue;
      begun[node] = answers[node];
      const bool again = absl::IsUnavailable(answers[node]) && std::chrono::steady_clock::now() < until;
      if (!again) steps[node].reset();
      waits = waits || again;
    }
    if (waits) std::this_thread::sleep_for(kNewBucketPause);
  }
  std::vector<size_t> working;
  std::vector<BackupWorkView> works;
  for (size_t node : with_all) {
    if (begun[node].ok()) working.push_back(node);
    if (!begun[node].ok()) works.push_back({.status = begun[node]});
  }
  // One share alone would be half a restore.
  if (!works.empty()) nodes.OrderAll(working, {.action = BackupStep::Action::kStop, .name = step.name});
  for (BackupWorkView& work : nodes.Await(working, step.name)) works.push_back(std::move(work));
  return works;
}

// Only the nodes can tell a converted bucket from a new one of its name. They refuse that before they send a record.
std::vector<BackupWorkView> RestoreUndropped(const BackupNodes& nodes, const std::vector<size_t>& with_all,
                                             BackupStep step, bool all_buckets, BucketNews* news) {
  absl::Status refusal;
  for (;;) {
    std::vector<BackupWorkView> works = Distribute(nodes, with_all, step);
    absl::Status& status = works.front().status;
    const auto says = [&status](const absl::Status& why) { return absl::StrContains(status.message(), why.message()); };
    const auto unfit = std::ranges::find_if(step.buckets, [&](const BackupStep::OfBucket& bucket) {
      return says(DroppedSinceBackup(bucket.to)) ||
             absl::StrContains(status.message(), absl::StrCat("bucket ", bucket.to, " was converted "));
    });
    if (!all_buckets || unfit == step.buckets.end()) {
      status.Update(refusal);
      return works;
    }
    if (says(DroppedSinceBackup(unfit->to))) {
      news->left_out.push_back(unfit->to);
    } else {
      refusal = status;
    }
    step.buckets.erase(unfit);
  }
}

// FAILED_PRECONDITION unless the parts hold each acknowledged write, and whole transactions.
absl::Status CheckComplete(const std::vector<BackupManifest>& parts) {
  std::string flaw(CheckCuts(parts).message());
  if (const std::string thin = TextOfRanges(ThinRanges(parts)); !thin.empty()) {
    flaw = absl::StrCat("the backup lacks the parts of ", parts.front().state.NamesOf(MissingMembers(parts)),
                        ", so that acknowledged writes may be missing (", thin, ")");
  }
  if (flaw.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(flaw, ". Bring the parts, or restore what there is with --incomplete"));
}

// What no part has whole.
struct Damage {
  uint64_t records = 0;              // damaged in every part that has them
  std::set<uint32_t> records_in;     // partitions: the first ones of each node's share
  uint64_t unreadable = 0;           // partitions in which too few parts can be read
  std::set<uint32_t> unreadable_in;  // the first ones of each node's share

  bool any() const { return records > 0 || unreadable > 0; }
};

Damage DamageOf(const std::vector<BackupWorkView>& works) {
  Damage damage;
  for (const BackupWorkView& work : works) {
    damage.records += work.damaged;
    damage.records_in.insert(work.damaged_partitions.begin(), work.damaged_partitions.end());
    damage.unreadable += work.unreadable;
    damage.unreadable_in.insert(work.unreadable_partitions.begin(), work.unreadable_partitions.end());
  }
  return damage;
}

// " (partitions 17, 204)"
std::string TextOfPartitions(const std::set<uint32_t>& partitions) {
  std::string text = partitions.size() == 1 ? " (partition " : " (partitions ";
  size_t shown = 0;
  for (uint32_t partition : partitions) {
    if (shown++ == kDamagedPartitionsShown) {
      text += " and others";
      break;
    }
    absl::StrAppend(&text, shown == 1 ? "" : ", ", partition);
  }
  return text + ")";
}

// "2 records are damaged in every part that has them (partitions 17, 204)"
std::string TextOfDamage(const Damage& damage) {
  std::string text;
  if (damage.records > 0) {
    absl::StrAppend(&text, damage.records, damage.records == 1 ? " record is" : " records are",
                    " damaged in every part that has ", damage.records == 1 ? "it" : "them",
                    TextOfPartitions(damage.records_in));
  }
  if (damage.unreadable > 0) {
    absl::StrAppend(&text, text.empty() ? "" : ", and ", "acknowledged writes may be missing in ", damage.unreadable,
                    damage.unreadable == 1 ? " partition" : " partitions", ", where too few parts can be read",
                    TextOfPartitions(damage.unreadable_in));
  }
  return text;
}

void SayBucketNews(Context& context, const BucketNews& buckets) {
  for (const std::string& name : buckets.created) context.Say(absl::StrCat("bucket ", name, " was created"));
  for (const std::string& name : buckets.left_out) {
    context.Say(absl::StrCat("bucket ", name, " was dropped since the backup, or flushed, and stays out. --into ", name,
                             "=NAME restores it"));
  }
}

std::string TextOfMerge(const BackupFlags& flags, uint64_t undeleted) {
  if (!flags.merge) return "";
  if (!flags.undelete) return "; what was written or deleted since the backup stays so";
  return absl::StrCat("; what was written since the backup stays so, and ", undeleted,
                      undeleted == 1 ? " key" : " keys", " came back that may have been deleted since");
}

// The owners took all that is counted. With --merge they may have kept something newer.
ExitCode ReportRestore(Context& context, const BackupFlags& flags, const std::vector<BackupWorkView>& works,
                       const BucketNews& buckets, double seconds) {
  const Damage damage = DamageOf(works);
  BackupWorkView sum;
  for (const BackupWorkView& work : works) {
    sum.status.Update(work.status);
    sum.records += work.records;
    sum.bytes += work.bytes;
    sum.refused += work.refused;
    sum.undeleted += work.undeleted;
  }
  // A plain merge leaves a drop or a flush in force, as it does any delete.
  const bool lacks_buckets = !buckets.shared.empty() || (flags.undelete && !buckets.left_out.empty());
  if (context.output() == Output::kJson) {
    const bool all = sum.refused == 0 && !damage.any() && !lacks_buckets;
    Json json = sum.status.ok() ? Json{{"ok", all}} : FailureJson(sum.status);
    json["backup"] = flags.name;
    json["records"] = sum.records;
    json["records_refused"] = sum.refused;
    json["keys_undeleted"] = sum.undeleted;
    json["records_damaged"] = damage.records;
    json["damaged_partitions"] = damage.records_in;
    json["partitions_unreadable"] = damage.unreadable;
    json["unreadable_partitions"] = damage.unreadable_in;
    json["buckets_created"] = buckets.created;
    json["buckets_left_out"] = buckets.left_out;
    json["bytes"] = sum.bytes;
    json["seconds"] = seconds;
    context.out() << PrettyJson(json) << '\n';
  } else if (sum.status.ok()) {
    context.out() << (flags.merge ? "merged " : "restored ") << sum.records << " records (" << HumanBytes(sum.bytes)
                  << ") of backup " << flags.name << " in " << HumanDuration(seconds)
                  << TextOfMerge(flags, sum.undeleted) << '\n';
  }
  SayBucketNews(context, buckets);
  if (damage.any()) {
    context.Say(
        absl::StrCat(TextOfDamage(damage), ". An earlier backup may have what can't be restored from this one"));
  }
  if (!sum.status.ok()) {
    const char* again = flags.merge && buckets.all_same
                            ? "Repeat the command"
                            : "Before you repeat the command, drop the buckets that it has filled. 'default' "
                              "can't be dropped: restore it with --into default=NAME";
    if (flags.merge && absl::IsFailedPrecondition(sum.status)) again = "What was merged stays";
    return context.Fail(
        absl::Status(sum.status.code(), absl::StrCat("the restore is incomplete, it ended after ", sum.records,
                                                     " records: ", sum.status.message(), ". ", again)));
  }
  if (sum.refused == 0) return damage.any() || lacks_buckets ? ExitCode::kError : ExitCode::kOk;
  context.Say(absl::StrCat(sum.refused, sum.refused == 1 ? " record stays out" : " records stay out",
                           ": deleted records were erased in the same partition since the backup, so nobody can tell ",
                           "old values from deleted ones. Or a key is empty or too long for the bucket's placement. ",
                           flags.undelete ? "To see them, restore into a new bucket with --into BUCKET=NEW"
                                          : "--merge --undelete restores the keys that hold nothing now, also those "
                                            "that were deleted since the backup. To see them first, restore into a "
                                            "new bucket with --into BUCKET=NEW"));
  return ExitCode::kError;
}

}  // namespace

absl::Status VerifyRecords(Context& context, const BackupNodes& nodes, const std::vector<SeenPart>& parts,
                           const std::string& name) {
  const auto with_all = NodesWithAll(nodes, parts);
  if (!with_all.ok()) {
    context.Say(
        absl::StrCat("the bytes are sound, but nobody can tell whether each record is: ", with_all.status().message()));
    return absl::OkStatus();
  }
  const std::vector<BackupWorkView> works =
      Distribute(nodes, *with_all, {.action = BackupStep::Action::kRead, .name = name});
  for (const BackupWorkView& work : works) {
    if (work.status.ok()) continue;
    // The node knows no such step.
    if (absl::IsInvalidArgument(work.status)) {
      context.Say(
          "the bytes are sound, but nobody has checked each record: a node has an earlier release. Verify the backup "
          "again once all nodes are upgraded");
      return absl::OkStatus();
    }
    return absl::Status(work.status.code(),
                        absl::StrCat("the bytes are sound, but the records can't be read: ", work.status.message()));
  }
  const Damage damage = DamageOf(works);
  if (!damage.any()) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("the bytes are those of the backup, but ", TextOfDamage(damage),
                   ". A restore brings everything else. An earlier backup may have what is missing"));
}

ExitCode RestoreBackup(Context& context, const BackupFlags& flags) {
  const absl::StatusOr<Ring> ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  const BackupNodes nodes(context, ring->state());
  const ClusterState state = flags.merge ? nodes.WithBucketLines(ring->state()) : ring->state();
  const auto parts = nodes.Find(flags.name);
  if (!parts.ok()) return context.Fail(parts.status());
  const auto manifests = ManifestsOf(*parts, flags.name);
  if (!manifests.ok()) return context.Fail(manifests.status());
  const ClusterState& then = manifests->front().state;
  if (const absl::Status whole = CheckComplete(*manifests); !whole.ok() && !flags.incomplete)
    return context.Fail(whole);
  auto wanted = WantedBuckets(then, flags);
  if (!wanted.ok()) return context.Fail(wanted.status());
  const bool same_cluster = IsSameCluster(*manifests, state);
  BucketNews buckets;
  if (flags.merge && same_cluster && flags.buckets.empty()) buckets.left_out = LeaveOutDropped(state, &*wanted);
  const absl::Status is_local = LeaveOutShared(context, state, same_cluster, flags.buckets.empty(), &*wanted, &buckets);
  if (!is_local.ok()) return context.Fail(is_local);
  auto routes = ChooseRoutes(context, state, *wanted, same_cluster, flags.merge);
  if (!routes.ok()) return context.Fail(routes.status());
  BackupStep step{.action = BackupStep::Action::kRestore, .name = flags.name, .buckets = *std::move(routes)};
  auto with_all = NodesWithAll(nodes, *parts);
  if (with_all.ok()) with_all = FitToUpgrade(context, nodes, *with_all, {then, state, *wanted, flags.undelete});
  if (!with_all.ok()) return context.Fail(with_all.status());
  const auto begun = std::chrono::steady_clock::now();
  const absl::Status sound = VerifyBytes(nodes, PartsAt(*parts, *with_all), flags.name);
  if (absl::IsDataLoss(sound) && flags.incomplete) {
    context.Say(absl::StrCat(sound.message(), ". The restore goes on with all that can be read"));
  } else if (!sound.ok()) {
    const char* advice = absl::IsDataLoss(sound)
                             ? ". Nothing was restored. --incomplete restores all that can be read, also from the "
                               "other parts, and says whether writes may be missing"
                             : "";
    return context.Fail(absl::Status(sound.code(), absl::StrCat(sound.message(), advice)));
  }
  // The cluster of the backup still has its key events, or later ones.
  const bool has_database =
      std::ranges::any_of(*wanted, [](const auto& one) { return one.from->redis_db.has_value(); });
  if (!same_cluster && (flags.buckets.empty() || has_database)) {
    if (const absl::Status set = BringKeyEvents(context, then.key_events); !set.ok()) return context.Fail(set);
  }
  if (flags.buckets.empty() && !(same_cluster && flags.merge)) BringCaches(context, then, state);
  for (size_t i = 0; i < step.buckets.size(); ++i) {
    const auto into = static_cast<RestoreInto>(step.buckets[i].into);
    const absl::Status made = BringSettings(context, then, state, (*wanted)[i], into);
    if (!made.ok()) return context.Fail(made);
    if (into == RestoreInto::kNew) buckets.created.push_back(step.buckets[i].to);
    buckets.all_same = buckets.all_same && into == RestoreInto::kSame;
    // Without --merge an empty bucket is to get all records, whatever was erased in its partitions.
    if (into == RestoreInto::kEmpty && !flags.merge) step.buckets[i].into = static_cast<uint32_t>(RestoreInto::kNew);
    if (into == RestoreInto::kSame && flags.undelete)
      step.buckets[i].into = static_cast<uint32_t>(RestoreInto::kSameUndeleting);
    // A bucket that holds nothing can't tell of any delete.
    if (into == RestoreInto::kEmpty && flags.undelete) step.buckets[i].into = static_cast<uint32_t>(RestoreInto::kNew);
  }
  const std::vector<BackupWorkView> works =
      RestoreUndropped(nodes, *with_all, std::move(step), flags.buckets.empty(), &buckets);
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count();
  return ReportRestore(context, flags, works, buckets, seconds);
}

}  // namespace henge::cli
