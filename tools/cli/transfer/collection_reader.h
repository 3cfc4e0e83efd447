// Turns the replies of Henge or Redis about a collection into parts. One thread uses it.
//
// One command gives a collection at one instant, but needs memory for all of it. Short commands need one reply and one
// part at a time, and their caller must notice if the key changes between them.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/redis.h"
#include "tools/cli/formats/part_cutter.h"

namespace henge::cli {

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

// By short commands. False if there was nothing to read. A key that goes away meanwhile simply ends.
absl::StatusOr<bool> ReadCollection(CollectionRead read, const CommandCaller& call, const PartSink& sink);

// For `fields`, the names and values of a hash as a server has sent them: the command for their expiries, and what its
// reply adds to them. A server that has no such command adds nothing.
std::vector<std::string> FieldExpiriesCommand(const std::string& key, std::span<const RedisValue> fields);
absl::Status TakeFieldExpiries(const absl::StatusOr<RedisValue>& reply, std::span<RedisValue> fields);
// Both, for any number of fields.
absl::Status ReadFieldExpiries(const std::string& key, const CommandCaller& call, std::span<RedisValue> fields);

// The one command that reads all of a key, which may be a string.
std::vector<std::string> WholeReadCommand(const std::string& key, const std::string& type);
// `reply` is that of this command for a collection, and no error.
absl::Status SplitWholeReply(const std::string& key, const std::string& type, RedisValue reply, const PartSink& sink);

}  // namespace henge::cli
