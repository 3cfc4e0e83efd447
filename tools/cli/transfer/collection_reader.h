// Reads a collection from Henge or from Redis with short commands, and hands it on in parts. One thread uses it.
//
// It holds one reply and one part at a time. That is no snapshot: a key that goes away meanwhile simply ends.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/redis.h"
#include "tools/cli/formats/collection_part.h"

namespace henge::cli {

// Of a part; only a single member may be larger.
inline constexpr size_t kPartRowsMax = 1000;
inline constexpr size_t kPartBytesMax = size_t{512} << 10;

// Runs one command. An error reply is FAILED_PRECONDITION, with its text.
using CommandCaller = std::function<absl::StatusOr<RedisValue>(const std::vector<std::string>&)>;
CommandCaller CallerOf(const Redis& redis);

struct CollectionRead {
  std::string key;
  std::string type;
  size_t count = kPartRowsMax;  // of members in the first reply; later ones go by the sizes seen
  // The reply to FirstCommand, if the caller has sent those of many keys together.
  std::optional<RedisValue> first_reply = {};

  std::vector<std::string> FirstCommand() const;
};

struct CollectionReadEnd {
  bool found = false;
  bool shifted = false;  // the items of a list have moved between two replies
};

inline constexpr char kListShifted[] = "the list changed while it was read, so items may be missing or come twice";

using PartSink = std::function<absl::Status(CollectionPart)>;
absl::StatusOr<CollectionReadEnd> ReadCollection(CollectionRead read, const CommandCaller& call, const PartSink& sink);

}  // namespace henge::cli
