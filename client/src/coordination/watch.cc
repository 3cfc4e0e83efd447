// Implements Watch as a series of streams. When one breaks, the next goes to any node that is serving. The watch asks
// for each reply once its user has taken the last one, so that the node skips the states that a slow user has missed.
#include "henge/watch.h"

#include <grpcpp/client_context.h>
#include <grpcpp/support/async_stream.h>

#include <algorithm>
#include <chrono>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/wire.h"
#include "client/src/impl.h"
#include "client/src/transport/grpc_status.h"
#include "core/base/backoff.h"

namespace henge {
inline namespace v0 {
namespace {

// A stream counts as dead after this much silence. A node sends a heartbeat every two seconds.
constexpr sdk::SteadyDuration kWatchSilenceMax = std::chrono::seconds(6);
// After this much, the connection is asked for a sign of life.
constexpr sdk::SteadyDuration kHeartbeatOverdue = std::chrono::milliseconds(2250);
// A watch outlasts denials for so long while the client can't get its present token, or can't ask all nodes.
constexpr sdk::SteadyDuration kDoubtfulDenialTime = std::chrono::seconds(10);
constexpr sdk::SteadyDuration kWatchPauseFirst = std::chrono::milliseconds(20);
constexpr int kWatchPauseDoublingsMax = 6;
constexpr uint64_t kOnlyWatch = 1;  // The id of the watch on its stream.

// Returns true if the watch should reconnect. gRPC reports a stream that a dying node broke off with any of several
// codes.
bool MayWatchAgain(const absl::Status& why) {
  return sdk::IsTransient(why.code()) || absl::IsCancelled(why) || absl::IsUnknown(why) || absl::IsInternal(why);
}

WatchUpdate TakeUpdate(v1::WatchReply& reply) {
  WatchUpdate update{.begins_snapshot = reply.begins_snapshot(), .ends_snapshot = reply.ends_snapshot()};
  update.changes.reserve(static_cast<size_t>(reply.changes_size()));
  for (v1::WatchChange& in : *reply.mutable_changes()) {
    WatchedChange& change = update.changes.emplace_back();
    change.key = std::move(*in.mutable_key());
    for (std::string& value : *in.mutable_values()) change.values.push_back(std::move(value));
    change.version = in.version();
  }
  return update;
}

}  // namespace

// The state of one watch, which runs on the engine's first event loop. An open stream keeps this object alive. The
// reference to the engine stays valid, because the engine outlives its loops.
class Watch::Run final : public sdk::IoTag,
                         public sdk::Cancellable,
                         public sdk::SlotHolder,
                         public std::enable_shared_from_this<Run> {
 public:
  Run(sdk::Engine& engine, const WatchOptions& options, UpdateFunction on_update, BreakFunction on_break)
      : engine_(engine), on_update_(std::move(on_update)), on_break_(std::move(on_break)) {
    request_.set_bucket(options.bucket);
    request_.set_key(options.key);
    request_.set_prefix(options.prefix);
  }

  void Start() {
    at_close_ = engine_.operations().At(sdk::CloseStep::kEndWaits, [weak = weak_from_this()](const auto&) {
      if (const std::shared_ptr<Run> self = weak.lock()) self->EndAtClose();
    });
    ConnectAfter(sdk::SteadyDuration::zero());
  }

  // Stops the watch, from any thread. If a user's callback is running on another thread, waits for it to return.
  void Stop() {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    if (context_ != nullptr) context_->TryCancel();
  }

 private:
  enum class Step : uint8_t { kStart, kWrite, kRead, kFinish };

  void ConnectAfter(sdk::SteadyDuration pause) {
    engine_.loop().RunAt(sdk::SteadyClock::now() + pause, [weak = weak_from_this()] {
      if (const std::shared_ptr<Run> self = weak.lock()) self->Connect();
    });
  }

  void EndAtClose() {
    engine_.loop().Post([self = shared_from_this()] {
      const std::lock_guard lock(self->mutex_);
      if (self->stopped_) return;
      self->Stop();
      if (self->on_break_ != nullptr) self->on_break_(sdk::ClientClosed(), /*is_final=*/true);
    });
  }

  void Connect() {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    if (engine_.operations().is_closing()) return EndAtClose();
    node_ = engine_.topology().AnyNode(denied_by_);
    stubs_ = node_ == nullptr ? nullptr : node_->channel().GetForWait().value_or(nullptr);
    if (stubs_ == nullptr) {
      denied_by_.clear();
      const absl::Status why = engine_.topology().NoneConnected();
      return OnBreak(why, MayWatchAgain(why));
    }
    context_ = std::make_unique<grpc::ClientContext>();
    shown_ = node_->Introduce(context_.get(), *stubs_);
    stubs_->slots->Follow(shared_from_this());
    refusal_ = absl::OkStatus();
    open_ = shared_from_this();
    heard_ = sdk::SteadyClock::now();
    silent_ = false;
    engine_.loop().Register(this);
    stream_ = stubs_->kv->AsyncWatchMany(context_.get(), &engine_.loop().cq(), Next(Step::kStart));
    if (!std::exchange(listens_, true)) Listen();
  }

  void* Next(Step step) {
    step_ = step;
    engine_.loop().OperationStarts();
    return static_cast<sdk::IoTag*>(this);
  }

  // Sets a timer that cancels the stream if its node stays silent for kWatchSilenceMax.
  void Listen() {
    const bool is_overdue = sdk::SteadyClock::now() >= heard_ + kHeartbeatOverdue;
    if (is_overdue) node_->CheckLife();
    engine_.loop().RunAt(heard_ + (is_overdue ? kWatchSilenceMax : kHeartbeatOverdue), [weak = weak_from_this()] {
      const std::shared_ptr<Run> self = weak.lock();
      if (self == nullptr) return;
      const std::lock_guard lock(self->mutex_);
      self->listens_ = !self->stopped_ && self->context_ != nullptr;
      if (!self->listens_) return;
      const sdk::SteadyTime now = sdk::SteadyClock::now();
      if (now - self->heard_ >= kWatchSilenceMax) {
        self->silent_ = true;
        self->heard_ = now;
        self->context_->TryCancel();
      }
      self->Listen();
    });
  }

  void OnSlot() override {}

  void OnRetired() override {
    engine_.loop().Post([self = shared_from_this()] {
      const std::lock_guard lock(self->mutex_);
      if (self->stubs_ != nullptr && self->stubs_->slots->IsRetired()) self->context_->TryCancel();
    });
  }

  // context_ is not null here, because the loop calls this only between Register() and Unregister().
  void Cancel() override { context_->TryCancel(); }

  void Complete(bool ok) override {
    const std::shared_ptr<Run> self = open_;
    const std::lock_guard lock(mutex_);
    if (step_ == Step::kFinish) return OnEnd();
    // After a failed write, the frames that came before the end can still be read.
    if (!ok && step_ != Step::kWrite) return stream_->Finish(&end_, Next(Step::kFinish));
    if (step_ == Step::kStart) return AskForNews(/*opens=*/true);
    if (step_ == Step::kRead && TakeFrame()) return AskForNews(/*opens=*/false);
    stream_->Read(&frame_, Next(Step::kRead));
  }

  void AskForNews(bool opens) {
    v1::WatchOrders orders;
    if (opens) {
      v1::WatchOrders::Open* const open = orders.add_open();
      open->set_id(kOnlyWatch);
      *open->mutable_request() = request_;
    }
    orders.add_next(kOnlyWatch);
    stream_->Write(orders, Next(Step::kWrite));
  }

  // Returns true if the frame had a reply, and was not just a heartbeat or the end of the watch.
  bool TakeFrame() {
    v1::WatchFrame frame = std::exchange(frame_, {});
    bool has_reply = false;
    for (v1::WatchFrame::Item& item : *frame.mutable_items()) {
      if (item.code() != 0) {
        refusal_ = sdk::StatusOf(item.code(), item.message());
        context_->TryCancel();
        break;
      }
      has_reply = true;
      WatchUpdate update = TakeUpdate(*item.mutable_reply());
      if (update.ends_snapshot) {
        failures_ = 0;
        denied_by_.clear();
        denied_at_ = sdk::SteadyTime::max();
      }
      if (!stopped_) on_update_(std::move(update));
    }
    heard_ = sdk::SteadyClock::now();
    return has_reply;
  }

  void OnEnd() {
    engine_.loop().Unregister(this);
    stream_.reset();
    context_.reset();
    open_.reset();
    const sdk::NodeStubsPtr stubs = std::exchange(stubs_, nullptr);
    stubs->slots->Leave(this);
    if (stopped_) return;
    if (refusal_.ok() && stubs->slots->IsRetired()) return ConnectAgain();
    if (refusal_.ok()) node_->channel().Distrust(*stubs);
    absl::Status why = node_->Explain(refusal_.ok() ? sdk::FromGrpc(end_) : refusal_);
    if (silent_ || why.ok()) why = absl::UnavailableError(absl::StrCat("no answer from ", node_->address()));
    if (absl::IsUnimplemented(why)) {
      why = absl::FailedPreconditionError(absl::StrCat(
          "the node at ", node_->address(), " is too old for watches: install the same henged on all nodes"));
    }
    if (silent_) node_->loop().Post([node = node_] { node->NoteSilence(sdk::SteadyClock::now()); });
    // NOT_FOUND is retried a few times if this client knows the bucket, because the node may not know it yet.
    const sdk::RingViewPtr view = engine_.topology().view();
    const bool may_know_bucket = view->version() < engine_.topology().known_version() ||
                                 view->ring()->state().FindBucket(request_.bucket()) != nullptr;
    const bool is_behind = absl::IsNotFound(why) && failures_ < kWatchPauseDoublingsMax / 2 && may_know_bucket;
    if (is_behind || node_->Renew(why, shown_)) return ConnectAgain();
    if (engine_.topology().MayAskAnother(why, denied_by_.size() + 1)) {
      denied_by_.push_back(node_.get());
      return ConnectAgain();
    }
    denied_by_.clear();
    OnBreak(why, MayWatchAgain(why) || OutlastsDenial(why));
  }

  bool OutlastsDenial(const absl::Status& why) {
    if (!sdk::IsDenial(why) || !denied_at_.has_value()) return false;
    const sdk::RingViewPtr view = engine_.topology().view();
    const bool all_have_denied = std::ranges::all_of(view->all(), [](const auto& node) { return node->Answers(); });
    if (all_have_denied && !node_->HasStaleToken()) return false;
    const sdk::SteadyTime now = sdk::SteadyClock::now();
    denied_at_ = std::min(*denied_at_, now);
    return now - *denied_at_ < kDoubtfulDenialTime;
  }

  void OnBreak(const absl::Status& why, bool goes_on) {
    if (!goes_on) {
      stopped_ = true;
      engine_.Warn(absl::StrCat("a watch in the bucket ", request_.bucket(),
                                " has ended: ", absl::StatusCodeToString(why.code())));
    }
    if (on_break_ != nullptr) on_break_(why, /*is_final=*/!goes_on);
    if (!stopped_) ConnectAgain();
  }

  void ConnectAgain() {
    const sdk::SteadyDuration pause = BackoffAfter(failures_++, kWatchPauseFirst, kWatchPauseDoublingsMax);
    ConnectAfter(pause / 2 + sdk::SteadyDuration(engine_.random().Next() % static_cast<uint64_t>(pause.count() / 2)));
  }

  sdk::Engine& engine_;
  const UpdateFunction on_update_;
  const BreakFunction on_break_;
  v1::WatchRequest request_;
  sdk::Operations::ListenerPtr at_close_;

  // Protects all members below. It is recursive because a user's callback may destroy its own watch.
  std::recursive_mutex mutex_;
  bool stopped_ = false;
  std::shared_ptr<Run> open_;
  std::shared_ptr<sdk::Connection> node_;
  std::unique_ptr<grpc::ClientContext> context_;
  sdk::NodeStubsPtr stubs_;
  sdk::Proof shown_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<v1::WatchOrders, v1::WatchFrame>> stream_;
  Step step_ = Step::kStart;
  v1::WatchFrame frame_;
  absl::Status refusal_;  // Why the node has ended the watch, if it has.
  grpc::Status end_;
  sdk::SteadyTime heard_;
  std::vector<const sdk::Connection*> denied_by_;
  // The first denial since the last snapshot, or max() if there was none. Absent before the first snapshot.
  std::optional<sdk::SteadyTime> denied_at_;
  bool listens_ = false;
  bool silent_ = false;
  int failures_ = 0;  // The streams that have failed since the last complete snapshot.
};

Watch::Watch(Client client, WatchOptions options, UpdateFunction on_update, BreakFunction on_break)
    : client_(std::move(client)),
      run_(std::make_shared<Run>(sdk::ClientParts::Of(*client_).engine(), options, std::move(on_update),
                                 std::move(on_break))) {
  run_->Start();
}

Watch::Watch(Watch&&) noexcept = default;

Watch& Watch::operator=(Watch&& other) noexcept {
  Watch taken(std::move(other));
  std::swap(client_, taken.client_);
  std::swap(run_, taken.run_);
  return *this;
}

Watch::~Watch() {
  if (run_ != nullptr) run_->Stop();
}

}  // namespace v0
}  // namespace henge
