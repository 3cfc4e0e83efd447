// Decides which commands may share a job, and divides those whose keys lie apart. Pure.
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

// The view lasts as long as `key`.
std::string_view RouteOf(const Bucket& bucket, std::string_view key);
// None if the keys of a spread bucket have several slots, even if one tablet has them all (T56).
std::optional<std::string_view> SharedRoute(const Bucket& bucket, std::span<const std::string_view> keys);
// The error reply for such keys.
std::string CrossSlotReply(const Bucket& bucket);

size_t BytesOfWords(const CommandWords& words);

// Holds for the common writes whose reply is a number or a status. `words` have passed CheckWords.
bool HasShortReply(const CommandSpec& spec, const CommandWords& words);

// A command for those keys of a larger one that share a route.
struct CommandPart {
  std::string route;
  CommandWords words = {};
  std::vector<size_t> places = {};  // of its keys among all keys
};

// For a command with the trait kSplits. `words` have passed CheckWords. Empty if a key lacks its value.
std::vector<CommandPart> SplitCommand(const Bucket& bucket, const CommandSpec& spec, CommandWords words);
// The reply of the whole command, from those of its parts. None of them is an error.
std::string JoinReplies(const CommandSpec& spec, std::span<const CommandPart> parts,
                        std::span<const std::string> replies, RespVersion protocol);

}  // namespace henge
