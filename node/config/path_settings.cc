#include "node/config/path_settings.h"

#include <filesystem>
#include <string>

#include "absl/strings/str_cat.h"
#include "node/config/config_value.h"
#include "platform/os/path_advice.h"

namespace henge {
namespace {

constexpr const char* kPathSettings[] = {
    "data_dir",     "backup_dir",  "access_file",         "ready_file",   "log.file",    "tls.cert",
    "tls.key",      "tls.ca",      "tls.peer_cert",       "tls.peer_key", "tls.peer_ca", "tls.site_cert",
    "tls.site_key", "tls.site_ca", "s3.credentials_file", "s3.ca"};

}  // namespace

absl::Status CheckPathSettings(const NodeConfig& config) {
  for (const char* name : kPathSettings) {
    const std::string path = ConfigValueOf(*FindConfigKey(name), config);
    const std::optional<ShellNotation> notation = FindShellNotation(path);
    if (!notation.has_value() || notation->exists) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        name, " is ", path, ", and only a shell understands ", notation->part,
        ": write the full path, from / on. If you do mean a file or directory of that name, create it first"));
  }
  return absl::OkStatus();
}

void WarnOfLiteralPaths(const NodeConfig& config, Tracer& log) {
  for (const char* name : kPathSettings) {
    const std::string path = ConfigValueOf(*FindConfigKey(name), config);
    if (!FindShellNotation(path).has_value()) continue;
    std::error_code unused;
    log.Event(Severity::kWarning, "PathTakenLiterally",
              {{"setting", std::string(name)}, {"path", std::filesystem::absolute(path, unused).string()}});
  }
}

}  // namespace henge
