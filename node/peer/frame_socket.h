// A FrameSocket sends and receives the frames of one socket between two members. It queues unsent bytes, sends
// keepalives and detects a silent peer.
//
// It runs on the loop that owns the socket. Its own timer owns it, so it is destroyed with the loop at the latest. It
// keeps its User alive.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "core/runtime/clock.h"
#include "node/peer/large_frames.h"
#include "node/peer/peer_framing.h"
#include "node/server/listeners/handshaker.h"
#include "platform/runtime/loop_executor.h"

namespace henge {

// A side that has sent nothing for this long sends an empty frame as a keepalive.
inline constexpr Duration kKeepaliveInterval = std::chrono::milliseconds(2500);
// A side closes the connection after this many keepalive intervals without input. A pause of its own process counts as
// one interval, however long it lasts.
inline constexpr int kSilentIntervalsMax = 6;

class FrameSocket final : public SocketWatcher, public std::enable_shared_from_this<FrameSocket> {
 public:
  // Receives the socket's events. The socket never calls its user from inside one of its public methods.
  class User {
   public:
    virtual ~User() = default;
    // Handles one frame. If it returns an error, the socket ends the connection with Finish().
    virtual absl::Status OnFrame(std::string_view frame) = 0;
    // Reports input that is not a valid frame. The socket then ends the connection.
    virtual void OnBadFrame(const absl::Status& /*why*/) {}
    // Reports that bytes may have been read or written.
    virtual void OnProgress() = 0;
    // Reports the end of the connection, as the last call. The user must not touch the socket during or after it.
    virtual void OnClosed(const absl::Status& why) = 0;
  };

  // Takes over `socket`, on which both sides have exchanged greetings. The result is valid until OnClosed().
  static FrameSocket* Open(LoopExecutor& loop, const Clock& clock, OpenSocket socket, std::shared_ptr<User> user,
                           Duration keepalive_interval = kKeepaliveInterval);
  FrameSocket(LoopExecutor& loop, const Clock& clock, OpenSocket socket, std::shared_ptr<User> user,
              Duration keepalive_interval);
  ~FrameSocket() override;

  // Writes as much of `frame` as the kernel accepts, and queues the rest. Does nothing unless is_open(). The queue has
  // no limit, so the user must bound waiting_bytes().
  void Send(std::string_view frame);
  // Sends `frame` in pieces, so that later frames of Send() may overtake it. Acts as Send() unless uses_pieces().
  void SendLarge(std::string frame);
  // Records that the other side accepts large frames in pieces, and tells it that this side does too.
  void UsePieces();
  bool uses_pieces() const { return uses_pieces_; }
  const LargeFrames& large_frames() const { return large_; }
  // Pauses or resumes input. A paused socket reads nothing and delivers no frame.
  void Pause(bool paused);
  // Sends the queued frames and then `why`. Closes the socket once the other side has closed, or after one keepalive
  // interval.
  void Finish(const absl::Status& why);
  void Close(const absl::Status& why);

  bool is_open() const { return state_ == State::kOpen; }
  size_t unsent_bytes() const { return unsent_bytes_ + large_.unsent_bytes(); }
  // Returns the unsent bytes queued behind the buffer that is being written. Large frames don't count.
  size_t waiting_bytes() const;
  size_t unparsed_bytes() const { return reader_.held_bytes(); }

 private:
  enum class State : uint8_t { kOpen, kFinishing, kClosed };

  void OnReady(uint64_t tag, uint32_t events) override;
  // Reads once and delivers the complete frames. Returns true if the socket may have more input.
  bool Read();
  void HandOverFrames();
  void HandOverLater();
  void Write(std::string_view header, std::string_view body);
  // Writes to the socket without encrypting, and queues the bytes that the kernel does not accept.
  void WriteRaw(std::string_view header, std::string_view body);
  size_t WriteSome(std::string_view header, std::string_view body);
  void WriteUnsent();
  void WritePieces();
  void HandlePieceNews();
  void UpdateWatch();
  void TickLater();
  void Tick();

  LoopExecutor& loop_;
  const Clock& clock_;
  const std::shared_ptr<User> user_;
  const Duration keepalive_interval_;
  OpenSocket open_;
  SocketWatch watch_;
  FrameReader reader_;
  // The output queue. Each buffer groups whole frames, within the limit of frame_size.h.
  std::deque<std::string> unsent_;
  size_t sent_of_first_ = 0;
  size_t unsent_bytes_ = 0;
  LargeFrames large_;
  bool uses_pieces_ = false;
  State state_ = State::kOpen;
  absl::Status why_ = absl::UnavailableError("this node is shutting down");
  bool paused_ = false;
  bool has_sent_ = false;  // True if Send() has sent a frame since the last tick.
  int silent_intervals_ = 0;
  TimerId timer_;
};

}  // namespace henge
