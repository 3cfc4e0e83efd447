// Begins the comparison of all shared records with other sites, and follows it (S41). Control loop only; the core must
// outlive the tasks.
//
// A site can offer only the records that it has. So it learns of those that it lacks only if the other site compares
// too.
#pragma once

#include <string>

#include "sites/agent/agent_core.h"

namespace henge {

// Makes this site's live members compare their records with `site`, or with all sites if it is 0.
Task<absl::Status> BeginCheck(AgentCore* core, SiteId site);
// Makes `site`, or all sites if it is 0, compare their records with this site.
Task<absl::Status> BeginReverseChecks(AgentCore* core, SiteId site);
// Asks the site called `name`, or all sites if it is empty, how far that is. Adds their answers to `report`.
Task<void> AddReverseChecks(AgentCore* core, std::string name, SiteReport* report);

// Serves the other end of those two calls.
Task<AnswerTo<ReverseCheck>> ServeReverseCheck(AgentCore* core, SiteId caller, ReverseCheck call);

}  // namespace henge
