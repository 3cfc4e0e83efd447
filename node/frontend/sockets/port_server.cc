#include "node/frontend/sockets/port_server.h"

#include <chrono>
#include <future>
#include <utility>

#include "node/frontend/sockets/port_worker.h"
#include "node/server/listeners/connection_limits.h"

namespace henge {
namespace {

constexpr Duration kLastRepliesTime = std::chrono::milliseconds(500);

class SocketProtocol final : public PortProtocol {
 public:
  SocketProtocol(const PortWorker::Team& workers, const SocketPort& port, Handshaker& handshaker,
                 std::atomic<uint64_t>& last_id, size_t listener)
      : workers_(workers), port_(port), handshaker_(handshaker), last_id_(last_id), listener_(listener) {}

  bool ServesHalfClosed() const override { return port_.tls == nullptr; }

  void Take(AcceptedConnection accepted) override {
    const uint64_t id = ++last_id_;
    PortWorker* const worker = workers_[id % workers_.size()].get();
    OpenSocket socket{std::move(accepted.connection)};
    if (port_.tls == nullptr) return worker->Adopt(id, listener_, std::move(socket));
    absl::StatusOr<TlsSession> tls = port_.tls->Accept();
    if (!tls.ok()) return;
    socket.tls = *std::move(tls);
    handshaker_.Open(std::move(socket), {}, std::chrono::milliseconds(kHandshakeTimeoutMs),
                     [worker, id, listener = listener_](absl::StatusOr<OpenSocket> opened) {
                       worker->Adopt(id, listener, std::move(opened));
                     });
  }

  // Returns the port's fixed refusal without the reason, because clients recognize the error by its exact text. The
  // reason is in the log.
  std::optional<std::string> Refusal(std::string_view received, std::string_view, bool last) const override {
    if (received.empty() && !last) return std::nullopt;
    return port_.refusal;
  }

 private:
  const PortWorker::Team& workers_;
  const SocketPort& port_;
  Handshaker& handshaker_;
  std::atomic<uint64_t>& last_id_;
  const size_t listener_;
};

}  // namespace

PortServer::PortServer(SocketPort port, std::unique_ptr<Listener> listener, const SocketThreads& threads)
    : port_(std::move(port)), handshaker_(*threads.handshaker) {
  Add(std::move(listener));
  for (LoopExecutor* loop : threads.shards) {
    workers_.push_back(std::make_unique<PortWorker>(port_, workers_, workers_.size(), *loop));
  }
}

PortServer::~PortServer() { Close(); }

SessionHost& PortServer::host() { return *workers_.front(); }

absl::Status PortServer::Start() {
  open_ = true;
  for (size_t i = 0; i < listeners_.size(); ++i) {
    HENGE_RETURN_IF_ERROR(
        listeners_[i]->Start(std::make_unique<SocketProtocol>(workers_, port_, handshaker_, last_id_, i)));
  }
  return absl::OkStatus();
}

void PortServer::Close() {
  for (const auto& listener : listeners_) listener->Stop();
  if (!std::exchange(open_, false)) return;
  std::vector<std::future<void>> ends;
  ends.reserve(workers_.size());
  for (const auto& worker : workers_) ends.push_back(worker->Finish(port_.clock.Now() + kLastRepliesTime));
  for (const std::future<void>& end : ends) end.wait();
}

void PortServer::AddFigures(FigureList* sum) const {
  for (const auto& listener : listeners_) sum->Add(listener->figures());
}

}  // namespace henge
