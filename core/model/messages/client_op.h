// The operations that a client may ask for, and their traits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/model/versions/conflict.h"

namespace henge {

// The numbers are those of henge.v1.Op.
enum class ClientOp : uint8_t {
  kGet = 1,
  kPut = 2,
  kDelete = 3,
  kTouch = 4,
  kPersist = 5,
  kSet = 6,
  kDeleteIf = 7,
  kIncrement = 8,
  kLock = 9,
  kRenew = 10,
  kUnlock = 11,
  // Between nodes only. The request carries a CommandJob, and the key is that of any record in its partition.
  kCommand = 12,
  kQuery = 13,  // a job that only reads
  // These have several keys. The node that gets one turns it into jobs, pages and deletes, so it never goes to a peer.
  kTransact = 14,
  kGetMany = 15,
  kCountRange = 16,
  kDeleteRange = 17,
};

// The condition of a kSet or a kDeleteIf. The numbers are those of henge.v1.Condition.
enum class KeyCondition : uint8_t { kNone = 0, kAbsent = 1, kVersion = 2, kValue = 3 };

struct ClientOpTraits {
  ClientOp op;
  std::string_view name;  // for people and logs
  bool mutates;
  bool has_value = false;
  bool has_expiry = false;    // may name one
  bool linearizable = false;  // only such buckets serve it
};

// In the order of their numbers, from 1.
inline constexpr ClientOpTraits kClientOps[] = {
    {.op = ClientOp::kGet, .name = "get", .mutates = false},
    {.op = ClientOp::kPut, .name = "put", .mutates = true, .has_value = true, .has_expiry = true},
    {.op = ClientOp::kDelete, .name = "delete", .mutates = true},
    {.op = ClientOp::kTouch, .name = "touch", .mutates = true, .has_expiry = true},
    {.op = ClientOp::kPersist, .name = "persist", .mutates = true},
    {.op = ClientOp::kSet, .name = "set", .mutates = true, .has_value = true, .has_expiry = true, .linearizable = true},
    {.op = ClientOp::kDeleteIf, .name = "delete_if", .mutates = true, .linearizable = true},
    {.op = ClientOp::kIncrement, .name = "increment", .mutates = true, .has_expiry = true, .linearizable = true},
    {.op = ClientOp::kLock,
     .name = "lock",
     .mutates = true,
     .has_value = true,
     .has_expiry = true,
     .linearizable = true},
    {.op = ClientOp::kRenew, .name = "renew", .mutates = true, .has_expiry = true, .linearizable = true},
    {.op = ClientOp::kUnlock, .name = "unlock", .mutates = true, .linearizable = true},
    {.op = ClientOp::kCommand, .name = "command", .mutates = true, .has_value = true},
    {.op = ClientOp::kQuery, .name = "query", .mutates = false, .has_value = true},
    {.op = ClientOp::kTransact, .name = "transact", .mutates = true},
    {.op = ClientOp::kGetMany, .name = "get_many", .mutates = false},
    {.op = ClientOp::kCountRange, .name = "count_range", .mutates = false},
    {.op = ClientOp::kDeleteRange, .name = "delete_range", .mutates = true},
};

constexpr const ClientOpTraits& TraitsOf(ClientOp op) { return kClientOps[static_cast<size_t>(op) - 1]; }
constexpr bool IsMutation(ClientOp op) { return TraitsOf(op).mutates; }
constexpr bool IsJobOp(ClientOp op) { return op == ClientOp::kCommand || op == ClientOp::kQuery; }
constexpr bool HasItems(ClientOp op) { return op == ClientOp::kTransact || op == ClientOp::kGetMany; }
constexpr bool IsRangeOp(ClientOp op) { return op == ClientOp::kCountRange || op == ClientOp::kDeleteRange; }
constexpr bool IsLockOp(ClientOp op) {
  return op == ClientOp::kLock || op == ClientOp::kRenew || op == ClientOp::kUnlock;
}

// Whether the operation replaces all that a versioned key holds, rather than what a context covers (P50).
constexpr bool ReplacesAll(ClientOp op, bool replace, bool has_context) {
  return !has_context && (op == ClientOp::kDelete || (op == ClientOp::kPut && replace));
}

// Whether a node that begins the operation late undoes what was written meanwhile (P8). A touch changes when that
// expires, a write that `replaces_all` covers it, and in a last-writer-wins bucket the later stamp wins. In a
// linearizable bucket it would take effect twice, unless it names its lock's holder. A write of an absent key would
// bring back a key that was deleted since. Any other mutation leaves a version beside it.
constexpr bool UndoesLaterWrites(ClientOp op, bool replaces_all, ConflictPolicy conflict) {
  if (op == ClientOp::kTouch || op == ClientOp::kPersist) return true;
  if (op == ClientOp::kSet || op == ClientOp::kDeleteRange) return true;
  if (!IsMutation(op) || IsLockOp(op)) return false;
  return conflict != ConflictPolicy::kSiblings || replaces_all;
}

}  // namespace henge
