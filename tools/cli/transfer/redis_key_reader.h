// Reads keys from a running Redis, each with its value and TTL from one instant. One thread uses a reader, and its
// calls block.
//
// A small key takes one command. One command for a large key would stall the server, so such a key is read in pages
// under WATCH. If it changes meanwhile, or the user may not run WATCH, one command reads it after all. A key that is
// too large even for that fails.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/cli/transfer/key_copy.h"
#include "tools/cli/transfer/redis_link.h"

namespace henge::cli {

class RedisKeyReader {
 public:
  // Receives each key, or the reason why it can't be copied. For UNIMPLEMENTED, the message is the name of a type that
  // Henge lacks.
  using Sink = std::function<absl::Status(const std::string& key, absl::StatusOr<KeyCopy>)>;

  // `link` must outlive the reader.
  static absl::StatusOr<RedisKeyReader> Open(RedisLink& link);

  // Reads `keys` from the selected database. Returns only errors of `sink` and of the connection.
  absl::Status Read(std::vector<std::string> keys, const Sink& sink);

 private:
  struct Measured {
    std::string key;
    RedisValue type = {};  // The reply to TYPE, which may be an error.
    int64_t bytes = 0;     // The key's size, as the server estimates it.
    int64_t members = 0;

    // Estimates the memory, in bytes, that the key's whole reply takes in this process.
    int64_t weight() const;
    bool is_supported() const { return type.text == "string" || IsCollectionType(type.text); }
  };

  RedisKeyReader(RedisLink& link, bool has_transactions) : link_(&link), has_transactions_(has_transactions) {}

  absl::StatusOr<std::vector<Measured>> Measure(std::vector<std::string> keys);
  // Adds the expiries of hash fields to `replies`, which answer the commands of ReadWhole().
  absl::Status AddFieldExpiries(std::span<const Measured> keys, std::span<RedisValue> replies);
  absl::Status ReadSmall(std::span<const Measured> keys, const Sink& sink);
  absl::Status PassAlone(const std::string& key, const Sink& sink);
  // The next three functions yield ABORTED for a key whose next attempt may succeed.
  absl::StatusOr<KeyCopy> AttemptAlone(const std::string& key);
  absl::StatusOr<KeyCopy> ReadWatched(const Measured& key);
  absl::StatusOr<std::vector<absl::StatusOr<KeyCopy>>> ReadWhole(std::span<const Measured> keys);

  RedisLink* link_;
  bool has_transactions_;
};

}  // namespace henge::cli
