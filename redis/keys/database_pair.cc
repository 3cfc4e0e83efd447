#include "redis/keys/database_pair.h"

#include <utility>

#include "core/base/status_macros.h"
#include "redis/arguments.h"

namespace henge {

absl::StatusOr<DatabasePair> ParseDatabasePair(const CommandWords& words) {
  const auto is_int = [](std::string_view word) {
    return std::in_range<int>(ParseRedisInteger(word).value_or(INT64_MAX));
  };
  if (!is_int(words[1])) return absl::InvalidArgumentError("ERR invalid first DB index");
  if (!is_int(words[2])) return absl::InvalidArgumentError("ERR invalid second DB index");
  HENGE_ASSIGN_OR_RETURN(const int first, ParseDatabase(words[1]));
  HENGE_ASSIGN_OR_RETURN(const int second, ParseDatabase(words[2]));
  return DatabasePair{first, second};
}

}  // namespace henge
