#include "node/frontend/grpc/client_watch.h"

#include <chrono>
#include <utility>

#include "core/base/check.h"
#include "node/frontend/grpc/call_identity.h"
#include "node/grpc_compat/cancel_call.h"
#include "proto/codec/wire_util.h"

namespace henge {

grpc::Status WatchEndOf(const absl::Status& why) {
  return {static_cast<grpc::StatusCode>(why.code()), MessageToWire(why)};
}

std::unique_ptr<v1::WatchReply> WatchReplyOf(const WatchNews& news) {
  auto reply = std::make_unique<v1::WatchReply>();
  reply->set_begins_snapshot(news.begins_snapshot);
  reply->set_ends_snapshot(news.ends_snapshot);
  for (const std::shared_ptr<const WatchedKey>& change : news.changes) {
    v1::WatchChange* const out = reply->add_changes();
    out->set_key(change->key);
    for (const std::string& value : change->value.values) out->add_values(value);
    out->set_version(change->value.version);
  }
  return reply;
}

WatchCall* WatchCall::Start(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context,
                            const v1::WatchRequest& request, const absl::Status& caller_checked) {
  const auto call = std::make_shared<WatchCall>(node, unread, context, request);
  call->self_ = call;
  node.executor(0).Post([call, caller_checked] { caller_checked.ok() ? call->Open() : call->End(caller_checked); });
  return call.get();
}

WatchCall::WatchCall(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context,
                     const v1::WatchRequest& request)
    : node_(node),
      context_(context),
      query_{request.bucket(), request.key(), request.prefix()},
      client_(ProofOf(*context), "watch"),
      unread_(unread, [context](const absl::Status& why) { CancelCall(context, why); }) {}

absl::StatusOr<Pass<WatchQuery>> WatchCall::Admit() { return node_.door().Admit(client_.By(node_.door()), query_); }

void WatchCall::Open() {
  if (!ended_.ok()) return;
  const absl::StatusOr<Pass<WatchQuery>> pass = Admit();
  const absl::StatusOr<WatcherId> watcher =
      pass.ok() ? node_.OpenWatch(*pass, [this] { Pump(/*beats=*/false); }) : pass.status();
  if (!watcher.ok()) return End(watcher.status());
  watcher_ = *watcher;
  BeatLater();
  Pump(/*beats=*/false);
}

void WatchCall::Pump(bool beats) {
  if (!ended_.ok()) return;
  if (const absl::StatusOr<Pass<WatchQuery>> pass = Admit(); !pass.ok()) return End(pass.status());
  if (writing_ != nullptr) return;
  HENGE_CHECK(watcher_.has_value());
  const absl::StatusOr<WatchNews> news = node_.NextOfWatch(*watcher_, kWatchReplyBytes);
  if (!news.ok()) return End(news.status());
  if (news->empty() && !beats) return;
  writing_ = WatchReplyOf(*news);
  unread_.Add(writing_->ByteSizeLong());
  unread_.KeepBound();
  StartWrite(writing_.get());
}

void WatchCall::BeatLater() {
  beat_ = node_.executor(0).RunAt(node_.shard(0).now() + kWatchBeatInterval, [this] {
    BeatLater();
    Pump(/*beats=*/true);
  });
}

void WatchCall::OnWriteDone(bool ok) {
  node_.executor(0).Post([self = self_, ok] {
    self->unread_.Remove(self->unread_.bytes());
    self->writing_.reset();
    if (!self->ended_.ok()) return self->Finish(WatchEndOf(self->ended_));
    ok ? self->Pump(/*beats=*/false) : self->End(absl::CancelledError("the client has gone"));
  });
}

void WatchCall::OnCancel() {
  node_.executor(0).Post([self = self_] { self->End(absl::CancelledError("the client has gone")); });
}

void WatchCall::End(absl::Status why) {
  if (!ended_.ok()) return;
  ended_ = WithoutSuggestion(node_.door(), std::move(why));
  if (beat_.has_value()) node_.executor(0).Cancel(*beat_);
  if (watcher_.has_value()) node_.CloseWatch(*watcher_);
  unread_.Over();
  // A write in flight is cancelled, because a client that doesn't read would block it forever.
  writing_ != nullptr ? CancelCall(context_, ended_) : Finish(WatchEndOf(ended_));
}

void WatchCall::OnDone() { self_.reset(); }

}  // namespace henge
