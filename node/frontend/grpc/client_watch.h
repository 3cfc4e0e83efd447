// One call of Kv.Watch: writes a watcher's news to its stream, one message at a time.
//
// It owns itself until gRPC is done with it. All its work runs on the node's control loop.
#pragma once

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include <memory>
#include <optional>

#include "henge/v1/client.pb.h"
#include "node/server/access/client_identity.h"
#include "node/server/listeners/unread_replies.h"
#include "node/shards/node.h"

namespace henge {

class WatchCall final : public grpc::ServerWriteReactor<v1::WatchReply>,
                        public std::enable_shared_from_this<WatchCall> {
 public:
  // Any thread. `node` and `unread` outlive the call. An error in `caller_checked` ends it at once.
  static WatchCall* Start(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context,
                          const v1::WatchRequest& request, const absl::Status& caller_checked);

  WatchCall(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context, const v1::WatchRequest& request);

 private:
  void OnWriteDone(bool ok) override;
  void OnCancel() override;
  void OnDone() override;

  // The caller's role counts as it is now.
  absl::StatusOr<Pass<WatchQuery>> Admit();
  void Open();
  // `beats`: write even if there is no news.
  void Pump(bool beats);
  void BeatLater();
  void End(absl::Status why);

  Node& node_;
  grpc::CallbackServerContext* const context_;  // until Finish()
  const WatchQuery query_;
  ClientIdentity client_;
  UnreadReplies::Call unread_;
  std::shared_ptr<WatchCall> self_;
  std::optional<WatcherId> watcher_;
  std::optional<TimerId> beat_;
  std::unique_ptr<v1::WatchReply> writing_;
  absl::Status ended_;
};

}  // namespace henge
