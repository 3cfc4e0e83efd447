// An import's connection to a Redis server. It logs in, and turns failures into messages for the user. One thread uses
// a link.
#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/redis.h"
#include "tools/cli/common/redis_url.h"
#include "tools/resp/resp_connection.h"

namespace henge::cli {

class RedisLink {
 public:
  // Connects and logs in. `timeout` applies to each wait. Fails with UNAVAILABLE or UNAUTHENTICATED, or with
  // INVALID_ARGUMENT for an unusable TLS file.
  static absl::StatusOr<RedisLink> Open(const RedisUrl& url, std::chrono::milliseconds timeout);

  // Sends all commands at once, and returns their replies, including error replies. After UNAVAILABLE the connection is
  // unusable.
  absl::StatusOr<std::vector<RedisValue>> Pipeline(const std::vector<std::vector<std::string>>& commands);
  // Runs one command, and turns an error reply into an error status.
  absl::StatusOr<RedisValue> Call(const std::vector<std::string>& command);

 private:
  RedisLink(std::string name, RespConnection connection, std::chrono::milliseconds timeout)
      : name_(std::move(name)), connection_(std::move(connection)), timeout_(timeout) {}

  std::string name_;  // Names the server in messages.
  RespConnection connection_;
  std::chrono::milliseconds timeout_;
};

}  // namespace henge::cli
