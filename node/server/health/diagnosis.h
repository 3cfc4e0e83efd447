// Answers Admin.Diagnose: what a report about this node needs besides its status.
//
// Thread-safe; owned by the node's process, outlives the server that asks it. A thread of its own does the work,
// because the disk may take long to answer, or never do.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/runtime/clock.h"
#include "henge/v1/admin.pb.h"
#include "node/config/node_config.h"
#include "node/frontend/http/metrics_page.h"
#include "node/server/startup/restart_check.h"
#include "platform/runtime/side_thread.h"

namespace henge {

class Diagnosis {
 public:
  // `log_tail` returns the last lines of the log, of at most so many bytes.
  Diagnosis(const NodeConfig& config, const Clock& clock,
            std::function<std::vector<std::string>(size_t bytes_max)> log_tail,
            std::function<CertificateExpiries()> certificates, RestartCheck& restart);
  Diagnosis(const Diagnosis&) = delete;
  Diagnosis& operator=(const Diagnosis&) = delete;

  // Fills `reply`, which must live until then, and calls `done` on the thread of this object. False, and nothing done,
  // if too many requests wait already.
  bool Answer(const v1::DiagnoseRequest& request, v1::DiagnoseReply* reply, absl::AnyInvocable<void()> done);

 private:
  void Fill(const v1::DiagnoseRequest& request, v1::DiagnoseReply* reply) const;

  const NodeConfig& config_;
  const Clock& clock_;
  const std::function<std::vector<std::string>(size_t bytes_max)> log_tail_;
  const std::function<CertificateExpiries()> certificates_;
  RestartCheck& restart_;
  SideThread thread_{"diagnosis"};  // last: it uses all of the above
};

}  // namespace henge
