// One call of a user: its request and its progress. The only allocation of the asynchronous path.
//
// It has exactly one owner at a time: its connection, a timer that waits to retry it, or the code that moves it.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "client/src/calls/several_keys.h"
#include "client/src/calls/steady_time.h"
#include "core/base/ids.h"
#include "core/model/messages/client_op.h"
#include "core/model/versions/context.h"
#include "henge/client.h"

namespace henge::sdk {

using ReadDone = std::function<void(absl::StatusOr<ReadResult>)>;
using WriteDone = std::function<void(WriteResult)>;

struct Lane;  // client/src/calls/lanes.h

struct Call {
  ClientOp op = ClientOp::kGet;
  std::string key;
  std::string value;
  std::string context;
  std::string bucket;
  Quorum quorum;
  int64_t expires_at_ms = 0;      // 0 = not given
  std::optional<int64_t> ttl_ms;  // 0 = never
  OpId op_id;                     // of a read: the mutation to look for
  uint32_t* own = nullptr;        // of a read: where to put which of the values that mutation wrote (v1::Reply::own)
  // Of the read before a put: end it if no owner is in reach and the stand-ins hold nothing. The put goes on blind
  // (P14).
  bool may_give_way = false;
  bool needs_only_ring = false;  // of a read: it is never sent, and succeeds once the client knows the ring
  bool if_unchanged = false;     // of a mutation: only if the context covers all versions
  bool may_be_leased = false;    // of a put of an absent key: its bucket is not known to have a sequencer
  bool needs_context = false;    // the user's condition names one
  bool replace = false;          // of a put or a delete: the node replaces all that the key holds (P50)
  uint32_t sites = 0;            // of a mutation: other sites that the reply waits for
  bool asks_others = false;      // another node is connected, and gets the next attempt
  bool wants_majority = false;   // another owner is left to ask, if this node is cut off (P66)
  OpId supersedes;               // of an update's write: its earlier write whose outcome is unknown
  bool* may_redo = nullptr;      // of an update's write: where to put v1::Reply::may_redo

  // For linearizable buckets, as in v1::Request.
  KeyCondition condition = KeyCondition::kNone;
  uint64_t version = 0;
  std::string expected;
  int64_t delta = 0;
  uint64_t holder = 0;

  std::unique_ptr<SeveralKeys> several;  // null unless the operation has items, or is of a range

  SteadyTime started;
  SteadyTime deadline;
  SteadyTime since;            // when the last attempt began to wait at its node: for room, then for the answer
  SteadyTime valid_until;      // of a mutation: from then on that node refuses to begin it (P8)
  int attempts = 0;            // counts those that found no connection, too
  int moves = 0;               // attempts that ended because their node needed too long
  int passed_on = 0;           // attempts with `wants_majority` that a node has refused
  size_t denials = 0;          // attempts for which a node has denied the right
  int tokens = 0;              // of the retry quota, that the last attempt took
  bool maybe_applied = false;  // an attempt's outcome is unknown: later ones are flagged as retries (P8)
  absl::Status doubt;          // the error of the last attempt whose outcome is unknown
  absl::Status last_error;     // of the last attempt
  Facts facts;                 // from the last node that tried a mutation and failed

  // The connections of this round of attempts, only for comparison: the next attempt prefers others.
  std::array<const void*, 8> tried{};
  const void* tried_last = nullptr;
  SteadyDuration time_for_answer{0};  // Connection::TimeForAnswer() of the last attempt
  Lane* lane = nullptr;               // of its connection: where it waits or is in flight

  ReadDone read_done;    // of a read
  WriteDone write_done;  // of a mutation

  bool is_mutation() const { return IsMutation(op); }
  bool replaces_all() const { return ReplacesAll(op, replace, !context.empty()); }
  // Whether a node takes the key's lease for it (P43).
  bool takes_lease() const { return if_unchanged || may_be_leased; }
  size_t bytes() const {
    return key.size() + value.size() + context.size() + expected.size() + (several == nullptr ? 0 : several->bytes);
  }
  // Its weight in a SendWindow: its bytes, and an allowance for the work that every call makes.
  size_t weight() const { return bytes() + 1024; }
};

using CallPtr = std::unique_ptr<Call>;

// Whether a call that still waits for its turn should end. A write that began just before its deadline would end with
// an unknown outcome. So a write doesn't begin in the last fifth of its time. That margin is at most a second.
inline bool IsTooLateToBegin(const Call& call, SteadyTime now) {
  constexpr SteadyDuration kMarginMax = std::chrono::seconds(1);
  if (!call.is_mutation() || call.maybe_applied) return now >= call.deadline;
  return now >= call.deadline - std::min((call.deadline - call.started) / 5, kMarginMax);
}

// The result of a write that no node has seen.
inline WriteResult NotApplied(absl::Status status) {
  WriteResult result;
  result.status = std::move(status);
  result.outcome = Outcome::kNotApplied;
  return result;
}

}  // namespace henge::sdk
