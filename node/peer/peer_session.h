// A PeerSession handles the frames of one connection from a peer: first its hello, then calls for the shards.
//
// The connection's stream (gRPC or socket) owns it, and passes it one frame at a time.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "henge/v1/peer.pb.h"
#include "node/rpc/reply_stream.h"

namespace henge {

class PeerServer;

// The facts about a caller that are known before its hello.
struct PeerCaller {
  // The value of `shard` for a gRPC stream, which all shards of the caller share.
  static constexpr int kAllShards = -1;

  std::string address;
  int shard = kAllShards;
  // The names in the caller's certificate, or nullopt without encryption.
  std::optional<std::set<std::string>> certified;
  absl::Status certificate;  // The result of checking the certificate when the connection began.

  // Returns true if the caller may claim to be `member`. With encryption, its certificate must name that member.
  bool MayBe(const std::string& member) const { return !certified.has_value() || certified->contains(member); }
};

class PeerSession {
 public:
  // `home` is the shard on whose loop the frames arrive, or nullopt if they arrive on gRPC's threads.
  PeerSession(PeerServer& server, PeerCaller caller, std::optional<int> home);

  // Handles one frame, which is null if it could not be parsed. The caller must end the stream on an error.
  absl::Status OnFrame(v1::PeerFrame* frame, const std::shared_ptr<ReplyStream>& stream);
  // Counts and logs a protocol error of the peer.
  void NoteMistake(const absl::Status& why);

 private:
  absl::Status Refuse(absl::Status why);
  void TakeCalls(v1::PeerFrame* frame, const std::shared_ptr<ReplyStream>& stream);

  PeerServer& server_;
  const PeerCaller caller_;
  const std::optional<int> home_;
  MemberId member_;  // The caller's id, unset until its hello arrives.
  v1::PeerHello hello_;
  absl::Status admission_;  // an error while the cluster state doesn't list the caller yet
};

}  // namespace henge
