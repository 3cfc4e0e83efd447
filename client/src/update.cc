// Client::Update: carries out an UpdatePlan.
#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

#include "client/src/calls/update_plan.h"
#include "client/src/impl.h"

namespace henge {
inline namespace v0 {
namespace {

using sdk::CallPtr;
using sdk::NotApplied;
using sdk::SteadyClock;
using sdk::SteadyDuration;
using sdk::SteadyTime;
using sdk::UpdatePlan;

using Step = std::function<void()>;

// Hands the steps of an update to the thread that waits for its end, so that the user's functions run there.
//
// Lives on the waiter's stack. The last Post() is an IO thread's last access to it.
class StepQueue {
 public:
  void Post(Step step) {
    std::lock_guard lock(mutex_);
    steps_.push_back(std::move(step));
    arrived_.notify_one();
  }

  void RunOne() {
    std::unique_lock lock(mutex_);
    arrived_.wait(lock, [this] { return !steps_.empty(); });
    const Step step = std::move(steps_.front());
    steps_.pop_front();
    lock.unlock();
    step();
  }

 private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<Step> steps_;
};

}  // namespace

// One update under way. Its calls and timers keep it alive. It takes one step at a time, through `run`.
class Client::Impl::UpdateRun : public std::enable_shared_from_this<UpdateRun> {
 public:
  UpdateRun(const std::shared_ptr<Impl>& impl, std::string_view key, CallOptions options, UpdatePlan plan,
            std::function<void(Step)> run, sdk::WriteDone done)
      : impl_(impl),
        key_(key),
        options_(std::move(options)),
        deadline_(impl->DeadlineOf(options_.timeout)),
        plan_(std::move(plan)),
        run_(std::move(run)),
        done_(std::move(done)) {}

  static void Start(Impl& impl, std::string_view key, UpdateFunction fn, Resolver resolver, CallOptions options,
                    std::function<void(Step)> run, sdk::WriteDone done) {
    if (!impl.KnowsRing()) {
      auto fail = [run, done](absl::Status why) { run([done, why = std::move(why)] { done(NotApplied(why)); }); };
      auto start = [key = std::string(key), fn = std::move(fn), resolver = std::move(resolver), run, done](
                       Impl& still, CallOptions left) { Start(still, key, fn, resolver, std::move(left), run, done); };
      return impl.AwaitRing(std::move(options), std::move(start), std::move(fail));
    }
    UpdatePlan plan(std::move(fn), std::move(resolver), impl.IsStrict(options), options, impl.TakesLeases(options));
    std::make_shared<UpdateRun>(impl.shared_from_this(), key, std::move(options), std::move(plan), std::move(run),
                                std::move(done))
        ->Read(impl);
  }

 private:
  void Go(UpdatePlan::Next next) {
    const std::shared_ptr<Impl> impl = impl_.lock();
    if (impl == nullptr) return done_(NotApplied(absl::CancelledError("the client has ended")));
    const SteadyTime now = SteadyClock::now();
    if (next != UpdatePlan::Next::kEnd && now >= deadline_) {
      plan_.OnTimeout();
      next = UpdatePlan::Next::kEnd;
    }
    if (next == UpdatePlan::Next::kEnd) return done_(plan_.TakeResult());
    options_.timeout = std::chrono::ceil<Millis>(deadline_ - now);
    if (next == UpdatePlan::Next::kWrite) return Write(*impl);
    const SteadyDuration pause_max = plan_.pause_max();
    if (pause_max == SteadyDuration::zero()) return Read(*impl);
    const auto pause = SteadyDuration(impl->engine().random().Next() % static_cast<uint64_t>(pause_max.count()));
    impl->engine().loop().RunAt(now + pause, [self = shared_from_this()] {
      const std::shared_ptr<Impl> still = self->impl_.lock();
      if (still != nullptr) return self->Read(*still);
      self->run_([self] { self->Go(UpdatePlan::Next::kRead); });
    });
  }

  void Read(Impl& impl) {
    CallPtr call = impl.NewCall(ClientOp::kGet, key_, options_);
    call->op_id = plan_.sought();
    call->own = &own_;
    call->read_done = [self = shared_from_this()](absl::StatusOr<ReadResult> read) {
      self->run_([self, read = std::move(read)]() mutable {
        self->Go(self->plan_.OnRead(std::move(read), self->own_, SteadyClock::now()));
      });
    };
    impl.dispatcher().Start(std::move(call));
  }

  void Write(Impl& impl) {
    const bool deletes = plan_.change().kind == Change::Kind::kDelete;
    options_.expires_at = plan_.expires_at();
    options_.ttl = plan_.ttl();
    CallPtr call = impl.NewCall(deletes ? ClientOp::kDelete : ClientOp::kPut, key_, options_);
    if (!deletes) call->value = plan_.change().value;
    call->context = plan_.context();
    call->if_unchanged = true;
    call->supersedes = plan_.superseded();
    may_redo_ = false;
    call->may_redo = &may_redo_;
    call->write_done = [self = shared_from_this(), op = call->op_id](WriteResult result) {
      self->run_([self, op, result = std::move(result)]() mutable {
        self->Go(self->plan_.OnWritten(op, std::move(result), SteadyClock::now(), self->may_redo_));
      });
    };
    impl.dispatcher().Continue(std::move(call));
  }

  const std::weak_ptr<Impl> impl_;
  const std::string key_;
  CallOptions options_;
  const SteadyTime deadline_;
  UpdatePlan plan_;
  const std::function<void(Step)> run_;
  const sdk::WriteDone done_;
  uint32_t own_ = 0;
  bool may_redo_ = false;
};

void Client::UpdateAsync(std::string_view key, UpdateFunction fn, Resolver resolver, CallOptions options,
                         std::function<void(WriteResult)> done) {
  if (!impl_->Begin("update", options.bucket, &done)) return;
  const auto here = [](const Step& step) { step(); };
  Impl::UpdateRun::Start(*impl_, key, std::move(fn), std::move(resolver), std::move(options), here, std::move(done));
}

std::future<WriteResult> Client::UpdateFuture(std::string_view key, UpdateFunction fn, Resolver resolver,
                                              CallOptions options) {
  auto promise = std::make_shared<std::promise<WriteResult>>();
  UpdateAsync(key, std::move(fn), std::move(resolver), std::move(options),
              [promise](WriteResult result) { promise->set_value(std::move(result)); });
  return promise->get_future();
}

WriteResult Client::Update(std::string_view key, UpdateFunction fn, Resolver resolver, CallOptions options) {
  if (absl::Status status = impl_->CheckMayBlock(); !status.ok()) return NotApplied(std::move(status));
  sdk::BlockingOperation operation = impl_->Begin("update", options.bucket);
  if (!operation.is_admitted()) return operation.EndWith(NotApplied(sdk::ClientClosed()));
  StepQueue steps;
  std::optional<WriteResult> result;
  const auto post = [&steps](Step step) { steps.Post(std::move(step)); };
  const auto keep = [&result](WriteResult end) { result = std::move(end); };
  Impl::UpdateRun::Start(*impl_, key, std::move(fn), std::move(resolver), std::move(options), post, keep);
  while (!result.has_value()) steps.RunOne();
  return operation.EndWith(*std::move(result));
}

}  // namespace v0
}  // namespace henge
