#include "node/grpc_compat/oversize_watch.h"

#include <algorithm>
#include <chrono>

#include "node/server/listeners/connection_limits.h"

namespace henge {
namespace {

// From one look to the next.
struct LookPause {
  Duration least;
  int looks;  // in units of the time that the look took
};
constexpr LookPause kWhileCalm{std::chrono::milliseconds(100), 100};
constexpr LookPause kAfterFinding{std::chrono::milliseconds(10), 10};
constexpr Duration kAfterFindingLength = std::chrono::milliseconds(kProbationMs);

}  // namespace

std::set<TcpEnds> OversizeWatch::Look() {
  const MonotonicTime now = clock_.Now();
  if (now < next_look_) return {};
  const std::map<TcpEnds, int64_t> received = bytes_(limits_.spare_bytes);
  const bool many = std::any_of(received.begin(), received.end(), [this](const auto& one) {
    return one.second - MarkOf(one.first).bytes > limits_.spare_bytes;
  });
  std::set<TcpEnds> beyond = many ? Compare(received) : std::set<TcpEnds>();
  if (!beyond.empty()) alert_until_ = now + kAfterFindingLength;
  const LookPause& pause = now < alert_until_ ? kAfterFinding : kWhileCalm;
  next_look_ = now + std::max(pause.least, pause.looks * (clock_.Now() - now));
  return beyond;
}

// Bytes and messages go on while they are read. So a connection is judged by its bytes before the count of its
// messages, and marked with its bytes after that count. Otherwise bytes of counted messages could be held against it.
std::set<TcpEnds> OversizeWatch::Compare(const std::map<TcpEnds, int64_t>& received) {
  const std::vector<ConnectionCalls> connections = counts_.ByConnection();
  std::map<TcpEnds, Mark> marks;  // those of other servers get one too, so that they cause no further comparison
  for (const auto& [ends, bytes] : bytes_(limits_.spare_bytes)) marks[ends].bytes = bytes;
  std::set<TcpEnds> beyond;
  for (const ConnectionCalls& connection : connections) {
    const auto mark = marks.find(connection.ends);
    if (mark == marks.end()) continue;
    const Mark last = MarkOf(connection.ends);
    mark->second.messages = connection.messages;
    if (connection.messages != last.messages) continue;
    mark->second = last;
    const auto bytes = received.find(connection.ends);
    const int64_t allowed = limits_.spare_bytes + connection.open * limits_.message_bytes;
    if (bytes != received.end() && bytes->second - last.bytes > allowed) beyond.insert(connection.ends);
  }
  marks_ = std::move(marks);
  return beyond;
}

OversizeWatch::Mark OversizeWatch::MarkOf(const TcpEnds& ends) const {
  const auto found = marks_.find(ends);
  return found == marks_.end() ? Mark{} : found->second;
}

}  // namespace henge
