// henge.v1.Admin: the cluster state and its changes, this node's figures, and explain.
//
// Thread-safe; owned by the process's set-up code, outlives the grpc::Server that serves it.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include <grpcpp/server_builder.h>

#include "core/runtime/clock.h"
#include "henge/v1/admin.pb.h"
#include "node/frontend/grpc/large_tags.h"
#include "node/peer/peer_hub.h"
#include "node/peer/peer_server.h"
#include "node/server/health/diagnosis.h"
#include "node/server/health/vitals.h"
#include "node/shards/node.h"
#include "platform/runtime/side_thread.h"

namespace henge {

class BackupService;

class AdminServer {
 public:
  AdminServer(Node& node, PeerHub& peers, PeerServer& callers, Diagnosis& diagnosis, Vitals& vitals, const Clock& clock,
              LargeTags large_tags);
  ~AdminServer();
  AdminServer(const AdminServer&) = delete;
  AdminServer& operator=(const AdminServer&) = delete;

  // Set before the first call; it outlives the grpc::Server.
  void ServeBackups(BackupService* backups) { backups_ = backups; }
  // Where the link port listens, if there is one. Set before the first call.
  void SetLinkAddress(std::string address) { link_address_ = std::move(address); }

  void Register(grpc::ServerBuilder* builder);

  // `add` adds figures of the process to those of the node, on the control loop. `add_slow` adds gauges that take long
  // to read, on the thread that asks. Set both before the first call.
  void OnFigures(std::function<void(FigureList*)> add, std::function<void(FigureList*)> add_slow) {
    add_figures_ = std::move(add);
    add_slow_ = std::move(add_slow);
  }
  // Begins to remember the counters, so that the status can say what happened lately. Any thread, once.
  void Start() { NoteCounters(); }

  // Runs `done` on the control loop with the figures of the node, its connections and its process. Any thread but that
  // of a loop.
  void Collect(absl::AnyInvocable<void(NodeFigures)> done);

  // Fills in the whole status of this node, then runs `done` on the control loop. Any thread but that of a loop.
  void GetStatus(v1::NodeStatusReply* reply, Closure done);
  // Fills in what this node tells of a key. Any thread.
  void Describe(const KeyExplanation& explanation, v1::ExplainReply* reply);

  // The calls that only this member can answer. Each checks the right of `caller`, which need not outlive the function.
  // The messages live until `done` has run, on any thread. Any thread but that of a loop.
  using Done = absl::AnyInvocable<void(absl::Status)>;
  void Answer(const Caller& caller, const v1::ClusterStateRequest& request, v1::ClusterStateReply* reply, Done done);
  void Answer(const Caller& caller, const v1::NodeStatusRequest& request, v1::NodeStatusReply* reply, Done done);
  void Answer(const Caller& caller, const v1::CompareReplicasRequest& request, v1::CompareReplicasReply* reply,
              Done done);
  void Answer(const Caller& caller, const v1::BackupRequest& request, v1::BackupReply* reply, Done done);
  void Answer(const Caller& caller, const v1::BackupsRequest& request, v1::BackupsReply* reply, Done done);
  void Answer(const Caller& caller, const v1::DiagnoseRequest& request, v1::DiagnoseReply* reply, Done done);

  void SetDraining() { draining_.store(true, std::memory_order_relaxed); }

 private:
  class Service;

  // As GetStatus(). Without `whole`, for strangers, it leaves out the figures that take long to read: they would keep
  // the thread from all other connections.
  void FillStatus(v1::NodeStatusReply* reply, bool whole, bool with_hot_keys, BucketFilter readable, Closure done);
  void CollectQuickly(absl::AnyInvocable<void(NodeFigures)> done);
  std::string Encoded(const RingPtr& ring, const v1::ClusterStateRequest& request);
  void NoteCounters();

  Node& node_;
  PeerHub& peers_;
  PeerServer& callers_;
  Diagnosis& diagnosis_;
  Vitals& vitals_;
  const Clock& clock_;
  LargeTags large_tags_;
  BackupService* backups_ = nullptr;
  std::string link_address_;
  const MonotonicTime started_;
  std::function<void(FigureList*)> add_figures_;
  std::function<void(FigureList*)> add_slow_;
  std::atomic<bool> draining_ = false;
  std::unique_ptr<Service> service_;

  std::mutex mutex_;
  // Protected by mutex_: the encoding of one cluster state, made once for all requests.
  RingPtr encoded_of_;
  std::array<std::string, 6> encoded_;  // by the parts of a state that the client knows

  // Of the control loop: the counters as of the last two notes. The status tells what came since the older one.
  FigureList counters_before_;
  FigureList counters_last_;

  SideThread planner_{"planner"};  // last: its work uses all of the above
};

}  // namespace henge
