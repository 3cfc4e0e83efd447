// The calls of Kv.Watch and Kv.WatchMany. They write the changes of watched keys to their stream, one message at a
// time.
//
// Each call owns itself until gRPC is done with it. All its work runs on the node's control loop.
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

// The heartbeat interval that client.proto promises. If a client loses its right to read, its idle watch also ends
// within this time.
inline constexpr Duration kWatchBeatInterval = std::chrono::seconds(2);
inline constexpr size_t kWatchReplyBytes = size_t{256} << 10;

grpc::Status WatchEndOf(const absl::Status& why);
std::unique_ptr<v1::WatchReply> WatchReplyOf(const WatchNews& news);

class WatchCall final : public grpc::ServerWriteReactor<v1::WatchReply>,
                        public std::enable_shared_from_this<WatchCall> {
 public:
  // Starts a call, from any thread. `node` and `unread` must outlive it. If `caller_checked` is an error, the call ends
  // with that error.
  static WatchCall* Start(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context,
                          const v1::WatchRequest& request, const absl::Status& caller_checked);

  WatchCall(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context, const v1::WatchRequest& request);

 private:
  void OnWriteDone(bool ok) override;
  void OnCancel() override;
  void OnDone() override;

  // Authorizes the query again, because the caller's role may have changed.
  absl::StatusOr<Pass<WatchQuery>> Admit();
  void Open();
  // Writes the next changes, unless a write is in flight. If `beats` is true and there are no changes, writes a
  // heartbeat.
  void Pump(bool beats);
  void BeatLater();
  void End(absl::Status why);

  Node& node_;
  grpc::CallbackServerContext* const context_;  // valid until Finish()
  const WatchQuery query_;
  ClientIdentity client_;
  UnreadReplies::Call unread_;
  std::shared_ptr<WatchCall> self_;
  std::optional<WatcherId> watcher_;
  std::optional<TimerId> beat_;
  std::unique_ptr<v1::WatchReply> writing_;
  absl::Status ended_;
};

// A call of Kv.WatchMany, which opens and closes watches as its client requests. One message to the client may carry
// the changes of several watches.
class ManyWatchesCall final : public grpc::ServerBidiReactor<v1::WatchOrders, v1::WatchFrame>,
                              public std::enable_shared_from_this<ManyWatchesCall> {
 public:
  // Starts a call. The arguments are as for WatchCall::Start().
  static ManyWatchesCall* Start(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context,
                                const absl::Status& caller_checked);

  ManyWatchesCall(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context);

 private:
  struct Watch {
    WatchQuery query;
    WatcherId watcher;
    bool is_wanted = false;  // True while the client waits for this watch's next reply.
    bool is_due = false;     // True while the watch is in due_.
  };

  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnCancel() override;
  void OnDone() override;

  // Authorizes `query` with the caller's current role.
  absl::StatusOr<Pass<WatchQuery>> Admit(const WatchQuery& query);
  void TakeOrders();
  void Open(uint64_t id, WatchQuery query);
  // Closes the watch `id`. If `why` is an error, the next frame reports it to the client.
  void Close(uint64_t id, const absl::Status& why);
  void Wake(uint64_t id);
  void CollectNews();
  // Writes the next frame, unless a write is in flight. If `beats` is true and there are no changes, writes a
  // heartbeat.
  void Pump(bool beats);
  void BeatLater();
  void End(absl::Status why);

  Node& node_;
  grpc::CallbackServerContext* const context_;  // valid until Finish()
  ClientIdentity client_;
  UnreadReplies::Call unread_;
  std::shared_ptr<ManyWatchesCall> self_;
  std::map<uint64_t, Watch> watches_;
  std::deque<uint64_t> due_;  // The ids of the watches that may have changes to send.
  std::optional<TimerId> beat_;
  v1::WatchOrders orders_;
  v1::WatchFrame next_;
  std::optional<v1::WatchFrame> writing_;
  bool is_reading_ = false;
  bool is_pump_posted_ = false;
  bool may_end_ = false;  // True once the client has had time to open a watch. A stream without watches then ends.
  absl::Status ended_;
};

}  // namespace henge
