#include "node/frontend/sockets/port_server.h"

#include <chrono>
#include <utility>

#include "core/base/status_macros.h"
#include "node/frontend/sockets/port_worker.h"

namespace henge {
namespace {

constexpr Duration kLastRepliesTime = std::chrono::milliseconds(500);

class SocketProtocol final : public PortProtocol {
 public:
  SocketProtocol(const PortWorker::Team& workers, const SocketPort& port) : workers_(workers), port_(port) {}

  bool ServesHalfClosed() const override { return port_.tls == nullptr; }

  void Take(AcceptedConnection accepted) override {
    ++last_id_;
    workers_[last_id_ % workers_.size()]->Adopt(last_id_, std::move(accepted.connection));
  }

  // Clients compare the whole text, so the reason is only in the log.
  std::optional<std::string> Refusal(std::string_view received, std::string_view, bool last) const override {
    if (received.empty() && !last) return std::nullopt;
    return port_.refusal;
  }

 private:
  const PortWorker::Team& workers_;
  const SocketPort& port_;
  uint64_t last_id_ = 0;
};

}  // namespace

PortServer::PortServer(SocketPort port, std::unique_ptr<Listener> listener)
    : port_(std::move(port)), listener_(std::move(listener)) {
  for (int i = 0; i < port_.node.shard_count(); ++i)
    workers_.push_back(std::make_unique<PortWorker>(port_, workers_, i));
}

PortServer::~PortServer() { Close(); }

absl::Status PortServer::Start() {
  for (const auto& worker : workers_) HENGE_RETURN_IF_ERROR(worker->Start());
  return listener_->Start(std::make_unique<SocketProtocol>(workers_, port_));
}

void PortServer::Close() {
  listener_->Stop();
  for (const auto& worker : workers_) worker->Finish(port_.clock.Now() + kLastRepliesTime);
  for (const auto& worker : workers_) worker->Join();
}

void PortServer::AddFigures(FigureList* sum) const { sum->Add(listener_->figures()); }

}  // namespace henge
