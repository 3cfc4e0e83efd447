// Tells whether a command, transaction or script stores new data, or only drains a queue. A nearly full disk refuses
// new data but allows draining (P37), although a consumer writes too: a cursor, a pending entry or a moved item.
//
// A pure value that tracks one command, transaction or script.
#pragma once

#include <cstddef>
#include <string_view>

#include "redis/command_spec.h"

namespace henge {

// A transaction or script that drains a queue may store this many bytes more than it frees, and still run on a nearly
// full disk. That allows for a job's lock and its result, for example.
inline constexpr size_t kConsumerNoteBytesMax = 4096;

// Returns whether the command stores new data when it runs by itself.
bool StoresData(const CommandSpec& spec);

class DiskNeed {
 public:
  // These methods record one change. `command` names the command that makes it. `bytes` is about the size of the string
  // or the member.
  void NoteStored(std::string_view command, size_t bytes);
  void NoteRemoved(std::string_view command, size_t bytes);

  bool stores() const;

 private:
  bool consumes_ = false;
  size_t removed_bytes_ = 0;  // The bytes that consuming commands (CommandSpec::kConsumes) removed.
  size_t moved_bytes_ = 0;    // The bytes that consuming commands stored.
  size_t added_bytes_ = 0;    // The bytes that all other commands stored.
};

}  // namespace henge
