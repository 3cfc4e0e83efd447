// The surroundings of a command: the common flags, the terminal, and the ways to report its end.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "henge/admin.h"
#include "henge/client.h"
#include "tools/cli/common/exit_code.h"
#include "tools/cli/common/flags.h"
#include "tools/cli/output/terminal.h"

namespace henge::cli {

// By this variable a shell tells its commands the id of the cluster at HENGE_ENDPOINTS. henged would take a name that
// begins with HENGE_ for a setting.
inline constexpr char kShellClusterVariable[] = "_HENGE_SHELL_CLUSTER";

class Context {
 public:
  Context(Terminal& terminal, CommonFlags flags);

  Terminal& terminal() { return terminal_; }
  // For data. After the first call a failure prints no document of its own.
  std::ostream& out() {
    has_output_ = true;
    return terminal_.out;
  }
  std::ostream& err() { return terminal_.err; }
  const CommonFlags& flags() const { return flags_; }

  // The output that --output names; without it, `for_people` on a terminal and `for_programs` elsewhere.
  Output output(Output for_people, Output for_programs) const;
  Output output() const { return output(Output::kTable, Output::kTable); }

  // For a command that lasts: from now on it talks only to the cluster with this origin, wherever its addresses lead.
  void StayIn(ClusterId origin) { cluster_ = origin.value(); }
  // 0 if any cluster will do.
  uint64_t cluster() const { return cluster_; }

  absl::StatusOr<Client> Connect();
  // For the calls of henge/admin.h.
  AdminOptions ForAdmin() const;
  // For calls of `client`, with the bucket, consistency and timeout of the flags.
  CallOptions CallOptionsFor(const Client& client) const;

  // Prints "henge: message" to standard error.
  void Say(const std::string& message);
  // Says what went wrong. With -o json a command prints one document in any case: this one, unless it has printed its
  // own.
  ExitCode Fail(const absl::Status& status);
  ExitCode UsageError(const std::string& message) { return Fail(absl::InvalidArgumentError(message)); }

 private:
  Terminal& terminal_;
  CommonFlags flags_;
  uint64_t cluster_ = 0;
  bool has_output_ = false;
};

using Action = std::function<ExitCode(Context&)>;

}  // namespace henge::cli
