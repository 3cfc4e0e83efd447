#include "client/src/transport/session.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "client/src/transport/grpc_status.h"
#include "core/model/messages/cluster_header.h"

namespace henge::sdk {

Session* Session::Start(IoLoop& loop, v1::Kv::Stub& stub, std::shared_ptr<SessionOwner> owner, std::string cluster,
                        const Credentials& credentials, SteadyDuration connect_timeout) {
  auto* session = new Session(loop, std::move(owner), std::move(cluster));
  session->context_.AddMetadata(kClusterHeader, session->cluster_);
  session->token_ = credentials.Show(&session->context_);
  session->Hold();
  session->Hold();
  session->connect_alarm_.Set(&loop.cq(), ToGprTime(SteadyClock::now() + connect_timeout),
                              static_cast<IoTag*>(&session->connect_timeout_));
  session->stream_ = stub.PrepareAsyncSession(&session->context_, &loop.cq());
  session->stream_->StartCall(static_cast<IoTag*>(&session->started_));
  return session;
}

void Session::Write(const v1::ClientFrame& frame) { stream_->Write(frame, static_cast<IoTag*>(&written_)); }

void Session::Release() {
  if (operations_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
}

void Session::Read() { stream_->Read(&incoming_, static_cast<IoTag*>(&read_)); }

void Session::Finish() {
  if (finishing_) return;
  finishing_ = true;
  Hold();
  stream_->Finish(&status_, static_cast<IoTag*>(&finished_));
}

void Session::OnStarted(bool ok) {
  if (!ok) {
    connect_alarm_.Cancel();
    return Finish();
  }
  started_at_ = SteadyClock::now();
  Hold();
  stream_->ReadInitialMetadata(static_cast<IoTag*>(&greeted_));
}

// `ok` says little here: the metadata of a stream that has failed are empty.
void Session::OnGreeted(bool) {
  connect_alarm_.Cancel();
  if (!CheckCluster()) {
    context_.TryCancel();
    return Finish();
  }
  connected_ = true;
  round_trip_ = SteadyClock::now() - started_at_;
  TakeTime();
  Hold();
  Read();
  owner_->OnReady(*this);
}

bool Session::CheckCluster() {
  const auto& metadata = context_.GetServerInitialMetadata();
  const auto named = metadata.find(kClusterHeader);
  if (named == metadata.end()) {
    refusal_ = absl::FailedPreconditionError("it doesn't say to which cluster it belongs: is it an older henged?");
    return false;
  }
  const std::string theirs(named->second.data(), named->second.size());
  if (theirs == cluster_) return true;
  foreign_cluster_ = theirs;
  refusal_ = absl::FailedPreconditionError(
      absl::StrCat("it belongs to cluster ", theirs, ", not to this client's (", cluster_, ")"));
  return false;
}

void Session::TakeTime() {
  const auto& metadata = context_.GetServerInitialMetadata();
  const auto named = metadata.find(kTimeHeader);
  if (named == metadata.end()) return;
  uint64_t time_us = 0;
  if (absl::SimpleAtoi(absl::string_view(named->second.data(), named->second.size()), &time_us)) {
    node_time_us_ = time_us;
  }
}

// Each read tells the node that there is room for further replies (HTTP/2's flow control). Before the next requests,
// this would cost a message of its own. After them it costs none, because their message has told it.
void Session::OnRead(bool ok) {
  if (!ok) return Finish();
  owner_->OnFrame(*this, incoming_);
  Hold();
  loop_.AfterFlush([this] { Read(); });
}

// After a failed write the pending read fails too, and ends the session.
void Session::OnWriteDone(bool ok) {
  if (ok) owner_->OnWritten(*this);
}

void Session::OnFinished(bool) {
  absl::Status why = FromGrpc(status_);
  // Without a name the node may have ended the stream itself, and then its own words count.
  if (!refusal_.ok() && (!foreign_cluster_.empty() || absl::IsCancelled(why))) why = refusal_;
  if (timed_out_) why = absl::UnavailableError("it did not answer in time when connecting");
  if (why.ok()) why = absl::UnavailableError("it closed the connection");
  owner_->OnEnded(*this, std::move(why));
}

void Session::OnConnectTimeout(bool ok) {
  if (!ok || connected_) return;
  timed_out_ = true;
  context_.TryCancel();
}

}  // namespace henge::sdk
