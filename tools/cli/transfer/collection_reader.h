// Reads a collection from Henge or Redis, and turns the replies into parts of bounded size, as an export holds them.
// One thread runs each read.
//
// A single command reads a collection at one instant, but needs memory for all of it. Reading in pages holds only one
// reply and one part at a time, but the caller must detect changes of the key between pages.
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

// Runs one command. Turns an error reply into FAILED_PRECONDITION with the reply's text.
using CommandCaller = std::function<absl::StatusOr<RedisValue>(const std::vector<std::string>&)>;
CommandCaller CallerOf(const Redis& redis);

struct CollectionRead {
  std::string key;
  std::string type;
  size_t count = kPartRowsMax;  // The members to request in the first page. Later pages adapt to the sizes seen.
  // The reply to FirstCommand(), if the caller has already sent it in a batch for many keys.
  std::optional<RedisValue> first_reply = {};

  std::vector<std::string> FirstCommand() const;
};

// Reads a collection in pages, and passes its parts to `sink`. Returns false if there was nothing to read. If the key
// disappears meanwhile, the collection simply ends there.
absl::StatusOr<bool> ReadCollection(CollectionRead read, const CommandCaller& call, const PartSink& sink);

// `fields` holds the names and values of a hash as a server sent them. FieldExpiriesCommand returns the command that
// asks for their expiries, and TakeFieldExpiries adds its reply to `fields`. If the server lacks the command, nothing
// is added.
std::vector<std::string> FieldExpiriesCommand(const std::string& key, std::span<const RedisValue> fields);
absl::Status TakeFieldExpiries(const absl::StatusOr<RedisValue>& reply, std::span<RedisValue> fields);
// Asks for the expiries of any number of `fields`, in batches, and adds them to `fields`.
absl::Status ReadFieldExpiries(const std::string& key, const CommandCaller& call, std::span<RedisValue> fields);

// Returns the single command that reads all of a key. The key may be a string.
std::vector<std::string> WholeReadCommand(const std::string& key, const std::string& type);
// Splits a collection into parts. `reply` must be a successful reply to WholeReadCommand.
absl::Status SplitWholeReply(const std::string& key, const std::string& type, RedisValue reply, const PartSink& sink);

}  // namespace henge::cli
