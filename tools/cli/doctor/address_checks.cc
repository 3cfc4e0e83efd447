#include "tools/cli/doctor/address_checks.h"

#include <algorithm>
#include <future>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::cli {

std::vector<Finding> CheckAddresses(const std::vector<MemberAnswer>& answers, const std::vector<std::string>& endpoints,
                                    const AdminOptions& options) {
  const auto is_endpoint = [&endpoints](const MemberAnswer& answer) {
    return std::ranges::count(endpoints, answer.member->client_address) > 0;
  };
  const bool is_inside = std::ranges::any_of(answers, [&is_endpoint](const MemberAnswer& answer) {
    return answer.status.ok() && answer.status->relay.empty() && !is_endpoint(answer);
  });
  std::vector<std::pair<const Member*, std::future<absl::StatusOr<EncodedClusterState>>>> probes;
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok() || answer.status->relay.empty() || answer.stranger.has_value()) continue;
    if (answer.member->status == MemberStatus::kRemoved || (!is_inside && !is_endpoint(answer))) continue;
    probes.emplace_back(answer.member,
                        std::async(std::launch::async, FetchClusterState, answer.member->client_address, options));
  }
  std::vector<Finding> findings;
  for (auto& [member, probe] : probes) {
    const absl::Status reached = probe.get().status();
    if (reached.ok()) continue;
    findings.push_back({Urgency::kWarning, member->name,
                        absl::StrCat("it answers through other members, but not at ", reached.message()),
                        absl::StrCat("let clients reach ", member->client_address,
                                     " (names, firewall, certificate), or correct its client_advertise")});
  }
  return findings;
}

}  // namespace henge::cli
