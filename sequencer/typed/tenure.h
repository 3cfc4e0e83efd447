// A tenure is the time for which this node serves the typed keys of one partition. Either a majority has elected the
// node for a term, or no majority answers and the node serves *alone* (T7). The tenure gathers the changes of jobs in
// batches, and sends them to the partition's replicas (holders). Its BatchPipeline decides when a batch may leave, and
// its BatchGathering whether that batch waits for further jobs.
//
// It runs on the sequencer's loop, and is shared by the TenureTable, its jobs and its tasks. A later tenure loads its
// keys again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "sequencer/model/batch_gathering.h"
#include "sequencer/model/batch_message.h"
#include "sequencer/model/batch_pipeline.h"
#include "sequencer/model/range_draft.h"
#include "sequencer/terms/sequencer_core.h"
#include "sequencer/terms/term_table.h"
#include "sequencer/typed/loaded_keys.h"
#include "sequencer/typed/tenure_caches.h"
#include "sequencer/typed/tenure_entries.h"

namespace henge {

// The parts that all tenures of a shard share. They outlive the tenures' tasks.
struct TenureParts {
  SequencerCore& core;
  TermTable& terms;
  LoadedKeys& keys;
  TaskScope& tasks;
};

using StatusCompletion = Completion<absl::Status>;
// One completion is stored inline, because with keys spread over many partitions most batches and confirmations have
// one job.
using StatusCompletions = absl::InlinedVector<StatusCompletion, 1>;
// Completes all of `waiting` with `status`. It empties the list first, because the waiters resume inside this call.
void TellAll(StatusCompletions* waiting, const absl::Status& status);

class Tenure : public TenureParts, public std::enable_shared_from_this<Tenure> {
 public:
  // Begins to serve the partition in `term`. An empty term means that the node serves without a majority.
  Tenure(const TenureParts& parts, PartitionId partition, Term term);

  PartitionId partition() const { return partition_; }
  uint64_t id() const { return actor_.lifetime.value(); }
  Term term() const { return term_; }
  bool alone() const { return term_ == Term(); }
  // Returns whether batches are replicated as log entries, which a replica applies only once a majority has stored them
  // (T41). The changes of caches never become entries.
  bool uses_entries() const { return uses_entries_; }
  // Returns whether a job may run over many turns of the event loop. That needs a majority: without one, no other owner
  // could learn of such a job in time (T46).
  bool RunsLongJobs(bool of_cache) const { return uses_entries_ && (!of_cache || caches.knows_pages()); }
  // Makes a request to the holders that carries this tenure's term.
  VoteRequest Vote(VoteKind kind, std::string body = {}) const;

  // Returns UNAVAILABLE, and ends the tenure, if its term is lost or the owners have changed. Call it after each wait.
  absl::Status Check();
  // Ends the tenure and gives up its term. `seen` is a later term that a replica has reported, if any. A batch in
  // flight may still be committed.
  void End(Term seen = Term());

  // ---- The open batch.

  // Returns whether the open batch can take another job.
  bool HasCapacity() const;
  // Returns whether a large batch is about to be sent or is in flight. A write that ran now would queue behind that
  // batch, and might time out with an unknown outcome (T50).
  bool sends_large_batch() const { return pipeline_.sends_large_batch(); }
  // Returns a completion that is set when HasCapacity() may have become true.
  StatusCompletion NextCapacity();
  // Returns OK once the open batch can take another job.
  Task<absl::Status> AwaitCapacity();
  // Returns whether a job that runs over many turns of the loop has reserved the open batch. No other job changes a
  // stored key meanwhile (T46).
  bool is_reserved() const { return pipeline_.is_reserved(); }
  // Returns whether no long job runs, and no batch is open or in flight.
  bool is_idle() const { return pipeline_.is_idle() && !HasOpenWork(); }
  void Reserve();
  void Release();
  // Keeps the open batch from leaving until Release(), because the long job may have half changed its keys.
  void HoldBatches() { pipeline_.Hold(); }
  size_t open_bytes() const { return open_.bytes; }
  // Returns the tag that the open batch's changes carry: this tenure's id as their writer, and the round of tombstone
  // collection (era) in which they are made.
  CellWriter writer() const;
  // Returns the tag that changes carry in buckets that are shared with other sites. Its era counts the rounds of
  // tombstone collection that all sites run together, in place of this cluster's own rounds (S23).
  CellWriter SharedWriter() const { return {core.reaping.eras.Of(partition_).joint_era.round, id()}; }
  bool IsShared(BucketId bucket) const { return core.ring->state().FindShared(bucket) != nullptr; }
  CellWriter WriterOf(BucketId bucket) const { return IsShared(bucket) ? SharedWriter() : writer(); }
  // Returns the oldest round of tombstone collection (era) from which a write to the bucket can still reach this node.
  Era FloorOf(BucketId bucket) const;
  // Adds a changed key to the open batch. `stores` says that the change needs free disk space. The tenure must have
  // loaded the key, and must not have ended.
  void AddKey(const LoadedKeyPtr& key, bool stores);
  // Adds the result of a job to the open batch, so that a retry of the job finds it.
  void AddResult(OpId id, const std::string& result, bool of_cache);
  // Returns whether the replicas keep the messages of this tenure's jobs until they are delivered (T65).
  bool keeps_messages() const;
  // Numbers `messages` and adds them to the open batch, if keeps_messages(). Returns them as a run, which the caller
  // publishes after the commit.
  MessageRun AddMessages(std::vector<ChannelMessage> messages, bool of_cache);
  // Completes with OK once a majority has the open batch and all earlier ones, and with CANCELLED if the batch will
  // never be sent. The tenure must not have ended.
  StatusCompletion Commit();

  bool IsCommitted(const LoadedKey& key) const { return pipeline_.IsCommitted(key.batch); }
  // Completes with OK once a majority has confirmed the term after this call. A read is then known not to be stale
  // (T4).
  StatusCompletion Confirm();
  // Schedules a round that confirms the term for the end of this turn of the loop. The round also tells the replicas
  // which keys of caches were read.
  void ConfirmSoon();

  // Tells `draft` of each write that a majority or this node has yet to apply, and of each later one while it lives.
  void TellWrites(const std::shared_ptr<RangeDraft>& draft);

  // Sends another log entry, an empty one if need be, so that the replicas apply and drop their pending batches. Does
  // nothing if the last entries hold no batch.
  void ComeToRest();

  // ---- Arrivals: records from other sites, which the sequencer orders among its own batches (S31).

  // The round of tombstone collection (era) in which a batch of records from other sites was made, and a token that
  // delays later rounds while it lives.
  struct Age {
    Era era;
    RequestAges::Token token;
  };
  // Returns the Age to pass to AddArrivals(). Call it before the reads that the batch depends on.
  Age BeginAge();
  // Replicates `records`, which come from another site, in a log entry of their own, in the order of the calls.
  // Completes with OK once this node and a majority have applied that entry.
  StatusCompletion AddArrivals(std::vector<ScannedRecord> records, bool stores, Age age);
  // Completes once this node has applied all records from other sites that any other replica may have applied by now.
  StatusCompletion AwaitArrivals();
  // The buckets that are incomplete, because only some parts of a snapshot from another site (a cut) have been applied.
  std::vector<BucketId> half_filled;

  // Returns INTERNAL if the pipeline and the batches contradict each other. Call it between turns of the loop.
  absl::Status CheckInvariants() const;

  TenureCaches caches{*this};
  TenureEntries entries{*this};

  // The replicas that this tenure asked, before its first job, for the unfinished batches of earlier terms.
  std::vector<MemberId> settled_with;

  // ---- The state of a tenure that serves without a majority.

  // The records that were written while no majority was in reach. The other owners get them when the outage ends.
  std::set<RecordKey> unshared;
  // The replicas that have answered once a majority was reachable again, even if gossip still calls them dead. Empty
  // while no majority answers.
  std::vector<MemberId> rejoined;
  // Whether a job has run since the last probe for a majority.
  bool in_use = false;

 private:
  struct Batch {
    // The changes that the replicas apply on arrival: those of caches, or all changes unless uses_entries().
    RecordBatch message;
    // The changes that the replicas store as a log entry, and apply only once a majority has that entry.
    RecordBatch pending;
    // Whether the batch leaves as an entry even if `pending` is empty.
    bool needs_entry = false;
    // The changed keys, each of them once. The batch keeps them loaded.
    std::vector<LoadedKeyPtr> keys;
    std::vector<MintedRecord> minted;
    // The names of the records from another site.
    std::vector<RecordKey> arrived;
    // The estimated size of the records, results and published messages.
    size_t bytes = 0;
    Era era;
    // Delays the rounds of tombstone collection after `era` until the batch is done (P21). Null until the batch gets
    // its first key.
    RequestAges::Token age;
    // Tells the peers that this node is busy (T50). It is null for a batch of ordinary size.
    LargeWork::Token large;
    StatusCompletions waiting;
  };

  struct MessageStream {
    uint64_t id = 0;  // 0 until the first message
    uint64_t count = 0;
  };

  bool HasOpenWork() const { return !open_.keys.empty() || !open_.waiting.empty() || open_.needs_entry; }
  BatchPipeline::Backlog backlog() const { return {HasOpenWork(), !open_.keys.empty(), !arrivals_.empty()}; }
  // Schedules SendOrGather() for the end of the turn, if the pipeline allows it.
  void SendSoon();
  bool MayGather() const;
  // Sends what the pipeline chooses, unless the open batch waits for further jobs.
  void SendOrGather();
  // Ends the open batch's wait for further jobs, if it waits, and runs SendOrGather() at the end of the turn.
  void LookAtTurnEnd();
  void SendNext();
  void SendOpenBatch();
  // Fills in the records of the batch from its keys.
  void MintRecords(Batch* batch);
  // Sends the batch, and tells the pipeline and the waiters the outcome. `self` keeps this object alive.
  Task<void> Replicate(std::shared_ptr<Tenure> self, std::shared_ptr<Batch> batch);
  // Sends a batch that needs no entry. For a batch without content it only confirms the term.
  Task<absl::Status> AskMajority(std::shared_ptr<Batch> batch);
  Task<absl::Status> SendEntry(const std::shared_ptr<Batch>& batch);
  // Returns the callback for this node's own write of the batch. The callback keeps the batch's keys loaded until it
  // runs, since loading them from the store before that would miss their changes (T30).
  absl::AnyInvocable<void(bool)> AwaitOwnWrite(std::shared_ptr<Batch> batch);
  // Sets a timer that sends an empty log entry, so that the replicas apply or drop the last batch even if no write
  // follows. Any other entry cancels the timer.
  void RestLater();
  void CancelRest();
  void NoteWrite(const RecordKey& key);
  VoteRequest Confirmation();
  void SendConfirmation();

  const PartitionId partition_;
  const Term term_;
  const LayoutEpoch epoch_;
  const Actor actor_;
  const bool uses_entries_;
  // The number of record versions that this tenure has created as `actor_`, over all keys.
  uint64_t mints_ = 0;
  MessageStream stored_messages_;
  MessageStream cache_messages_;

  BatchPipeline pipeline_;
  BatchGathering gathering_;
  // Set while the open batch waits for further jobs. The pipeline stays in kScheduled meanwhile.
  std::optional<TimerId> look_timer_;
  // The batch that jobs add to. It has no keys and no waiters once the tenure has ended.
  Batch open_;
  // The batches of records from other sites that wait to be sent, the oldest first.
  std::list<std::shared_ptr<Batch>> arrivals_;
  // If the last committed entry has records from other sites, the callers that wait until those are applied. Otherwise
  // nullopt. Only the next entry applies the records, so one must be sent while this has a value.
  std::optional<StatusCompletions> awaiting_apply_;
  // The jobs that wait for a long job to call Release(). Empty unless is_reserved().
  StatusCompletions awaiting_release_;
  std::optional<TimerId> rest_timer_;
  // The batches that have left. Each lives until a majority and this node have applied it.
  std::vector<std::weak_ptr<const Batch>> sent_;
  std::vector<std::weak_ptr<RangeDraft>> drafts_;

  // True if a round that confirms the term is scheduled for the end of this turn of the loop.
  bool is_confirmation_scheduled_ = false;
  // The reads that wait for the scheduled confirmation of the term. Empty if none is scheduled.
  StatusCompletions confirming_;
};
using TenurePtr = std::shared_ptr<Tenure>;

}  // namespace henge
