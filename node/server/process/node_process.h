// One running node with its store, loops, connections and listeners.
//
// Owned by the main thread; all methods block and belong to it. Shutdown() and the destructor may run on another one.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/runtime/clock.h"
#include "node/config/node_config.h"
#include "node/frontend/http/admin_http.h"
#include "node/server/startup/restart_check.h"
#include "node/server/startup/security_files.h"
#include "node/server/startup/service_notice.h"
#include "platform/os/stop_event.h"
#include "platform/runtime/spdlog_tracer.h"

namespace henge {

class NodeProcess {
 public:
  // Opens the store, starts the loops and listens. `notice` then follows the service of the node: it may have to reach
  // others before it serves clients. `stop` is set if the node fails later. `security` has the files that `config`
  // names. All outlive this object. An error says what to do, and leaves nothing running. CANCELLED: `stop` asked for
  // the end before the node listened.
  static absl::StatusOr<std::unique_ptr<NodeProcess>> Start(const NodeConfig& config, Clock& clock, SpdlogTracer& log,
                                                            StopEvent& stop, ServiceNotice& notice,
                                                            SecurityFiles& security, SettingsReader read_settings);
  ~NodeProcess();
  NodeProcess(const NodeProcess&) = delete;
  NodeProcess& operator=(const NodeProcess&) = delete;

  // Where it listens: the configured addresses, with the ports that were bound.
  const std::string& client_listen() const;
  const std::string& peer_listen() const;
  const std::string& resp_listen() const;           // empty: it has no Redis port
  const std::string& resp_cluster_listen() const;   // likewise
  const std::string& resp_sentinel_listen() const;  // likewise
  const std::string& memcached_listen() const;      // likewise
  const std::string& site_listen() const;           // likewise
  // Where it can be reached, also if it listens on all interfaces.
  std::string client_address() const;
  std::string peer_address() const;

  // For the port of metrics and health. Valid until the destructor runs.
  NodeView View();
  // Any thread, before Shutdown().
  void SetRates(const BackgroundBudgetOptions& rates);

  // Refuses new requests, waits at most `patience` for those in flight, then closes everything. Call it once. False if
  // the time was too short: callbacks may be stuck, or even the store, so the process must end without destroying this
  // object.
  bool Shutdown(Duration patience);

 private:
  class Impl;
  explicit NodeProcess(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace henge
