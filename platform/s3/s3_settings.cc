#include "platform/s3/s3_settings.h"

#include <algorithm>
#include <cstdlib>
#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr std::string_view kS3Scheme = "s3://";
constexpr size_t kBucketNameBytesMin = 3;
constexpr size_t kBucketNameBytesMax = 63;

bool HasOnlyLettersAnd(std::string_view text, std::string_view signs) {
  return std::ranges::all_of(text, [signs](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || signs.find(c) != std::string_view::npos;
  });
}

std::string SettingOr(const std::string& setting, const VariableReader& variable,
                      std::initializer_list<const char*> names) {
  std::string value = setting;
  for (const char* name : names) {
    if (value.empty()) value = variable(name);
  }
  return value;
}

absl::Status CheckS3Endpoint(std::string_view endpoint) {
  if (endpoint.empty()) return absl::OkStatus();
  const bool has_scheme = endpoint.starts_with("http://") || endpoint.starts_with("https://");
  if (has_scheme && HasOnlyLettersAnd(endpoint.substr(endpoint.find("//") + 2), ".-_:[]")) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "s3.endpoint (or AWS_ENDPOINT_URL) must be https://HOST[:PORT] or http://HOST[:PORT], without a user or a path");
}

}  // namespace

std::string ReadProcessVariable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): a node never changes its environment
  return value == nullptr ? "" : value;
}

std::string S3Place::AwsHost(std::string_view service) const {
  return absl::StrCat(std::string(service), ".", region, ".amazonaws.com", region.starts_with("cn-") ? ".cn" : "");
}

std::string S3Place::BucketUrl() const {
  std::string url = endpoint.empty() ? "https://" + AwsHost("s3") : endpoint;
  if (path_style) return absl::StrCat(url, "/", bucket);
  return url.insert(url.find("//") + 2, bucket + ".");
}

bool IsUrl(std::string_view backup_dir) {
  const size_t end = backup_dir.find("://");
  return end != std::string_view::npos && HasOnlyLettersAnd(backup_dir.substr(0, end), "+");
}

bool IsRegionName(std::string_view text) { return !text.empty() && HasOnlyLettersAnd(text, "-_"); }

absl::StatusOr<S3Place> FindS3Place(std::string_view url, const S3Settings& settings, const VariableReader& variable) {
  if (!url.starts_with(kS3Scheme)) {
    return absl::InvalidArgumentError(
        "backup_dir must be a directory or s3://BUCKET/PREFIX. Another store that speaks S3 is named in s3.endpoint");
  }
  url.remove_prefix(kS3Scheme.size());
  S3Place place{.bucket = std::string(url.substr(0, url.find('/')))};
  if (place.bucket.size() < kBucketNameBytesMin || place.bucket.size() > kBucketNameBytesMax ||
      !HasOnlyLettersAnd(place.bucket, ".-_")) {
    return absl::InvalidArgumentError(
        "the bucket in backup_dir needs 3 to 63 letters, digits, dots or hyphens. A host belongs in s3.endpoint, and "
        "keys in the environment or in s3.credentials_file");
  }
  place.prefix = url.substr(std::min(url.size(), place.bucket.size() + 1));
  if (!place.prefix.empty() && !place.prefix.ends_with('/')) place.prefix += '/';
  for (const char* step : {"//", "/./", "/../"}) {
    if (("/" + place.prefix).find(step) == std::string::npos) continue;
    return absl::InvalidArgumentError(
        "the prefix in backup_dir has an empty part, '.' or '..': write it without these");
  }
  place.endpoint = SettingOr(settings.endpoint, variable, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  if (place.endpoint.ends_with('/')) place.endpoint.pop_back();
  if (absl::Status usable = CheckS3Endpoint(place.endpoint); !usable.ok()) return usable;
  place.region = SettingOr(settings.region, variable, {"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (place.region.empty()) place.region = "us-east-1";
  if (!IsRegionName(place.region)) {
    return absl::InvalidArgumentError("s3.region (or AWS_REGION) must be the name of a region, such as eu-central-1");
  }
  if (settings.addressing != "auto" && settings.addressing != "path" && settings.addressing != "host") {
    return absl::InvalidArgumentError("s3.addressing must be auto, path or host");
  }
  // A bucket name with a dot needs path-style URLs, because AWS's wildcard certificates don't cover it.
  const bool needs_path = !place.endpoint.empty() || !HasOnlyLettersAnd(place.bucket, "-");
  place.path_style = settings.addressing == "auto" ? needs_path : settings.addressing == "path";
  place.credentials_file = settings.credentials_file;
  place.ca_file = SettingOr(settings.ca_file, variable, {"AWS_CA_BUNDLE"});
  return place;
}

}  // namespace henge
