#include "node/grpc_compat/reset_watch.h"

#include <algorithm>
#include <chrono>

namespace henge {
namespace {

constexpr Duration kCalmLookPause = std::chrono::milliseconds(100);
constexpr Duration kAlertLookPause = std::chrono::milliseconds(10);
constexpr Duration kAlertLength = std::chrono::seconds(10);
constexpr Duration kCountedSpan = std::chrono::seconds(1);
// The connections are read each time the server's count has grown by this part of the limit.
constexpr int kReadsPerLimit = 4;

}  // namespace

std::set<TcpEnds> ResetWatch::Look() {
  const MonotonicTime now = clock_.Now();
  if (now < next_look_) return {};
  const int64_t total = counts_.Unfinished();
  if (total - total_ <= per_second_ / kReadsPerLimit) {
    next_look_ = now + (now < alert_until_ ? kAlertLookPause : kCalmLookPause);
    return {};
  }
  total_ = total;
  alert_until_ = now + kAlertLength;
  const std::vector<ConnectionCalls> connections = counts_.ByConnection();
  // Thousands of connections take a while to read. The thread must accept new ones, too.
  const MonotonicTime done = clock_.Now();
  next_look_ = done + std::max(kAlertLookPause, done - now);
  return Compare(connections, now);
}

std::set<TcpEnds> ResetWatch::Compare(const std::vector<ConnectionCalls>& connections, MonotonicTime now) {
  const Duration span = now - compared_from_;
  const double allowed = static_cast<double>(per_second_) * std::max(1.0, std::chrono::duration<double>(span).count());
  std::set<TcpEnds> beyond;
  for (const ConnectionCalls& connection : connections) {
    const auto before = before_.find(connection.id);
    const int64_t grown = connection.unfinished - (before == before_.end() ? 0 : before->second);
    if (static_cast<double>(grown) > allowed) beyond.insert(connection.ends);
  }
  if (span >= kCountedSpan) {
    before_.clear();
    for (const ConnectionCalls& connection : connections) before_[connection.id] = connection.unfinished;
    compared_from_ = now;
  }
  return beyond;
}

}  // namespace henge
