// Redis commands on their way from a front end to a sequencer, as plain values (docs/design/0070-typed-buckets.md).
//
// A front end sends a CommandRequest. Its node divides that into jobs, one for each partition. A job is the value of a
// ClientOp::kCommand or kQuery, so it is admitted, forwarded and retried as any request for a sequencer is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/model/access/access_rules.h"

namespace henge {

// The name of a command and its arguments. Never empty.
using CommandWords = std::vector<std::string>;

enum class RespVersion : uint8_t { kTwo = 2, kThree = 3 };

// The words of one job, and the records that it changes.
inline constexpr size_t kJobBytesMax = size_t{16} << 20;

// A key under WATCH. The command "WATCH key" answers with its version, as an integer.
struct KeyVersion {
  int database = 0;
  std::string key;
  int64_t version = 0;

  bool operator==(const KeyVersion&) const = default;
};

// Commands of one client, which take effect in their order.
struct CommandRequest {
  std::string bucket = {};  // empty: that of `database`
  int database = 0;
  std::vector<CommandWords> commands = {};
  // They run as one, and have one reply: that of EXEC.
  bool transaction = false;
  std::vector<KeyVersion> watched = {};  // of a transaction
  RespVersion protocol = RespVersion::kTwo;
  Duration budget{0};  // 0 = the server's default
};

struct CommandReply {
  // In the request's protocol, for the first commands; at least one. A failure of the cluster is an error reply, too.
  std::vector<std::string> replies = {};
  std::vector<CommandWords> rest = {};  // have not run; to be sent again once the client has room for more
  absl::Status status = {};             // the first failure that is not a command's own, such as a missing quorum
  bool in_doubt = false;                // a command that has failed so may have taken effect
  bool exclusive = true;                // false: an owner has answered without a majority (T7)
};

// A bucket that a job may use.
struct JobDatabase {
  int number = -1;  // -1: it has none
  BucketId bucket;  // none: the number belongs to a bucket that the job can't reach
  Role role = Role::kNone;
  uint32_t key_events = 0;
  // All its keys in the job's partition, once the job has asked for them.
  std::optional<std::vector<std::string>> listing = {};

  bool operator==(const JobDatabase&) const = default;
};

// Commands on one partition; in a linearizable bucket, one command or transaction on one key.
struct CommandJob {
  std::vector<JobDatabase> databases = {};  // the first one is selected
  std::vector<CommandWords> commands = {};
  bool transaction = false;
  std::vector<KeyVersion> watched = {};
  RespVersion protocol = RespVersion::kTwo;

  bool operator==(const CommandJob&) const = default;
  std::string Encode() const;
  static absl::StatusOr<CommandJob> Decode(std::string_view bytes);
};

// The only value of the reply to a job.
struct JobResult {
  // Of the first commands. The others have not run: for the reason in `need`, or because the replies are large.
  std::vector<std::string> replies = {};
  // What the next command lacks: the database with the number `database`, or its listing.
  enum class Need : uint8_t { kNothing = 0, kDatabase = 1, kListing = 2 } need = Need::kNothing;
  int database = 0;
  bool exclusive = true;

  bool operator==(const JobResult&) const = default;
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
