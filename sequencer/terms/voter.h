// A replica's side of sequencer elections. It promises a term to a candidate, and from then on refuses the reads and
// writes of all earlier terms (T1, T3, T4).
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
    uint32_t loads = 0;  // Counts the reads of that record that have begun.
    // The highest term that this node has promised and its candidate, packed into one number. The promise may not be
    // durable yet.
    uint64_t promised = 0;
    Term stored;         // The term whose promise is known to be durable.
    MemberId sequencer;  // The sequencer whose request this node has served last.
    MonotonicTime served_at;
    MonotonicTime held_since;
    // When this node last began to collect the other replicas' records because the partition's N is about to fall
    // (P58).
    MonotonicTime gathers_since;
    // The last two terms whose sequencers have asked this node for unfinished batches (kRecall).
    Term recalled, recalled_before;
    // When a replica may last have left the partition. The remaining replicas may not know of all batches before this
    // time (T8).
    MonotonicTime witness_left;
    // When a replica may last have left other than at the planned end of a move. It may have taken the newest entries
    // with it, so no replica can tell that it has missed none from before this time (T30).
    MonotonicTime witness_lost;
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

  // These steps serve typed keys. A request without a term comes from an owner that serves without a majority, and
  // isn't checked against the promised term (T7).
  void Load(Vote&& vote);
  void List(Vote&& vote);
  void Take(Vote&& vote);
  void Recall(Vote&& vote);
  void Fetch(Vote&& vote);
  void FetchPages(Vote&& vote);
  void Touch(Vote&& vote);
  bool Follows(const Vote& vote) const;
  void AnswerWith(Vote&& vote, std::string body);
  void AnswerWrite(Vote&& vote, const absl::Status& stored);
  // An Admission is a callback that runs just as a batch is written. It checks that no later term has been promised,
  // and applies those parts of the batch that live only in memory. `keys` are the keys of the records that are merged
  // at once.
  using Admission = absl::AnyInvocable<absl::Status()>;
  absl::StatusOr<Admission> AdmissionOf(const Vote& vote, RecordBatch batch, std::vector<RecordKey> keys);

  // These steps serve entries: the messages that carry a batch, which stays pending until a majority is known to have
  // it.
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
