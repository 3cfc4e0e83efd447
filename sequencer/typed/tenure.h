// A tenure: the time for which this node serves the typed keys of one partition, within a term or alone (T7). It
// gathers their changes in batches, and replicates one batch after the other (T5).
//
// On the sequencer's loop; shared by its book, its jobs and its tasks. A later tenure loads its keys again.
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
#include "sequencer/model/batch_message.h"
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
// In a spread bucket most batches and confirmations have one job.
using StatusCompletions = absl::InlinedVector<StatusCompletion, 1>;
// Empties `waiting` first, because those who wait go on inside this call.
void TellAll(StatusCompletions* waiting, const absl::Status& status);

class Tenure : public TenureParts, public std::enable_shared_from_this<Tenure> {
 public:
  // Without a term it is alone.
  Tenure(const TenureParts& parts, PartitionId partition, Term term);

  PartitionId partition() const { return partition_; }
  uint64_t id() const { return actor_.lifetime.value(); }
  Term term() const { return term_; }
  bool alone() const { return term_ == Term(); }
  // Whether its batches travel as entries (T41). Those of caches never do.
  bool uses_entries() const { return uses_entries_; }
  // Without a majority no other owner could learn of a long job in time (T46).
  bool RunsLongJobs(bool of_cache) const { return uses_entries_ && (!of_cache || caches.knows_pages()); }
  // A vote in its name.
  VoteRequest Vote(VoteKind kind, std::string body = {}) const;

  // UNAVAILABLE once it is over. To be asked after each wait.
  absl::Status Check();
  // Gives the term up, too. A batch that is on its way may still succeed.
  void End(Term seen = Term());

  // ---- The open batch.
  bool HasCapacity() const;
  // A write that ran now would wait so long for a majority that its outcome could stay unknown (T50).
  bool sends_large_batch() const { return sends_large_batch_; }
  // Ends when it is worth asking again.
  StatusCompletion NextCapacity();
  // OK once it has.
  Task<absl::Status> AwaitCapacity();
  // While a long job has reserved it, it has no room for others, and so nobody else changes a stored key (T46).
  bool is_reserved() const { return is_reserved_; }
  // No job runs, and no batch is open or on its way.
  bool is_idle() const { return !is_reserved_ && !HasOpenWork() && !sending_ && own_writes_ == 0; }
  void Reserve();
  void Release();
  // Until the release no batch leaves, because its keys may be in the middle of the long job.
  void HoldBatches() { holds_batches_ = true; }
  size_t open_bytes() const { return open_.bytes; }
  CellWriter writer() const;
  // The heads of shared buckets go by the joint eras (S23).
  CellWriter SharedWriter() const { return {core.reaping.eras.Of(partition_).joint_era.round, id()}; }
  bool IsShared(BucketId bucket) const { return core.ring->state().FindShared(bucket) != nullptr; }
  CellWriter WriterOf(BucketId bucket) const { return IsShared(bucket) ? SharedWriter() : writer(); }
  // No write of an earlier era can still reach this node.
  Era FloorOf(BucketId bucket) const;
  void AddKey(const LoadedKeyPtr& key, bool stores);
  void AddResult(OpId id, const std::string& result, bool of_cache);
  // OK once a majority has it and all earlier ones. CANCELLED: it will never be sent.
  StatusCompletion Commit();

  bool IsCommitted(const LoadedKey& key) const { return key.batch <= committed_; }
  // OK once a majority has confirmed the term, after this call (T4).
  StatusCompletion Confirm();
  // Makes a confirmation leave in this turn, with the reads of caches.
  void ConfirmSoon();

  // Sends an entry now unless the chain is at rest, without a batch if there is none.
  void ComeToRest();

  // ---- Records of other sites (S31).

  // To be taken before the reads on which such a batch rests.
  struct Age {
    Era era;
    RequestAges::Token token;
  };
  Age BeginAge();
  // They go in an entry of their own, in the order of the calls. OK once this node and a majority have applied it.
  StatusCompletion AddArrivals(std::vector<ScannedRecord> records, bool stores, Age age);
  // Ends once this node has applied those that any other holder has by now.
  StatusCompletion AwaitArrivals();
  std::vector<BucketId> half_filled;  // by a staged cut that is being applied

  TenureCaches caches{*this};
  TenureEntries entries{*this};

  // The holders whose last batches it has settled before its first job.
  std::vector<MemberId> settled_with;

  // ---- Alone.
  std::set<RecordKey> unshared;    // were written while the majority was out of reach
  std::vector<MemberId> rejoined;  // have answered since, whatever gossip says
  bool in_use = false;             // since the last look for a majority

 private:
  struct Batch {
    RecordBatch message;  // all that the holders take at once
    RecordBatch pending;  // all that they keep as an entry first
    bool needs_entry = false;
    std::vector<LoadedKeyPtr> keys;
    std::vector<MintedRecord> minted;
    size_t bytes = 0;
    Era era;
    RequestAges::Token age;  // from its first key on (P21)
    LargeWork::Token large;
    StatusCompletions waiting;
  };

  void SendSoon();
  void SendOpen();
  bool HasOpenWork() const { return !open_.keys.empty() || !open_.waiting.empty() || open_.needs_entry; }
  // Fills in the records of the batch from its keys.
  void MintRecords(Batch* batch);
  // `self` keeps this object.
  Task<void> Replicate(std::shared_ptr<Tenure> self, std::shared_ptr<Batch> batch);
  // For a batch without content it only confirms the term.
  Task<absl::Status> AskMajority(std::shared_ptr<Batch> batch);
  Task<absl::Status> SendEntry(const std::shared_ptr<Batch>& batch);
  // Keeps the batch's keys loaded until this node's replica has taken it (T30).
  absl::AnyInvocable<void(bool)> AwaitOwnWrite(std::shared_ptr<Batch> batch);
  // Has an entry follow the last one, unless a batch does so first.
  void RestLater();
  void CancelRest();
  VoteRequest Confirmation();
  void SendConfirmation();

  const PartitionId partition_;
  const Term term_;
  const LayoutEpoch epoch_;
  const Actor actor_;
  const bool uses_entries_;
  std::optional<TimerId> rest_timer_;
  uint64_t mints_ = 0;
  bool ended_ = false;
  bool is_reserved_ = false;
  bool holds_batches_ = false;
  bool sends_large_batch_ = false;
  StatusCompletions awaiting_release_;
  Batch open_{.message = {.number = 1}};
  uint64_t committed_ = 0;
  std::list<std::shared_ptr<Batch>> arrivals_;       // take turns with the open batch
  bool has_sent_arrivals_ = false;                   // last
  std::optional<StatusCompletions> awaiting_apply_;  // if the last committed entry has arrivals
  bool sending_ = false;                             // a batch is on its way, or leaves in this turn
  int own_writes_ = 0;                               // batches that this node's replica has yet to store
  bool confirms_ = false;                            // in this turn
  StatusCompletions confirming_;
};
using TenurePtr = std::shared_ptr<Tenure>;

}  // namespace henge
