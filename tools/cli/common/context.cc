#include "tools/cli/common/context.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/model/ring/stored_key.h"
#include "tools/cli/common/redis_url.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

Context::Context(Terminal& terminal, CommonFlags flags) : terminal_(terminal), flags_(std::move(flags)) {
  // A line of the shell that names other endpoints means their cluster.
  const bool of_shell = flags_.endpoints == terminal_.environment("HENGE_ENDPOINTS");
  if (!of_shell || !absl::SimpleAtoi(terminal_.environment(kShellClusterVariable), &cluster_)) cluster_ = 0;
}

AdminOptions Context::ForAdmin() const {
  AdminOptions options = flags_.ForAdmin();
  options.cluster = cluster_;
  return options;
}

Output Context::output(Output for_people, Output for_programs) const {
  if (flags_.output != Output::kAuto) return flags_.output;
  return terminal_.out_is_terminal ? for_people : for_programs;
}

absl::StatusOr<Client> Context::Connect() {
  ClientOptions options;
  options.tls = flags_.tls;
  options.token_file = flags_.token_file;
  options.timeout = flags_.timeout;
  options.connect_timeout = std::min(options.connect_timeout, flags_.timeout);
  options.endpoints_only = flags_.direct;
  options.cluster = cluster_;
  absl::StatusOr<Client> client = Client::Connect(flags_.endpoints, options);
  if (!client.ok()) return client;
  const size_t owners = client->Owners("").size();
  if (flags_.consistency.kind == ConsistencyFlag::Kind::kCount && flags_.consistency.count > owners) {
    return absl::InvalidArgumentError(absl::StrCat("--consistency ", flags_.consistency.count,
                                                   " can't be met: a key of this cluster has ", owners,
                                                   owners == 1 ? " owner" : " owners"));
  }
  return client;
}

namespace {

// Keys differ in their number of owners while N changes, and after the loss of a member.
uint32_t FewestOwners(const Client& client) {
  size_t fewest = kReplicasMax;
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    fewest = std::min(fewest, client.Owners(PartitionTag(PartitionId(p))).size());
  }
  return static_cast<uint32_t>(fewest);
}

}  // namespace

CallOptions Context::CallOptionsFor(const Client& client) const {
  CallOptions options;
  options.bucket = flags_.bucket;
  const bool is_all = flags_.consistency.kind == ConsistencyFlag::Kind::kAll;
  options.quorum = ToQuorum(flags_.consistency, is_all ? FewestOwners(client) : 0);
  options.timeout = flags_.timeout;
  return options;
}

void Context::Say(const std::string& message) {
  if (has_output_) terminal_.out.flush();
  if (terminal_.out_is_unwanted()) return;
  err() << (terminal_.styled() ? "\033[1mhenge:\033[0m " : "henge: ") << WithoutRedisPassword(message) << '\n';
}

ExitCode Context::Fail(const absl::Status& status) {
  Say(absl::StrCat(absl::StatusCodeToString(status.code()), ": ", status.message()));
  const absl::Status shown(status.code(), WithoutRedisPassword(std::string(status.message())));
  if (flags_.output == Output::kJson && !has_output_) out() << PrettyJson(FailureJson(shown)) << '\n';
  return ExitCodeOf(status);
}

}  // namespace henge::cli
