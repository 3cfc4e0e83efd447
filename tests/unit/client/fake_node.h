// A node for the SDK's tests: real gRPC on a free loopback port, with answers that the test chooses.
#pragma once

#include <grpcpp/server.h>

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/model/ring/cluster_state.h"
#include "henge/v1/admin.grpc.pb.h"
#include "henge/v1/client.grpc.pb.h"
#include "tests/support/reserved_port.h"

namespace henge {

class FakeNode {
 public:
  // The reply to a request. Without a value the node never answers it.
  using Handler = std::function<std::optional<v1::Reply>(const v1::Request&)>;
  using ScanHandler = std::function<v1::ScanPageReply(const v1::ScanPageRequest&)>;

  FakeNode();
  ~FakeNode();

  const std::string& address() const { return address_; }

  void OnRequest(Handler handler);
  void OnScan(ScanHandler handler);
  // Without a handler the node is one of a release without ranges.
  using RangeHandler = std::function<v1::RangeReply(const v1::RangeRequest&)>;
  void OnRange(RangeHandler handler);
  // Without a value the call is cut off.
  using ExecuteHandler = std::function<std::optional<v1::ExecuteReply>(const v1::ExecuteRequest&)>;
  void OnExecute(ExecuteHandler handler);
  // The next scan ends with this error of gRPC, without a reply.
  void FailNextScan(grpc::StatusCode code) { scan_failure_ = code; }
  // Sets the answer of GetClusterState, and the cluster to which later streams say that the node belongs.
  void SetState(const ClusterState& state);
  void SetStatus(v1::NodeStatusReply status);
  void SetExplanation(v1::ExplainReply explanation);
  using BucketHandler = std::function<v1::ChangeBucketReply(const v1::ChangeBucketRequest&)>;
  void OnChangeBucket(BucketHandler handler);
  using BootstrapHandler = std::function<v1::BootstrapReply(const v1::BootstrapRequest&)>;
  void OnBootstrap(BootstrapHandler handler);
  using RecoverHandler = std::function<v1::RecoverReply(const v1::RecoverRequest&)>;
  void OnRecover(RecoverHandler handler);
  void SetPlan(v1::PlanReply plan);
  using TopologyHandler = std::function<v1::ChangeTopologyReply(const v1::ChangeTopologyRequest&)>;
  void OnChangeTopology(TopologyHandler handler);
  using BackupHandler = std::function<v1::BackupReply(const v1::BackupRequest&)>;
  void OnBackup(BackupHandler handler);
  // Without a handler the node is one of a release without sites.
  using SitesHandler = std::function<v1::SitesReply(const v1::SitesRequest&)>;
  void OnOrderSites(SitesHandler handler);
  // Sets the version of the cluster state that later frames name. 0 means none.
  void AnnounceVersion(uint64_t version) { announced_version_ = version; }
  // Sets the running time that later streams and frames name. 0 means none.
  void TellTime(uint64_t time_us) { time_us_ = time_us; }

  // Ends all open streams, even with unanswered requests.
  void BreakStreams();
  // Stops the server: streams break, and new connections are refused. StartAgain() serves at the same address.
  void Stop();
  void StartAgain();

  std::vector<v1::Request> requests() const;
  size_t frames() const { return frames_; }
  // Streams that were opened, also those that have ended.
  size_t sessions() const { return sessions_; }
  size_t state_fetches() const { return state_fetches_; }
  // How often it was asked to compare its replicas.
  size_t comparisons() const { return comparisons_; }
  // Blocks until `count` requests have arrived.
  void AwaitRequests(size_t count);
  // Blocks until `count` streams are open.
  void AwaitStreams(size_t count);

 private:
  class KvService;
  class AdminService;

  void Serve(const std::string& address);

  std::unique_ptr<KvService> kv_;
  std::unique_ptr<AdminService> admin_;
  ReservedPort port_;
  std::unique_ptr<grpc::Server> server_;
  std::string address_;
  std::atomic<uint64_t> announced_version_{0};
  std::atomic<uint64_t> time_us_{0};
  std::atomic<grpc::StatusCode> scan_failure_{grpc::StatusCode::OK};
  std::atomic<size_t> frames_{0};
  std::atomic<size_t> sessions_{0};
  std::atomic<size_t> state_fetches_{0};
  std::atomic<size_t> comparisons_{0};

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  Handler handler_;
  ScanHandler scan_handler_;
  RangeHandler range_handler_;
  ExecuteHandler execute_handler_;
  BucketHandler bucket_handler_;
  BootstrapHandler bootstrap_handler_;
  RecoverHandler recover_handler_;
  TopologyHandler topology_handler_;
  BackupHandler backup_handler_;
  SitesHandler sites_handler_;
  v1::PlanReply plan_;
  std::string state_;
  std::string cluster_;
  uint64_t version_ = 0;
  v1::NodeStatusReply status_;
  v1::ExplainReply explanation_;
  std::vector<v1::Request> requests_;
  std::set<grpc::ServerContext*> streams_;
};

// Several fake nodes as one cluster. Each node returns the same cluster state.
class FakeCluster {
 public:
  explicit FakeCluster(int nodes, uint32_t replicas = 3);

  FakeNode& node(size_t i) { return *nodes_[i]; }
  size_t size() const { return nodes_.size(); }
  // All addresses, in the form that Client::Connect takes.
  std::string endpoints() const;
  const ClusterState& state() const { return state_; }
  // The node that is the `position`-th owner of `key`.
  FakeNode& Owner(const std::string& key, size_t position = 0);
  // A key whose first owner is node `i`.
  std::string KeyOwnedBy(size_t i) const;
  void OnRequest(const FakeNode::Handler& handler);
  void AwaitStreams();
  size_t request_count() const;

 private:
  size_t OwnerIndex(const std::string& key, size_t position) const;

  std::vector<std::unique_ptr<FakeNode>> nodes_;
  ClusterState state_;
};

v1::Reply Ok();
v1::Reply OkValue(std::string value);
v1::Reply Failure(int code, std::string message, v1::Outcome outcome = v1::OUTCOME_UNSPECIFIED);

}  // namespace henge
