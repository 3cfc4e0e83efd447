// A holder's side of terms: it promises them, and takes reads and writes from the newest one only (T1, T3, T4).
//
// Owned by the Sequencer of a shard; runs on its loop. It serves the sequencer of its own shard and those of peers.
// Records and promises go through the replica, as any other merge. A write is checked against the promise once it is
// durable, and a read begins once its promise is. So of a write and a later term's read, one sees the other.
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

  // `done` runs once, perhaps inside this call.
  using Done = absl::AnyInvocable<void(absl::StatusOr<VoteReply>)>;
  void Handle(MemberId from, VoteRequest request, MonotonicTime deadline, Done done);

  void UpdateRing(RingPtr ring);
  // `is_busy` is LargeWork::IsBusy.
  void AskWhoIsBusy(std::function<bool(MemberId)> is_busy) { is_busy_ = std::move(is_busy); }
  // The replica has written or erased the partition's promise, or erased a linearizable key.
  void OnPromiseChanged(PartitionId partition);
  void OnErased(const RecordKey& key) { writes_.NoteErasure(key, env_.clock.Now()); }

  // Whether this node holds the partition, and has lost nothing of it (T9).
  bool IsWhole(PartitionId partition) const;
  // The newest term that this shard has heard of.
  Term Promised(PartitionId partition) const;
  const WriteLog& writes() const { return writes_; }
  BatchLog& batches() { return batches_; }
  CacheHolder& caches() { return caches_; }
  EntryHolder& entries() { return entries_; }

 private:
  struct Partition {
    enum class Load : uint8_t { kNeeded, kUnderWay, kDone } load = Load::kNeeded;  // of the promise's record
    uint32_t loads = 0;                                                            // that have begun
    uint64_t promised = 0;  // the term and its candidate, as a ballot; perhaps not durable
    Term stored;            // durable
    MemberId sequencer;     // that was last served
    MonotonicTime served_at;
    MonotonicTime held_since;
    MonotonicTime gathers_since;     // the last time that this node began to gather it (P58)
    Term recalled, recalled_before;  // the last two terms that have sent a kRecall
    MonotonicTime witness_left;      // the present holders may not know of all batches before this time (T8)
  };
  struct Vote {
    MemberId from;
    VoteRequest request;
    MonotonicTime deadline;
    Done done;
    bool whole = false;  // when it came

    BatchReplica::Place place() const { return {request.key.partition, request.epoch, request.era}; }
  };
  using Step = void (Voter::*)(Vote&&);

  absl::Status CheckPlace(const VoteRequest& request) const;
  // Both go on with `next`, or answer with an error.
  void LoadPromise(Vote&& vote, Step next);
  void StorePromise(Vote&& vote, Step next);

  void Decide(Vote&& vote);
  bool HearsAnother(MemberId candidate, PartitionId partition);
  void Read(Vote&& vote);
  void Write(Vote&& vote);
  void Confirm(Vote&& vote);
  VoteReply ReplyTo(const Vote& vote, bool granted) const;

  // For typed keys. A vote without a term needs no promise (T7).
  void Load(Vote&& vote);
  void Take(Vote&& vote);
  void Recall(Vote&& vote);
  void Fetch(Vote&& vote);
  void FetchPages(Vote&& vote);
  void Touch(Vote&& vote);
  bool Follows(const Vote& vote) const;
  void AnswerWith(Vote&& vote, std::string body);
  void AnswerWrite(Vote&& vote, const absl::Status& stored);
  // The step that writes a batch runs this. It checks the promise, and takes the parts that stay in memory. `keys` are
  // those of the records that are merged at once.
  using Admission = absl::AnyInvocable<absl::Status()>;
  absl::StatusOr<Admission> AdmissionOf(const Vote& vote, RecordBatch batch, std::vector<RecordKey> keys);

  // For entries.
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
