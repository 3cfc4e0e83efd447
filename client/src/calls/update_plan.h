// The decisions of Client::Update: what to write after a read, and what to do after a write. It does no I/O.
//
// Each write is conditional: a node refuses it if the key has a version that the read did not show. The change was then
// not made, and the function runs again over a new read. The node has a lease on the key (P43). So versions stand
// side by side only after a failure, or if others write without conditions. A sloppy write may lack the lease (P55),
// and two nodes may then take writes at the same instant. The plan never makes its change twice:
//
// - With a resolver it merges the versions. Its change is in one of them.
// - Without one, the writers of the two versions agree by the order in which every reader gets them. The writer of the
//   older one takes its version back and makes its change on top of the newer one, on which others may have built. If
//   that does not come, the writer of the newer one does so. Under leases the newest version has all acknowledged
//   changes, and stays. Its writer waits for the others as everybody does, and then writes it once more over them.
//   In a sloppy bucket the other versions may have acknowledged changes too. So there they stay, and nobody waits.
// - Once its version is gone, somebody who had read it has replaced it. The change is then a part of what is there.
//   If that took long, somebody may have gone on with the newer version alone: then the outcome is unknown.
//
// A node may make a version, stall, and send it on only later. Another node has refused the write meanwhile. So the
// plan goes on looking for that version. If it comes to light, the change is made, and is not made again. Otherwise the
// next write supersedes it, so that it can't turn up after the update has ended (P62). A write supersedes only one
// other, so a second refusal of this kind ends the update as unknown.
//
// Without a lease this is no consensus. If others build on a version before its writer knows that it has a rival, that
// version may still be taken back with their changes. tests/unit/client/update_model_test.cc measures how often.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "client/src/calls/steady_time.h"
#include "core/base/ids.h"
#include "henge/client.h"

namespace henge::sdk {

class UpdatePlan {
 public:
  enum class Next { kRead, kWrite, kEnd };

  // `options` may choose an expiry; otherwise a value keeps its own. `leased`: the nodes take leases for the writes.
  UpdatePlan(UpdateFunction function, Resolver resolver, bool strict, const CallOptions& options, bool leased = false);

  // It begins with a read. `own` is the place, from 1, of the value that the mutation sought() has written; 0 = none.
  Next OnRead(absl::StatusOr<ReadResult> read, uint32_t own, SteadyTime now);
  // `op` is the id of the write that has ended with `result`. `may_redo` is that of the node's reply.
  Next OnWritten(const OpId& op, WriteResult result, SteadyTime now, bool may_redo = false);
  // The deadline has passed before the next step.
  void OnTimeout();

  // For a read: the mutation whose value it must mark, and the longest pause before it. Writers that collided once
  // would collide again if they all came back at once.
  const OpId& sought() const { return written_op_; }
  SteadyDuration pause_max() const;

  // For a write.
  const Change& change() const { return change_; }
  const std::string& context() const { return context_; }
  const OpId& superseded() const { return doubtful_op_; }
  Expiry expires_at() const { return expiry_.expires_at; }
  std::optional<Millis> ttl() const { return expiry_.ttl; }

  // At the end.
  WriteResult TakeResult() { return std::move(result_); }

 private:
  // As in CallOptions: with neither, the bucket's TTL holds.
  struct ExpiryChoice {
    std::optional<Millis> ttl;
    Expiry expires_at;

    bool made() const { return ttl.has_value() || expires_at.has_value(); }
  };
  static ExpiryChoice At(const Expiry& expiry);

  Next End(WriteResult result);
  Next Fail(absl::Status status, Outcome outcome);
  // The function has left the key as `read` shows it.
  Next EndWithoutChange(ReadResult read);
  // Of a plan that fails now. A write that was refused may still come to light.
  Outcome OutcomeSoFar() const { return written_op_.IsNone() ? Outcome::kNotApplied : Outcome::kUnknown; }
  // Whether the last write had a lease, although others may write the key without one.
  bool IsSloppyLease() const { return leased_ && !strict_; }
  // Whether to wait for the writers of concurrent versions.
  bool Awaits(const ReadResult& read, uint32_t own, SteadyTime now);
  // The change is made, but other versions may stand beside it. Others may have seen them from `since` on.
  void NoteWritten(WriteResult result, SteadyTime since, SteadyTime now);
  absl::Status Resolve(ReadResult& read) const;

  UpdateFunction function_;
  Resolver resolver_;
  bool strict_;
  bool leased_;
  ExpiryChoice chosen_;

  Change change_;
  std::string context_;
  ExpiryChoice expiry_;
  bool keeps_expiry_ = false;  // `expiry_` is that of the value that was read
  int rounds_ = 0;
  int collisions_ = 0;
  SteadyTime write_begun_;
  SteadyTime ended_at_;   // the last read or write
  SteadyTime unseen_at_;  // nobody had seen the version of `written_op_` then
  // The last write of this plan that was applied and stood beside other versions.
  std::optional<WriteResult> written_;
  OpId written_op_;                       // its id, or that of a refused write that may still come to light
  OpId doubtful_op_;                      // a refused write whose earlier attempt may have made a version
  SteadyTime left_out_after_;             // from then on others may have replaced the versions without this change
  std::optional<SteadyTime> settled_by_;  // until then others may resolve the versions that are there
  std::string awaited_;                   // the context of those versions
  WriteResult result_;
};

}  // namespace henge::sdk
