// Redis commands on their way from a front end to a sequencer, as plain values
// (docs/internals/design/0070-typed-buckets.md).
//
// A front end sends a CommandRequest. Its node divides that into jobs, one for each partition. A job travels with a
// ClientOp::kCommand or kQuery, so it is admitted, forwarded and retried as any request for a sequencer is. It becomes
// bytes only when it leaves its node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/byte_codec.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/model/messages/access_rules.h"

namespace henge {

// The name of a command and its arguments. Never empty.
using CommandWords = std::vector<std::string>;

enum class RespVersion : uint8_t { kTwo = 2, kThree = 3 };

// The words of one job, and the records that it changes.
inline constexpr size_t kJobBytesMax = size_t{16} << 20;
// The same for a long job (docs/internals/design/0075-long-jobs.md).
inline constexpr size_t kLongJobBytesMax = size_t{128} << 20;
inline constexpr size_t kLongJobChangeBytesMax = size_t{192} << 20;
// A node with little memory takes smaller commands than kLongJobBytesMax. Each `bound` of a long job shrinks in
// proportion.
constexpr size_t BoundForCommandSize(size_t bound, size_t command_bytes_max) {
  return bound * command_bytes_max / kLongJobBytesMax;
}
// The text of the error reply if `what` ("the reply") passes such a bound.
std::string BeyondCommandSize(const char* what, size_t bytes_max);

// A key under WATCH. The command "WATCH key" answers with its version, as an integer.
struct KeyVersion {
  int database = 0;
  std::string key;
  int64_t version = 0;

  bool operator==(const KeyVersion&) const = default;
};

// What the WATCH commands of a job are for. Each returns the key's version.
enum class WatchUse : uint8_t {
  kVersion = 0,      // nothing else
  kTransaction = 1,  // the version of an absent key also tells whether the key has come and gone since
  kRefill = 2,       // a cache sends the key to all its owners again
};

class ClientPresence;
class ClientWait;
struct SlotShare;

// Commands of one client, which take effect in their order.
struct CommandRequest {
  std::string bucket = {};  // empty: that of `database`
  int database = 0;
  std::vector<CommandWords> commands = {};
  // They run as one, and have one reply: that of EXEC.
  bool transaction = false;
  std::vector<KeyVersion> watched = {};  // of a transaction
  RespVersion protocol = RespVersion::kTwo;
  Duration budget{0};                     // 0 = the server's default
  std::shared_ptr<ClientWait> wait = {};  // lets the front end stop a blocking command; may be null
  // Unless it is null, a command about all keys covers only those of these slots. Not for a transaction.
  std::shared_ptr<const SlotShare> slots = {};
  std::shared_ptr<const ClientPresence> client = {};  // may be null
  bool no_touch = false;                              // its keys don't count as used (CLIENT NO-TOUCH)
  WatchUse watch_use = WatchUse::kTransaction;
};

struct CommandReply {
  // In the request's protocol, for the first commands; at least one. A failure of the cluster is an error reply, too.
  std::vector<std::string> replies = {};
  std::vector<CommandWords> rest = {};   // have not run; to be sent again once the client has room for more
  absl::Status status = {};              // the first failure that is not a command's own, such as a missing quorum
  bool in_doubt = false;                 // a command that has failed so may have taken effect
  bool exclusive = true;                 // false: an owner has answered without a majority (T7)
  std::vector<CommandWords> spent = {};  // of commands that have run, for a port that can use their memory again
};

// Some keys of a together bucket: those in these segments that match one of the patterns, or all if there is none.
struct KeySelection {
  static constexpr uint32_t kSegments = 256;

  std::vector<std::string> patterns = {};
  uint32_t first = 0;
  uint32_t end = kSegments;

  bool operator==(const KeySelection&) const = default;
  bool Includes(const KeySelection& other) const;
};

// A bucket that a job may use.
struct JobDatabase {
  int number = -1;  // -1: it has none
  BucketId bucket;  // none: the number belongs to a bucket that the job can't reach
  Role role = Role::kNone;
  uint32_t key_events = 0;
  // Its keys of `listed`, once the job has asked for them.
  std::optional<std::vector<std::string>> listing = {};
  uint64_t listing_mark = 0;  // of the result that has asked
  KeySelection listed = {};

  bool operator==(const JobDatabase&) const = default;
};

// A command that has found nothing, and wants to wait for one of its keys to change (T39).
struct BlockedCommand {
  std::vector<std::string> keys;
  int64_t timeout_ms = 0;   // 0 = for ever
  CommandWords again = {};  // what to run after a change, unless that is the same words

  bool operator==(const BlockedCommand&) const = default;
};

// The jobs of one blocking command (docs/internals/design/0071-blocking-commands.md).
enum class WaitStep : uint8_t {
  kFirst = 0,   // runs it; if it blocks, it gets a place in the lines of its keys
  kListen = 1,  // keeps the place, and ends when the waiter is called or after a second; writes nothing
  kClaim = 2,   // runs it, if it has its turn
  kLast = 3,    // gives the place up, and runs it once more
  kLeave = 4,   // gives the place up
};

struct JobWait {
  WaitStep step = WaitStep::kFirst;
  uint64_t sender = 0;  // random, for each dispatcher
  uint64_t number = 0;  // of the command at its sender
  // From the first result, so that any sequencer can restore the place:
  uint64_t ticket = 0;
  std::vector<std::string> keys = {};

  bool operator==(const JobWait&) const = default;
};

struct WaitResult {
  bool called = false;  // the next step is a claim
  // Of the first step. Its reply is the one for a wait that ends without a change.
  uint64_t ticket = 0;
  BlockedCommand command = {};

  bool operator==(const WaitResult&) const = default;
};

// Commands on one partition; in a linearizable bucket, one command or transaction on one key.
struct CommandJob {
  absl::InlinedVector<JobDatabase, 1> databases = {};  // the first one is selected
  std::vector<CommandWords> commands = {};
  bool transaction = false;
  std::vector<KeyVersion> watched = {};
  RespVersion protocol = RespVersion::kTwo;
  std::optional<JobWait> wait = {};  // only with a single command
  bool is_long = false;              // likewise, or with a transaction
  std::string cut = {};              // in place of commands: a CutPart from another site (sites/model/link_message.h)
  bool no_touch = false;             // as in CommandRequest
  WatchUse watch_use = WatchUse::kVersion;

  bool operator==(const CommandJob&) const = default;
  // About what Encode() would give.
  size_t Bytes() const;
  // Read takes all that is left of `in`, into a new job.
  void Write(ByteWriter* out) const;
  void Read(ByteReader* in);
  std::string Encode() const;
  static absl::StatusOr<CommandJob> Decode(std::string_view bytes);
};

// What a sequencer answers to a job.
struct JobResult {
  // Of the first commands. The others have not run: for the reason in `need`, or because the replies are large.
  std::vector<std::string> replies = {};
  // What the next command lacks.
  enum class Need : uint8_t {
    kNothing = 0,
    kDatabase = 1,  // the one with the number `database`
    kListing = 2,   // at least the `wanted` keys of that database
    kLongJob = 5,
    kSuccessor = 6,  // a bucket of the job is paused, or has given way to another (T47)
  } need = Need::kNothing;
  int database = 0;
  bool exclusive = true;
  std::optional<WaitResult> wait = {};  // the command has to wait
  // With kListing: lets the sequencer tell which keys the listing may lack. 0: it takes any listing.
  uint64_t listing_mark = 0;
  KeySelection wanted = {};  // only with a mark

  bool operator==(const JobResult&) const = default;
  size_t ReplyBytes() const {
    size_t bytes = 0;
    for (const std::string& reply : replies) bytes += reply.size();
    return bytes;
  }
  // As those of CommandJob.
  void Write(ByteWriter* out) const;
  void Read(ByteReader* in);
  std::string Encode() const;
  static absl::StatusOr<JobResult> Decode(std::string_view bytes);
};

// A message for subscribers: a key event, or one that a client or a script publishes.
struct ChannelMessage {
  std::string channel;
  std::string payload;
  bool sharded = false;  // for SSUBSCRIBE
  int database = -1;     // of a key event: only a subscriber that may read this database gets it

  bool operator==(const ChannelMessage&) const = default;
};

}  // namespace henge
