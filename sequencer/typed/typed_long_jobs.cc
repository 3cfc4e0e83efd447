// The long jobs of a TypedSequencer (T46, docs/internals/design/0075-long-jobs.md). Such a job has its partition to
// itself. It runs in slices, between which the loop serves other partitions.
#include <chrono>
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/runtime/fiber.h"
#include "core/runtime/timer_await.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {
namespace {

constexpr size_t kJobLoadedBytesMax = size_t{128} << 20;
constexpr size_t kLongJobLoadedBytesMax = size_t{512} << 20;
// In the estimate of how long a job will block the owners' loops, each key counts as this many bytes (T50).
constexpr size_t kWorkBytesOfKey = 512;
constexpr Duration kLongJobSlice = std::chrono::milliseconds(4);
// A slice also ends after this many chances to pause, because the simulator's clock doesn't advance within a slice.
constexpr int kPausesOfSlice = 512;
// During a long job, the replicas are told at this interval that the sequencer is alive. That is well before they would
// elect another one.
constexpr Duration kBusyConfirmPause = std::chrono::milliseconds(50);

// One run of a job on a fiber. If it is destroyed early, it interrupts the run and lets the fiber unwind.
class SlicedRun {
 public:
  SlicedRun(const Clock& clock, Closure body) : clock_(clock), fiber_(std::move(body)) {}
  ~SlicedRun() {
    while (!fiber_.has_ended()) RunSlice(absl::CancelledError("this node is shutting down"));
  }
  SlicedRun(const SlicedRun&) = delete;
  SlicedRun& operator=(const SlicedRun&) = delete;

  // Runs the next slice. If `may_go_on` is an error, the run only unwinds.
  void RunSlice(absl::Status may_go_on) {
    may_go_on_ = std::move(may_go_on);
    pauses_ = 0;
    slice_began_ = clock_.Now();
    fiber_.Resume();
    run_time_ += clock_.Now() - slice_began_;
  }
  bool has_ended() const { return fiber_.has_ended(); }

  // Only the run's body calls the next three methods. The clock of Now() stands still between slices.
  MonotonicTime Now() const { return MonotonicTime() + run_time_ + (clock_.Now() - slice_began_); }
  std::optional<absl::Status> Pause() {
    if (++pauses_ < kPausesOfSlice && clock_.Now() - slice_began_ < kLongJobSlice) return std::nullopt;
    return EndSlice();
  }
  absl::Status EndSlice() {
    fiber_.Yield();
    return may_go_on_;
  }

 private:
  const Clock& clock_;
  absl::Status may_go_on_;
  int pauses_ = 0;
  MonotonicTime slice_began_;
  Duration run_time_{0};
  Fiber fiber_;
};

}  // namespace

Task<absl::Status> TypedSequencer::RunLong(Job* job) {
  Tenure& tenure = job->loader->tenure();
  job->stage = Stage::kNew;
  if (job->busy == nullptr) {
    job->busy = std::make_shared<bool>();
    tasks_.Spawn(ConfirmWhileBusy(job->loader, job->busy));
  }
  if (runs_long_job_ && !job->has_long_turn) co_return co_await Await(awaiting_long_turn_.emplace_back(), job);
  runs_long_job_ = job->has_long_turn = true;
  tenure.Reserve();
  // The open batch commits first. It encodes its records from the keys in memory, and would otherwise pick up the
  // half-done changes of the long job.
  absl::Status status = co_await Await(tenure.Commit(), job);
  if (core_.HasClientLeft(*job->call)) status.Update(AbandonedError());
  if (status.ok() && tenure.Check().ok() && !NeedsSuccessor(*job)) status = co_await RunInSlices(job);
  core_.large.Begin(tenure.partition(), job->result().ReplyBytes());
  tenure.Release();
  // Only one long job runs at a time. A job that must still load many keys keeps that right while it loads them.
  // Otherwise many such jobs could hold their keys in memory at once.
  if (job->stage != Stage::kLacksKeys || job->held.size() <= kShortJobKeysMax) EndLongTurn(job);
  const bool was_undone = job->stage != Stage::kNew && !job->HasRun();
  if (status.ok() && was_undone) status = co_await AwaitNextRun(job);
  co_return status;
}

void TypedSequencer::EndLongTurn(Job* job) {
  runs_long_job_ = job->has_long_turn = false;
  core_.env.executor.Post(
      [waiting = std::exchange(awaiting_long_turn_, {})]() mutable { TellAll(&waiting, absl::OkStatus()); });
}

size_t TypedSequencer::LoadedBytesMax(const Job& job) const {
  if (!job.commands().is_long) return kJobLoadedBytesMax;
  return std::max(BoundForCommandSize(kLongJobLoadedBytesMax, keys_.command_bytes_max()), kJobLoadedBytesMax);
}

absl::Status TypedSequencer::CheckLongRun(const Job& job) const {
  HENGE_RETURN_IF_ERROR(job.loader->tenure().Check());
  if (core_.draining) return absl::UnavailableError("this node is shutting down: ask another one");
  if (core_.env.clock.Now() >= job.call->deadline) {
    return absl::DeadlineExceededError("the time ran out while the command ran, and it was undone");
  }
  return NeedsSuccessor(job) ? absl::AbortedError("its bucket is paused") : absl::OkStatus();
}

Task<absl::Status> TypedSequencer::RunInSlices(Job* job) {
  Tenure& tenure = job->loader->tenure();
  ++core_.metrics.long_jobs;
  core_.env.tracer.Event(Severity::kDebug, "LongJobBegun", {{"partition", uint64_t{tenure.partition().value()}}});
  SlicedRun* run = nullptr;
  CommandRunner runner([&run] { return run->Now(); });
  JobKeyspace keys(tenure, job->commands(), job->now_ms, job->seed, [&run] { return run->Pause(); });
  LoadedKeyPtr cold;
  size_t loaded_bytes = 0;
  // Only a repeated run waits for each missing key to be loaded. The first run instead collects the keys that can be
  // loaded together. Once the loaded keys exceed the limits, the run ends and reports that it lacks keys.
  if (job->cold_runs > 0 && !keys.is_cache()) {
    keys.LoadColdKeysWith([&](const LoadedKeyPtr& key) {
      if (loaded_bytes > LoadedBytesMax(*job) || tenure.open_bytes() > kJobBytesMax) return absl::OkStatus();
      cold = key;
      return run->EndSlice();
    });
  }
  SlicedRun sliced(core_.env.clock, [&] { RunJob(job, runner, keys); });
  run = &sliced;
  size_t announced_keys = job->large == nullptr ? 0 : job->held.size() / 2;
  for (sliced.RunSlice(absl::OkStatus()); !sliced.has_ended();) {
    if (keys.used().size() > 2 * announced_keys) {
      announced_keys = keys.used().size();
      job->large = core_.large.Begin(tenure.partition(), announced_keys * kWorkBytesOfKey);
    }
    absl::Status may_go_on;
    if (cold != nullptr) {
      may_go_on = co_await job->loader->LoadForLongJob(cold);
      loaded_bytes += std::exchange(cold, nullptr)->counted_bytes;
    }
    co_await SleepUntil(core_.env.executor, core_.env.clock.Now() + Duration{1});
    HENGE_CHECK(tenure.is_reserved());  // T46: nobody else changes the job's keys
    may_go_on.Update(CheckLongRun(*job));
    sliced.RunSlice(std::move(may_go_on));
  }
  if (keys.interruption().ok()) co_return KeepOrUndo(job, keys);
  keys.UndoAll();
  job->result() = {};
  // ABORTED means that the bucket was paused to be replaced. That is no error: the next try tells the job's sender to
  // use the new bucket.
  co_return absl::IsAborted(keys.interruption()) ? absl::OkStatus() : keys.interruption();
}

Task<void> TypedSequencer::ConfirmWhileBusy(KeyLoaderPtr loader, std::weak_ptr<void> busy) {
  while (!busy.expired() && loader->tenure().Check().ok()) {
    loader->tenure().ConfirmSoon();
    co_await SleepUntil(core_.env.executor, core_.env.clock.Now() + kBusyConfirmPause);
  }
}

}  // namespace henge
