// The reply to a write of a linearizable key, packed into two integers. The key's record stores it, so that a retry of
// the write gets the same reply (T8).
//
// A plain value. It doesn't record whether it answers an SDK operation or a Redis command, because the retry's own
// request shows that.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace henge {

class KeptReply {
 public:
  // The stored form, as docs/internals/FORMAT.md describes it.
  struct Stored {
    uint64_t first = 0;
    int64_t second = 0;

    bool operator==(const Stored&) const = default;
  };
  // The reply to an SDK operation. The fields mean the same as in ClientReply.
  struct OfOperation {
    uint64_t version = 0;
    int64_t number = 0;
  };

  KeptReply() = default;
  explicit KeptReply(Stored stored) : stored_(stored) {}
  explicit KeptReply(OfOperation reply) : stored_{reply.version, reply.number} {}
  // Packs the reply to a Redis command. Only an integer or a reply of up to 15 bytes is kept.
  static KeptReply OfCommand(std::string_view reply);

  Stored stored() const { return stored_; }
  OfOperation AsOperation() const { return {stored_.first, stored_.second}; }
  // Returns the reply to a Redis command, or nullopt if it was too long to keep.
  std::optional<std::string> AsCommand() const;

  bool operator==(const KeptReply&) const = default;

 private:
  Stored stored_;
};

}  // namespace henge
