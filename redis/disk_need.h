// Tells whether a command, transaction or script stores new data, or only drains a queue. A nearly full disk refuses
// the first and takes the second (P37), though a consumer writes too: a cursor, a pending entry, an item that it moves.
//
// A pure value, for one command, transaction or script.
#pragma once

#include <cstddef>
#include <string_view>

#include "redis/command_spec.h"

namespace henge {

// A transaction or script that consumes may store so much more than it frees, such as a job's lock and its result.
inline constexpr size_t kConsumerNoteBytesMax = 4096;

// Whether the command is one that stores new data when it runs by itself.
bool StoresData(const CommandSpec& spec);

class DiskNeed {
 public:
  // `command` is the name of the row that makes the change. `bytes` are about those of the string or the member.
  void NoteStored(std::string_view command, size_t bytes);
  void NoteRemoved(std::string_view command, size_t bytes);

  bool stores() const;

 private:
  bool consumes_ = false;
  size_t removed_bytes_ = 0;  // by the commands of consumers
  size_t moved_bytes_ = 0;    // stored by them
  size_t added_bytes_ = 0;    // stored by other commands
};

}  // namespace henge
