// Finds out whether this member's start is a part of a *cold start*, in which no member of the site has kept running.
// All disks may then be old copies, and nobody here could tell. So the map notes it, and the other sites compare all
// their records with this one (S40).
//
// Owned by the SiteAgent; control loop only.
#pragma once

#include <optional>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"

namespace henge {

class StartCheck {
 public:
  // `core` outlives it.
  explicit StartCheck(AgentCore& core) : core_(core) {}

  // Begins the check at the first call. It ends by setting the core's `is_start_checked`. Call it for each new state.
  void Poll();

 private:
  Task<void> Run();
  // Members can't ask each other before that level, so any start until then counts as a cold one.
  Task<void> NoteEarlyStart(uint64_t start_ms);
  // Returns the cold start that this member's map has to show, or nothing if it has to ask again.
  Task<std::optional<uint64_t>> FindOrNoteColdStart();

  AgentCore& core_;
  bool has_begun_ = false;
  // The time of this member's start, while that waits for the sites to reach kLevelOfColdStarts.
  std::optional<uint64_t> unchecked_start_ms_;
  TaskScope tasks_;
};

}  // namespace henge
