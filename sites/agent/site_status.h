// Builds the report that operators see of the sites. Control loop only; the core must outlive the task.
#pragma once

#include "sites/agent/agent_core.h"

namespace henge {

// Returns the report. Unless `asks_members` is set, it shows only what this member knows, and counts no keys.
Task<SiteReport> ReportOnSites(AgentCore* core, bool asks_members);

}  // namespace henge
