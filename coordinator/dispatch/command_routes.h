// Decides which commands may share a job, and splits commands whose keys lie in several partitions. The functions are
// pure.
//
// A *route* is the key under which a job travels: the tag of its partition, or in a linearizable bucket its only key.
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

// Returns the route of `key`. The view is valid as long as `key` is.
std::string_view RouteOf(const Bucket& bucket, std::string_view key);
// Returns the route that all `keys` share. Returns nullopt if the keys of a spread bucket lie in several slots, even if
// one tablet holds all these slots (T56).
std::optional<std::string_view> SharedRoute(const Bucket& bucket, std::span<const std::string_view> keys);
// Returns the error reply for keys that share no route.
std::string CrossSlotReply(const Bucket& bucket);

size_t BytesOfWords(const CommandWords& words);

// Returns true for the common writes whose reply is a number or a status. `words` must have passed CheckWords.
bool HasShortReply(const CommandSpec& spec, const CommandWords& words);

// One part of a split command: the same command for the keys that share one route.
struct CommandPart {
  std::string route;
  CommandWords words = {};
  std::vector<size_t> places = {};  // The index of each of the part's keys among the keys of the whole command.
};

// Splits a command with the trait kSplits by route. Returns no parts if a key lacks its value. `words` must have passed
// CheckWords.
std::vector<CommandPart> SplitCommand(const Bucket& bucket, const CommandSpec& spec, CommandWords words);
// Builds the reply of a whole command from `replies`, which holds one reply for each part and no error.
std::string JoinReplies(const CommandSpec& spec, std::span<const CommandPart> parts,
                        std::span<const std::string> replies, RespVersion protocol);

}  // namespace henge
