// Decides when a partition's sequencer sends its batches of writes to the replicas (holders). Only one batch is in
// flight at a time, so that a replica that gets a batch knows that a majority has all earlier ones (T5).
//
// A pure state machine, owned by its Tenure. The Tenure keeps the contents of the batches, sends them, and reports each
// event here. Jobs add their changes to the open batch. Records of other sites, the arrivals, travel in batches of
// their own, which take turns with the open batch.
//
//               Schedule              Choose, Announce
//      kIdle -------------> kScheduled ---------------> kAnnouncing
//        ^                   |      |                        |
//        |           Choose  |      |  Choose,               |  Choose,
//        |                   v      v  SendOpenBatch         |  SendOpenBatch
//        |     kSendingArrivals    kSendingBatch <-----------+
//        |                   |      |
//        +-------------------+------+  OnCommit
//
// Choose returns to kIdle if a long job holds the open batch back. End leads from each state to kEnded.
#pragma once

#include <cstdint>

#include "absl/status/status.h"

namespace henge {

class BatchPipeline {
 public:
  // The other replicas may be ahead of this node's disk by at most this many batches.
  static constexpr int kOwnWritesMax = 8;

  enum class State : uint8_t {
    kIdle,             // No batch is in flight or about to leave.
    kScheduled,        // A batch leaves at the end of this turn of the loop.
    kAnnouncing,       // The open batch is large, and waits until the replicas have been told to expect it (T50).
    kSendingBatch,     // A batch of jobs waits for a majority.
    kSendingArrivals,  // A batch of records from other sites waits for a majority.
    kEnded,            // No further batch leaves. One that was in flight may still be committed.
  };

  // A long job runs over many turns of the loop. It reserves the open batch, so that no other job changes its keys
  // meanwhile (T46).
  enum class Reservation : uint8_t {
    kNone,
    kReserved,  // Other jobs wait, and batches still leave.
    kHeld,  // The long job may have half changed the open batch's keys, so that batch isn't sent if it has any keys.
  };

  // The work that waits to be sent.
  struct Backlog {
    // The open batch has keys or waiters, or must be sent as a log entry even though it is empty.
    bool open_batch = false;
    bool open_keys = false;  // The open batch has keys. This implies `open_batch`.
    bool arrivals = false;   // At least one batch of records from other sites waits.
  };

  enum class Choice : uint8_t { kNothing, kArrivals, kOpenBatch };

  State state() const { return state_; }
  bool has_ended() const { return state_ == State::kEnded; }
  bool is_reserved() const { return reservation_ != Reservation::kNone; }
  // Returns whether no long job runs, and no batch is scheduled, in flight or still being written on this node.
  bool is_idle() const { return state_ == State::kIdle && !is_reserved() && own_writes_ == 0; }
  uint64_t open_batch() const { return open_; }
  bool IsCommitted(uint64_t batch) const { return batch <= committed_; }
  // Returns whether the replicas were told to expect a large batch that is not committed yet.
  bool sends_large_batch() const { return !IsCommitted(announced_); }
  bool is_open_batch_announced() const { return announced_ == open_; }

  // Returns whether the caller must now arrange for Choose() to run at the end of the turn. The caller asks whenever
  // the backlog has grown, and after OnCommit(), OnOwnWriteDone() and Release().
  bool Schedule(const Backlog& backlog);
  // Picks what is sent next. After kArrivals the caller sends the oldest batch of records from other sites. After
  // kOpenBatch it calls Announce() or SendOpenBatch(). The state must be kScheduled or kAnnouncing.
  Choice Choose(const Backlog& backlog);
  // Delays the open batch, which is large, while the replicas are told to expect it. The caller calls Choose() again
  // after the delay. Call it at most once for each batch.
  void Announce();
  // Puts the open batch in flight, opens the next one, and returns the number of the batch that leaves.
  uint64_t SendOpenBatch();
  // Notes that a majority has stored the batch in flight. `batch` is its number, or 0 for a batch of records from other
  // sites.
  void OnCommit(uint64_t batch);
  // Stops the pipeline for good. Returns false if it had stopped before.
  bool End();

  // These count the batches that this node's own replica is writing.
  void OnOwnWriteBegun();
  void OnOwnWriteDone();

  // Reserves the open batch for a long job. It must not be reserved already.
  void Reserve();
  // Prevents the open batch's keys from being sent until Release(). The batch must be reserved.
  void Hold();
  // Ends the reservation, and returns whether Hold() was called during it.
  bool Release();

  // Returns INTERNAL if an invariant of the fields is broken, or if work waits that no later event would send.
  absl::Status CheckInvariants(const Backlog& backlog) const;

 private:
  bool IsChoosing() const { return state_ == State::kScheduled || state_ == State::kAnnouncing; }
  bool HoldsBack(const Backlog& backlog) const { return reservation_ == Reservation::kHeld && backlog.open_keys; }

  State state_ = State::kIdle;
  Reservation reservation_ = Reservation::kNone;
  // The number of the open batch. The batches of jobs count from 1. Batches of records from other sites have no number.
  uint64_t open_ = 1;
  // The number of the newest batch that a majority has. It is open_ - 2 while a batch of jobs is in flight, and stays
  // so if that batch fails. Otherwise it is open_ - 1.
  uint64_t committed_ = 0;
  // The number of the newest batch that was announced as large, or 0. It is at most open_.
  uint64_t announced_ = 0;
  // The number of batches that this node's replica has yet to store, from 0 to kOwnWritesMax.
  int own_writes_ = 0;
  // True if Choose() last picked records from other sites. The open batch then goes next, so that neither kind starves
  // the other.
  bool arrivals_went_last_ = false;
};

}  // namespace henge
