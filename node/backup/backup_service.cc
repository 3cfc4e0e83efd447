// The steps of a backup, and the comparison of its bytes. The restore is in backup_restore.cc.
#include "node/backup/backup_service.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/runtime/timer_await.h"
#include "node/backup/backup_jobs.h"

namespace henge {
namespace {

// The command asks a few times a second.
constexpr Duration kPatience = std::chrono::seconds(30);
constexpr size_t kSliceBytes = size_t{4} << 20;
// More wait only if the folder hangs.
constexpr size_t kCallsMax = 32;
// A restore reads only applied records. This is time enough for a new term to settle a pending batch (T43).
constexpr Duration kPendingBatchesWait = std::chrono::seconds(4);

}  // namespace

BackupService::BackupService(std::unique_ptr<BackupArchive> archive, Parts parts)
    : archive_(std::move(archive)),
      parts_(parts),
      note_(parts.engine, parts.home.executor),
      worker_(parts.workers.MakeWorker("backup", [](std::vector<std::unique_ptr<WorkItem>> work) {
        for (std::unique_ptr<WorkItem>& item : work) {
          static_cast<BackupJob&>(*item).run();
          item.reset();
        }
      })) {
  note_.Load();
  DropLinks();  // of an earlier process
}

BackupService::~BackupService() { worker_->Stop(); }

void BackupService::Serve(BackupOrder order, Done done) {
  parts_.home.executor.Post([this, order = std::move(order), done = std::move(done)]() mutable {
    const std::optional<uint64_t> call =
        Enter([done = std::move(done)](absl::StatusOr<View> view) mutable { done(view.status()); });
    if (call.has_value()) tasks_.Spawn(Handle(std::move(order), *call));
  });
}

void BackupService::Look(std::optional<std::string> name, Seen seen) {
  parts_.home.executor.Post([this, name = std::move(name), seen = std::move(seen)]() mutable {
    // Somebody who lists the backups doesn't wait for the work.
    if (!name.has_value()) asked_at_ = parts_.home.clock.Now();
    const std::optional<uint64_t> call = Enter(std::move(seen));
    if (call.has_value()) tasks_.Spawn(Show(std::move(name), *call));
  });
}

void BackupService::Close() {
  closed_ = true;
  parts_.home.executor.Post([this] {
    stopping_ = true;
    while (!waiting_.empty()) Answer(waiting_.begin()->first, absl::UnavailableError("this node is shutting down"));
  });
}

std::optional<uint64_t> BackupService::Enter(Seen answer) {
  if (closed_) {
    answer(absl::UnavailableError("this node is shutting down"));
    return std::nullopt;
  }
  if (waiting_.size() >= kCallsMax) {
    answer(
        absl::UnavailableError("the backup directory does not respond: look at the disk or the mount of backup_dir"));
    return std::nullopt;
  }
  waiting_.emplace(++last_call_, std::move(answer));
  return last_call_;
}

void BackupService::Answer(uint64_t call, absl::StatusOr<View> with) {
  const auto waiting = waiting_.extract(call);
  if (!waiting.empty()) waiting.mapped()(std::move(with));
}

Task<void> BackupService::Show(std::optional<std::string> name, uint64_t call) {
  View view;
  if (name.has_value()) {
    Completion<absl::StatusOr<std::vector<BackupPart>>> found = Do<absl::StatusOr<std::vector<BackupPart>>>(
        [archive = archive_.get(), wanted = *name] { return archive->Find(wanted); });
    absl::StatusOr<std::vector<BackupPart>> parts = co_await found;
    if (!parts.ok()) {
      Answer(call, parts.status());
      co_return;
    }
    view.parts = *std::move(parts);
  }
  view.work = work_;
  view.ring = parts_.node.ring();
  Answer(call, std::move(view));
}

Task<void> BackupService::Handle(BackupOrder order, uint64_t call) {
  absl::Status status = co_await Begin(std::move(order));
  Answer(call, status.ok() ? absl::StatusOr<View>(View()) : std::move(status));
}

Task<absl::Status> BackupService::Begin(BackupOrder order) {
  if (order.action == BackupOrder::Action::kStop) {
    // By now it may be the work of another command.
    stopping_ = stopping_ || (work_.has_value() && work_->running && work_->name == order.name);
    if (!busy_ && held_ != 0 && held_ == order.number) {
      held_ = 0;
      DropLinks();
    }
    co_return absl::OkStatus();
  }
  const bool reads_records =
      order.action == BackupOrder::Action::kRestore || order.action == BackupOrder::Action::kRead;
  // A backup that was held in an older state can't be taken any more, so a new one may take its place.
  const bool competes = order.action == BackupOrder::Action::kHold && order.number != held_ && order.state == held_in_;
  // A restore needs the folder of the links.
  if (busy_ || (held_ != 0 && (reads_records || competes))) {
    co_return absl::FailedPreconditionError(
        absl::StrCat("this node is busy with backup ", busy_ ? busy_with_ : held_name_,
                     ": wait until that has ended. Work whose command is gone ends within 30 seconds"));
  }
  absl::Status status = CheckBackupName(order.name);
  if (!status.ok()) co_return status;
  busy_ = true;
  busy_with_ = order.name;
  asked_at_ = parts_.home.clock.Now();
  switch (order.action) {
    case BackupOrder::Action::kHold:
      status = co_await Hold(std::move(order));
      busy_ = false;
      break;
    case BackupOrder::Action::kDelete: {
      Completion<absl::Status> deleted =
          Do<absl::Status>([archive = archive_.get(), order] { return archive->Delete(order.name, order.number); });
      status = co_await deleted;
      if (status.ok()) note_.Deleted(order.name, order.number);
      busy_ = false;
      break;
    }
    case BackupOrder::Action::kTake:
      if (held_ == 0 || held_ != order.number) {
        // The links stay: they may be those of another command.
        status = absl::AbortedError("this node has forgotten the first step of the backup: start again");
        break;
      }
      status = co_await Take(std::move(order));
      if (!status.ok()) DropLinks();
      break;
    case BackupOrder::Action::kVerify:
      status = co_await BeginCheck(std::move(order));
      break;
    case BackupOrder::Action::kRestore:
    case BackupOrder::Action::kRead:
      status = co_await BeginRestore(std::move(order));
      break;
    case BackupOrder::Action::kStop:
      break;
  }
  if (!status.ok()) busy_ = false;
  co_return status;
}

// ---- Taking a backup

absl::Status BackupService::CheckState(StateVersion wanted) const {
  const RingPtr ring = parts_.node.ring();
  if (ring->version() != wanted) {
    return absl::AbortedError(absl::StrCat("the cluster state has changed from version ", wanted.value(), " to ",
                                           ring->version().value(), " meanwhile: start again"));
  }
  // A member that gives up a partition sends records away and deletes them: two parts could both miss one.
  for (const auto& [partition, move] : ring->state().moves) {
    if (move.step != MoveStep::kClosing) continue;
    return absl::AbortedError("partitions are just changing their members: start again when that has ended");
  }
  return absl::OkStatus();
}

Task<absl::Status> BackupService::Hold(BackupOrder order) {
  absl::Status state = CheckState(order.state);
  if (!state.ok()) co_return state;
  held_ = order.number;
  held_name_ = order.name;
  held_in_ = order.state;
  held_until_ = parts_.home.clock.Now() + kReapingPause;
  Completion<bool> held;
  parts_.node.HoldReaping(held_until_, [held]() mutable { held.Set(true); });
  co_await held;
  const MonotonicTime applied_by = parts_.home.clock.Now() + kPendingBatchesWait;
  held_pending_ = co_await parts_.node.pending_batches().AwaitApplied(nullptr, applied_by);
  const RingPtr ring = parts_.node.ring();
  const auto has_batches = [&ring](const Bucket& bucket) { return IsCutByBatches(ring->state(), bucket.id); };
  cuts_ = ring->state().level >= kLevelOfCuts && std::ranges::any_of(ring->state().buckets, has_batches);
  const auto unsure = parts_.node.unsure();
  held_unsure_.assign(unsure.begin(), unsure.end());
  if (cuts_) co_await parts_.node.pending_batches().FollowBatches(held_until_);
  // Not together with the links, because the folder may hang.
  Completion<absl::Status> checked = Do<absl::Status>([archive = archive_.get()] { return archive->Check(); });
  absl::Status status = co_await checked;
  if (status.ok()) {
    Completion<absl::Status> linked = Link([this] { return archive_->LinkHints(parts_.hints); });
    status = co_await linked;
  }
  if (!status.ok()) held_in_ = StateVersion();  // it keeps no other backup waiting
  tasks_.Spawn(DropHeld(order.number));
  co_return status;
}

// The links keep files that the store has replaced, so they go if the command doesn't come back.
Task<void> BackupService::DropHeld(uint64_t number) {
  co_await SleepUntil(parts_.home.executor, held_until_);
  if (held_ != number) co_return;
  held_ = 0;
  DropLinks();
}

void BackupService::EndCut() {
  if (std::exchange(cuts_, false)) tasks_.Spawn(parts_.node.pending_batches().FollowBatches(MonotonicTime::min()));
}

void BackupService::DropLinks() {
  EndCut();
  auto job = std::make_unique<BackupJob>();
  job->run = [archive = archive_.get()] { archive->DropLinks(); };
  worker_->Submit(std::move(job));
}

Completion<absl::Status> BackupService::Link(absl::AnyInvocable<absl::Status()> link) {
  return Do<absl::Status>([this, link = std::move(link)]() mutable {
    uses_stores_ = true;
    absl::Status linked = closed_ ? absl::UnavailableError("this node is shutting down") : link();
    uses_stores_ = false;
    return linked;
  });
}

BackupManifest BackupService::HeadOf(const BackupOrder& order) const {
  BackupManifest head{.name = order.name,
                      .number = order.number,
                      .member = parts_.node.self(),
                      .store = parts_.engine.store_id(),
                      .begun_ms = WallMs(),
                      .state = parts_.node.ring()->state()};
  if (head.state.level >= kLevelOfBackupSequence) head.sequence = order.sequence;
  for (const PartitionEras& eras : parts_.node.eras()) head.eras.push_back(eras.era);
  head.eras.resize(kPartitionCount);
  head.behind.resize(kPartitionCount);
  for (PartitionId partition : parts_.node.unsure()) head.behind[partition.value()] = true;
  for (PartitionId partition : held_pending_) head.behind[partition.value()] = true;
  return head;
}

Task<absl::Status> BackupService::LinkRecords(BackupManifest* head) {
  PendingBatches& batches = parts_.node.pending_batches();
  std::vector<PartitionId> unordered;
  if (cuts_) {
    // Hints and repairs from before the last member's first step may hold a piece of such a batch.
    unordered = co_await batches.AwaitApplied(nullptr, parts_.home.clock.Now() + kPendingBatchesWait);
    head->spans = co_await batches.Spans();
  }
  Completion<absl::Status> linking = Link([this] { return archive_->LinkRecords(parts_.engine); });
  absl::Status linked = co_await linking;
  if (head->spans.empty()) co_return linked;
  const std::vector<BatchSpan> after = co_await batches.Spans();
  EndCut();
  for (size_t p = 0; p < after.size(); ++p) head->spans[p].needs = after[p].needs;
  unordered.insert(unordered.end(), held_unsure_.begin(), held_unsure_.end());
  for (const PartitionId partition : unordered) head->spans[partition.value()].needs = BatchSpan::kUnordered;
  co_return linked;
}

Task<absl::Status> BackupService::Take(BackupOrder order) {
  held_ = 0;
  absl::Status state = CheckState(order.state);
  if (!state.ok()) co_return state;
  // The stamps must not be newer than the records.
  BackupManifest head = HeadOf(order);
  const int64_t begun_ms = head.begun_ms;
  absl::Status linked = co_await LinkRecords(&head);
  if (!linked.ok()) co_return linked;
  head.has_pages = std::ranges::any_of(parts_.engine.CountKeys(begun_ms), [](const BucketKeys& keys) {
    return IsPageBucket(keys.bucket) && keys.records > 0;
  });
  // A copy that has turned out to be old meanwhile is half deleted there (P24).
  for (PartitionId partition : parts_.node.unsure()) head.behind[partition.value()] = true;
  state = CheckState(order.state);
  if (!state.ok()) co_return state;
  if (parts_.home.clock.Now() >= held_until_) {
    co_return absl::AbortedError("this node's disk took too long to write what was in memory: start again");
  }
  // Rounds need all members, so they wait for those that have yet to come here.
  parts_.node.HoldReaping(parts_.home.clock.Now(), [] {});
  using Writer = absl::StatusOr<std::unique_ptr<PartWriter>>;
  Completion<Writer> beginning =
      Do<Writer>([archive = archive_.get(), head = std::move(head), base = order.base]() mutable {
        return archive->Write(std::move(head), base);
      });
  Writer writer = co_await beginning;
  if (!writer.ok()) co_return writer.status();
  BeginWork(order);
  tasks_.Spawn(Copy(*std::move(writer), order.number, begun_ms));
  co_return absl::OkStatus();
}

Task<absl::Status> BackupService::DoSlices(std::shared_ptr<SlicedWork> sliced) {
  work_->total = sliced->bytes_total();
  absl::Status status;
  for (bool all = false; status.ok() && !all;) {
    Completion<absl::StatusOr<bool>> working = Do<absl::StatusOr<bool>>([sliced] { return sliced->Work(kSliceBytes); });
    const absl::StatusOr<bool> worked = co_await working;
    status = worked.status();
    all = worked.ok() && *worked;
    const uint64_t before = std::exchange(work_->done, sliced->bytes_done());
    if (!all && status.ok()) co_await Pace(work_->done - std::min(before, work_->done));
    if (status.ok()) status = CheckAsked();
  }
  co_return status;
}

Task<void> BackupService::Copy(std::shared_ptr<PartWriter> writer, uint64_t number, int64_t begun_ms) {
  absl::Status status = co_await DoSlices(writer);
  // The end of the writer deletes what is unfinished, which may take a while.
  Completion<absl::Status> ending = Do<absl::Status>([writer = std::move(writer), status, now = WallMs()]() mutable {
    absl::Status ended = status.ok() ? writer->Finish(now) : status;
    writer.reset();
    return ended;
  });
  absl::Status ended = co_await ending;
  if (ended.ok()) note_.Finished(work_->name, number, begun_ms);
  EndWork(std::move(ended));
}

// ---- Comparing bytes

Task<absl::Status> BackupService::BeginCheck(BackupOrder order) {
  using Comparison = absl::StatusOr<std::unique_ptr<SlicedWork>>;
  Completion<Comparison> beginning =
      Do<Comparison>([archive = archive_.get(), order] { return archive->Compare(order.name, order.members); });
  Comparison comparison = co_await beginning;
  if (!comparison.ok()) co_return comparison.status();
  BeginWork(order);
  tasks_.Spawn(Compare(*std::move(comparison)));
  co_return absl::OkStatus();
}

Task<void> BackupService::Compare(std::shared_ptr<SlicedWork> comparison) {
  absl::Status status = co_await DoSlices(std::move(comparison));
  EndWork(std::move(status));
}

// ---- Work that takes long

void BackupService::BeginWork(const BackupOrder& order) {
  stopping_ = closed_;  // Close() may have come while the work was about to begin
  work_ = BackupWork{.action = order.action, .name = order.name, .running = true};
}

void BackupService::EndWork(absl::Status status) {
  busy_ = false;
  work_->running = false;
  work_->status = std::move(status);
  const bool whole = work_->damaged == 0 && work_->unreadable == 0;
  parts_.home.tracer.Event(work_->status.ok() && whole ? Severity::kInfo : Severity::kWarning, "BackupWorkEnded",
                           {{"work", std::string(NameOf(work_->action))},
                            {"backup", work_->name},
                            {"records", work_->records},
                            {"damaged", work_->damaged},
                            {"unreadable", work_->unreadable},
                            {"status", work_->status.ToString()}});
}

absl::Status BackupService::CheckAsked() const {
  if (stopping_) return absl::CancelledError("it was told to stop");
  if (parts_.home.clock.Now() - asked_at_ < kPatience) return absl::OkStatus();
  return absl::CancelledError("the command that ordered this has gone");
}

// Each shard has an equal part of the node's budget. The work takes as much from all, and looks at one.
Task<void> BackupService::Pace(uint64_t bytes) {
  const MonotonicTime now = parts_.home.clock.Now();
  const uint64_t of_shard = bytes / static_cast<uint64_t>(parts_.node.shard_count());
  const Duration wait = parts_.node.shard(0).background().Take(of_shard, now);
  if (wait > Duration{0}) co_await SleepUntil(parts_.home.executor, now + wait);
}

}  // namespace henge
