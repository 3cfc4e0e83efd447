// Redis commands in a typed or a linearizable bucket, over the connections of a Client (docs/guide/redis.md lists
// them).
//
//   henge::Redis sessions(*client, {.bucket = "sessions"});
//   sessions.Execute({"HSET", "session:5", "user", "ada"});
//   henge::RedisResult user = sessions.Execute({"HGET", "session:5", "user"});
//   if (user.ok()) ...                                          // user.value().text
//
// A call goes on to another node if it only reads, or if it surely has not run. A write whose answer is lost ends with
// Outcome::kUnknown, and is never repeated. Client::Put and Client::Increment do get over that: the nodes know their
// retries.
//
// A blocking command such as BRPOP waits for as long as it says, unless RedisOptions::timeout ends the call first.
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
  // FAILED_PRECONDITION with the text of the first value that is an error. ABORTED: a watched key has changed.
  absl::Status status;
  // kApplied: all commands have run, even if some have answered with an error. kNotApplied: none has written.
  Outcome outcome = Outcome::kUnknown;
  std::vector<RedisValue> values;  // one for each command, and at least one; null for those without a reply
  bool exclusive = true;           // false: served without a majority, so a split's other side may have said the same

  bool ok() const { return status.ok(); }
  const RedisValue& value() const { return values.front(); }
};

// Commands that travel together. Those on the same key take effect in their order.
struct RedisBatch {
  std::vector<std::vector<std::string>> commands;
  bool transaction = false;  // they run as one, as between MULTI and EXEC
  // The transaction runs only if these keys still have these versions. The command WATCH with one key gives its
  // version.
  std::vector<std::pair<std::string, int64_t>> watched = {};
};

struct RedisOptions {
  std::string bucket = {};             // empty = that of `database`
  int database = 0;                    // as on the Redis port
  std::optional<Millis> timeout = {};  // of each call; absent = ClientOptions::timeout, beside the waits
};

// A cheap handle, safe for use from many threads.
class Redis {
 public:
  explicit Redis(Client client, RedisOptions options = {}) : client_(std::move(client)), options_(std::move(options)) {}

  // `command`: its name, then its arguments.
  RedisResult Execute(std::vector<std::string> command) const;
  RedisResult ExecuteBatch(RedisBatch batch) const;
  // `done` runs as for Client::GetAsync. These calls don't count towards ClientOptions::in_flight_max.
  void ExecuteBatchAsync(RedisBatch batch, std::function<void(RedisResult)> done) const;

 private:
  Client client_;
  RedisOptions options_;
};

}  // namespace v0
}  // namespace henge
