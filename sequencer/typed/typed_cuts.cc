// The part of the TypedSequencer for jobs that bring a cut (a consistent set of changes from another site), or wait
// until one is applied (S31, S32).
#include "sequencer/model/job_failures.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {
namespace {

// Passes `part` to the CutReceiver. This is a separate task, so that it can continue after the job that brought the
// part has timed out.
Task<void> TakeCutInto(KeyLoaderPtr loader, CutPart part, std::shared_ptr<CutPart::End> end, StatusCompletion done) {
  Task<absl::StatusOr<CutPart::End>> taking = loader->cuts().Take(loader, std::move(part));
  absl::StatusOr<CutPart::End> taken = co_await taking;
  if (taken.ok()) *end = *taken;
  done.Set(taken.status());
}

}  // namespace

Task<void> TypedSequencer::TakeCut(Job* job) {
  std::optional<CutPart> part = DecodeFields<CutPart>(job->commands().cut);
  if (!part.has_value() || part->parcel.partition != job->call->key.partition) {
    co_return Refuse(*job->call, absl::InvalidArgumentError("cannot parse the job as a part of a cut"));
  }
  const auto end = std::make_shared<CutPart::End>();
  const StatusCompletion taken;
  tasks_.Spawn(TakeCutInto(job->loader, *std::move(part), end, taken));
  const absl::Status status = co_await Await(taken, job);
  if (status.ok()) job->result().replies.push_back(EncodeFields(*end));
  Reply(job, status);
}

Task<absl::Status> TypedSequencer::AwaitCut(Job* job) {
  if (job->loader->tenure().half_filled.empty()) co_return absl::OkStatus();
  const absl::Status changed = co_await Await(job->loader->cuts().NextChange(), job);
  co_return changed.ok() ? changed : StillLoadingError();
}

}  // namespace henge
