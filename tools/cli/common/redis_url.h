// The address of a Redis server as its clients write it: redis[s]://[[USER]:PASSWORD@]HOST[:PORT][/DB]. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "henge/tls.h"

namespace henge::cli {

struct RedisUrl {
  std::string host;
  int port = 6379;
  std::string user;
  std::string password;
  std::optional<int> database;
  std::optional<TlsOptions> tls;  // present for rediss://, though the URL names no files
};

// By its scheme alone.
bool IsRedisUrl(std::string_view text);
// INVALID_ARGUMENT, which repeats no part of `text`.
absl::StatusOr<RedisUrl> ParseRedisUrl(std::string_view text);
// For messages that repeat arguments of the command line.
std::string WithoutRedisPassword(std::string message);

}  // namespace henge::cli
