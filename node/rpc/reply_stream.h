// The server's half of a stream whose calls the shards serve. The base of the peers' and the clients' streams.
//
// gRPC's threads read and decode the frames. Each shard gathers its replies over a turn (ReplyGatherer), and appends
// them as fragments of a bounded size. The stream lives until gRPC is done with it and no shard has a call of it in
// flight.
#pragma once

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <grpcpp/support/server_callback.h>

#include "absl/status/status.h"
#include "core/runtime/executor.h"
#include "core/runtime/read_budget.h"
#include "node/rpc/frame_codec.h"
#include "node/rpc/frame_sender.h"
#include "node/server/listeners/unread_replies.h"

namespace henge {

// How long a client is told to wait when it has asked for too much at once.
inline constexpr int64_t kClientRetryAfterMs = 20;

// Of the answers that all peers together have not read. Beyond it, a peer with unread answers gets no further records.
inline constexpr size_t kPeerAnswersBytesMax = size_t{128} << 20;

struct ReplyStreamLimits {
  size_t waiting_bytes_max = size_t{64} << 20;      // of unread replies; beyond it, the stream is cut off
  size_t records_bytes_max = size_t{32} << 20;      // likewise; beyond it, no reply brings a record (HasRoomFor)
  size_t waiting_bytes_to_pause = size_t{4} << 20;  // of unread replies; beyond it, no further frame is read
  int64_t calls_to_pause = 65536;                   // in flight; beyond it, no further frame is read
};

class ReplyStream : public grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>,
                    public FrameSender::Stream,
                    public ReplyOutlet {
 public:
  using Reactor = grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>;

  ReplyStream(int shards, ReplyStreamLimits limits, std::unique_ptr<UnreadReplies::Call> unread);

  // Starts reading; `self` is kept until gRPC is done.
  void Start(std::shared_ptr<ReplyStream> self);

  // End the stream with `status`. Abort() drops the waiting replies, Finish() sends them first.
  void Abort(const absl::Status& status);
  void Finish(const absl::Status& status);
  bool ended() const { return ended_.load(std::memory_order_acquire); }

  // Whether a reply of `bytes` bytes with records may wait for its reader. If not, the call has to be refused: else a
  // reader that asks for much at once would be cut off. No stream takes more than half of what the others leave. A
  // reply whose room was `reserved` may go further: other records may have filled the stream since. Any thread.
  bool HasRoomFor(size_t bytes, bool reserved = false) const {
    const size_t waiting = sender_.waiting_bytes();
    if (waiting == 0) return true;  // without a look at the counter that all streams change
    const size_t most = limits_.records_bytes_max + (reserved ? limits_.records_bytes_max / 2 : 0);
    return waiting + bytes <= std::min(unread_->room(), most);
  }

  // Large reads reserve their room first, and wait if there is none. They stay so far below the limits of HasRoomFor
  // that it doesn't refuse them.
  Room Reserve(size_t bytes, MonotonicTime now) final;
  void Release(size_t bytes) final;
  bool has_one_caller() const final { return true; }

  // ---- For ReplyGatherer, on the loop of `shard` ----
  // Gives the shard an empty buffer for its fragments, until Flush(). So idle streams, of which there may be thousands,
  // hold none.
  void LendBuffer(int shard, std::string buffer) { shards_[shard].fragment = std::move(buffer); }
  // The fragment, with room for a reply of `bytes` bytes: it is sent first if they would not share a frame.
  std::string& FragmentFor(int shard, size_t bytes);
  // Sends the fragment. It ends the replies to `calls` calls of `bytes` bytes. `*buffer`, which is empty, gets the
  // shard's buffer back.
  void Flush(int shard, int64_t calls, int64_t bytes, std::string* buffer);

 protected:
  // Handles one frame; what `parser` made of it lives until the return. An error ends the stream. One frame at a time,
  // on gRPC's threads.
  virtual absl::Status OnFrame(FrameParser& parser, const grpc::ByteBuffer& frame) = 0;
  // The stream has ended, and no frame will follow. Called once, on any thread.
  virtual void OnEnded() {}

  // Counts the calls of a frame that go to the shards, and their bytes.
  void AddInFlight(int64_t calls, int64_t bytes) {
    calls_in_flight_.fetch_add(calls, std::memory_order_relaxed);
    bytes_in_flight_.fetch_add(bytes, std::memory_order_relaxed);
  }
  int64_t calls_in_flight() const { return calls_in_flight_.load(std::memory_order_relaxed); }
  int64_t bytes_in_flight() const { return bytes_in_flight_.load(std::memory_order_relaxed); }
  // Sends replies that do not come from a shard.
  void Append(std::string_view fragment);
  // The same for many: adds `reply` to `gathered`, and sends what is full. The caller appends the rest.
  void Gather(int field, const google::protobuf::MessageLite& reply, std::string* gathered);

 private:
  struct alignas(64) PerShard {
    std::string fragment;  // only the shard's loop uses it; it has a buffer only while a turn has replies
  };

  void OnReadDone(bool ok) final;
  void OnWriteDone(bool ok) final;
  void OnCancel() final;
  void OnDone() final;
  void BeginWrite(const grpc::ByteBuffer* frame) final { StartWrite(frame); }
  void End() final;

  bool HasRoom() const;
  // Reads the next frame if there is room for it; ends the stream if none will follow and all is answered.
  void MaybeRead();
  void SetStatus(const absl::Status& status);
  void SendFragment(int shard);

  const ReplyStreamLimits limits_;
  std::vector<PerShard> shards_;
  const std::unique_ptr<UnreadReplies::Call> unread_;
  FrameSender sender_;
  grpc::ByteBuffer incoming_;
  FrameParser parser_;
  std::atomic<int64_t> calls_in_flight_ = 0;
  std::atomic<int64_t> bytes_in_flight_ = 0;
  std::atomic<size_t> reserved_ = 0;
  std::atomic<bool> ended_ = false;
  std::atomic<bool> idle_ = true;  // no read is in flight

  std::mutex mutex_;
  // Protected by mutex_:
  bool reading_ = false;
  bool starting_read_ = false;  // StartRead has been called and not returned: Finish must wait
  bool finish_waits_ = false;   // Finish waits for that
  bool read_ended_ = false;     // no frame will follow
  bool has_status_ = false;
  grpc::Status status_;
  std::shared_ptr<ReplyStream> self_;
};

// The replies of one shard's loop, gathered over a turn. Loop-affine.
class ReplyGatherer {
 public:
  ReplyGatherer(Executor& loop, int shard) : loop_(loop), shard_(shard) {}

  // The fragment to which a reply of `reply_bytes` on `stream` must be appended. It answers one call of `call_bytes`.
  std::string& Add(const std::shared_ptr<ReplyStream>& stream, int64_t call_bytes, size_t reply_bytes);

 private:
  struct Dirty {
    std::shared_ptr<ReplyStream> stream;
    int64_t calls;
    int64_t bytes;
  };

  void Flush();

  Executor& loop_;
  const int shard_;
  std::vector<Dirty> dirty_;
  std::vector<Dirty> flushing_;
  std::vector<std::string> buffers_;  // empty, for the streams that get a reply next
};

}  // namespace henge
