// Implements Kv.WatchMany, which carries many watches on one stream (client_watch.h).
#include <utility>

#include "node/frontend/grpc/call_identity.h"
#include "node/frontend/grpc/client_watch.h"
#include "node/grpc_compat/cancel_call.h"
#include "proto/codec/wire_util.h"

namespace henge {
namespace {

// The most instructions, such as to open or close a watch, in one message from the client. The limit exists because the
// control loop serves nothing else while it handles a message.
constexpr int kWatchOrdersMax = 4096;

}  // namespace

ManyWatchesCall* ManyWatchesCall::Start(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context,
                                        const absl::Status& caller_checked) {
  const auto call = std::make_shared<ManyWatchesCall>(node, unread, context);
  call->self_ = call;
  node.executor(0).Post([call, caller_checked] {
    if (!caller_checked.ok()) call->End(caller_checked);
    if (!call->ended_.ok()) return;
    call->BeatLater();
    call->Pump(/*beats=*/false);
  });
  return call.get();
}

ManyWatchesCall::ManyWatchesCall(Node& node, UnreadReplies& unread, grpc::CallbackServerContext* context)
    : node_(node),
      context_(context),
      client_(ProofOf(*context), "watch"),
      unread_(unread, [context](const absl::Status& why) { CancelCall(context, why); }) {}

absl::StatusOr<Pass<WatchQuery>> ManyWatchesCall::Admit(const WatchQuery& query) {
  return node_.door().Admit(client_.By(node_.door()), query);
}

void ManyWatchesCall::TakeOrders() {
  if (orders_.open_size() + orders_.next_size() + orders_.close_size() > kWatchOrdersMax) {
    return End(absl::InvalidArgumentError("a message has at most 4,096 orders"));
  }
  for (const v1::WatchOrders::Open& open : orders_.open()) {
    if (watches_.contains(open.id())) return End(absl::InvalidArgumentError("two open watches have the same id"));
    Open(open.id(), {open.request().bucket(), open.request().key(), open.request().prefix()});
  }
  for (const uint64_t id : orders_.next()) {
    if (const auto found = watches_.find(id); found != watches_.end()) found->second.is_wanted = true;
    Wake(id);
  }
  for (const uint64_t id : orders_.close()) Close(id, absl::OkStatus());
  std::erase_if(due_, [this](uint64_t id) { return !watches_.contains(id); });
  v1::WatchOrders().Swap(&orders_);  // an idle stream must not keep a large message
  may_end_ = true;
  Pump(/*beats=*/false);
}

void ManyWatchesCall::Open(uint64_t id, WatchQuery query) {
  const absl::StatusOr<Pass<WatchQuery>> pass = Admit(query);
  const absl::StatusOr<WatcherId> watcher =
      pass.ok() ? node_.OpenWatch(*pass, [this, id] { Wake(id); }) : pass.status();
  if (!watcher.ok()) return Close(id, watcher.status());
  watches_.emplace(id, Watch{std::move(query), *watcher});
}

void ManyWatchesCall::Close(uint64_t id, const absl::Status& why) {
  if (const auto closed = watches_.extract(id); !closed.empty()) node_.CloseWatch(closed.mapped().watcher);
  if (why.ok()) return;
  v1::WatchFrame::Item* const item = next_.add_items();
  item->set_id(id);
  item->set_code(static_cast<uint32_t>(why.code()));
  item->set_message(MessageToWire(why));
  DropSuggestion(node_.door(), item);
}

// Queues the watch `id` for sending its changes. A single Pump() is posted for all queued watches, because one change
// may wake thousands of them, and they can share a message.
void ManyWatchesCall::Wake(uint64_t id) {
  const auto found = watches_.find(id);
  if (found == watches_.end() || !found->second.is_wanted || std::exchange(found->second.is_due, true)) return;
  due_.push_back(id);
  if (std::exchange(is_pump_posted_, true)) return;
  node_.executor(0).Post([self = shared_from_this()] {
    self->is_pump_posted_ = false;
    self->Pump(/*beats=*/false);
  });
}

void ManyWatchesCall::CollectNews() {
  for (size_t bytes = 0; !due_.empty() && bytes < kWatchReplyBytes;) {
    const uint64_t id = due_.front();
    due_.pop_front();
    const auto found = watches_.find(id);
    if (found == watches_.end() || !std::exchange(found->second.is_due, false)) continue;
    Watch& watch = found->second;
    const absl::Status admitted = Admit(watch.query).status();
    const absl::StatusOr<WatchNews> news =
        admitted.ok() ? node_.NextOfWatch(watch.watcher, kWatchReplyBytes) : admitted;
    if (!news.ok()) {
      Close(id, news.status());
    } else if (!news->empty()) {
      watch.is_wanted = false;
      v1::WatchFrame::Item* const item = next_.add_items();
      item->set_id(id);
      item->set_allocated_reply(WatchReplyOf(*news).release());
      bytes += item->ByteSizeLong();
    }
  }
}

void ManyWatchesCall::Pump(bool beats) {
  if (!ended_.ok()) return;
  if (!writing_.has_value()) {
    CollectNews();
    if (next_.items().empty() && watches_.empty() && may_end_)
      return End(absl::UnavailableError("the stream has no watch left"));
    if (beats || !next_.items().empty()) {
      writing_ = std::exchange(next_, {});
      unread_.Add(writing_->ByteSizeLong());
      unread_.KeepBound();
      StartWrite(&*writing_);
    }
  }
  // The client's next message is read only while no reply waits to be written. Otherwise error replies could pile up
  // for a client that sends but doesn't read.
  if (next_.items().empty() && !std::exchange(is_reading_, true)) StartRead(&orders_);
}

void ManyWatchesCall::BeatLater() {
  beat_ = node_.executor(0).RunAt(node_.shard(0).now() + kWatchBeatInterval, [this] {
    BeatLater();
    for (auto next = watches_.begin(); next != watches_.end();) {
      const auto& [id, watch] = *next++;
      if (const absl::Status admitted = Admit(watch.query).status(); !admitted.ok()) Close(id, admitted);
    }
    may_end_ = true;
    Pump(/*beats=*/true);
  });
}

void ManyWatchesCall::OnReadDone(bool ok) {
  node_.executor(0).Post([self = self_, ok] {
    self->is_reading_ = false;
    if (!ok) self->End(absl::CancelledError("the client has gone"));
    if (self->ended_.ok()) self->TakeOrders();
  });
}

void ManyWatchesCall::OnWriteDone(bool ok) {
  node_.executor(0).Post([self = self_, ok] {
    self->unread_.Remove(self->unread_.bytes());
    self->writing_.reset();
    if (!self->ended_.ok()) return self->Finish(WatchEndOf(self->ended_));
    ok ? self->Pump(/*beats=*/false) : self->End(absl::CancelledError("the client has gone"));
  });
}

void ManyWatchesCall::OnCancel() {
  node_.executor(0).Post([self = self_] { self->End(absl::CancelledError("the client has gone")); });
}

void ManyWatchesCall::End(absl::Status why) {
  if (!ended_.ok()) return;
  ended_ = std::move(why);
  if (beat_.has_value()) node_.executor(0).Cancel(*beat_);
  while (!watches_.empty()) Close(watches_.begin()->first, absl::OkStatus());
  unread_.Over();
  // A write in flight is cancelled, because a client that doesn't read would block it forever.
  writing_.has_value() ? CancelCall(context_, ended_) : Finish(WatchEndOf(ended_));
}

void ManyWatchesCall::OnDone() { self_.reset(); }

}  // namespace henge
