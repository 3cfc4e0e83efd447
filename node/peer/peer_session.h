// Handles the frames of one connection from a peer: its hello, and then calls for the shards.
//
// Owned by that connection's stream, of gRPC or on a socket. One frame at a time.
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
  // The `shard` of the gRPC stream, which all shards of the caller share.
  static constexpr int kAllShards = -1;

  std::string address;
  int shard = kAllShards;
  std::optional<std::set<std::string>> certified;  // the names in its certificate; none without encryption
  absl::Status certificate;                        // whether that counted when the connection began

  // Whether the caller may say that it is `member`. With encryption its certificate must name it.
  bool MayBe(const std::string& member) const { return !certified.has_value() || certified->contains(member); }
};

class PeerSession {
 public:
  // `home` is the shard on whose loop the frames come; none for gRPC's threads.
  PeerSession(PeerServer& server, PeerCaller caller, std::optional<int> home);

  // `frame` is null if the bytes were none. An error has to end the stream.
  absl::Status OnFrame(v1::PeerFrame* frame, const std::shared_ptr<ReplyStream>& stream);
  // Counts and logs it.
  void NoteMistake(const absl::Status& why);

 private:
  absl::Status Refuse(absl::Status why);
  void TakeCalls(v1::PeerFrame* frame, const std::shared_ptr<ReplyStream>& stream);

  PeerServer& server_;
  const PeerCaller caller_;
  const std::optional<int> home_;
  MemberId member_;  // none until the hello
  v1::PeerHello hello_;
  absl::Status admission_;  // an error while the cluster state doesn't list the caller yet
};

}  // namespace henge
