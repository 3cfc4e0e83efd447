// An import's connection to a Redis server: its login, and errors for the user. One thread uses it.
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
  // Connects and logs in. `timeout` holds for each wait. UNAVAILABLE or UNAUTHENTICATED.
  static absl::StatusOr<RedisLink> Open(const RedisUrl& url, std::chrono::milliseconds timeout);

  // Sends all commands at once, and returns their replies, errors among them. UNAVAILABLE ends the connection.
  absl::StatusOr<std::vector<RedisValue>> Pipeline(const std::vector<std::vector<std::string>>& commands);
  // For one command that must succeed.
  absl::StatusOr<RedisValue> Call(const std::vector<std::string>& command);

 private:
  RedisLink(std::string name, RespConnection connection, std::chrono::milliseconds timeout)
      : name_(std::move(name)), connection_(std::move(connection)), timeout_(timeout) {}

  std::string name_;  // for messages
  RespConnection connection_;
  std::chrono::milliseconds timeout_;
};

}  // namespace henge::cli
