#include "node/rpc/reply_stream.h"

#include <utility>

#include "core/model/messages/frame_size.h"

namespace henge {
namespace {

constexpr size_t kReplyFragmentBytesKept = size_t{256} << 10;
// Of each shard, for the streams of its next turn.
constexpr size_t kBuffersKept = 32;

}  // namespace

ReplyStream::ReplyStream(int shards, ReplyStreamLimits limits, std::unique_ptr<UnreadReplies::Call> unread)
    : limits_(limits), unread_(std::move(unread)), shards_(shards) {}

void ReplyStream::Append(std::string_view fragment) {
  if (!Send(fragment)) {
    Abort(absl::ResourceExhaustedError("the replies of this stream are not being read: it is closed"));
  }
  unread_->KeepBound();
}

ReplyOutlet::Room ReplyStream::Reserve(size_t bytes, MonotonicTime now) {
  if (ended()) return Room::kClosed;
  UnreadReplies& all = unread_->all();
  const size_t held = unread_->bytes() + reserved_.load(std::memory_order_relaxed);
  // While the stream is paused, it also takes no small requests.
  const bool paused = waiting_bytes() > limits_.waiting_bytes_to_pause;
  if (held > 0 &&
      (paused || held + bytes > std::min({all.reservable(), all.share_max(), limits_.records_bytes_max / 2}))) {
    return Room::kLater;
  }
  const Room room = all.Reserve(bytes, now);
  if (room == Room::kReserved) reserved_.fetch_add(bytes, std::memory_order_relaxed);
  return room;
}

void ReplyStream::Release(size_t bytes) {
  reserved_.fetch_sub(bytes, std::memory_order_relaxed);
  unread_->all().Release(bytes);
}

void ReplyStream::Gather(int field, const google::protobuf::MessageLite& reply, std::string* gathered) {
  const size_t size = reply.ByteSizeLong();
  if (!FitsBeside(gathered->size(), size)) {
    Append(*gathered);
    gathered->clear();
  }
  AppendField(field, reply, size, gathered);
}

std::string& ReplyStream::FragmentFor(int shard, size_t bytes) {
  std::string& fragment = shards_[shard].fragment;
  if (!FitsBeside(fragment.size(), bytes)) SendFragment(shard);
  return fragment;
}

void ReplyStream::SendFragment(int shard) {
  std::string& fragment = shards_[shard].fragment;
  Append(fragment);
  fragment.clear();
  if (fragment.capacity() > kReplyFragmentBytesKept) fragment.shrink_to_fit();
}

void ReplyStream::Flush(int shard, int64_t calls, int64_t bytes, std::string* buffer) {
  SendFragment(shard);
  shards_[shard].fragment.swap(*buffer);
  const int64_t calls_before = calls_in_flight_.fetch_sub(calls, std::memory_order_acq_rel);
  bytes_in_flight_.fetch_sub(bytes, std::memory_order_relaxed);
  OnAnswered(calls_before);
}

bool ReplyStream::HasRoom() const {
  return waiting_bytes() <= limits_.waiting_bytes_to_pause &&
         calls_in_flight_.load(std::memory_order_acquire) <= limits_.calls_to_pause;
}

std::string& ReplyGatherer::Add(const std::shared_ptr<ReplyStream>& stream, int64_t call_bytes, size_t reply_bytes,
                                int64_t calls) {
  // Nearly always the stream of the last reply, or one of a few.
  for (size_t i = dirty_.size(); i > 0; --i) {
    Dirty& dirty = dirty_[i - 1];
    if (dirty.stream != stream) continue;
    dirty.calls += calls;
    dirty.bytes += call_bytes;
    return stream->FragmentFor(shard_, reply_bytes);
  }
  if (dirty_.empty()) loop_.AtTurnEnd(TurnPhase::kSend, [this] { Flush(); });
  dirty_.push_back({stream, calls, call_bytes});
  if (!buffers_.empty()) {
    stream->LendBuffer(shard_, std::move(buffers_.back()));
    buffers_.pop_back();
  }
  return stream->FragmentFor(shard_, reply_bytes);
}

void ReplyGatherer::Flush() {
  flushing_.swap(dirty_);
  for (Dirty& dirty : flushing_) {
    std::string buffer;
    dirty.stream->Flush(shard_, dirty.calls, dirty.bytes, &buffer);
    if (buffers_.size() < kBuffersKept) buffers_.push_back(std::move(buffer));
  }
  flushing_.clear();
}

}  // namespace henge
