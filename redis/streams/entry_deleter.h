// Deletes single entries of a stream, with regard to the consumer groups that refer to them.
//
// Lives on a handler's stack, on the sequencer's loop, and counts its work.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "redis/streams/consumer_group.h"

namespace henge {

enum class ReferencePolicy : uint8_t {
  kKeepRef,  // the entry stays pending
  kDelRef,   // it is no longer pending in any group
  kAcked,    // it is deleted only if each group has got it, and has acknowledged it
};

std::optional<ReferencePolicy> ParseReferencePolicy(std::string_view word);

// The numbers are those in the replies of XDELEX and XACKDEL.
enum class EntryFate : int8_t { kAbsent = -1, kDeleted = 1, kReferenced = 2 };

class EntryDeleter {
 public:
  // The stream exists.
  EntryDeleter(const StreamKey& stream, ReferencePolicy policy);

  // As in Redis, the groups are asked first, so an absent entry may be referenced, too.
  EntryFate Delete(StreamId id);
  // Stores the greatest deleted id, and publishes the event. A trim does neither.
  void Finish() const;

  // Deletes up to `most` of the first `among` entries, the oldest first. Returns their number.
  size_t Trim(size_t among, size_t most);

 private:
  StreamKey stream_;
  ReferencePolicy policy_;
  std::vector<ConsumerGroup> groups_;  // none with kKeepRef
  StreamFacts facts_;
  bool has_deleted_ = false;
};

}  // namespace henge
