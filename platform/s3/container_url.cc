#include "platform/s3/container_url.h"

#include <arpa/inet.h>
#include <curl/curl.h>

#include <array>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr char kEcsAgent[] = "169.254.170.2";
constexpr char kEksAgent[] = "169.254.170.23";
constexpr char kEksAgentIpv6[] = "[fd00:ec2::23]";

// Returns one part of `url`, or an empty string if the URL is malformed. It uses libcurl's parser, so that the host
// which FindContainerUrl() approves is the host to which libcurl connects.
std::string PartOfUrl(const std::string& url, CURLUPart part) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_DISALLOW_USER) != CURLUE_OK) return "";
  char* text = nullptr;
  if (curl_url_get(parsed.get(), part, &text, 0) != CURLUE_OK) return "";
  const std::unique_ptr<char, decltype(&curl_free)> owner(text, curl_free);
  return absl::AsciiStrToLower(text);
}

bool IsAgentHost(const std::string& host) {
  std::array<unsigned char, sizeof(in_addr)> ipv4{};
  if (inet_pton(AF_INET, host.c_str(), ipv4.data()) == 1 && ipv4[0] == IN_LOOPBACKNET) return true;
  return host == "localhost" || host == "[::1]" || host == kEcsAgent || host == kEksAgent || host == kEksAgentIpv6;
}

}  // namespace

absl::StatusOr<std::string> FindContainerUrl(const VariableReader& variable) {
  if (const std::string path = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); !path.empty()) {
    if (path.starts_with('/')) return absl::StrCat("http://", kEcsAgent, path);
    return absl::FailedPreconditionError("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must be a path that begins with '/'");
  }
  std::string url = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (url.empty()) return url;
  const std::string scheme = PartOfUrl(url, CURLUPART_SCHEME);
  if (scheme == "https" || (scheme == "http" && IsAgentHost(PartOfUrl(url, CURLUPART_HOST)))) return url;
  return absl::FailedPreconditionError(
      absl::StrCat("AWS_CONTAINER_CREDENTIALS_FULL_URI must be a URL without a user. It carries secrets, so it needs "
                   "https:// unless ",
                   "its host is a loopback address, ", kEcsAgent, ", ", kEksAgent, " or ", kEksAgentIpv6));
}

}  // namespace henge
