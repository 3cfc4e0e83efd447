// What the retry of a write to a linearizable key is told (T8), in the two integers that a record keeps for it.
//
// A pure value. It doesn't say which kind of request it belongs to: the retry knows that.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace henge {

class KeptReply {
 public:
  // As docs/internals/FORMAT.md has them.
  struct Stored {
    uint64_t first = 0;
    int64_t second = 0;

    bool operator==(const Stored&) const = default;
  };
  // As in ClientReply.
  struct OfOperation {
    uint64_t version = 0;
    int64_t number = 0;
  };

  KeptReply() = default;
  explicit KeptReply(Stored stored) : stored_(stored) {}
  explicit KeptReply(OfOperation reply) : stored_{reply.version, reply.number} {}
  // Of a Redis command. Only an integer or a short reply is kept.
  static KeptReply OfCommand(std::string_view reply);

  Stored stored() const { return stored_; }
  OfOperation AsOperation() const { return {stored_.first, stored_.second}; }
  // None if it was not kept.
  std::optional<std::string> AsCommand() const;

  bool operator==(const KeptReply&) const = default;

 private:
  Stored stored_;
};

}  // namespace henge
