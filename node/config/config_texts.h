// Texts about the settings, for people. All follow from the schema.
#pragma once

#include <string>
#include <vector>

#include "node/config/config_sources.h"
#include "node/config/node_config.h"

namespace henge {

std::string HelpText();
std::string SampleConfig();   // a file with every setting, its default and its meaning
std::string ReferencePage();  // docs/reference/configuration.md
// Every setting with the value that `config` has, and where it is from. A secret is left out.
std::string DescribeSettings(const Settings& settings, const NodeConfig& config);
std::string HengedManualPage();  // henged(1)

// A setting as others may see it.
struct ReportedSetting {
  std::string name;
  std::string value;  // a secret is left out; "auto": the value is what the node derives from its machine
  bool own = false;   // members differ in it by nature, as in their addresses and files
};
// All settings, as `config` has them.
std::vector<ReportedSetting> ReportSettings(const NodeConfig& config);
// What --version prints.
std::string VersionText();

}  // namespace henge
