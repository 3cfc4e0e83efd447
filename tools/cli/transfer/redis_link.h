// A blocking connection to a Redis server, by hiredis. One thread uses it.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/redis.h"
#include "tools/cli/common/redis_url.h"

struct redisContext;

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
  struct Closer {
    void operator()(redisContext* context) const;
  };

  RedisLink() = default;
  absl::Status Broken() const;

  std::string name_;  // for messages
  std::unique_ptr<redisContext, Closer> context_;
};

}  // namespace henge::cli
