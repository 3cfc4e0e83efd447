// The messages between the sequencer of a partition and its holders, as plain values
// (docs/internals/design/0060-linearizable-keys.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/model/messages/kept_reply.h"
#include "core/model/ring/record_key.h"

namespace henge {

// A write to a linearizable key, with what a retry of it has to be told (T8).
struct RecentWrite {
  OpId id;
  KeptReply reply = {};
  bool chosen = false;  // a quorum has held a record with it, so it stays in the key's history

  bool operator==(const RecentWrite&) const = default;
};

// The numbers are those on the wire.
enum class VoteKind : uint8_t {
  kAsk = 1,      // would you promise a new term? Changes nothing
  kPromise = 2,  // promise this term, which nobody else has asked for (T1)
  kRead = 3,     // promise this term, then send your record (T3)
  kConfirm = 4,  // have you promised no later term? (T4)
  kWrite = 5,    // store this record, then confirm
  kRewrite = 6,  // the same for a record with no new value, which a disk takes even if it is nearly full
  // For typed buckets. Each `object` is a message of sequencer/model/batch_message.h.
  kLoad = 7,    // promise this term, then send these records (T3)
  kBatch = 8,   // store these records at once, unless you have promised a later term (T1, T21)
  kRecall = 9,  // promise this term, then say what earlier terms have left in doubt (T8)
  kAlone = 10,  // store these records of an owner that has no term (T7)
  // For caches. Each `object` is a message of sequencer/model/cache/cache_message.h.
  kFetch = 11,  // promise this term, then send your copies of these keys (T25)
  kTouch = 12,  // note that these keys were read, then confirm
  // For typed buckets, from kLevelOfWholeBatches on. Each `object` is a message of sequencer/entries/holder.
  kReport = 13,  // promise this term, then send the last entry that you have taken (T42)
  kEntry = 14,   // store this entry as pending, unless you have promised a later term (T41)
  kSettle = 15,  // a majority has this entry: apply it
  // For caches, from kLevelOfCachePages on.
  kFetchPages = 16,  // send some pages of this copy if the question names you, and confirm (T64)
};

// The most commands that run on one key at once.
inline constexpr size_t kTurnCommandsMax = 256;

struct VoteRequest {
  RecordKey key;
  LayoutEpoch epoch;
  Era era;
  VoteKind kind = VoteKind::kAsk;
  Term term;
  std::string object = {};        // kWrite, kRewrite: canonical bytes
  std::vector<OpId> recall = {};  // kRead: the writes that are being retried

  bool operator==(const VoteRequest&) const = default;
};

struct VoteReply {
  bool granted = false;
  bool whole = false;  // the callee has lost no data of the partition (T9)
  Term promised;       // the newest that it knows
  // The rest answers a kRead.
  std::string object = {};  // empty: there is no record
  uint64_t age_ms = 0;      // of the record, by the callee's wall clock
  std::vector<RecentWrite> recalled = {};
  Duration remembers{0};  // it has forgotten no write to the key for so long
  uint64_t process = 0;   // in any answer, if the callee holds caches: new with each start (T26)

  bool operator==(const VoteReply&) const = default;
};

}  // namespace henge
