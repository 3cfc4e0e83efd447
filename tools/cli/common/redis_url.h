// The address of a Redis server as its clients write it: redis[s]://[[USER]:PASSWORD@]HOST[:PORT][/DB]. The code does
// no I/O.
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
  std::optional<TlsOptions> tls;  // Set for rediss://. The URL itself names no TLS files.
};

// Returns whether `text` begins with redis:// or rediss://.
bool IsRedisUrl(std::string_view text);
// Parses `text`. An error is INVALID_ARGUMENT and quotes no part of `text`, which may hold a password.
absl::StatusOr<RedisUrl> ParseRedisUrl(std::string_view text);
// Masks the user and password of a Redis URL in `message`. Use it for messages that quote the command line.
std::string WithoutRedisPassword(std::string message);

}  // namespace henge::cli
