// The calls of Kv.Watch and Kv.WatchMany: they write watchers' news to their stream, one message at a time.
//
// Each owns itself until gRPC is done with it. All its work runs on the node's control loop.
#pragma once

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "henge/v1/client.pb.h"
#include "node/server/access/client_identity.h"
#include "node/server/listeners/unread_replies.h"
#include "node/shards/node.h"

namespace henge {

// client.proto promises it. A role that was withdrawn ends an idle watch within this time, too.
inline constexpr Duration kWatchBeatInterval = std::chrono::seconds(2);
inline constexpr size_t kWatchReplyBytes = size_t{256} << 10;

grpc::Status WatchEndOf(const absl::Status& why);
std::unique_ptr<v1::WatchReply> WatchReplyOf(const WatchNews& news);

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

// Kv.WatchMany: opens and closes watchers as its client orders, and writes their news in common frames.
class ManyWatchesCall final : public grpc::ServerBidiReactor<v1::WatchOrders, v1::WatchFrame>,
                              public std::enable_shared_from_this<ManyWatchesCall> {
 public:
  // As WatchCall::Start.
  static ManyWatchesCall* Start(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context,
                                const absl::Status& caller_checked);

  ManyWatchesCall(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context);

 private:
  struct Watch {
    WatchQuery query;
    WatcherId watcher;
    bool is_wanted = false;  // the client waits for its next reply
    bool is_due = false;     // it stands in due_
  };

  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnCancel() override;
  void OnDone() override;

  // The caller's role counts as it is now.
  absl::StatusOr<Pass<WatchQuery>> Admit(const WatchQuery& query);
  void TakeOrders();
  void Open(uint64_t id, WatchQuery query);
  // Unless `why` is OK, the client is told.
  void Close(uint64_t id, const absl::Status& why);
  void Wake(uint64_t id);
  void CollectNews();
  // `beats`: write even if there is no news.
  void Pump(bool beats);
  void BeatLater();
  void End(absl::Status why);

  Node& node_;
  grpc::CallbackServerContext* const context_;  // until Finish()
  ClientIdentity client_;
  UnreadReplies::Call unread_;
  std::shared_ptr<ManyWatchesCall> self_;
  std::map<uint64_t, Watch> watches_;
  std::deque<uint64_t> due_;  // these may have news
  std::optional<TimerId> beat_;
  v1::WatchOrders orders_;
  v1::WatchFrame next_;
  std::optional<v1::WatchFrame> writing_;
  bool is_reading_ = false;
  bool is_pump_posted_ = false;
  bool may_end_ = false;  // the client has had the time to open a watch
  absl::Status ended_;
};

}  // namespace henge
