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
  SocketProtocol(const PortWorker::Team& workers, const SocketPort& port, Handshaker& handshaker)
      : workers_(workers), port_(port), handshaker_(handshaker) {}

  bool ServesHalfClosed() const override { return port_.tls == nullptr; }

  void Take(AcceptedConnection accepted) override {
    const uint64_t id = ++last_id_;
    PortWorker* const worker = workers_[id % workers_.size()].get();
    OpenSocket socket{std::move(accepted.connection)};
    if (port_.tls == nullptr) return worker->Adopt(id, std::move(socket));
    absl::StatusOr<TlsSession> tls = port_.tls->Accept();
    if (!tls.ok()) return;
    socket.tls = *std::move(tls);
    handshaker_.Open(std::move(socket), {}, std::chrono::milliseconds(kHandshakeTimeoutMs),
                     [worker, id](absl::StatusOr<OpenSocket> opened) { worker->Adopt(id, std::move(opened)); });
  }

  // Clients compare the whole text, so the reason is only in the log.
  std::optional<std::string> Refusal(std::string_view received, std::string_view, bool last) const override {
    if (received.empty() && !last) return std::nullopt;
    return port_.refusal;
  }

 private:
  const PortWorker::Team& workers_;
  const SocketPort& port_;
  Handshaker& handshaker_;
  uint64_t last_id_ = 0;
};

}  // namespace

PortServer::PortServer(SocketPort port, std::unique_ptr<Listener> listener, const SocketThreads& threads)
    : port_(std::move(port)), handshaker_(*threads.handshaker), listener_(std::move(listener)) {
  for (LoopExecutor* loop : threads.shards) {
    workers_.push_back(std::make_unique<PortWorker>(port_, workers_, workers_.size(), *loop));
  }
}

PortServer::~PortServer() { Close(); }

absl::Status PortServer::Start() {
  open_ = true;
  return listener_->Start(std::make_unique<SocketProtocol>(workers_, port_, handshaker_));
}

void PortServer::Close() {
  listener_->Stop();
  if (!std::exchange(open_, false)) return;
  std::vector<std::future<void>> ends;
  ends.reserve(workers_.size());
  for (const auto& worker : workers_) ends.push_back(worker->Finish(port_.clock.Now() + kLastRepliesTime));
  for (const std::future<void>& end : ends) end.wait();
}

void PortServer::AddFigures(FigureList* sum) const { sum->Add(listener_->figures()); }

}  // namespace henge
