// StartCheck finds out whether this member's start is part of a *cold start*, in which no member of the site has kept
// running. All disks may then be old copies, and no member could tell. The site map therefore records a cold start, and
// the other sites compare all their records with this site (S40).
//
// Owned by the SiteAgent; control loop only.
#pragma once

#include <optional>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"

namespace henge {

class StartCheck {
 public:
  // `core` must outlive the check.
  explicit StartCheck(AgentCore& core) : core_(core) {}

  // Starts the check at the first call. The check ends by setting `AgentCore::is_start_checked`. Call it for each new
  // cluster state.
  void Poll();

 private:
  Task<void> Run();
  // Records in the site map, as a restart of the whole site, a start that happened before the sites reached
  // kLevelOfColdStarts. Below that level, a member can't ask whether the others kept running.
  Task<void> NoteEarlyStart(uint64_t start_ms);
  // Asks the other members whether one of them kept running, and otherwise records a cold start (a restart of all
  // members) in the site map. Returns the time of the site's last cold start, which the caller waits to see in this
  // member's map. Returns nullopt if the caller has to try again.
  Task<std::optional<uint64_t>> FindOrNoteColdStart();

  AgentCore& core_;
  bool has_begun_ = false;
  // The time of this member's start, kept until all sites reach kLevelOfColdStarts.
  std::optional<uint64_t> unchecked_start_ms_;
  TaskScope tasks_;
};

}  // namespace henge
