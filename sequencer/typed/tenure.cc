#include "sequencer/typed/tenure.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/invariant.h"
#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "replica/model/record_traits.h"
#include "sequencer/terms/vote_round.h"
#include "sequencer/typed/alone_round.h"
#include "sequencer/typed/missed_batch.h"

namespace henge {
namespace {

// No further job joins a batch of this size.
constexpr size_t kOpenBatchBytesMax = size_t{2} << 20;
// While this node serves without a majority, it remembers up to this many written records, to send them to the other
// owners afterwards. Anti-entropy carries any further ones.
constexpr size_t kUnsharedKeysMax = 16'384;
// A job's large result is replicated for retries only if its batch stays within this size, and so fits the send queue
// of a peer.
constexpr size_t kBatchWithResultBytesMax = size_t{24} << 20;
// The replicas apply a batch only when the next log entry tells them that it is committed. If no write brings such an
// entry within this time, an empty entry is sent.
constexpr Duration kApplyDelay = std::chrono::milliseconds(2);
// The replicas store the last two log entries, so a second empty entry is sent after this delay to overwrite the
// applied batch. The delay can be long: only tombstone collection depends on that entry, and it calls ComeToRest() to
// get it sooner.
constexpr Duration kRestDelay = std::chrono::seconds(10);

bool KeepsEntries(const Ring& ring) { return ring.state().level >= kLevelOfWholeBatches; }

}  // namespace

void TellAll(StatusCompletions* waiting, const absl::Status& status) {
  for (StatusCompletion& one : std::exchange(*waiting, {})) one.Set(status);
}

// Each Tenure writes under a new random actor id, with one counter for all its keys. So it never repeats a dot (a
// version's actor and counter), and needs no stored counters (P4).
Tenure::Tenure(const TenureParts& parts, PartitionId partition, Term term)
    : TenureParts(parts),
      partition_(partition),
      term_(term),
      epoch_(core.ring->Epoch(partition)),
      actor_{core.store, Lifetime(core.env.random.Next64() | 1), 1},
      uses_entries_(!alone() && KeepsEntries(*core.ring)) {}

VoteRequest Tenure::Vote(VoteKind kind, std::string body) const {
  return {PromiseKey(partition_), epoch_, core.reaping.eras.Now(partition_), kind, term_, std::move(body)};
}

absl::Status Tenure::Check() {
  const TermTable::Held* const held = alone() ? nullptr : terms.Of(partition_);
  const bool holds = alone() ? epoch_ == core.ring->Epoch(partition_) && core.voter.IsWhole(partition_)
                             : held != nullptr && held->term == term_ && uses_entries_ == KeepsEntries(*core.ring);
  if (holds && !pipeline_.has_ended()) return absl::OkStatus();
  End();
  return absl::UnavailableError(absl::StrCat("the term of ", core.ring->state().NameOf(core.self), " has ended"));
}

void Tenure::End(Term seen) {
  if (!alone()) terms.End(partition_, term_, seen);
  if (!pipeline_.End()) return;
  core.on_tenure_change(partition_);
  for (const auto& [id, result] : open_.message.results) core.voter.batches().NoteUnsent(id);
  for (const auto& [id, result] : open_.pending.results) core.voter.batches().NoteUnsent(id);
  entries.End();
  for (const std::shared_ptr<Batch>& batch : std::exchange(arrivals_, {})) {
    std::ranges::move(batch->waiting, std::back_inserter(open_.waiting));
  }
  std::ranges::move(std::exchange(awaiting_apply_, std::nullopt).value_or(StatusCompletions()),
                    std::back_inserter(open_.waiting));
  // The waiters resume in a later closure, so that they can't change state while the caller of End() is still running.
  core.env.executor.Post([waiting = std::exchange(open_, {}).waiting]() mutable {
    TellAll(&waiting, absl::CancelledError("the sequencer's term has ended"));
  });
}

bool Tenure::HasCapacity() const { return !is_reserved() && open_.bytes < kOpenBatchBytesMax; }

StatusCompletion Tenure::NextCapacity() { return is_reserved() ? awaiting_release_.emplace_back() : Commit(); }

void Tenure::Reserve() {
  HENGE_CHECK(uses_entries_);
  pipeline_.Reserve();
}

void Tenure::Release() {
  if (pipeline_.Release()) SendSoon();
  core.env.executor.Post(
      [waiting = std::exchange(awaiting_release_, {})]() mutable { TellAll(&waiting, absl::OkStatus()); });
}

Task<absl::Status> Tenure::AwaitCapacity() {
  while (Check().ok() && !HasCapacity()) {
    const StatusCompletion capacity = NextCapacity();
    if (absl::Status status = co_await capacity; !status.ok()) co_return status;
  }
  co_return Check();
}

CellWriter Tenure::writer() const {
  if (open_.age != nullptr) return {open_.era, id()};
  return {std::max(core.reaping.eras.Now(partition_), entries.closed()), id()};
}

Era Tenure::FloorOf(BucketId bucket) const {
  const PartitionEras& eras = core.reaping.eras.Of(partition_);
  return IsShared(bucket) ? SharedFloor(eras, core.ring->state().sites.map.generation()) : eras.floor;
}

void Tenure::AddKey(const LoadedKeyPtr& key, bool stores) {
  HENGE_CHECK(!pipeline_.has_ended() && key->tenure == id());
  if (open_.age == nullptr) {
    open_.era = writer().era;
    open_.age = core.reaping.requests.Begin();
  }
  keys.Recount(*key);
  RecordBatch& stored = uses_entries_ ? open_.pending : open_.message;
  stored.stores = stored.stores || stores;
  if (std::exchange(key->batch, pipeline_.open_batch()) == pipeline_.open_batch()) {
    open_.bytes -= key->batch_bytes;
  } else {
    open_.keys.push_back(key);
    NoteWrite(key->key);
  }
  open_.bytes += key->batch_bytes = key->BatchBytes();
  SendSoon();
}

void Tenure::AddResult(OpId id, const std::string& result, bool of_cache) {
  const bool is_pending = uses_entries_ && !of_cache;
  const bool is_kept = result.size() <= BatchLog::kResultBytesMax ||
                       (KeepsEntries(*core.ring) && open_.bytes + result.size() <= kBatchWithResultBytesMax);
  RecordBatch& batch = is_pending ? open_.pending : open_.message;
  const std::string& kept = batch.results.emplace_back(id, is_kept ? result : "").second;
  open_.bytes += sizeof(id) + kept.size();
  JobTrace trace = JobTrace::kRun;
  if (is_pending) trace = JobTrace::kRunPending;
  if (alone()) trace = JobTrace::kRunAlone;
  core.voter.batches().NoteRun(id, trace, this->id(), kept, core.env.clock.Now());
}

bool Tenure::keeps_messages() const { return uses_entries_ && core.ring->state().level >= kLevelOfKeptMessages; }

// A replica applies the changes of caches on arrival, and all others only after the commit. So the messages of the two
// kinds are numbered in separate streams.
MessageRun Tenure::AddMessages(std::vector<ChannelMessage> messages, bool of_cache) {
  HENGE_CHECK(!messages.empty());
  MessageRun run = MessageRun::Unnumbered(std::move(messages));
  if (!keeps_messages()) return run;
  MessageStream& stream = of_cache ? cache_messages_ : stored_messages_;
  if (stream.id == 0) stream.id = core.env.random.Next64() | 1U;
  run.stream = stream.id;
  run.first = stream.count + 1;
  run.partition = partition_;
  run.position = {term_, pipeline_.open_batch()};
  run.wall_ms = std::max<int64_t>(core.env.clock.WallNow().time_since_epoch().count(), 0);
  stream.count += run.messages.size();
  MessageRun& of_batch = (of_cache ? open_.message : open_.pending).published;
  if (of_batch.messages.empty()) {
    of_batch = run;
  } else {
    of_batch.messages.insert(of_batch.messages.end(), run.messages.begin(), run.messages.end());
  }
  open_.bytes += run.Bytes();
  return run;
}

StatusCompletion Tenure::Commit() {
  HENGE_CHECK(!pipeline_.has_ended());
  StatusCompletion committed = open_.waiting.emplace_back();
  SendSoon();
  return committed;
}

Tenure::Age Tenure::BeginAge() {
  return {std::max(core.reaping.eras.Now(partition_), entries.closed()), core.reaping.requests.Begin()};
}

StatusCompletion Tenure::AddArrivals(std::vector<ScannedRecord> records, bool stores, Age age) {
  HENGE_CHECK(!pipeline_.has_ended() && uses_entries_);
  Batch& batch = *arrivals_.emplace_back(std::make_shared<Batch>());
  for (const ScannedRecord& record : records) {
    batch.bytes += record.object.size();
    batch.arrived.push_back(record.key);
  }
  batch.pending = {.stores = stores, .records = std::move(records), .arrived = true};
  batch.needs_entry = true;
  batch.era = age.era;
  batch.age = std::move(age.token);
  batch.large = core.large.Begin(partition_, batch.bytes);
  SendSoon();
  return batch.waiting.emplace_back();
}

StatusCompletion Tenure::AwaitArrivals() {
  if (awaiting_apply_.has_value()) return awaiting_apply_->emplace_back();
  StatusCompletion none;
  none.Set(absl::OkStatus());
  return none;
}

void Tenure::SendSoon() {
  core.on_tenure_change(partition_);
  const bool has_gathered = look_timer_.has_value() && !MayGather();
  if (has_gathered || pipeline_.Schedule(backlog())) LookAtTurnEnd();
}

// Nothing joins a batch that is full or reserved, and records from other sites bring no jobs.
bool Tenure::MayGather() const {
  return HasCapacity() && arrivals_.empty() && !gathering_.IsComplete(open_.waiting.size());
}

void Tenure::LookAtTurnEnd() {
  if (look_timer_.has_value()) core.env.executor.Cancel(*std::exchange(look_timer_, std::nullopt));
  core.env.executor.AtTurnEnd(TurnPhase::kCommit, [self = shared_from_this()] { self->SendOrGather(); });
}

void Tenure::SendOrGather() {
  const std::optional<MonotonicTime> look_at = MayGather() && !pipeline_.has_ended()
                                                   ? gathering_.Look(core.env.clock.Now(), open_.waiting.size())
                                                   : std::nullopt;
  if (!look_at.has_value()) return SendNext();
  look_timer_ = core.env.executor.RunAt(*look_at, [self = shared_from_this()] {
    self->look_timer_.reset();
    self->LookAtTurnEnd();
  });
}

void Tenure::SendNext() {
  if (!Check().ok()) return;
  core.on_tenure_change(partition_);
  switch (pipeline_.Choose(backlog())) {
    case BatchPipeline::Choice::kNothing:
      return;
    case BatchPipeline::Choice::kOpenBatch:
      return SendOpenBatch();
    case BatchPipeline::Choice::kArrivals:
      std::shared_ptr<Batch> batch = std::move(arrivals_.front());
      arrivals_.pop_front();
      tasks.Spawn(Replicate(shared_from_this(), std::move(batch)));
      return;
  }
}

void Tenure::SendOpenBatch() {
  if (!pipeline_.is_open_batch_announced()) {
    open_.large = core.large.Begin(partition_, open_.bytes);
    if (open_.large != nullptr) {
      pipeline_.Announce();
      core.env.executor.RunAt(core.env.clock.Now() + kLargeWorkHeadStart,
                              [self = shared_from_this()] { self->SendNext(); });
      return;
    }
  }
  open_.message.number = pipeline_.SendOpenBatch();
  open_.era = writer().era;
  const auto batch = std::make_shared<Batch>(std::exchange(open_, {}));
  MintRecords(batch.get());
  batch->needs_entry = batch->needs_entry || batch->pending.HasContent();
  batch->message.caches = caches.TakeBatch(batch->keys);
  tasks.Spawn(Replicate(shared_from_this(), batch));
}

void Tenure::MintRecords(Batch* batch) {
  struct Minted {
    uint8_t segment;
    ScannedRecord record;
    MintedRecord place;
  };
  std::vector<Minted> all;
  for (const LoadedKeyPtr& key : batch->keys) {
    if (key->in_cache) continue;
    if (all.empty()) all.reserve(batch->keys.size());
    key->TakeChanges([&](PageNumber page, TypedRecord& record, std::span<const Element::Ptr> elements) {
      RecordKey name = PageKey(key->key, page);
      if (alone() && rejoined.empty() && unshared.size() < kUnsharedKeysMax) unshared.insert(name);
      const uint8_t segment = SegmentOf(name.bucket, name.key);
      if (!record.head.resets.empty() && core.ring->state().sites.uses_cuts())
        record.head.CloseSubtotals(id(), elements);
      const Object minted = record.Mint({actor_, ++mints_}, elements);
      all.push_back({segment, {std::move(name), minted.Encode()}, {key.get(), page, TraitsOfRecord(minted)}});
    });
  }
  // The records are sorted by segment (a hash of the key), as the store's keys are. Consecutive inserts into the
  // memtable then find most of their search path in the processor's cache.
  absl::InlinedVector<std::pair<uint8_t, uint32_t>, 2> order;
  order.reserve(all.size());
  for (const Minted& one : all) order.emplace_back(one.segment, order.size());
  std::ranges::sort(order);
  std::vector<ScannedRecord>& records = uses_entries_ ? batch->pending.records : batch->message.records;
  records.reserve(all.size());
  batch->minted.reserve(all.size());
  for (const auto& [segment, index] : order) {
    records.push_back(std::move(all[index].record));
    batch->minted.push_back(all[index].place);
  }
}

Task<void> Tenure::Replicate([[maybe_unused]] std::shared_ptr<Tenure> self, std::shared_ptr<Batch> batch) {
  const bool has_arrivals = batch->pending.arrived;
  const uint64_t number = has_arrivals ? 0 : batch->message.number;
  const MonotonicTime sent_at = core.env.clock.Now();
  std::erase_if(sent_, [](const std::weak_ptr<const Batch>& earlier) { return earlier.expired(); });
  sent_.push_back(batch);
  for (const RecordKey& key : batch->arrived) NoteWrite(key);
  absl::Status status;
  if (alone()) {
    VoteRequest request = Vote(VoteKind::kAlone);
    request.era = batch->era;
    Task<absl::Status> writing = WriteAlone(&core, std::move(request), std::move(batch->message), rejoined);
    status = co_await writing;
  } else if (batch->needs_entry) {
    status = co_await SendEntry(batch);
    RestLater();
    for (const LoadedKeyPtr& key : batch->keys) {
      if (status.ok() && !key->in_cache) core.on_committed(key->key);
    }
    // An entry is applied only together with the next one. So those who wait for the previous entry's records from
    // other sites are done now, while the waiters for such records in this entry need one more entry.
    const StatusCompletions applied = std::exchange(awaiting_apply_, std::nullopt).value_or(StatusCompletions());
    if (has_arrivals) status.Update(Check());
    if (has_arrivals && status.ok()) {
      awaiting_apply_ = std::exchange(batch->waiting, {});
      open_.needs_entry = open_.needs_entry || arrivals_.empty();
    }
    batch->waiting.insert(batch->waiting.end(), applied.begin(), applied.end());
  } else {
    status = co_await AskMajority(batch);
  }
  if (status.ok()) {
    pipeline_.OnCommit(number);
    const MonotonicTime now = core.env.clock.Now();
    gathering_.OnCommit(now, now - sent_at, has_arrivals ? 0 : batch->waiting.size(), open_.waiting.size());
    SendSoon();
  } else {
    End();
  }
  TellAll(&batch->waiting, status);
}

absl::AnyInvocable<void(bool)> Tenure::AwaitOwnWrite(std::shared_ptr<Batch> batch) {
  pipeline_.OnOwnWriteBegun();
  return [self = shared_from_this(), batch = std::move(batch)](bool agreed) {
    self->pipeline_.OnOwnWriteDone();
    if (!agreed) return self->End();
    self->SendSoon();
  };
}

Task<absl::Status> Tenure::SendEntry(const std::shared_ptr<Batch>& batch) {
  HENGE_CHECK(uses_entries_ && batch->message.records.empty());
  if (batch->pending.HasContent() || batch->message.HasContent()) ++core.metrics.batches;
  CancelRest();
  TenureEntries::Addition addition{
      .stored = std::move(batch->pending), .minted = std::move(batch->minted), .era = batch->era, .keys = batch};
  RoundOptions options{.own_answer = AwaitOwnWrite(batch), .lacks_pages = caches.RefillerFor(batch->message.caches)};
  if (batch->message.HasContent()) addition.caches = std::exchange(batch->message, {}).Encode();
  if (awaiting_apply_.has_value()) options.required.push_back(core.self);
  return entries.Append(std::move(addition), std::move(options));
}

void Tenure::CancelRest() {
  if (rest_timer_.has_value()) core.env.executor.Cancel(*std::exchange(rest_timer_, std::nullopt));
}

void Tenure::RestLater() {
  if (pipeline_.has_ended() || entries.last().IsAtRest()) return;
  const Duration delay = entries.last().batch.empty() ? kRestDelay : kApplyDelay;
  rest_timer_ = core.env.executor.RunAt(core.env.clock.Now() + delay, [self = shared_from_this()] {
    self->rest_timer_.reset();
    self->ComeToRest();
  });
}

void Tenure::ComeToRest() {
  if (!Check().ok() || entries.last().IsAtRest()) return;
  open_.needs_entry = true;
  SendSoon();
}

Task<absl::Status> Tenure::AskMajority(std::shared_ptr<Batch> batch) {
  VoteRequest request = Vote(VoteKind::kConfirm);
  RoundOptions options;
  std::shared_ptr<MissedBatch> missed;
  if (!batch->keys.empty() || batch->message.HasContent()) {
    // Where log entries are in use, records for the disk must travel in them, and never in a kBatch (T41).
    HENGE_CHECK(!uses_entries_ || batch->message.records.empty());
    request.kind = VoteKind::kBatch;
    request.era = batch->era;
    request.object = batch->message.Encode();
    options.lacks_pages = caches.RefillerFor(batch->message.caches);
    if (std::vector<ScannedRecord> records = std::exchange(batch->message, {}).records; !records.empty()) {
      missed = std::make_shared<MissedBatch>(core, request, std::move(records));
      options.missed = [missed](MemberId holder) { missed->NoteMissed(holder); };
    }
    ++core.metrics.batches;
    options.own_answer = AwaitOwnWrite(batch);
  } else {
    request = Confirmation();
  }
  const Completion<Votes> round = VoteRound::Start(core, std::move(request), std::move(options));
  const Votes votes = co_await round;
  if (!votes.status.ok()) End(votes.promised);
  if (votes.status.ok() && missed != nullptr) missed->NoteCommitted();
  co_return votes.status;
}

StatusCompletion Tenure::Confirm() {
  // If the open batch leaves in this turn, its commit confirms the term too, and no separate round is needed. But a
  // read waits neither for further jobs nor for a sync.
  const bool leaves_now = !open_.keys.empty() && pipeline_.IsCommitted(pipeline_.open_batch() - 1) && !MayGather();
  if (alone() || (leaves_now && !open_.needs_entry && !open_.pending.HasContent())) return Commit();
  ConfirmSoon();
  return confirming_.emplace_back();
}

void Tenure::ConfirmSoon() {
  if (std::exchange(is_confirmation_scheduled_, true)) return;
  core.env.executor.AtTurnEnd(TurnPhase::kCommit, [self = shared_from_this()] { self->SendConfirmation(); });
}

VoteRequest Tenure::Confirmation() {
  std::optional<std::string> touches = caches.TakeTouches();
  if (touches.has_value()) return Vote(VoteKind::kTouch, *std::move(touches));
  return Vote(VoteKind::kConfirm);
}

void Tenure::SendConfirmation() {
  HENGE_CHECK(!alone());  // A node that serves without a majority has no term to confirm (T7).
  is_confirmation_scheduled_ = false;
  if (const absl::Status holds = Check(); !holds.ok()) return TellAll(&confirming_, holds);
  // Only the reads that wait now may use this round. A later read waits for the next round, because the term must be
  // confirmed after the read has run (T4).
  auto done = [self = shared_from_this(), waiting = std::exchange(confirming_, {})](const Votes& votes) mutable {
    if (!votes.status.ok()) self->End(votes.promised);
    TellAll(&waiting, votes.status);
  };
  VoteRound::Start(core, Confirmation(), {}, std::move(done));
}

absl::Status Tenure::CheckInvariants() const {
  HENGE_RETURN_IF_ERROR(pipeline_.CheckInvariants(backlog()));
  HENGE_INVARIANT(awaiting_release_.empty() || is_reserved());
  HENGE_INVARIANT(confirming_.empty() || is_confirmation_scheduled_);
  HENGE_INVARIANT(uses_entries_ || (arrivals_.empty() && !open_.needs_entry && !is_reserved()));
  if (pipeline_.has_ended()) {
    HENGE_INVARIANT(!awaiting_apply_.has_value());
    return absl::OkStatus();
  }
  HENGE_INVARIANT(!look_timer_.has_value() || pipeline_.state() == BatchPipeline::State::kScheduled);
  HENGE_INVARIANT((open_.large != nullptr) == pipeline_.is_open_batch_announced());
  HENGE_INVARIANT(open_.keys.empty() == (open_.age == nullptr));
  if (awaiting_apply_.has_value()) {
    const BatchPipeline::State state = pipeline_.state();
    const bool is_sending =
        state == BatchPipeline::State::kSendingBatch || state == BatchPipeline::State::kSendingArrivals;
    HENGE_INVARIANT(is_sending || open_.needs_entry || !arrivals_.empty());
  }
  size_t bytes = 0;
  for (const LoadedKeyPtr& key : open_.keys) {
    HENGE_INVARIANT(key->tenure == id() && key->batch == pipeline_.open_batch());
    bytes += key->batch_bytes;
  }
  for (const RecordBatch* part : {&open_.message, &open_.pending}) {
    for (const auto& [job, result] : part->results) bytes += sizeof(job) + result.size();
    bytes += part->published.Bytes();
  }
  HENGE_INVARIANT(bytes == open_.bytes);
  return absl::OkStatus();
}

}  // namespace henge
