// The gRPC channels to one node, at the addresses that its name has led to last.
//
// Thread-safe, and no method waits for a look-up. Owned by the node's Connection. Once there is a channel, there is one
// until Close(). While it has no connection, another channel replaces it if the name leads elsewhere, or if the
// client's certificates have changed.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/src/calls/call_slots.h"
#include "client/src/calls/steady_time.h"
#include "client/src/transport/channel.h"
#include "henge/v1/admin.grpc.pb.h"
#include "henge/v1/client.grpc.pb.h"
#include "platform/names/name_lookup.h"

namespace henge::sdk {

// A call keeps its channel by itself, so it needs these only to start.
struct NodeStubs {
  std::string target;
  ChannelCredentialsPtr tls;
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<v1::Kv::Stub> kv;
  std::unique_ptr<v1::Admin::Stub> admin;
  std::shared_ptr<CallSlots> slots = std::make_shared<CallSlots>();

  bool IsConnected() const { return channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_READY; }
};
using NodeStubsPtr = std::shared_ptr<const NodeStubs>;

class NodeChannel {
 public:
  // Begins the first look-up. `credentials` must outlive this object.
  NodeChannel(std::string address, SteadyDuration connect_timeout, const Credentials& credentials);

  // Returns the present channel. Without one, the error is that of NameLookup::target(), or CANCELLED after Close().
  absl::StatusOr<NodeStubsPtr> Get();
  // Returns a channel with room for a watch, a wait for a lock or a blocking command, which must keep the result until
  // its end. The present channel takes only a few of those, so that they never hold up other calls.
  absl::StatusOr<NodeStubsPtr> GetForWait();
  // A call on this result of GetForWait() has got no answer, so later ones don't take that channel unless it is the
  // present one.
  void Distrust(const NodeStubs& stubs);

  // Returns a further channel to the same address, which Replace() may make the present one. Null without an address.
  NodeStubsPtr MakeSpare();
  // Retires the present channel, and the further ones of GetForWait().
  void Replace(NodeStubsPtr spare);
  // Replaces the present channel, unless it has the certificates `tls`.
  void Adopt(const ChannelCredentialsPtr& tls);

  // Looks the name up again if there is no connection, so that a node that has moved is found soon.
  void LookAgain();

  // Each connection ends with its last call.
  void Close();

 private:
  struct Waits;

  // These are called with mutex_ held.
  absl::StatusOr<NodeStubsPtr> Present();
  void TakeResult();
  NodeStubsPtr MakeStubs(const std::string& target, ChannelCredentialsPtr tls) const;

  const std::string address_;
  const SteadyDuration connect_timeout_;
  const Credentials& credentials_;

  std::mutex mutex_;
  // Guarded by mutex_.
  std::optional<NameLookup> lookup_;  // until its result is taken
  SteadyTime looked_at_;
  absl::Status failure_;  // of the last look-up that failed
  NodeStubsPtr stubs_;
  std::vector<std::weak_ptr<Waits>> waits_;
  bool closed_ = false;
};

}  // namespace henge::sdk
