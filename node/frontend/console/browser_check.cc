#include "node/frontend/console/browser_check.h"

#include <arpa/inet.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "platform/net/host_port.h"

namespace henge {
namespace {

std::string HostOf(const std::string& header) {
  // An IPv6 address without a port ends with its bracket.
  std::string host = SplitHostPort(header.ends_with(']') ? header + ":0" : header).host;
  if (host.ends_with('.')) host.pop_back();
  return host;
}

bool IsAddress(const std::string& host) {
  in_addr ipv4{};
  in6_addr ipv6{};
  return inet_pton(AF_INET, host.c_str(), &ipv4) == 1 || inet_pton(AF_INET6, host.c_str(), &ipv6) == 1;
}

bool IsKnown(const std::string& host, const std::vector<std::string>& hosts) {
  if (host.empty()) return false;
  if (IsAddress(host) || host.find('.') == std::string::npos) return true;
  return std::any_of(hosts.begin(), hosts.end(), [&host](const std::string& known) {
    return absl::EqualsIgnoreCase(AbslText(known), AbslText(host));
  });
}

}  // namespace

absl::Status CheckSender(const SenderHeaders& sender, const std::vector<std::string>& hosts) {
  const std::string host = HostOf(sender.host);
  if (!IsKnown(host, hosts)) {
    return absl::PermissionDeniedError(
        absl::StrCat("nobody knows this node as \"", host,
                     "\": ask for the node's address or for the name that the cluster has for it, or add this one to ",
                     "the setting admin_hosts"));
  }
  const bool own_origin = sender.origin.empty() || sender.origin == absl::StrCat("http://", sender.host) ||
                          sender.origin == absl::StrCat("https://", sender.host);
  const bool own_page = sender.fetch_site.empty() || sender.fetch_site == "same-origin" || sender.fetch_site == "none";
  if (own_origin && own_page) return absl::OkStatus();
  return absl::PermissionDeniedError("a page of another origin may not read this");
}

}  // namespace henge
