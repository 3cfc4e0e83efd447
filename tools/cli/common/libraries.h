// Reads and stores the libraries of Redis functions, for exports and imports. The calls block.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/redis.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

// Returns the source of each library in `list`, the reply of Redis or Henge to FUNCTION LIST WITHCODE.
std::vector<std::string> TextsOfLibraries(const RedisValue& list);
absl::StatusOr<std::vector<std::string>> FetchLibraries(Context& context, const Client& client);
// Loads the libraries into the cluster. An existing library with the same name is replaced only if `replaces` is true.
absl::Status StoreLibraries(Context& context, const Client& client, const std::vector<std::string>& texts,
                            bool replaces);

}  // namespace henge::cli
