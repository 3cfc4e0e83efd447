// Deletes single entries of a stream, and handles the consumer groups that still refer to them.
//
// Lives on a command handler's stack, on the sequencer's loop, and charges the command's work budget.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "redis/streams/consumer_group.h"

namespace henge {

enum class ReferencePolicy : uint8_t {
  kKeepRef,  // The deleted entry stays pending in its groups.
  kDelRef,   // The entry is also removed from all groups' pending entries.
  kAcked,    // The entry is deleted only if every group has read and acknowledged it.
};

std::optional<ReferencePolicy> ParseReferencePolicy(std::string_view word);

// The numbers are the codes in the replies of XDELEX and XACKDEL.
enum class EntryFate : int8_t { kAbsent = -1, kDeleted = 1, kReferenced = 2 };

class EntryDeleter {
 public:
  // The stream must exist.
  EntryDeleter(const StreamKey& stream, ReferencePolicy policy);

  // Deletes one entry. As in Redis, the groups are checked first, so even an absent entry may be kReferenced.
  EntryFate Delete(StreamId id);
  // Stores the greatest deleted id, and publishes the event "xdel". Call it after Delete, but not after Trim.
  void Finish() const;

  // Deletes up to `most` of the first `among` entries, oldest first. Returns how many it deleted.
  size_t Trim(size_t among, size_t most);

 private:
  StreamKey stream_;
  ReferencePolicy policy_;
  std::vector<ConsumerGroup> groups_;  // Empty with kKeepRef, which ignores the groups.
  StreamFacts facts_;
  bool has_deleted_ = false;
};

}  // namespace henge
