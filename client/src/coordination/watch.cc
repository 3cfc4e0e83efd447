// Implements Watch as a series of streams. When one breaks, the next goes to any node that is serving.
#include "henge/watch.h"

#include <grpcpp/client_context.h>
#include <grpcpp/support/async_stream.h>

#include <algorithm>
#include <chrono>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/impl.h"
#include "client/src/transport/grpc_status.h"
#include "core/base/backoff.h"

namespace henge {
inline namespace v0 {
namespace {

// A stream counts as dead after this much silence. A node sends a heartbeat every two seconds.
constexpr sdk::SteadyDuration kWatchSilenceMax = std::chrono::seconds(6);
constexpr sdk::SteadyDuration kWatchPauseFirst = std::chrono::milliseconds(20);
constexpr int kWatchPauseDoublingsMax = 6;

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
  reply = v1::WatchReply();
  return update;
}

}  // namespace

// The state of one watch, which runs on the engine's first event loop. An open stream keeps this object alive. The
// reference to the engine stays valid, because the engine outlives its loops.
class Watch::Run final : public sdk::IoTag, public sdk::Cancellable, public std::enable_shared_from_this<Run> {
 public:
  Run(sdk::Engine& engine, const WatchOptions& options, UpdateFunction on_update, BreakFunction on_break)
      : engine_(engine), on_update_(std::move(on_update)), on_break_(std::move(on_break)) {
    request_.set_bucket(options.bucket);
    request_.set_key(options.key);
    request_.set_prefix(options.prefix);
  }

  void ConnectAfter(sdk::SteadyDuration pause) {
    engine_.loop().RunAt(sdk::SteadyClock::now() + pause, [weak = weak_from_this()] {
      if (const std::shared_ptr<Run> self = weak.lock()) self->Connect();
    });
  }

  // Stops the watch, from any thread. If a user's callback is running on another thread, waits for it to return.
  void Stop() {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    if (context_ != nullptr) context_->TryCancel();
  }

 private:
  enum class Step : uint8_t { kStart, kRead, kFinish };

  void Connect() {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    node_ = engine_.topology().AnyNode();
    context_ = std::make_unique<grpc::ClientContext>();
    node_->Introduce(context_.get());
    open_ = shared_from_this();
    heard_ = sdk::SteadyClock::now();
    silent_ = false;
    engine_.loop().Register(this);
    stream_ = node_->stubs()->kv->AsyncWatch(context_.get(), request_, &engine_.loop().cq(), Next(Step::kStart));
    if (!std::exchange(listens_, true)) Listen();
  }

  void* Next(Step step) {
    step_ = step;
    engine_.loop().OperationStarts();
    return static_cast<sdk::IoTag*>(this);
  }

  // Sets a timer that cancels the stream if its node stays silent for kWatchSilenceMax.
  void Listen() {
    engine_.loop().RunAt(heard_ + kWatchSilenceMax, [weak = weak_from_this()] {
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

  // context_ is not null here, because the loop calls this only between Register() and Unregister().
  void Cancel() override { context_->TryCancel(); }

  void Complete(bool ok) override {
    const std::shared_ptr<Run> self = open_;
    const std::lock_guard lock(mutex_);
    if (step_ == Step::kFinish) return OnEnd();
    if (!ok) return stream_->Finish(&end_, Next(Step::kFinish));
    if (step_ == Step::kRead) {
      WatchUpdate update = TakeUpdate(reply_);
      if (update.ends_snapshot) failures_ = 0;
      const bool is_news = update.begins_snapshot || update.ends_snapshot || !update.changes.empty();
      if (is_news && !stopped_) on_update_(std::move(update));
      heard_ = sdk::SteadyClock::now();
    }
    stream_->Read(&reply_, Next(Step::kRead));
  }

  void OnEnd() {
    engine_.loop().Unregister(this);
    stream_.reset();
    context_.reset();
    open_.reset();
    if (stopped_) return;
    absl::Status why = node_->Explain(sdk::FromGrpc(end_));
    if (silent_ || why.ok()) why = absl::UnavailableError(absl::StrCat("no answer from ", node_->address()));
    if (absl::IsUnimplemented(why)) {
      why = absl::FailedPreconditionError(
          absl::StrCat("the node at ", node_->address(), " has no watches: install the same henged on all nodes"));
    }
    if (silent_) node_->loop().Post([node = node_] { node->NoteSilence(sdk::SteadyClock::now()); });
    // NOT_FOUND is retried a few times if this client knows the bucket, because the node may not know it yet.
    const RingPtr ring = engine_.topology().view()->ring();
    const bool is_behind = absl::IsNotFound(why) && failures_ < kWatchPauseDoublingsMax / 2 &&
                           ring->state().FindBucket(request_.bucket()) != nullptr;
    const bool goes_on = MayWatchAgain(why) || is_behind;
    if (on_break_ != nullptr && !is_behind) on_break_(why, /*is_final=*/!goes_on);
    if (!goes_on || stopped_) return;
    const sdk::SteadyDuration pause = BackoffAfter(failures_++, kWatchPauseFirst, kWatchPauseDoublingsMax);
    ConnectAfter(pause / 2 + sdk::SteadyDuration(engine_.random().Next() % static_cast<uint64_t>(pause.count() / 2)));
  }

  sdk::Engine& engine_;
  const UpdateFunction on_update_;
  const BreakFunction on_break_;
  v1::WatchRequest request_;

  // Protects all members below. It is recursive because a user's callback may destroy its own watch.
  std::recursive_mutex mutex_;
  bool stopped_ = false;
  std::shared_ptr<Run> open_;
  std::shared_ptr<sdk::Connection> node_;
  std::unique_ptr<grpc::ClientContext> context_;
  std::unique_ptr<grpc::ClientAsyncReader<v1::WatchReply>> stream_;
  Step step_ = Step::kStart;
  v1::WatchReply reply_;
  grpc::Status end_;
  sdk::SteadyTime heard_;
  bool listens_ = false;
  bool silent_ = false;
  int failures_ = 0;  // The streams that have failed since the last complete snapshot.
};

Watch::Watch(Client client, WatchOptions options, UpdateFunction on_update, BreakFunction on_break)
    : client_(std::move(client)),
      run_(std::make_shared<Run>(sdk::ClientParts::Of(*client_).engine(), options, std::move(on_update),
                                 std::move(on_break))) {
  run_->ConnectAfter(sdk::SteadyDuration::zero());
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
