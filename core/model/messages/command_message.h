// Redis commands on their way from a front end to a sequencer, as plain values
// (docs/internals/design/0070-typed-buckets.md).
//
// A front end sends a CommandRequest. Its node divides the request into jobs, one for each partition. A job travels as
// a ClientOp::kCommand or kQuery, so it is admitted, forwarded and retried like any request for a sequencer. It is
// encoded only when it leaves its node.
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
#include "core/model/messages/record_range.h"

namespace henge {

// The name of a command and its arguments. Never empty.
using CommandWords = std::vector<std::string>;

enum class RespVersion : uint8_t { kTwo = 2, kThree = 3 };

// Limits the total size of one job's commands and, separately, of the records that the job changes.
inline constexpr size_t kJobBytesMax = size_t{16} << 20;
// These two limit the size of the commands and of the changed records of a long job, which is a job that may run over
// many turns of the event loop (docs/internals/design/0075-long-jobs.md).
inline constexpr size_t kLongJobBytesMax = size_t{128} << 20;
inline constexpr size_t kLongJobChangeBytesMax = size_t{192} << 20;
// Scales `bound`, a size limit of long jobs, down for a node with little memory, whose `command_bytes_max` is below
// kLongJobBytesMax.
constexpr size_t BoundForCommandSize(size_t bound, size_t command_bytes_max) {
  return bound * command_bytes_max / kLongJobBytesMax;
}
// Returns the error text for `what` (such as "the reply") exceeding a bound from BoundForCommandSize().
std::string BeyondCommandSize(const char* what, size_t bytes_max);

// A key under WATCH. The command "WATCH key" answers with its version, as an integer.
struct KeyVersion {
  int database = 0;
  std::string key;
  int64_t version = 0;

  bool operator==(const KeyVersion&) const = default;
};

// The purpose of a job's WATCH commands. With every purpose, WATCH returns the key's version.
enum class WatchUse : uint8_t {
  kVersion = 0,      // only the version is wanted
  kTransaction = 1,  // an absent key's version also changes if the key is created and deleted again
  kRefill = 2,       // in a cache, the sequencer also sends the key to all its owners again
};

class ClientPresence;
class ClientWait;
struct SlotShare;

// Commands of one client, which take effect in their order.
struct CommandRequest {
  std::string bucket = {};  // If empty, the bucket of `database` is used.
  int database = 0;
  std::vector<CommandWords> commands = {};
  // If true, the commands run atomically and have a single reply, that of EXEC.
  bool transaction = false;
  std::vector<KeyVersion> watched = {};  // The keys that the transaction has under WATCH.
  RespVersion protocol = RespVersion::kTwo;
  Duration budget{0};                     // 0 = the server's default
  std::shared_ptr<ClientWait> wait = {};  // lets the front end stop a blocking command; may be null
  // If not null, a command about all keys covers only the keys in these slots. A transaction must not set it.
  std::shared_ptr<const SlotShare> slots = {};
  std::shared_ptr<const ClientPresence> client = {};  // may be null
  bool no_touch = false;  // If true, the commands don't count as uses of their keys (CLIENT NO-TOUCH).
  WatchUse watch_use = WatchUse::kTransaction;
};

struct CommandReply {
  // The replies to the first commands, at least one, in the request's protocol. Cluster failures are error replies too.
  std::vector<std::string> replies = {};
  // The commands that have not run. The port sends them again once the client can take more replies.
  std::vector<CommandWords> rest = {};
  // The first failure of the cluster, such as a missing quorum. A command's own error doesn't count.
  absl::Status status = {};
  // True if a command that was answered with a failure of the cluster may still have taken effect.
  bool in_doubt = false;
  // False if an owner has answered without a majority, so that the replies may miss concurrent writes (T7).
  bool exclusive = true;
  // The words of the commands that have run, returned so that the port can reuse their memory.
  std::vector<CommandWords> spent = {};
};

// Selects keys of a bucket that lies in one partition: those in the partition's hash segments [first, end) that match
// one of `patterns`. Without patterns, every key of those segments matches.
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
  int number = -1;  // The Redis database number, or -1 if the bucket has none.
  BucketId bucket;  // Zero if the number belongs to a bucket that the job can't reach.
  Role role = Role::kNone;
  uint32_t key_events = 0;
  // The names of the bucket's keys that `listed` selects. Set once the sequencer has asked for them with
  // Need::kListing.
  std::optional<std::vector<std::string>> listing = {};
  uint64_t listing_mark = 0;  // Says when the sequencer asked for `listing`. Copied from JobResult::listing_mark.
  KeySelection listed = {};

  bool operator==(const JobDatabase&) const = default;
};

// A command that has found nothing, and wants to wait for one of its keys to change (T39).
struct BlockedCommand {
  std::vector<std::string> keys;
  int64_t timeout_ms = 0;   // 0 = for ever
  CommandWords again = {};  // The words to run after a change. Empty means the original words.

  bool operator==(const BlockedCommand&) const = default;
};

// The steps of one blocking command, each of which is a job (docs/internals/design/0071-blocking-commands.md). The
// sequencer keeps a queue of waiting commands for each key.
enum class WaitStep : uint8_t {
  kFirst = 0,   // runs the command; if it blocks, it joins the queue of each of its keys
  kListen = 1,  // stays queued until it is woken or a second passes; writes nothing
  kClaim = 2,   // runs the command if it is its turn
  kLast = 3,    // leaves the queues, and runs the command once more
  kLeave = 4,   // leaves the queues
};

struct JobWait {
  WaitStep step = WaitStep::kFirst;
  uint64_t sender = 0;  // A random id of the dispatcher.
  uint64_t number = 0;  // Identifies the command within its dispatcher.
  // `ticket` and `keys` repeat the first step's result, so that a new sequencer can put the command back at its
  // position in the queues of its keys.
  uint64_t ticket = 0;
  std::vector<std::string> keys = {};

  bool operator==(const JobWait&) const = default;
};

struct WaitResult {
  bool called = false;  // True if the waiting command was woken to run again, so that its next step is kClaim.
  // Only the first step sets `ticket` and `command`. That step's reply is what the client gets if the wait times out.
  uint64_t ticket = 0;
  BlockedCommand command = {};

  bool operator==(const WaitResult&) const = default;
};

// Asks a sequencer for one page of a range (T69). The job's only reply is a JobPage (sequencer/model/range_page.h).
struct JobRange {
  RecordRange keys;  // In clients' keys. Its limit counts only live keys.
  uint32_t bytes_max = 0;
  bool keys_only = false;

  bool operator==(const JobRange&) const = default;
};

// The commands that a sequencer runs on one partition. In a linearizable bucket, a job is one command or transaction on
// one key.
struct CommandJob {
  absl::InlinedVector<JobDatabase, 1> databases = {};  // the first one is selected
  std::vector<CommandWords> commands = {};
  bool transaction = false;
  std::vector<KeyVersion> watched = {};
  RespVersion protocol = RespVersion::kTwo;
  std::optional<JobWait> wait = {};  // Set only if the job has a single command.
  bool is_long = false;              // Only a single command or a transaction may be a long job.
  // A piece of a consistent snapshot of the partition from another site, as an encoded CutPart
  // (sites/model/link_message.h). If this is not empty, the job has no commands.
  std::string cut = {};
  bool no_touch = false;  // See CommandRequest::no_touch.
  WatchUse watch_use = WatchUse::kVersion;
  std::optional<JobRange> range = {};  // If set, the job has no commands.

  bool operator==(const CommandJob&) const = default;
  // Estimates the size of the encoded job.
  size_t Bytes() const;
  // Write() appends the job to `out`. Read() consumes all the rest of `in`, and needs a default-constructed job.
  void Write(ByteWriter* out) const;
  void Read(ByteReader* in);
  std::string Encode() const;
  static absl::StatusOr<CommandJob> Decode(std::string_view bytes);
};

// What a sequencer answers to a job.
struct JobResult {
  // The replies to the job's first commands. The other commands have not run, either because of `need` or because the
  // replies are already large.
  std::vector<std::string> replies = {};
  // What the next command lacks.
  enum class Need : uint8_t {
    kNothing = 0,
    kDatabase = 1,  // the database with the number `database`
    kListing = 2,   // a list of key names with at least the `wanted` keys of `database`
    kLongJob = 5,
    kSuccessor = 6,  // a bucket of the job is paused, or a new bucket has replaced it (T47)
  } need = Need::kNothing;
  int database = 0;
  bool exclusive = true;
  std::optional<WaitResult> wait = {};  // Set if the command has to wait.
  // With Need::kListing, an opaque value that says when the sequencer asked for the list of keys. The job is sent again
  // with the list and this value, so that the sequencer knows which newer keys the list may lack. 0 means that any list
  // will do.
  uint64_t listing_mark = 0;
  KeySelection wanted = {};  // Valid only if `listing_mark` is not 0.

  bool operator==(const JobResult&) const = default;
  size_t ReplyBytes() const {
    size_t bytes = 0;
    for (const std::string& reply : replies) bytes += reply.size();
    return bytes;
  }
  // Write() appends the result to `out`. Read() consumes all the rest of `in`, and needs a default-constructed result.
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
  int database = -1;     // A key event's database, or -1. Only subscribers that may read the database get the event.

  bool operator==(const ChannelMessage&) const = default;
};

}  // namespace henge
