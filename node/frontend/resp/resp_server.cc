#include "node/frontend/resp/resp_server.h"

#include <chrono>
#include <utility>

#include "core/base/status_macros.h"
#include "node/frontend/resp/resp_worker.h"

namespace henge {
namespace {

constexpr Duration kLastRepliesTime = std::chrono::milliseconds(500);

class RespProtocol final : public PortProtocol {
 public:
  RespProtocol(const RespWorker::Team& workers, bool encrypted) : workers_(workers), encrypted_(encrypted) {}

  bool ServesHalfClosed() const override { return !encrypted_; }

  void Take(AcceptedConnection accepted) override {
    ++last_id_;
    workers_[last_id_ % workers_.size()]->Adopt(last_id_, std::move(accepted.connection));
  }

  // Clients compare the whole text, so the reason is only in the log.
  std::optional<std::string> Refusal(std::string_view received, std::string_view, bool last) const override {
    if (received.empty() && !last) return std::nullopt;
    return ErrorReply("ERR max number of clients reached");
  }

 private:
  const RespWorker::Team& workers_;
  const bool encrypted_;
  uint64_t last_id_ = 0;
};

}  // namespace

RespServer::RespServer(RespOptions options, std::unique_ptr<Listener> listener, Node& node, Clock& clock,
                       UnreadReplies& unread)
    : port_{std::move(options), node, clock, unread}, listener_(std::move(listener)) {
  for (int i = 0; i < node.shard_count(); ++i) workers_.push_back(std::make_unique<RespWorker>(port_, workers_, i));
  node.channels().Advertise(port_.options.address);
}

RespServer::~RespServer() { Close(); }

absl::Status RespServer::Start() {
  for (const auto& worker : workers_) HENGE_RETURN_IF_ERROR(worker->Start());
  return listener_->Start(std::make_unique<RespProtocol>(workers_, port_.options.tls != nullptr));
}

void RespServer::Close() {
  listener_->Stop();
  for (const auto& worker : workers_) worker->Finish(port_.clock.Now() + kLastRepliesTime);
  for (const auto& worker : workers_) worker->Join();
}

void RespServer::AddFigures(FigureList* sum) const {
  sum->Add(listener_->figures());
  sum->Add(port_.stats.Sum().figures);
}

}  // namespace henge
