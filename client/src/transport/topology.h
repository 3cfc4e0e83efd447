// Keeps the client's view of the ring up to date: fetches the cluster state when a reply names a newer one.
//
// Thread-safe. Owned by the Engine. One fetch runs at a time.
#pragma once

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "client/src/transport/io_loop.h"
#include "client/src/transport/node_pool.h"
#include "client/src/transport/ring_view.h"

namespace henge::sdk {

class Topology {
 public:
  // `endpoints_only`: connects to no other node, whatever the ring says.
  Topology(IoLoop& loop, const std::vector<std::string>& endpoints, bool endpoints_only, NodePool::Factory factory);

  // Learns the cluster and its ring from the first endpoint that answers. Then it waits a moment for the connections to
  // all members. FAILED_PRECONDITION if an endpoint belongs to another cluster. Blocks; must not run on the loop.
  // With an `origin`, it ignores the endpoints of other clusters, and fails only if no other one answers.
  absl::Status Bootstrap(SteadyDuration timeout, ClusterId origin);
  // In place of Bootstrap: returns at once, and asks the endpoints until one of them has told the ring.
  void BootstrapLater(SteadyDuration timeout, ClusterId origin);
  void Close();

  RingViewPtr view() const;
  bool has_ring() const { return has_ring_.load(); }
  // A node has named this version of the cluster state.
  void OnStateVersion(uint64_t version);
  // The newest version that any node has named.
  uint64_t known_version() const {
    return std::max(version_.load(std::memory_order_relaxed), version_wanted_.load(std::memory_order_relaxed));
  }
  void OnReadiness();

  // A connected node that takes calls, a different one at each call. If there is none, one that may soon. Null before
  // the first ring, and after Close.
  std::shared_ptr<Connection> AnyNode(std::span<const Connection* const> passed_over = {});
  // Whether `error` is a denial, and a node is left after so many that have denied the call. Each node has an access
  // file of its own, and one may lag behind.
  bool MayAskAnother(const absl::Status& error, size_t denials) const;
  // The error of a call that finds no node: UNAVAILABLE, unless all endpoints refuse to tell the first ring.
  absl::Status NoneConnected() const;

 private:
  // Returns the connections to the endpoints.
  std::vector<std::shared_ptr<Connection>> Begin(ClusterId origin);
  void FetchUntilKnown(const std::shared_ptr<Connection>& from, SteadyDuration timeout);
  void Fetch(const std::shared_ptr<Connection>& from, SteadyDuration timeout,
             absl::AnyInvocable<void(absl::Status)> done);
  // As Fetch, but asks again while there is no connection and no other endpoint has answered.
  void FetchFirst(std::shared_ptr<Connection> from, SteadyTime deadline, std::function<void(absl::Status)> done);
  void FetchNewer();
  absl::Status Install(const std::string& state, ReleaseLevel level);
  // Whether a connected endpoint turned out to be of another cluster.
  absl::Status CheckEndpoints() const;
  bool Closed() const;

  IoLoop& loop_;
  const std::vector<std::string> endpoints_;
  const bool endpoints_only_;
  NodePool pool_;
  std::atomic<uint64_t> next_node_{0};
  std::atomic<uint64_t> version_{0};         // of view_
  std::atomic<uint64_t> version_wanted_{0};  // the newest that a node named
  std::atomic<bool> fetching_{false};
  std::atomic<bool> has_ring_{false};

  std::mutex install_mutex_;  // one thread at a time installs a state
  ClusterId origin_;          // of the client's cluster, which never changes; none until the first state. Guarded by it
  mutable std::mutex mutex_;
  std::condition_variable changed_;  // signals a change of view_ or of a connection's readiness
  RingViewPtr view_;
  std::map<std::string, absl::Status> first_errors_;  // of BootstrapLater, by endpoint
  bool closed_ = false;
};

}  // namespace henge::sdk
