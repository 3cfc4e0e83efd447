// Decides which commands may travel to a partition together, as one job, and splits commands whose keys lie in several
// partitions. The functions have no side effects.
//
// A *route* is the key by which a job is sent to its partition: a hash tag of that partition or, in a linearizable
// bucket, the job's only key.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/model/ring/bucket.h"
#include "redis/command_spec.h"

namespace henge {

// Returns the routing key by which commands on `key` reach their partition. The view is valid as long as `key` is.
std::string_view RouteOf(const Bucket& bucket, std::string_view key);
// Returns the routing key that all `keys` share. Returns nullopt if the keys of a spread bucket lie in several hash
// slots. That holds even if the slots are now in one partition, so that an application doesn't break when they are
// separated later (T56).
std::optional<std::string_view> SharedRoute(const Bucket& bucket, std::span<const std::string_view> keys);
// Returns the error reply for a command whose keys can't be used together, because SharedRoute() has failed for them.
std::string CrossSlotReply(const Bucket& bucket);

size_t BytesOfWords(const CommandWords& words);

// Returns true for the common writes whose reply is a number or a status. `words` must have passed CheckWords.
bool HasShortReply(const CommandSpec& spec, const CommandWords& words);

// One part of a multi-key command that was split by partition: the same command, for only the keys that `route` leads
// to.
struct CommandPart {
  std::string route;
  CommandWords words = {};
  std::vector<size_t> places = {};  // The index of each of the part's keys among the keys of the whole command.
};

// Splits a multi-key command such as MGET or MSET into one part for each routing key. `spec` must have the trait
// kSplits, and `words` must have passed CheckWords. Returns no parts if a key lacks its value.
std::vector<CommandPart> SplitCommand(const Bucket& bucket, const CommandSpec& spec, CommandWords words);
// Builds the reply of a whole command from `replies`, which holds one reply for each part and no error.
std::string JoinReplies(const CommandSpec& spec, std::span<const CommandPart> parts,
                        std::span<const std::string> replies, RespVersion protocol);

}  // namespace henge
