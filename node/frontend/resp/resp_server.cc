#include "node/frontend/resp/resp_server.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "node/frontend/resp/resp_session.h"

namespace henge {
namespace {

constexpr Duration kWindDownTime = std::chrono::milliseconds(500);

// Derives the first client id from the clock, so that a restarted node doesn't reuse ids. Clients of other nodes may
// still refer to the connections of the previous process by id.
uint64_t BaseOfClientIds(PortContext& port) {
  const auto now_ms = static_cast<uint64_t>(port.clock.WallNow().time_since_epoch().count());
  return FirstIdOf(port.node.self()) + now_ms % (kIdsOfMember / 10);
}

SocketPort SocketsOfResp(PortContext& port) {
  return {.tls = port.options.tls,
          .refusal = ErrorReply("ERR max number of clients reached"),
          .node = port.node,
          .clock = port.clock,
          .unread = port.unread,
          .input = port.input,
          .metrics = [&port](size_t thread) { return SocketMetrics::Of(port.stats.OfThread(thread).figures); },
          .open =
              [&port](size_t thread, SessionHost& host, ConnectionFacts facts) {
                return std::make_unique<RespSession>(port, host, port.stats.OfThread(thread), std::move(facts));
              },
          .id_base = BaseOfClientIds(port)};
}

// Samples the port's counters forever. The timer can't outlive `port`, because its loop is destroyed first.
void KeepSampling(PortContext& port) {
  const MonotonicTime now = port.clock.Now();
  port.stats.TakeSample(now);
  port.node.executor(0).RunAt(now + PortStats::kSampleInterval, [&port] { KeepSampling(port); });
}

}  // namespace

RespServer::RespServer(RespOptions options, std::unique_ptr<Listener> listener, Node& node, Clock& clock,
                       UnreadReplies& unread, const SocketThreads& threads)
    : port_{std::move(options), node, clock, unread}, sockets_(SocketsOfResp(port_), std::move(listener), threads) {
  node.channels().Advertise(port_.options.endpoint);
  node.channels().ShareScripts(&port_.scripts);
  node.channels().questions().AnswerWith(&for_members_);
  port_.WithChannels([](ChannelHub& hub) { hub.directory().Greet(); });
  node.executor(0).Post([this] { KeepSampling(port_); });
}

void RespServer::AddPort(PortRole role, std::unique_ptr<Listener> listener) {
  if (listener == nullptr) return;
  port_.roles.push_back(role);
  sockets_.Add(std::move(listener));
}

Duration RespServer::WindDown(Duration timeout) {
  port_.winds_down = true;
  if (!port_.has_workers) return Duration{0};
  const Duration time = std::min(kWindDownTime, timeout / 2);
  std::this_thread::sleep_for(time);
  return time;
}

void RespServer::AddFigures(FigureList* sum) const {
  sockets_.AddFigures(sum);
  sum->Add(port_.stats.Sum().figures);
}

}  // namespace henge
