#include "sequencer/typed/tenure_entries.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "sequencer/entries/window_reads.h"
#include "sequencer/typed/missed_batch.h"
#include "sequencer/typed/tenure.h"

namespace henge {
namespace {

// A vote round's timeout grows by this much for each MiB that it carries. A new term must replicate the batches that
// earlier terms left pending, so with a fixed timeout a very large batch would make every term fail.
constexpr Duration kRoundTimeOfMiB = std::chrono::milliseconds(500);
constexpr Duration kSettleTimeout = std::chrono::seconds(2);

}  // namespace

Task<absl::Status> TenureEntries::Open(EntryReports reports) {
  if (absl::Status holds = tenure_.Check(); !holds.ok()) co_return holds;
  SequencerCore& core = tenure_.core;
  const PartitionId partition = tenure_.partition();
  closed_ = reports.closed;
  const EntryHeader adopted = EntryToAdopt(reports.windows);
  // After a forced recovery, the surviving replicas may have entries of a term whose promises were lost. This term is
  // then not the newest, and must end.
  if (TermOf(adopted.ballot) >= tenure_.term()) {
    tenure_.End(TermOf(adopted.ballot));
    co_return tenure_.Check();
  }
  // Normally a new term first replicates the newest entry again, to overrule entries that it hasn't seen. That is
  // unnecessary if nothing is pending and all owners have reported their entries. A majority must have the newest
  // entry, too: a replica that gets the next one takes it as committed, but a later term could still reuse its index.
  const auto has_adopted = [&adopted](const EntryWindow& window) { return window.newest().ballot == adopted.ballot; };
  const bool is_committed =
      std::cmp_greater_equal(std::ranges::count_if(reports.windows, has_adopted), QuorumOf(*core.ring, partition));
  if (adopted.IsAtRest() && is_committed && core.ring->MoveOf(partition) == nullptr &&
      reports.members.size() == core.ring->Owners(partition).size()) {
    last_ = adopted;
    co_return absl::OkStatus();
  }

  absl::StatusOr<std::shared_ptr<Sent>> previous = co_await Fetch(&reports, adopted.previous);
  if (!previous.ok()) co_return previous.status();
  absl::StatusOr<std::shared_ptr<Sent>> pending = co_await Fetch(&reports, adopted.batch);
  if (!pending.ok()) co_return pending.status();
  if (absl::Status holds = tenure_.Check(); !holds.ok()) co_return holds;
  unapplied_ = *std::move(previous);
  const std::shared_ptr<Sent> opening = *pending != nullptr ? *std::move(pending) : std::make_shared<Sent>();
  EntryHeader& header = opening->message.entry.header = adopted;
  header.ballot = tenure_.terms.NextBallot(partition);
  header.opens = true;

  Task<absl::Status> sending = Send(opening, {.required = std::vector(1, core.self)});
  absl::Status status = co_await sending;
  if (status.ok()) status = tenure_.Check();
  if (!status.ok() || adopted.batch.empty()) co_return status;
  core.env.tracer.Event(Severity::kDebug, "BatchAdopted", {{"partition", uint64_t{partition.value()}}});
  Task<absl::Status> applying = Append({}, {.required = std::vector(1, core.self)});
  co_return co_await applying;
}

Task<absl::StatusOr<std::shared_ptr<TenureEntries::Sent>>> TenureEntries::Fetch(const EntryReports* reports,
                                                                                BatchName batch) {
  if (batch.empty()) co_return std::shared_ptr<Sent>();
  MemberId source;
  size_t position = 0;
  for (size_t i = 0; i < reports->members.size() && source != tenure_.core.self; ++i) {
    const EntryHeader* const header = reports->windows[i].Find(batch);
    if (header == nullptr) continue;
    source = reports->members[i];
    position = header->position();
  }
  HENGE_CHECK(source != MemberId());
  absl::StatusOr<Entry> entry = co_await FetchEntry(&tenure_.core, source, tenure_.partition(), position);
  if (!entry.ok()) co_return entry.status();
  if (entry->header.batch != batch) co_return absl::AbortedError("a later entry has turned up");
  co_return std::make_shared<Sent>(Sent{.message = {.entry = *std::move(entry)}});
}

Task<absl::Status> TenureEntries::Append(Addition addition, RoundOptions options) {
  const auto sent = std::make_shared<Sent>();
  Entry& entry = sent->message.entry;
  entry.header = last_.Next(tenure_.terms.NextBallot(tenure_.partition()));
  if (addition.stored.HasContent()) {
    entry.header.batch = {entry.header.ballot, addition.era};
    entry.body = addition.stored.Encode();
  }
  sent->message.stores = addition.stored.stores;
  sent->message.caches = std::move(addition.caches);
  // The records are kept to make hints for replicas that miss the batch. A very large batch gets no hints, and reaches
  // such replicas by anti-entropy.
  if (entry.body.size() <= kJobBytesMax) sent->records = std::move(addition.stored.records);
  sent->minted = std::move(addition.minted);
  sent->keys = std::move(addition.keys);
  return Send(sent, std::move(options));
}

std::optional<BatchBase> TenureEntries::BaseOf(const Sent& batch) const {
  const std::optional<uint64_t> root = tenure_.core.batches.NewestRoot(tenure_.partition());
  if (batch.minted.empty() || batch.keys == nullptr || !root.has_value()) return std::nullopt;
  BatchBase base{.root = *root};
  base.records.reserve(batch.minted.size());
  for (const MintedRecord& minted : batch.minted) {
    const TypedRecord* const record = minted.key->FindRecord(minted.page);
    std::optional<Overwrite>& overwrite = base.records.emplace_back();
    if (record != nullptr && record->stored.has_value()) overwrite = {*record->stored, minted.traits};
  }
  return base;
}

Task<absl::Status> TenureEntries::Send(std::shared_ptr<Sent> sent, RoundOptions options) {
  const EntryHeader header = sent->message.entry.header;
  const std::shared_ptr<Sent> previous = unapplied_;
  HENGE_CHECK(header.ballot > last_.ballot);
  // Entries have consecutive indexes. Only the first entry of a term may repeat an earlier one (T42).
  HENGE_CHECK(header.opens ? last_.ballot == 0 : header.index == last_.index + 1);
  HENGE_CHECK(header.previous == (previous == nullptr ? BatchName() : previous->message.entry.header.batch));
  if (previous != nullptr && tenure_.Check().ok()) sent->message.previous_base = BaseOf(*previous);
  VoteRequest request = tenure_.Vote(VoteKind::kEntry, sent->message.Encode());
  sent->message.previous_base.reset();
  sent->message.caches = std::string();
  size_t bytes = request.object.size();
  if (previous != nullptr) {
    bytes += previous->message.entry.body.size();
    options.previous = [previous] { return previous->message.Encode(); };
    VoteRequest minted = tenure_.Vote(VoteKind::kSettle);
    minted.era = header.previous.era;
    const auto missed = std::make_shared<MissedBatch>(tenure_.core, minted, std::move(previous->records));
    missed->NoteCommitted();
    options.missed = [missed](MemberId holder) { missed->NoteMissed(holder); };
    options.own_answer = [keys = previous->keys, answered = std::move(options.own_answer)](bool agreed) mutable {
      if (answered) answered(agreed);
    };
  }
  options.timeout += kRoundTimeOfMiB * static_cast<int64_t>(bytes >> 20);
  // Tell the peers to expect a large transfer if the batch comes from an earlier term (`keys` is null). The Tenure has
  // already done that for its own batches.
  const LargeWork::Token large = tenure_.core.large.Begin(tenure_.partition(), sent->keys == nullptr ? bytes : 0);
  const Completion<Votes> round = VoteRound::Start(tenure_.core, std::move(request), std::move(options));
  const Votes votes = co_await round;
  // Release the previous batch's keys now. A call to an unresponsive replica keeps `previous` alive beyond this round,
  // and its `keys` would delay tombstone collection for that long.
  if (previous != nullptr) previous->keys.reset();
  if (!votes.status.ok()) {
    tenure_.End(votes.promised);
    co_return votes.status;
  }
  last_ = header;
  unapplied_ = header.batch.empty() ? nullptr : std::move(sent);
  if (!tenure_.Check().ok()) End();
  co_return absl::OkStatus();
}

// The request is not retried. A replica that misses it finds out by itself that its pending entry is committed (T43).
void TenureEntries::End() {
  const std::shared_ptr<Sent> committed = std::exchange(unapplied_, nullptr);
  if (committed == nullptr) return;
  VoteRequest request = tenure_.Vote(VoteKind::kSettle, committed->message.Encode());
  tenure_.core.env.executor.Post([&core = tenure_.core, request = std::move(request)]() mutable {
    const MonotonicTime deadline = core.env.clock.Now() + kSettleTimeout;
    request.epoch = core.ring->Epoch(request.key.partition);
    for (const MemberId holder : HoldersOf(*core.ring, request.key.partition)) {
      if (holder == core.self) {
        core.voter.Handle(holder, request, deadline, [](const absl::StatusOr<VoteReply>&) {});
      } else {
        core.env.transport.Call(holder, request, deadline, [](const absl::StatusOr<PeerReply>&) {});
      }
    }
  });
}

}  // namespace henge
