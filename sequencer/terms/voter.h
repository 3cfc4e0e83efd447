// The holder's side of terms. It promises terms, and accepts reads and writes only from the newest one (T1, T3, T4).
//
// Owned by a shard's Sequencer, and runs on its loop. It serves the sequencer of its own shard and those of peers.
// Records and promises go through the replica like any other merge. A write is checked against the promise after the
// write is durable, and a read begins after its own promise is durable. So either the write is refused, or a later
// term's read sees it.
#pragma once

#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/partition_table.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "sequencer/cache/cache_holder.h"
#include "sequencer/entries/holder/entry_holder.h"
#include "sequencer/entries/holder/voter_place.h"
#include "sequencer/model/batch_log.h"
#include "sequencer/model/write_log.h"

namespace henge {

class Voter {
 public:
  Voter(VoterPlace place, ShardEnvironment environment, RingPtr ring);

  // Handle() calls `done` once, perhaps before it returns.
  using Done = absl::AnyInvocable<void(absl::StatusOr<VoteReply>)>;
  void Handle(MemberId from, VoteRequest request, MonotonicTime deadline, Done done);

  void UpdateRing(RingPtr ring);
  // Registers `is_busy`, which is LargeWork::IsBusy().
  void AskWhoIsBusy(std::function<bool(MemberId)> is_busy) { is_busy_ = std::move(is_busy); }
  // The replica calls these two after it has written or erased the partition's promise, or erased a linearizable key.
  void OnPromiseChanged(PartitionId partition);
  void OnErased(const RecordKey& key) { writes_.NoteErasure(key, env_.clock.Now()); }

  // Returns whether this node holds the partition, and has lost none of its data (T9).
  bool IsWhole(PartitionId partition) const;
  // Returns the partition's newest term that this shard has heard of.
  Term Promised(PartitionId partition) const;
  const WriteLog& writes() const { return writes_; }
  BatchLog& batches() { return batches_; }
  CacheHolder& caches() { return caches_; }
  EntryHolder& entries() { return entries_; }

 private:
  struct Partition {
    // Whether the promise's record has been read.
    enum class Load : uint8_t { kNeeded, kUnderWay, kDone } load = Load::kNeeded;
    uint32_t loads = 0;     // Counts the reads of that record that have begun.
    uint64_t promised = 0;  // The promised term and its candidate, as a ballot. It may not be durable yet.
    Term stored;            // The term whose promise is known to be durable.
    MemberId sequencer;     // The sequencer that was served last.
    MonotonicTime served_at;
    MonotonicTime held_since;
    MonotonicTime gathers_since;     // When this node last began to gather the partition (P58).
    Term recalled, recalled_before;  // The last two terms that have sent a kRecall.
    MonotonicTime witness_left;      // The current holders may not know of all batches before this time (T8).
  };
  struct Vote {
    MemberId from;
    VoteRequest request;
    MonotonicTime deadline;
    Done done;
    bool whole = false;  // The result of IsWhole() when the vote arrived.

    BatchReplica::Place place() const { return {request.key.partition, request.epoch, request.era}; }
  };
  using Step = void (Voter::*)(Vote&&);

  absl::Status CheckPlace(const VoteRequest& request) const;
  // These two read or store the promise, and then continue with `next`. On an error they answer the vote instead.
  void LoadPromise(Vote&& vote, Step next);
  void StorePromise(Vote&& vote, Step next);

  void Decide(Vote&& vote);
  bool HearsAnother(MemberId candidate, PartitionId partition);
  void Read(Vote&& vote);
  void Write(Vote&& vote);
  void Confirm(Vote&& vote);
  VoteReply ReplyTo(const Vote& vote, bool granted) const;

  // These steps serve typed keys. A vote without a term needs no promise (T7).
  void Load(Vote&& vote);
  void Take(Vote&& vote);
  void Recall(Vote&& vote);
  void Fetch(Vote&& vote);
  void FetchPages(Vote&& vote);
  void Touch(Vote&& vote);
  bool Follows(const Vote& vote) const;
  void AnswerWith(Vote&& vote, std::string body);
  void AnswerWrite(Vote&& vote, const absl::Status& stored);
  // An Admission runs in the step that writes a batch. It checks the promise, and applies the batch's parts that stay
  // in memory. `keys` are the keys of the records that are merged at once.
  using Admission = absl::AnyInvocable<absl::Status()>;
  absl::StatusOr<Admission> AdmissionOf(const Vote& vote, RecordBatch batch, std::vector<RecordKey> keys);

  // These steps serve entries.
  absl::Status CheckLevelOf(VoteKind kind) const;
  void Report(Vote&& vote);
  void TakeEntry(Vote&& vote);
  void Settle(Vote&& vote);

  const VoterPlace place_;
  ShardEnvironment env_;
  RingPtr ring_;
  std::function<bool(MemberId)> is_busy_ = [](MemberId) { return false; };
  WriteLog writes_;
  BatchLog batches_{env_.clock.Now()};
  CacheHolder caches_{place_.self, env_, ring_};
  EntryHolder entries_{place_, env_.clock, batches_};
  PartitionTable<Partition> partitions_;
};

}  // namespace henge
