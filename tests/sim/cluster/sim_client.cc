#include "tests/sim/cluster/sim_client.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "henge/v1/client.pb.h"
#include "proto/codec/client_codec.h"

namespace henge::sim {

SimClientServer::SimClientServer(SimNetwork& network, MemberId member, const Clock& clock, Handler handler)
    : network_(network), here_{HostOf(member), kClientPort}, clock_(clock), handler_(std::move(handler)) {
  network_.Attach(here_, this);
}

SimClientServer::~SimClientServer() { network_.Detach(here_); }

void SimClientServer::OnMessage(SimAddress from, ConnectionId connection, std::string bytes) {
  v1::ClientFrame frame;
  if (!frame.ParseFromString(bytes)) {
    ++bad_frames_;
    network_.BreakConnection(from.host, here_.host);
    return;
  }
  if (frame.requests().empty()) {
    v1::ServerFrame greeting;
    greeting.set_time_us(TimeToWire(clock_.Now()));
    network_.Send(here_, from, greeting.SerializeAsString(), connection);
  }
  for (v1::Request& in : *frame.mutable_requests()) {
    const uint64_t id = in.id();
    absl::StatusOr<ClientRequest> request = ClientRequestFromProto(&in);
    if (!request.ok()) {
      ClientReply refusal;
      refusal.status = request.status();
      refusal.outcome = MutationOutcome::kNotApplied;
      Answer(from, connection, id, std::move(refusal));
      continue;
    }
    handler_(*std::move(request),
             [this, from, connection, id](ClientReply reply) { Answer(from, connection, id, std::move(reply)); });
  }
}

void SimClientServer::Answer(SimAddress to, ConnectionId connection, uint64_t id, ClientReply reply) {
  v1::ServerFrame frame;
  v1::Reply* out = frame.add_replies();
  ClientReplyToProto(std::move(reply), out);
  out->set_id(id);
  frame.set_time_us(TimeToWire(clock_.Now()));
  network_.Send(here_, to, frame.SerializeAsString(), connection);
}

SimClient::SimClient(SimScheduler& scheduler, SimNetwork& network, HostId host)
    : scheduler_(scheduler), network_(network), here_{host, 0} {
  network_.StartHost(host);
  network_.Attach(here_, this);
}

SimClient::~SimClient() {
  network_.Detach(here_);
  for (auto& [id, call] : calls_) scheduler_.Cancel(call.timer);
}

void SimClient::Call(MemberId to, const ClientRequest& request, Duration timeout, Callback done, Duration validity) {
  const uint64_t id = next_id_++;
  v1::ClientFrame frame;
  v1::Request* out = frame.add_requests();
  ClientRequestToProto(request, out);
  out->set_id(id);
  if (IsMutation(request.op)) {
    const auto until =
        clocks_[network_.ConnectionBetween(here_.host, HostOf(to))].At(Now() + std::min(timeout, validity));
    if (until.has_value()) out->set_valid_until_us(TimeToWire(*until));
  }
  Send(id, to, frame.SerializeAsString(), timeout, std::move(done), /*greets=*/false);
}

void SimClient::Greet(MemberId to, Duration timeout, Callback done) {
  Send(next_id_++, to, v1::ClientFrame().SerializeAsString(), timeout, std::move(done), /*greets=*/true);
}

void SimClient::Send(uint64_t id, MemberId to, std::string frame, Duration timeout, Callback done, bool greets) {
  const auto timer =
      scheduler_.After(timeout, [this, id] { Complete(id, absl::DeadlineExceededError("no reply in time")); });
  const ConnectionId connection = network_.Send(here_, SimAddress{HostOf(to), kClientPort}, std::move(frame));
  calls_.emplace(id, PendingCall{HostOf(to), connection, timer, std::move(done), greets});
}

void SimClient::Complete(uint64_t id, absl::StatusOr<ClientReply> reply) {
  auto call = calls_.extract(id);
  if (!call) return;
  scheduler_.Cancel(call.mapped().timer);
  call.mapped().done(std::move(reply));
}

void SimClient::OnMessage(SimAddress, ConnectionId connection, std::string bytes) {
  v1::ServerFrame frame;
  if (!frame.ParseFromString(bytes)) return;
  clocks_[connection].Hear(TimeFromWire(frame.time_us()), Now());
  std::vector<uint64_t> greeted;
  for (const auto& [id, call] : calls_) {
    if (call.greets && call.connection == connection) greeted.push_back(id);
  }
  for (const uint64_t id : greeted) Complete(id, ClientReply());
  for (v1::Reply& in : *frame.mutable_replies()) {
    const uint64_t id = in.id();
    Complete(id, ClientReplyFromProto(&in));
  }
}

void SimClient::OnReset(HostId host, ConnectionId connection) {
  clocks_.erase(connection);
  std::vector<uint64_t> broken;
  for (const auto& [id, call] : calls_) {
    if (call.to == host && call.connection == connection) broken.push_back(id);
  }
  for (const uint64_t id : broken) Complete(id, absl::UnavailableError("the connection was refused or broke"));
}

}  // namespace henge::sim
