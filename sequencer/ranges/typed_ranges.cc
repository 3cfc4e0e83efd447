// The part of the TypedSequencer that serves one page of a range (T69,
// docs/internals/design/0081-transactions-and-ranges.md).
//
// The job first fills a RangeDraft from the stored records, while other jobs go on. It then runs like any read, so its
// reply waits for the batches of the keys that it has read from memory, and for a majority to confirm the term.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/model/ring/stored_key.h"
#include "sequencer/model/job_failures.h"
#include "sequencer/ranges/range_entries.h"
#include "sequencer/ranges/range_reads.h"
#include "sequencer/typed/typed_sequencer.h"

namespace henge {
namespace {

// Deleted keys may leave a read short. A page then reads on, for this many rounds in all, and each round asks for
// kListGrowth times as many records, at least kFurtherRecordsMin.
constexpr int kListRoundsMax = 5;
constexpr uint32_t kListGrowth = 4;
constexpr uint32_t kFurtherRecordsMin = 256;
// A page reserves at least this much memory while it is read, which also bounds the drafts that each write must tell.
// A smaller page gives its reservation back before it waits for a majority.
constexpr size_t kReservedBytesMin = size_t{256} << 10;
constexpr size_t kSmallPageBytes = size_t{16} << 10;
// A key that is loaded for a page counts as at least so large, since its load takes a round of its own.
constexpr size_t kLoadedKeyBytesMin = size_t{8} << 10;

// This is a separate task, so that it can end after the job has timed out.
Task<void> ReadInto(Task<absl::StatusOr<MergedRange>> reading, std::shared_ptr<MergedRange> records,
                    StatusCompletion done) {
  absl::StatusOr<MergedRange> read = co_await reading;
  const absl::Status status = read.status();
  if (status.ok()) *records = *std::move(read);
  done.Set(status);
}

}  // namespace

absl::Status TypedSequencer::CheckRange(Job* job) const {
  const Bucket& bucket = *core_.ring->state().FindBucket(job->call->key.bucket);
  if (job->mutates() || bucket.cache.has_value()) {
    return absl::InvalidArgumentError("only a query in a durable bucket may ask for a range");
  }
  const Tenure& tenure = job->loader->tenure();
  if (job->draft == nullptr) {
    job->stage = Stage::kLacksDraft;
  } else if (std::ranges::count(tenure.half_filled, bucket.id) > 0 && !AllSitesWrite(bucket.role)) {
    job->stage = Stage::kAwaitsCut;
  } else {
    job->stage = Stage::kNew;
  }
  return absl::OkStatus();
}

Task<absl::Status> TypedSequencer::DraftRange(Job* job) {
  const JobRange& asked = *job->commands().range;
  const uint32_t bytes_max = std::min(asked.bytes_max, kListedBytesMax);
  const size_t replicas = job->loader->caught_up() ? 1 : core_.ring->Owners(job->call->key.partition).size();
  const size_t reserved = std::max(kReservedBytesMin, replicas * bytes_max);
  if (!page_memory_.Cover(&job->page_room, reserved)) {
    Completion<absl::StatusOr<ReadBudget::Ticket>> turn;
    page_memory_.Wait(reserved, /*outlet=*/nullptr, job->BeginBy(),
                      [turn](absl::StatusOr<ReadBudget::Ticket> room) mutable { turn.Set(std::move(room)); });
    absl::StatusOr<ReadBudget::Ticket> room = co_await turn;
    if (!room.ok()) job->client_delay = kNoRoomRetryAfter;
    if (!room.ok()) co_return room.status();
    job->page_room = *std::move(room);
  }
  absl::Status status = co_await FillDraft(job, bytes_max);
  // A flush, a conversion or a split has taken the records away. The job's next run sends it after them.
  if (!status.ok() && NeedsSuccessor(*job)) {
    job->draft = nullptr;
    co_return absl::OkStatus();
  }
  if (status.ok() && job->draft->bytes() <= kSmallPageBytes) job->page_room = {};
  co_return status;
}

Task<absl::Status> TypedSequencer::FillDraft(Job* job, uint32_t bytes_max) {
  const RingPtr ring = core_.ring;
  const Bucket* const bucket = ring->state().FindBucket(job->call->key.bucket);
  if (bucket == nullptr) co_return absl::UnavailableError("the bucket was dropped");
  Tenure& tenure = job->loader->tenure();
  job->draft = std::make_shared<RangeDraft>(*job->commands().range,
                                            bucket->tablets.is_per_slot() ? "" : PartitionTag(tenure.partition()));
  tenure.TellWrites(job->draft);
  ListQuestion question{job->draft->StoredRange(), bytes_max};
  const MonotonicTime began = core_.env.clock.Now();
  const MonotonicTime last_round_by = job->PauseUntil(began, PeerReach::kSilence / 4);
  for (int round = 1;; ++round) {
    const auto stored = std::make_shared<MergedRange>();
    const StatusCompletion read;
    tasks_.Spawn(ReadInto(ReadStoredRange(job->loader, question, job->BeginBy()), stored, read));
    if (absl::Status status = co_await Await(read, job); !status.ok()) co_return status;
    if (absl::Status status = co_await AddToDraft(job, bucket, stored.get()); !status.ok()) co_return status;
    const bool has_time = round < kListRoundsMax && core_.env.clock.Now() < last_round_by;
    if (stored->done || job->draft->IsFull() || !has_time) co_return absl::OkStatus();
    question.keys.ResumeAfter(stored->last);
    question.keys.limit = std::clamp(question.keys.limit * kListGrowth, kFurtherRecordsMin, kRangeKeysMax);
  }
}

Task<absl::Status> TypedSequencer::AddToDraft(Job* job, const Bucket* bucket, const MergedRange* stored) {
  RangeDraft& draft = *job->draft;
  const bool keys_only = job->commands().range->keys_only;
  const MergedRecord* previous = nullptr;
  for (const MergedRecord& record : stored->records) {
    const MergedRecord* const before = std::exchange(previous, &record);
    if (!record.object.HasLiveValue(job->now_ms) && record.object.siblings().size() == 1) continue;
    if (draft.IsFull() && before != nullptr) {
      draft.Cover(draft.ClientKeyOf(before->key.key), /*done=*/false);
      co_return absl::OkStatus();
    }
    // A damaged record is skipped, as in a scan (P35).
    VersionedValue value = ReadVersionedValue(record.object, job->now_ms, bucket->exchange).value_or(VersionedValue());
    std::string key(draft.ClientKeyOf(record.key.key));
    if (keys_only || !IsShownFromPages(value.value) || !value.value.IsLiveAt(job->now_ms)) {
      std::optional<JobPage::Entry> entry = EntryOfRecord(std::move(key), std::move(value), job->now_ms, keys_only);
      if (entry.has_value()) draft.Add(*std::move(entry));
      continue;
    }
    if (absl::Status holds = job->loader->tenure().Check(); !holds.ok()) co_return holds;
    const LoadedKeyPtr loaded = keys_.Of(record.key, job->loader->tenure().id());
    job->held = {loaded};
    if (absl::Status status = co_await LoadKeys(job); !status.ok()) co_return status;
    draft.AddLoaded(std::move(key), std::max(kLoadedKeyBytesMin, loaded->member_bytes()));
    job->drafted.push_back(loaded);
  }
  draft.Cover(stored->done ? "" : draft.ClientKeyOf(stored->last), stored->done);
  co_return absl::OkStatus();
}

void TypedSequencer::RunRange(const Job& job, JobKeyspace& keys) {
  keys.BeginCommand();
  keys.BeginCall(*FindKeyCommand("get"));
  const bool keys_only = job.commands().range->keys_only;
  const JobPage page =
      job.draft->Page(keys.now_ms(), [&](const std::string& key) { return EntryInMemory(key, keys, keys_only); });
  keys.EndCommand(page.Encode(), &job.result());
}

}  // namespace henge
