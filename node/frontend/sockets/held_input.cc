#include "node/frontend/sockets/held_input.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace henge {
namespace {

// A close within this time of the client's last bytes counts as a half-close: the client has finished sending, but
// still reads. A later close suggests that the client has timed out.
constexpr Duration kHalfCloseGapMax = std::chrono::milliseconds(50);

// The shortest timeout that a client is assumed to have. After the process has stalled this long, even a close right
// behind the last bytes may mean that the client gave up. A client that kept sending until its timeout, or then sent
// QUIT, leaves no gap before its close either.
constexpr Duration kClientTimeoutMin = std::chrono::milliseconds(300);
// The client's own commands never block the loop for this long, so a longer delay counts as a stall.
constexpr Duration kOwnStepTimeMax = std::chrono::seconds(1);
constexpr Duration kReadAheadTime = std::chrono::milliseconds(150);
// With this much unread input, the client's close may be stuck behind further data that TCP can't deliver yet. The size
// is below the smallest usual TCP window.
constexpr int kBulkInputBytes = 32 << 10;

// How long ago the kernel received the client's last data, and its last packet of any kind.
struct InputAges {
  Duration of_bytes{0};
  Duration of_packet{0};
};

InputAges AgesOfInput(int socket) {
  tcp_info info{};
  socklen_t size = sizeof(info);
  if (getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  return {std::chrono::milliseconds(info.tcpi_last_data_recv), std::chrono::milliseconds(info.tcpi_last_ack_recv)};
}

}  // namespace

bool HasClosedForGood(int socket) {
  if (!HasHungUp(socket)) return false;
  const InputAges ages = AgesOfInput(socket);
  return ages.of_bytes - ages.of_packet > kHalfCloseGapMax || ages.of_bytes >= kOwnStepTimeMax;
}

void HeldInput::NoteReadable(MonotonicTime now, Duration stalled_for) {
  const std::optional<MonotonicTime> before = std::exchange(active_at_, now);
  // Only idle time counts here. BeginTurn() accounts for input that waited while the connection was working.
  const Duration idle = before.has_value() ? now - *before : Duration::max();
  if (idle < kClosedClientGrace) return;
  const Duration unread_for = std::min(idle, std::max(AgesOfInput(socket_).of_bytes, stalled_for));
  NoteHeld(unread_for);
  if (unread_for < (has_work_ ? kOwnStepTimeMax : kClientTimeoutMin)) return;
  was_stalled_ = true;
  int bytes = 0;
  if (ioctl(socket_, FIONREAD, &bytes) == 0 && bytes >= kBulkInputBytes) reads_ahead_until_ = now + kReadAheadTime;
}

void HeldInput::NoteHangUp(MonotonicTime now) {
  if (std::exchange(has_hung_up_, true)) return;
  const InputAges ages = AgesOfInput(socket_);
  const bool has_waited = has_work_ && now - ages.of_packet - turn_at_ >= kOwnStepTimeMax;
  if (!has_waited && ages.of_bytes - ages.of_packet <= kHalfCloseGapMax) client_.NoteHalfClose();
  client_.NoteEnded();
}

void HeldInput::NoteHeld(Duration time) {
  if (time < kClosedClientGrace) return;
  held_for_ = std::max(held_for_, time);
  sent_before_ = receipts_.sent();
}

void HeldInput::BeginTurn(MonotonicTime now, size_t input_bytes) {
  // The socket is polled directly, because a large command may keep the loop from seeing the client's close.
  if (input_bytes >= kBulkInputBytes && !has_hung_up_ && HasHungUp(socket_)) NoteHangUp(now);
  if (std::exchange(has_work_, false)) {
    NoteHeld(now - turn_at_);
    active_at_ = now;
  }
  turn_at_ = now;
}

// Resets the measured delay of the input, unless a command is only partly received. That command still counts as
// delayed, because the client's close may be queued behind its remaining bytes.
void HeldInput::EndTurn(Work work) {
  has_work_ = work == Work::kGoesOn;
  if (work == Work::kPartOfCommand) return;
  held_for_ = Duration{0};
  was_stalled_ = false;
}

HeldInput::Verdict HeldInput::Judge(bool has_output) {
  if (reads_ahead()) return Verdict::kWait;
  const Duration held_for = was_stalled_ ? Duration::max() : held_for_;
  if (held_for < kClosedClientGrace || !HasHungUp(socket_)) return Verdict::kRun;
  NoteHangUp(turn_at_);
  if (!client_.HasLeft(held_for) || receipts_.Acknowledged() > sent_before_) return Verdict::kRun;
  return has_output || receipts_.sent() > sent_before_ ? Verdict::kWait : Verdict::kDrop;
}

}  // namespace henge
