#include "tests/sim/workloads/backup_workload.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/model/ring/bucket_changes.h"
#include "node/backup/backup_service.h"
#include "storage/model/backup_set.h"
#include "tests/sim/checkers/session_checker.h"

namespace henge::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kLookPause = milliseconds(10);
constexpr Duration kStepTime = seconds(1);
constexpr Duration kCopyTime = milliseconds(500);
constexpr Duration kAttemptPause = milliseconds(500);
// A step takes a few milliseconds, and the next one follows at the next look.
constexpr Duration kCrashTime = 2 * kLookPause;
constexpr Duration kRestoreTime = seconds(60);
// A node waits 30 s for an operator who has gone, and restores nothing meanwhile.
constexpr int kRestoreAttempts = 40;
constexpr Duration kRestorePause = seconds(1);
constexpr Duration kBucketTime = seconds(20);
constexpr char kAside[] = "aside";

bool IsThin(const std::vector<ThinRange>& thin, PartitionId partition) {
  return std::any_of(thin.begin(), thin.end(), [partition](const ThinRange& range) {
    return range.first <= partition.value() && partition.value() <= range.last;
  });
}

// The record of a key in all parts, merged as a restore merges it.
absl::StatusOr<Object> ReadKey(BackupReader& reader, const RecordKey& key) {
  Object found;
  for (bool done = false; !done;) {
    absl::StatusOr<BackupReader::Page> page = reader.Read(key.partition, size_t{1} << 20, 1000);
    if (!page.ok()) return page.status();
    for (BackupReader::Record& record : page->records) {
      if (record.key == key) found = std::move(record.object);
    }
    done = page->done;
  }
  return found;
}

// The mutations of the values that last forever. Others may expire between two looks.
std::multiset<uint64_t> LastingValues(const Object& object) {
  std::multiset<uint64_t> values;
  for (const Sibling& sibling : object.siblings()) {
    if (!sibling.tombstone && sibling.expires_at_ms == 0) values.insert(sibling.op_id.low);
  }
  return values;
}

// As if a client had read it at the end of the run.
ReadRecord FinalReadOf(const std::string& key, const Object& object) {
  ReadRecord read{.key = key, .final = true};
  for (const Sibling& sibling : object.siblings()) {
    if (!sibling.tombstone) read.values.push_back(static_cast<MutationId>(sibling.op_id.low));
  }
  return read;
}

}  // namespace

// A backup that is being taken.
struct BackupWorkload::Attempt {
  BackupOrder order;
  RingPtr ring;
  MonotonicTime begun;
  std::set<size_t> nodes;  // that take part
  std::map<size_t, absl::Status> answers;
  SimTime until;  // for the answers
};

struct BackupWorkload::Restore {
  std::string name;  // of the backup
  SimNode& node;     // that sends the records
  uint64_t start;    // which of its processes does
  SimTime until;
  bool begun = false;
  uint64_t refused = 0;
  std::optional<absl::Status> ended = std::nullopt;
};

BackupWorkload::BackupWorkload(BackupPlan plan, uint64_t seed, Duration duration, Place place)
    : plan_(plan),
      duration_(duration),
      place_(std::move(place)),
      random_(SimRandom(seed).Split("operators of backups")),
      tracer_(place_.scheduler, "world", place_.serious),
      crashes_left_(plan.crashes) {
  tracer_.ShowLines(place_.show);
}

void BackupWorkload::Start() {
  for (int i = 0; i < plan_.backups; ++i) {
    place_.scheduler.After(random_.Between(Duration(0), duration_), [this] { Begin(); });
  }
}

SimNode* BackupWorkload::RunningNode() {
  std::vector<SimNode*> running;
  for (const auto& node : place_.nodes) {
    if (node->running() && !node->paused()) running.push_back(node.get());
  }
  return running.empty() ? nullptr : running[random_.Below(running.size())];
}

void BackupWorkload::CrashOneSoon() {
  if (healed_ || crashes_left_ == 0 || !random_.OneIn(2)) return;
  --crashes_left_;
  const size_t node = random_.Below(place_.nodes.size());
  place_.scheduler.After(random_.Between(Duration(0), kCrashTime), [this, node] {
    if (healed_ || !place_.nodes[node]->running()) return;
    place_.nodes[node]->PowerLoss();
    place_.restart_later(node);
  });
}

// ---- Taking a backup, as `henge backup create` does

void BackupWorkload::Begin() {
  SimNode* const node = healed_ ? nullptr : RunningNode();
  if (node == nullptr) return;
  auto attempt = std::make_shared<Attempt>();
  attempt->ring = node->node().ring();
  attempt->begun = MonotonicTime(place_.scheduler.now().time_since_epoch());
  attempt->order = {.action = BackupOrder::Action::kHold,
                    .name = absl::StrCat("b", ++begun_),
                    .number = begun_,
                    .state = attempt->ring->version()};
  for (size_t i = 0; i < place_.nodes.size(); ++i) {
    if (attempt->ring->state().FindMember(place_.nodes[i]->member()) != nullptr) attempt->nodes.insert(i);
  }
  CrashOneSoon();
  Order(attempt, [this, attempt] {
    const auto holds = [&attempt](PartitionId, MemberId member) { return attempt->nodes.contains(member.value() - 1); };
    if (!FindThin(attempt->ring->state(), holds).empty()) return GiveUp(*attempt);
    attempt->order.action = BackupOrder::Action::kTake;
    Order(attempt, [this, attempt] { AwaitParts(attempt, place_.scheduler.now() + kCopyTime); });
  });
}

void BackupWorkload::Order(const AttemptPtr& attempt, std::function<void()> then) {
  attempt->answers.clear();
  attempt->until = place_.scheduler.now() + kStepTime;
  for (size_t i : attempt->nodes) {
    if (!place_.nodes[i]->running()) {
      attempt->answers[i] = absl::UnavailableError("it is down");
      continue;
    }
    place_.nodes[i]->backups().Serve(attempt->order,
                                     [attempt, i, action = attempt->order.action](const absl::Status& status) {
                                       if (attempt->order.action == action) attempt->answers[i] = status;
                                     });
  }
  AwaitAnswers(attempt, std::move(then));
}

void BackupWorkload::AwaitAnswers(const AttemptPtr& attempt, std::function<void()> then) {
  if (attempt->answers.size() < attempt->nodes.size() && place_.scheduler.now() < attempt->until) {
    place_.scheduler.After(
        kLookPause, [this, attempt, then = std::move(then)]() mutable { AwaitAnswers(attempt, std::move(then)); });
    return;
  }
  attempt->nodes.clear();
  for (const auto& [node, status] : attempt->answers) {
    if (absl::IsUnavailable(status)) continue;
    // The cluster changes just now, or the node is busy or has started again meanwhile.
    if (!status.ok()) return GiveUp(*attempt);
    attempt->nodes.insert(node);
  }
  then();
}

void BackupWorkload::GiveUp(const Attempt& attempt) {
  place_.folder.Delete(attempt.order.name, 0);
  place_.scheduler.After(kAttemptPause, [this] { Begin(); });
}

void BackupWorkload::AwaitParts(const AttemptPtr& attempt, SimTime until) {
  const size_t parts = place_.folder.Load(attempt->order.name).size();
  if (parts >= attempt->nodes.size() || place_.scheduler.now() >= until) return End(*attempt);
  place_.scheduler.After(kLookPause, [this, attempt, until] { AwaitParts(attempt, until); });
}

void BackupWorkload::End(const Attempt& attempt) {
  std::vector<BackupManifest> parts = place_.folder.Load(attempt.order.name);
  if (healed_ || parts.empty()) return;
  Judge(attempt, parts);
  if (ThinRanges(parts).empty()) {
    ++figures_.taken;
    taken_.push_back(attempt.order.name);
    newest_ = attempt.order.name;
    if (random_.OneIn(2)) {
      place_.scheduler.After(random_.Between(Duration(0), duration_ / 2), [this, name = attempt.order.name] {
        if (!healed_) BeginRestore(name);
      });
    }
  }
  std::erase_if(parts, [this](const BackupManifest&) { return random_.OneIn(2); });
  if (!parts.empty()) Judge(attempt, parts);
}

// ---- What a set of parts must have

History BackupWorkload::Promised(const Attempt& attempt, size_t missing) const {
  const ClusterState& state = attempt.ring->state();
  const size_t owners = std::min<size_t>(state.replicas, state.members.size());
  const size_t acks = owners + 1 - CopiesNeeded(state, owners);
  History promised;
  for (const MutationRecord& m : place_.history.mutations()) {
    MutationRecord& copy = promised.NewMutation(m.key, m.client);
    copy = m;
    copy.times_minted = place_.monitor.DotsOf(m.id).size();
    // A hint may have been delivered to an owner that had acknowledged the write as well. That is one copy then, and
    // its part may be missing.
    const size_t copies = m.primaries + (missing == 0 ? m.fallbacks : 0);
    if (m.status == OpStatus::kOk && (m.done_at >= attempt.begun || copies < acks)) copy.status = OpStatus::kInfo;
  }
  return promised;
}

void BackupWorkload::Judge(const Attempt& attempt, const std::vector<BackupManifest>& parts) {
  // A lost disk may take acknowledged writes along, and nobody knows yet that an old disk is one.
  if (place_.monitor.lost_disks() > 0) return;
  const std::vector<ThinRange> thin =
      plan_.bug == PlantedBug::kThinBackups ? std::vector<ThinRange>() : ThinRanges(parts);
  History history = Promised(attempt, MissingMembers(parts).size());
  FinalStates finals;
  const absl::StatusOr<std::unique_ptr<BackupReader>> reader = place_.folder.Read(parts);
  if (!reader.ok()) return violations_.push_back({"I25", reader.status().ToString()});
  for (const RecordKey& key : place_.keys()) {
    if (IsThin(thin, key.partition)) continue;
    absl::StatusOr<Object> object = ReadKey(**reader, key);
    if (!object.ok()) return violations_.push_back({"I25", object.status().ToString()});
    history.AddRead(FinalReadOf(key.key, *object));
    object->Merge(place_.monitor.ReapedOf(key.key));
    finals[key.key].push_back(*std::move(object));
  }
  ++figures_.judged;
  figures_.thin += thin.empty() ? 0 : 1;
  Violations found;
  CheckNoAckedWriteLost(history, finals, &found);
  CheckNoResurrection(history, &found);
  for (const Violation& v : found) {
    violations_.push_back(
        {"I25", absl::StrCat("backup ", attempt.order.name, " with ", parts.size(), " parts: ", v.what)});
  }
}

// ---- Restoring, as `henge backup restore --merge` does

BackupOrder BackupWorkload::OrderToRestore(const std::string& name, const ClusterState& now) const {
  BackupOrder order{.action = BackupOrder::Action::kRestore, .name = name};
  const RestoreInto into = plan_.bug == PlantedBug::kUnmergedRestores ? RestoreInto::kNew : RestoreInto::kSame;
  const std::vector<BackupManifest> parts = place_.folder.Load(name);
  for (const Bucket& bucket : parts.front().state.buckets) {
    // A bucket that was dropped since stays so.
    const Bucket* there = now.FindBucket(bucket.name);
    if (there != nullptr && there->id == bucket.id) order.buckets.push_back({bucket.name, bucket.name, into});
  }
  return order;
}

BackupWorkload::RestorePtr BackupWorkload::BeginRestore(const std::string& name,
                                                        const std::optional<BucketRoute>& aside) {
  SimNode* const node = RunningNode();
  if (node == nullptr) return nullptr;
  const auto restore = std::make_shared<Restore>(
      Restore{.name = name, .node = *node, .start = node->starts(), .until = place_.scheduler.now() + kRestoreTime});
  BackupOrder order = OrderToRestore(name, node->node().ring()->state());
  if (aside.has_value()) order.buckets = {*aside};
  node->backups().Serve(std::move(order), [restore](const absl::Status& begun) {
    restore->begun = begun.ok();
    if (!begun.ok()) restore->ended = begun;
  });
  CrashOneSoon();
  Follow(restore);
  return restore;
}

void BackupWorkload::Follow(const RestorePtr& restore) {
  SimNode& node = restore->node;
  const bool stopped = !node.running() || node.starts() != restore->start;
  if (!restore->ended.has_value() && (stopped || place_.scheduler.now() >= restore->until)) {
    restore->ended = absl::UnavailableError(stopped ? "the node has stopped" : "it does not end");
  }
  if (restore->ended.has_value()) return Note(*restore);
  if (restore->begun) {
    node.backups().Look(std::nullopt, [restore](const absl::StatusOr<BackupService::View>& view) {
      if (restore->ended.has_value() || !view.ok() || !view->work.has_value()) return;
      const BackupWork& work = *view->work;
      if (work.running || work.action != BackupOrder::Action::kRestore) return;
      restore->refused = work.stale;
      restore->ended = work.status;
    });
  }
  place_.scheduler.After(kLookPause, [this, restore] { Follow(restore); });
}

void BackupWorkload::Note(const Restore& restore) {
  if (!restore.ended->ok()) return;
  ++figures_.restored;
  figures_.refused += restore.refused;
  if (restore.refused == 0) return;
  tracer_.Event(Severity::kInfo, "OldBackupRestored", {{"backup", restore.name}, {"refused", restore.refused}});
}

absl::Status BackupWorkload::RestoreWhole(const std::string& name, const std::optional<BucketRoute>& aside) {
  absl::Status status = absl::UnavailableError("no node runs");
  for (int attempt = 0; attempt < kRestoreAttempts && !status.ok(); ++attempt) {
    if (attempt > 0) place_.scheduler.RunFor(kRestorePause);
    const RestorePtr restore = BeginRestore(name, aside);
    if (restore == nullptr) continue;
    place_.scheduler.RunUntilTrue([&restore] { return restore->ended.has_value(); }, restore->until + kLookPause);
    status = restore->ended.value_or(absl::UnavailableError("the run has ended"));
  }
  return status;
}

void BackupWorkload::RestoreAll() {
  for (const std::string& name : std::exchange(taken_, {})) {
    const absl::Status status = RestoreWhole(name);
    if (status.ok()) continue;
    violations_.push_back({"I25", absl::StrCat("backup ", name, " can't be restored: ", status.ToString())});
  }
}

// ---- Restoring into a new bucket, as `henge backup restore --into` does

absl::Status BackupWorkload::MakeBucket(const std::string& name) {
  const auto change = [name](const ClusterState& s) { return CreateBucket(s, name, ConflictPolicy::kSiblings, {}); };
  absl::Status status = absl::UnavailableError("no node runs");
  // A planted sync failure may still end a process, and its change with it.
  for (int attempt = 0; attempt < 3 && !status.ok(); ++attempt) {
    SimNode* const node = RunningNode();
    if (node == nullptr) break;
    const auto made = std::make_shared<std::optional<absl::Status>>();
    node->ChangeState(change, kBucketTime,
                      [made](const absl::StatusOr<StateVersion>& version) { *made = version.status(); });
    place_.scheduler.RunUntilTrue([&made] { return made->has_value(); }, place_.scheduler.now() + 2 * kBucketTime);
    status = made->value_or(absl::UnavailableError("the change does not end"));
    if (absl::IsAlreadyExists(status)) status = absl::OkStatus();
  }
  return status;
}

Object BackupWorkload::HeldAside(const RecordKey& key, const std::string& name) {
  Object held;
  for (const auto& node : place_.nodes) {
    if (!node->running()) continue;
    const RingPtr ring = node->node().ring();
    const Bucket* const bucket = ring->state().FindBucket(name);
    if (bucket != nullptr) held.Merge(node->ReadRecord({key.partition, bucket->id, key.key}));
  }
  return held;
}

void BackupWorkload::RestoreAside(Violations* violations) {
  if (newest_.empty()) return;
  const auto report = [&](const std::string& what) {
    violations->push_back({"I25", absl::StrCat("backup ", newest_, " in a new bucket: ", what)});
  };
  const std::vector<BackupManifest> parts = place_.folder.Load(newest_);
  const std::vector<RecordKey> keys = place_.keys();
  const Bucket* const from = parts.front().state.FindBucket(keys.front().bucket);
  if (from == nullptr) return report("it lacks the bucket of the clients");
  const RestoreInto into = plan_.bug == PlantedBug::kStaleCopies ? RestoreInto::kEmpty : RestoreInto::kNew;
  absl::Status status = MakeBucket(kAside);
  if (status.ok()) status = RestoreWhole(newest_, BucketRoute{from->name, kAside, into});
  if (!status.ok()) return report(status.ToString());
  const absl::StatusOr<std::unique_ptr<BackupReader>> reader = place_.folder.Read(parts);
  if (!reader.ok()) return report(reader.status().ToString());
  for (const RecordKey& key : keys) {
    if (key.bucket != from->id) continue;
    const absl::StatusOr<Object> saved = ReadKey(**reader, key);
    if (!saved.ok()) return report(saved.status().ToString());
    const std::multiset<uint64_t> expected = LastingValues(*saved), found = LastingValues(HeldAside(key, kAside));
    if (found == expected) continue;
    report(absl::StrCat(key.key, " has the values ", absl::StrJoin(found, ","), " and not ",
                        absl::StrJoin(expected, ",")));
  }
  ++figures_.aside;
}

}  // namespace henge::sim
