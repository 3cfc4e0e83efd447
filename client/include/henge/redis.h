// Redis commands in a typed or a linearizable bucket, over the connections of a Client (docs/guide/redis.md lists
// them).
//
//   henge::Redis sessions(*client, {.bucket = "sessions"});
//   sessions.Execute({"HSET", "session:5", "user", "ada"});
//   henge::RedisResult user = sessions.Execute({"HGET", "session:5", "user"});
//   if (user.ok()) ...                                          // user.value().text
//
// A call is retried at another node if it only reads, or if it certainly has not run. A write whose reply is lost ends
// with Outcome::kUnknown, and is never repeated. Client::Put and Client::Increment do retry in that case, because the
// nodes recognize their retries.
//
// A blocking command such as BRPOP waits for its own timeout, unless RedisOptions::timeout ends the call first.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "henge/client.h"

namespace henge {
inline namespace v0 {

// The reply to one command, with the types of RESP3.
struct RedisValue {
  enum class Kind : uint8_t {
    kNull,
    kString,   // in `text`
    kStatus,   // in `text`, such as OK
    kError,    // in `text`, which begins with a code such as WRONGTYPE
    kInteger,  // in `integer`
    kBoolean,  // in `integer`: 0 or 1
    kNumber,   // in `text`: a floating-point number, or an integer beyond 64 bits
    kArray,    // in `elements`
    kMap,      // in `elements`: each name is followed by its value
  };
  Kind kind = Kind::kNull;
  std::string text = {};
  int64_t integer = 0;
  std::vector<RedisValue> elements = {};

  bool is_null() const { return kind == Kind::kNull; }
};

struct RedisResult {
  // If any of `values` is an error, the status is FAILED_PRECONDITION with the text of the first error. ABORTED means
  // that a watched key has changed.
  absl::Status status;
  // kApplied means that all commands have run, even if some returned an error. kNotApplied means that none has written.
  Outcome outcome = Outcome::kUnknown;
  // One value for each command, and never empty. A command without a reply has a null value.
  std::vector<RedisValue> values;
  // False if a node has run the commands without reaching a majority of the replicas. A client on the other side of a
  // network partition may then have got the same result, such as the same popped element.
  bool exclusive = true;

  bool ok() const { return status.ok(); }
  const RedisValue& value() const { return values.front(); }
};

// Commands that are sent in one request. Commands on the same key take effect in order.
struct RedisBatch {
  std::vector<std::vector<std::string>> commands;
  bool transaction = false;  // If true, the commands run atomically, as between MULTI and EXEC.
  // The transaction runs only if these keys still have these versions. The command WATCH with one key returns its
  // version.
  std::vector<std::pair<std::string, int64_t>> watched = {};
};

struct RedisOptions {
  std::string bucket = {};  // If empty, the bucket of `database` is used.
  int database = 0;         // The database number, as on the Redis port.
  // The timeout of each call. The default is ClientOptions::timeout, plus the time that a blocking command waits.
  std::optional<Millis> timeout = {};
};

// A cheap handle, safe for use from many threads.
class Redis {
 public:
  explicit Redis(Client client, RedisOptions options = {}) : client_(std::move(client)), options_(std::move(options)) {}

  // Runs one command. `command` holds its name followed by its arguments.
  RedisResult Execute(std::vector<std::string> command) const;
  RedisResult ExecuteBatch(RedisBatch batch) const;
  // Runs `batch` without blocking. `done` runs as for Client::GetAsync. These calls don't count towards
  // ClientOptions::in_flight_max.
  void ExecuteBatchAsync(RedisBatch batch, std::function<void(RedisResult)> done) const;

  const Client& client() const { return client_; }
  const RedisOptions& options() const { return options_; }

 private:
  Client client_;
  RedisOptions options_;
};

}  // namespace v0
}  // namespace henge
