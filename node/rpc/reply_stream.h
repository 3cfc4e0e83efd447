// The server's half of a stream whose calls the shards serve. The base of the peers' and the clients' streams, of gRPC
// or on a socket.
//
// Each shard gathers its replies over a turn (ReplyGatherer), and appends them as fragments of a bounded size. The
// stream lives until its connection has ended and no shard has a call of it in flight.
#pragma once

#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/runtime/executor.h"
#include "core/runtime/read_budget.h"
#include "node/rpc/frame_codec.h"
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

class ReplyStream : public ReplyOutlet {
 public:
  ReplyStream(int shards, ReplyStreamLimits limits, std::unique_ptr<UnreadReplies::Call> unread);

  // End the stream with `status`. Abort() drops the waiting replies, Finish() sends them first.
  virtual void Abort(const absl::Status& status) = 0;
  virtual void Finish(const absl::Status& status) = 0;
  bool ended() const { return ended_.load(std::memory_order_acquire); }

  // Whether a reply of `bytes` bytes with records may wait for its reader. If not, the call has to be refused: else a
  // reader that asks for much at once would be cut off. No stream takes more than half of what the others leave. A
  // reply whose room was `reserved` may go further: other records may have filled the stream since. Any thread.
  bool HasRoomFor(size_t bytes, bool reserved = false) const {
    const size_t waiting = waiting_bytes();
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

  // ---- For the reader of its frames ----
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

 protected:
  // The bytes behind the write in flight. Any thread.
  virtual size_t waiting_bytes() const = 0;
  // False if too many wait. After the stream's end it drops the fragment. Any thread.
  virtual bool Send(std::string_view fragment) = 0;
  // A shard has answered some of the `calls_before` calls that were in flight. On that shard's loop.
  virtual void OnAnswered(int64_t calls_before) = 0;

  // Whether a further frame may be read.
  bool HasRoom() const;

  const ReplyStreamLimits limits_;
  const std::unique_ptr<UnreadReplies::Call> unread_;
  std::atomic<int64_t> calls_in_flight_ = 0;
  std::atomic<bool> ended_ = false;

 private:
  struct alignas(64) PerShard {
    std::string fragment;  // only the shard's loop uses it; it has a buffer only while a turn has replies
  };

  void SendFragment(int shard);

  std::vector<PerShard> shards_;
  std::atomic<int64_t> bytes_in_flight_ = 0;
  std::atomic<size_t> reserved_ = 0;
};

// The replies of one shard's loop, gathered over a turn. Loop-affine.
class ReplyGatherer {
 public:
  ReplyGatherer(Executor& loop, int shard) : loop_(loop), shard_(shard) {}

  // The fragment to which a reply of `reply_bytes` on `stream` must be appended. It answers `calls` of
  // `call_bytes`.
  std::string& Add(const std::shared_ptr<ReplyStream>& stream, int64_t call_bytes, size_t reply_bytes,
                   int64_t calls = 1);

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
