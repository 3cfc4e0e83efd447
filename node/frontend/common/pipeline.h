// The requests of one connection whose protocol has no request ids. Its replies leave in the order of the requests,
// although the shards finish them in any order.
//
// Only the replies are ordered. Requests in flight run concurrently, so a front end that promises a read the write
// before it has to hold that read back until the write is answered.
//
// Shared by the connection and its requests in flight. All methods belong to the connection's thread, except Finish().
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "node/frontend/common/shard_batch.h"
#include "node/server/listeners/unread_replies.h"
#include "node/shards/node.h"

namespace henge {

// Beyond any of them the connection is not read, so TCP slows its client down.
struct PipelineLimits {
  size_t requests_max = 1024;                   // whose replies have not been taken
  size_t request_bytes_max = size_t{64} << 20;  // of those that have no reply yet
  size_t reply_bytes_max = size_t{4} << 20;     // that the client has not got
};

class Pipeline : public std::enable_shared_from_this<Pipeline> {
 public:
  // Writes a reply in the protocol's form. Runs on the loop of the request's shard.
  using Encode = absl::AnyInvocable<std::string(ClientReply)>;

  // `node` and `unread` outlive it. `wake` asks the connection's thread to call TakeReplies(), HasRoom() and ended().
  // It runs on any thread, also after the connection has gone, and must not call this object.
  static std::shared_ptr<Pipeline> Make(Node& node, UnreadReplies& unread, PipelineLimits limits,
                                        std::function<void()> wake);
  ~Pipeline();

  // Whether the connection may add a further request.
  bool HasRoom() const;
  // The next request, for a shard. It begins at HandOver().
  void Add(Pass<ClientRequest> pass, Encode encode);
  // The next request, if the front end has answered or refused it itself.
  void AddAnswered(std::string reply);
  // To be called after the last request of each read, without a lock.
  void HandOver();

  // The replies that are next in order. They count as unread until NoteSent().
  std::string TakeReplies();
  void NoteSent(size_t bytes);

  // Takes no further request, and ends once all replies are sent. Any thread.
  void Finish(const absl::Status& why);
  // Ends now, as when the client has gone. Requests in flight go on, and their replies are dropped.
  void Abort(const absl::Status& why);
  // Why the connection has to be closed now; OK: it has not. The node ends the pipelines of clients that leave too
  // many replies unread.
  absl::Status ended() const;

 private:
  class Outlet;
  struct Call {
    Pass<ClientRequest> pass;
    uint64_t number;
    Encode encode;
  };
  struct Place {
    int shard = -1;  // -1: the front end has answered
    size_t request_bytes = 0;
    std::optional<std::string> reply = {};
  };

  Pipeline(Node& node, UnreadReplies& unread, PipelineLimits limits, std::function<void()> wake);
  // On the loop of `shard`:
  void Serve(int shard, std::vector<Call> calls);
  void Answer(int shard, uint64_t number, std::string reply);

  Node& node_;
  const PipelineLimits limits_;
  const std::function<void()> wake_;
  std::vector<std::unique_ptr<Outlet>> outlets_;  // by shard
  ShardBatch<Call> batch_;

  mutable std::mutex mutex_;
  // Protected by mutex_:
  std::deque<Place> places_;  // in the order of the requests
  uint64_t first_ = 0;        // the number of places_.front()
  size_t request_bytes_ = 0;
  size_t taken_bytes_ = 0;  // and not sent
  size_t reserved_bytes_ = 0;
  absl::Status end_;
  bool aborted_ = false;

  UnreadReplies::Call unread_;  // last: until it is destroyed, other threads may call Abort()
};

}  // namespace henge
