// The replica on a coordinator's own node. The coordinator mints, reads and merges there.
//
// Implemented by replica; called on the coordinator's loop. The Transport reaches the other replicas.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/model/messages/messages.h"
#include "core/model/versions/context.h"
#include "core/model/versions/dot.h"
#include "core/model/versions/mint.h"
#include "core/model/versions/object.h"

namespace henge {

struct MintCommand {
  RecordKey key;
  Context context;
  Mutation mutation;
  MonotonicTime deadline;     // checked once more in the step that mints
  bool if_unchanged = false;  // mints only over versions that `context` covers
  bool again = false;         // mints even if the record holds this op_id: lost history may cover that version (P7)
  uint64_t stamp = 0;         // of the new version, under a lease (P43); 0: the replica's clock makes one
  bool replace = false;       // mints over all versions in the newest local record, too (P50)
  std::shared_ptr<const ClientPresence> client = {};  // nothing is minted once it has left (P51); null: not known
  AttemptNumber attempt = {};                         // the new version overrules those of earlier attempts (P62)
  OpId supersedes = {};                               // another write, all of whose attempts it overrules; else none
  bool if_absent = false;  // with `if_unchanged`: a tombstone that `context` doesn't cover is no change (P67)
};

struct MintResult {
  std::shared_ptr<const std::string> object;  // canonical bytes of the whole record, to be sent to the other replicas
  Dot dot;
  Era era;                     // of `object`, as in MergeRequest
  bool found = false;          // the record already held the op_id: nothing was minted, and `dot` is that version's
  uint32_t siblings_live = 0;  // values that a client would see
  // The client's context joined with the new dot, if it covers no version that the client has not seen.
  std::optional<Context> next_context;
  std::optional<RecordBase> base;  // lets equal replicas store `object` without a read (P44)
  std::shared_ptr<void> room;      // the share of a large `object` in a memory limit; to be held until the write ends
  bool incomplete = false;         // the local record would not count for a read (P15)
};

class LocalReplica {
 public:
  virtual ~LocalReplica() = default;

  // Whether a client's write may start here now: RESOURCE_EXHAUSTED for a full disk, UNAVAILABLE for a failed store. On
  // a disk that fills up, puts are refused before deletes (`tombstone`) are (P37).
  virtual absl::Status AdmitWrite(bool tombstone) const = 0;

  // Reads the newest record, then mints and enqueues the local commit in one step (P6). `minted` runs in that step, or
  // with an error that means "not applied". After OK `durable` runs once: OK when the local copy is synced, else an
  // error that means "outcome unknown".
  using MintedFn = absl::AnyInvocable<void(absl::StatusOr<MintResult>)>;
  using DurableFn = absl::AnyInvocable<void(absl::Status)>;
  virtual void Mint(MintCommand command, MintedFn minted, DurableFn durable) = 0;

  // The durable record.
  using ReadFn = absl::AnyInvocable<void(absl::StatusOr<ReadReply>)>;
  virtual void Read(RecordKey key, ReadFn done) = 0;
  // The same, even in a partition whose data this node may have lost (P15): the record may lack versions.
  virtual void ReadStored(RecordKey key, ReadFn done) = 0;

  // Merges canonical bytes into the local record; answers when the result is durable (P11).
  using MergeFn = absl::AnyInvocable<void(absl::StatusOr<MergeReply>)>;
  virtual void Merge(MergeRequest request, MergeFn done) = 0;

  // Checks `seen`, a dot of this store that a peer's record of `key` covers, although the peer was sent a lower one
  // (P7). `done` gets true for amnesia: this shard never minted `seen`. It gets false if a later mint here has merely
  // overtaken the request. On amnesia the lifetime is closed before `done` runs, if `seen` is of the current one.
  using AmnesiaFn = absl::AnyInvocable<void(absl::StatusOr<bool>)>;
  virtual void CheckAmnesia(RecordKey key, Dot seen, AmnesiaFn done) = 0;

  // This owner's answer about the lease on a key (P43).
  virtual LeaseReply Lease(const LeaseRequest& request) = 0;
};

}  // namespace henge
