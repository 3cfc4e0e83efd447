// Where backups lie in S3, and how a node gets there. Plain values without secrets.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace henge {

// An empty one is taken from the variables of the environment that AWS's tools read.
struct S3Settings {
  std::string endpoint;
  std::string region;
  std::string addressing = "auto";
  std::string credentials_file;
  std::string ca_file;
};

// The value of a variable of the environment; empty if it isn't set.
using VariableReader = std::function<std::string(const char* name)>;
std::string ReadProcessVariable(const char* name);

struct S3Place {
  std::string bucket;
  std::string prefix;    // empty, or ends with a slash
  std::string endpoint;  // with its scheme and without a last slash; empty: that of AWS in the region
  std::string region;
  bool path_style = false;
  std::string credentials_file;  // of the settings
  std::string ca_file;

  // Without a last slash.
  std::string BucketUrl() const;
  // Of AWS's `service` in the region.
  std::string AwsHost(std::string_view service) const;
};

// Whether `backup_dir` is a URL, of any kind.
bool IsUrl(std::string_view backup_dir);
bool IsRegionName(std::string_view text);
// INVALID_ARGUMENT. Its message never cites a URL, which may hold a password.
absl::StatusOr<S3Place> FindS3Place(std::string_view url, const S3Settings& settings, const VariableReader& variable);

}  // namespace henge
