// Reads keys of a running Redis, each with its TTL at one instant. One thread uses it, and its calls block.
//
// A small key takes one command. A large one would hold the server up, so it is read in pages under WATCH. If it
// changes meanwhile, or the user may not watch, one command reads it after all. A key that is too large for that fails.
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
  // Gets each key, or why it can't be copied. The message of UNIMPLEMENTED is a type that Henge lacks.
  using Sink = std::function<absl::Status(const std::string& key, absl::StatusOr<KeyCopy>)>;

  // `link` outlives the reader.
  static absl::StatusOr<RedisKeyReader> Open(RedisLink& link);

  // Keys of the selected database. An error is that of `sink`, or of the connection.
  absl::Status Read(std::vector<std::string> keys, const Sink& sink);

 private:
  struct Measured {
    std::string key;
    RedisValue type = {};  // or an error
    int64_t bytes = 0;     // by the server's estimate
    int64_t members = 0;

    // The memory that its whole reply takes here.
    int64_t weight() const;
    bool is_supported() const { return type.text == "string" || IsCollectionType(type.text); }
  };

  RedisKeyReader(RedisLink& link, bool has_transactions) : link_(&link), has_transactions_(has_transactions) {}

  absl::StatusOr<std::vector<Measured>> Measure(std::vector<std::string> keys);
  // `replies` are those of the commands of ReadWhole.
  absl::Status AddFieldExpiries(std::span<const Measured> keys, std::span<RedisValue> replies);
  absl::Status ReadSmall(std::span<const Measured> keys, const Sink& sink);
  absl::Status PassAlone(const std::string& key, const Sink& sink);
  // These three give ABORTED for a key whose next attempt may succeed.
  absl::StatusOr<KeyCopy> AttemptAlone(const std::string& key);
  absl::StatusOr<KeyCopy> ReadWatched(const Measured& key);
  absl::StatusOr<std::vector<absl::StatusOr<KeyCopy>>> ReadWhole(std::span<const Measured> keys);

  RedisLink* link_;
  bool has_transactions_;
};

}  // namespace henge::cli
