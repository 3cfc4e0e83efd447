// Reads and stores the libraries of Redis functions, for exports and imports. The calls block.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/redis.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

// `list` is the reply of Redis or Henge to FUNCTION LIST WITHCODE.
std::vector<std::string> TextsOfLibraries(const RedisValue& list);
absl::StatusOr<std::vector<std::string>> FetchLibraries(Context& context, const Client& client);
// With `replaces` a library takes the place of one with its name; else that one stays.
absl::Status StoreLibraries(Context& context, const Client& client, const std::vector<std::string>& texts,
                            bool replaces);

}  // namespace henge::cli
