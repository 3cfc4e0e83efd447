// The location of backups in S3, and the settings for reaching it. These values contain no secrets.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace henge {

// The node's s3.* settings. An empty one falls back to the environment variables that AWS's tools read.
struct S3Settings {
  std::string endpoint;
  std::string region;
  std::string addressing = "auto";
  std::string credentials_file;
  std::string ca_file;
};

// Returns the value of an environment variable, or an empty string if it isn't set.
using VariableReader = std::function<std::string(const char* name)>;
std::string ReadProcessVariable(const char* name);

struct S3Place {
  std::string bucket;
  std::string prefix;    // empty, or ends with a slash
  std::string endpoint;  // Has a scheme and no trailing slash. If empty, AWS's endpoint for the region is used.
  std::string region;
  bool path_style = false;
  std::string credentials_file;  // copied from S3Settings
  std::string ca_file;

  // Returns the bucket's URL, without a trailing slash.
  std::string BucketUrl() const;
  // Returns the host name of the AWS service `service` in the region.
  std::string AwsHost(std::string_view service) const;
};

// Returns true if `backup_dir` is a URL with any scheme.
bool IsUrl(std::string_view backup_dir);
bool IsRegionName(std::string_view text);
// Parses an s3:// URL and combines it with the settings. Errors are INVALID_ARGUMENT, and never quote a URL, which may
// contain a password.
absl::StatusOr<S3Place> FindS3Place(std::string_view url, const S3Settings& settings, const VariableReader& variable);

}  // namespace henge
