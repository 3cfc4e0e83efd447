// The gRPC channel to one node, at the addresses that its name has led to last.
//
// Thread-safe, and no method waits for a look-up. Owned by the node's Connection. Once there is a channel, there always
// is one. While it has no connection, another channel replaces it if the name leads elsewhere.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "client/src/calls/steady_time.h"
#include "client/src/transport/channel.h"
#include "henge/v1/admin.grpc.pb.h"
#include "henge/v1/client.grpc.pb.h"
#include "platform/names/name_lookup.h"

namespace henge::sdk {

// A call keeps its channel by itself, so it needs these only to start.
struct NodeStubs {
  std::string target;
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<v1::Kv::Stub> kv;
  std::unique_ptr<v1::Admin::Stub> admin;

  bool IsConnected() const { return channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_READY; }
};
using NodeStubsPtr = std::shared_ptr<const NodeStubs>;

class NodeChannel {
 public:
  // Begins the first look-up. `credentials` must outlive this object.
  NodeChannel(std::string address, SteadyDuration connect_timeout, const Credentials& credentials);

  // Returns the present channel. Without one, the error is that of NameLookup::target().
  absl::StatusOr<NodeStubsPtr> Get();

  // Looks the name up again if there is no connection, so that a node that has moved is found soon.
  void LookAgain();

 private:
  void TakeResult();  // with mutex_ held

  const std::string address_;
  const SteadyDuration connect_timeout_;
  const Credentials& credentials_;

  std::mutex mutex_;
  // Guarded by mutex_.
  std::optional<NameLookup> lookup_;  // until its result is taken
  SteadyTime looked_at_;
  absl::Status failure_;  // of the last look-up that failed
  NodeStubsPtr stubs_;
};

}  // namespace henge::sdk
