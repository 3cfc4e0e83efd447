// Puts together what operators see of the sites. Control loop only; the core outlives the task.
#pragma once

#include "sites/agent/agent_core.h"

namespace henge {

// Without `asks_members` it shows only what this member knows, and counts no keys.
Task<SiteReport> ReportOnSites(AgentCore* core, bool asks_members);

}  // namespace henge
