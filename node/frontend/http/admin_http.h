// The HTTP port for those who watch a node: /metrics for Prometheus, /livez and /readyz for supervisors, and for people
// the console (console.h).
//
// Owned by the process's set-up code. It serves from before the store is open until the process ends, so that a long
// recovery doesn't look like a dead process. A few threads of its own answer; each method is thread-safe.
//
// A page of another origin may lead a browser here. Its requests, and all requests for an unknown name, get the status
// of /livez and /readyz, and nothing else (node/frontend/console/browser_check.h).
//
// The port has no encryption and asks for no certificate. So on a node that knows its clients, other machines get only
// what programs need: metrics and health (node/frontend/console/caller.h).
//
// /livez says whether this process works. It never depends on other members: else a supervisor would restart healthy
// nodes during a partition. /readyz says whether the next node may be stopped
// (node/model/readiness.h), and /readyz?serving whether this one serves clients.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/model/ring/ring.h"
#include "node/frontend/console/caller.h"
#include "node/frontend/console/console_source.h"
#include "node/frontend/http/metrics_page.h"
#include "node/shards/node_figures.h"

namespace henge {

// The data of a running node that the pages read. Any thread calls these.
struct NodeView {
  MemberId self;
  std::function<RingPtr()> ring;
  // Why this node lets no client in; OK if it does.
  std::function<absl::Status()> serving;
  // Why the next node may not be stopped; OK if it may.
  std::function<absl::Status()> ready;
  // Answers as soon as each loop of the node has had its turn, or never if one is stuck.
  std::function<void(absl::AnyInvocable<void(NodeFigures)>)> collect;
  std::function<CertificateExpiries()> certificates = [] { return CertificateExpiries(); };
  ConsoleSource* console = nullptr;  // null: the node shows none
};

// How a node is now, for a supervisor.
struct NodeCondition {
  absl::Status live;  // an error if a loop is stuck
  std::string text;   // for people: whether it serves, and how far a recovery has come
};

class AdminHttp {
 public:
  // Whether the caller may see more than metrics and health. Any thread; an error tells the caller why not.
  using CallerCheck = std::function<absl::Status(const ConsoleCaller&)>;

  // `address` is HOST:PORT; port 0 takes a free one. `hosts` are names of this node that the cluster doesn't know.
  // Without `check`, everybody may see all. Errors as BindAddress().
  static absl::StatusOr<std::unique_ptr<AdminHttp>> Start(const std::string& address,
                                                          std::vector<std::string> hosts = {},
                                                          CallerCheck check = nullptr);
  ~AdminHttp();
  AdminHttp(const AdminHttp&) = delete;
  AdminHttp& operator=(const AdminHttp&) = delete;

  // HOST:PORT with the port that is in use.
  const std::string& address() const;

  // Waits for the node's loops, a few seconds at most.
  NodeCondition Condition();

  // From now on the pages tell of this node. Everything in `view` must work until Detach().
  void Attach(NodeView view);
  // There is no node now; `phase` says why, such as "stopping". No function of the view runs after the return.
  void Detach(std::string phase);

 private:
  class Impl;
  explicit AdminHttp(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace henge
