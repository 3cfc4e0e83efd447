// The messages between the sequencer of a partition and the members that store the partition (its holders), as plain
// values (docs/internals/design/0060-linearizable-keys.md).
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

// A write to a linearizable key, with the reply that a retry of the write must get (T8).
struct RecentWrite {
  OpId id;
  KeptReply reply = {};
  bool chosen = false;  // True once a quorum has held a record with this write, which then can't be lost.

  bool operator==(const RecentWrite&) const = default;
};

// What a sequencer asks of a holder. The values are sent on the wire.
enum class VoteKind : uint8_t {
  kAsk = 1,      // would you promise a new term? Changes nothing
  kPromise = 2,  // promise this term, which nobody else has asked for (T1)
  kRead = 3,     // promise this term, then send your record (T3)
  kConfirm = 4,  // have you promised no later term? (T4)
  kWrite = 5,    // store this record, then answer as for kConfirm
  kRewrite = 6,  // like kWrite, but without a new value, so a nearly full disk accepts it
  // The next kinds serve typed buckets. Their `object` is a message of sequencer/model/batch_message.h.
  kLoad = 7,    // promise this term, then send these records (T3)
  kBatch = 8,   // store these records at once, unless you have promised a later term (T1, T21)
  kRecall = 9,  // promise this term, then report the writes of earlier terms whose outcome is unknown (T8)
  kAlone = 10,  // store these records from an owner that serves without a majority (T7)
  // The next kinds serve caches. Their `object` is a message of sequencer/model/cache/cache_message.h.
  kFetch = 11,  // promise this term, then send your copies of these keys (T25)
  kTouch = 12,  // note that these keys were read, then answer as for kConfirm
  // The next kinds serve typed buckets from kLevelOfWholeBatches on. They concern entries: the log entries in which
  // batches of writes are replicated. Their `object` is a message of sequencer/entries/holder.
  kReport = 13,  // promise this term, then describe the last entries that you have stored (T42)
  kEntry = 14,   // store this entry as pending, unless you have promised a later term (T41)
  kSettle = 15,  // a majority has stored this entry, so apply its batch
  // The next kind serves caches from kLevelOfCachePages on.
  // answer as for kConfirm; the holder that the request names also sends some pages of its cached collection (T64)
  kFetchPages = 16,
  // The next kind serves typed buckets from kLevelOfTransactions on.
  kList = 17,  // promise this term, then send the first records of this range (T69)
};

// The maximum number of commands that a sequencer runs on one linearizable key in one turn.
inline constexpr size_t kTurnCommandsMax = 256;

struct VoteRequest {
  RecordKey key;
  LayoutEpoch epoch;
  Era era;
  VoteKind kind = VoteKind::kAsk;
  Term term;
  std::string object = {};        // The body that `kind` defines. For kWrite and kRewrite, a record's canonical bytes.
  std::vector<OpId> recall = {};  // For kRead, the ids of the writes that are being retried.

  bool operator==(const VoteRequest&) const = default;
};

struct VoteReply {
  bool granted = false;
  bool whole = false;  // the callee has lost no data of the partition (T9)
  Term promised;       // The newest term that the holder knows.
  // The next four fields answer a kRead.
  std::string object = {};  // The holder's record, or empty if it has none.
  uint64_t age_ms = 0;      // The record's age by the holder's wall clock.
  std::vector<RecentWrite> recalled = {};
  Duration remembers{0};  // The holder remembers every write to the key within this past period.
  uint64_t process = 0;   // A holder of caches sets this id in every reply. It changes at each restart (T26).

  bool operator==(const VoteReply&) const = default;
};

}  // namespace henge
