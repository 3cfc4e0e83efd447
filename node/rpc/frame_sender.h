// The sending half of one stream. Fragments that arrive while a frame is being written form the next frame.
//
// Thread-safe. A fragment is the encoding of some fields of the frame message. Protobuf decodes concatenated messages
// as their merge, so concatenated fragments are a frame. Fragments share a frame by the rule of frame_size.h.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>

#include <grpcpp/support/byte_buffer.h>

#include "node/server/listeners/unread_replies.h"

namespace henge {

class FrameSender {
 public:
  // The stream below. Not called with the sender's lock held.
  class Stream {
   public:
    virtual ~Stream() = default;
    // Starts writing `frame`, which stays as it is until OnWritten. One at a time.
    virtual void BeginWrite(const grpc::ByteBuffer* frame) = 0;
    // No write is in flight and none will follow. Called once; afterwards the sender does not touch its own members.
    virtual void End() = 0;
  };

  enum class Result { kOk, kFull, kClosed };

  // `waiting_bytes_max` limits the bytes that wait behind the write in flight. A larger fragment may wait alone. All
  // bytes that the sender holds count in `unread`, which may be null.
  FrameSender(Stream& stream, size_t waiting_bytes_max, UnreadReplies::Call* unread = nullptr)
      : stream_(stream), waiting_bytes_max_(waiting_bytes_max), unread_(unread) {}
  FrameSender(const FrameSender&) = delete;
  FrameSender& operator=(const FrameSender&) = delete;

  // kFull, kClosed: nothing was taken.
  Result Append(std::string_view fragment);
  // The write in flight has ended; !ok: the stream is broken.
  void OnWritten(bool ok);
  // Drops all waiting fragments. Stream::End() runs as soon as no write is in flight. A second call does nothing.
  void Close();
  // Takes no more fragments, and closes once the waiting ones are written.
  void CloseWhenWritten();

  size_t waiting_bytes() const { return waiting_bytes_.load(std::memory_order_relaxed); }

 private:
  void Write(std::string_view fragment);
  // With mutex_ held.
  void DropWaiting();

  Stream& stream_;
  const size_t waiting_bytes_max_;
  UnreadReplies::Call* const unread_;
  std::atomic<size_t> waiting_bytes_ = 0;  // changed under mutex_
  grpc::ByteBuffer frame_;                 // belongs to the thread that set writing_

  std::mutex mutex_;
  // Protected by mutex_:
  std::deque<std::string> waiting_;
  bool writing_ = false;
  bool refusing_ = false;  // takes no more fragments
  bool closed_ = false;    // writes no more frames
  bool ended_ = false;     // End() was called, or is about to be
};

}  // namespace henge
