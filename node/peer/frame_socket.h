// One socket between two members, on the loop that owns it: its frames, its queue, its signs of life and its end.
//
// Loop-affine. Its own timer keeps it, so it ends with the loop at the latest. It keeps its user.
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

// A side that has sent nothing for so long sends an empty frame.
inline constexpr Duration kKeepaliveInterval = std::chrono::milliseconds(2500);
// A side that has heard nothing for so many intervals ends the connection. Time in which its own process stood still
// counts as one.
inline constexpr int kSilentIntervalsMax = 6;

class FrameSocket final : public SocketWatcher, public std::enable_shared_from_this<FrameSocket> {
 public:
  // No method of the socket calls its user before it returns.
  class User {
   public:
    virtual ~User() = default;
    // An error ends the connection, as Finish() does.
    virtual absl::Status OnFrame(std::string_view frame) = 0;
    // The bytes are no frame that this side takes. The connection then ends.
    virtual void OnBadFrame(const absl::Status& /*why*/) {}
    // Bytes have come or gone.
    virtual void OnProgress() = 0;
    // The last call. The socket must not be used in it, nor after it.
    virtual void OnClosed(const absl::Status& why) = 0;
  };

  // The greetings of `socket` are over. The result is valid until OnClosed().
  static FrameSocket* Open(LoopExecutor& loop, const Clock& clock, OpenSocket socket, std::shared_ptr<User> user,
                           Duration keepalive_interval = kKeepaliveInterval);
  FrameSocket(LoopExecutor& loop, const Clock& clock, OpenSocket socket, std::shared_ptr<User> user,
              Duration keepalive_interval);
  ~FrameSocket() override;

  // Writes at once what the system takes, and keeps the rest. The user bounds waiting_bytes(). Nothing is sent unless
  // is_open().
  void Send(std::string_view frame);
  // The same for a frame that those of Send() may overtake, if the other side takes pieces.
  void SendLarge(std::string frame);
  // The other side takes pieces. It then learns that this one does, too.
  void UsePieces();
  bool uses_pieces() const { return uses_pieces_; }
  const LargeFrames& large_frames() const { return large_; }
  // While paused, it hands over no frame and reads nothing.
  void Pause(bool paused);
  // Sends what waits and then `why`, and closes once the other side has, or after an interval.
  void Finish(const absl::Status& why);
  void Close(const absl::Status& why);

  bool is_open() const { return state_ == State::kOpen; }
  size_t unsent_bytes() const { return unsent_bytes_ + large_.unsent_bytes(); }
  // The unsent bytes behind the frames that are being written, without those of large_frames().
  size_t waiting_bytes() const;
  size_t unparsed_bytes() const { return reader_.held_bytes(); }

 private:
  enum class State : uint8_t { kOpen, kFinishing, kClosed };

  void OnReady(uint64_t tag, uint32_t events) override;
  // True if the socket may have more.
  bool Read();
  void HandOverFrames();
  void HandOverLater();
  void Write(std::string_view header, std::string_view body);
  // Keeps what the system does not take.
  void WriteRaw(std::string_view header, std::string_view body);
  size_t WriteSome(std::string_view header, std::string_view body);
  void WriteUnsent();
  void WritePieces();
  void HearPieces();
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
  std::deque<std::string> unsent_;  // in pieces of whole frames, by the rule of frame_size.h
  size_t sent_of_first_ = 0;
  size_t unsent_bytes_ = 0;
  LargeFrames large_;
  bool uses_pieces_ = false;
  State state_ = State::kOpen;
  absl::Status why_ = absl::UnavailableError("this node is shutting down");
  bool paused_ = false;
  bool has_sent_ = false;  // since the last tick
  int silent_intervals_ = 0;
  TimerId timer_;
};

}  // namespace henge
