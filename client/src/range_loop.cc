// Implements CountRange and DeleteRange. A node takes one step at a time, and the client adds the steps up.
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/impl.h"
#include "core/base/limits.h"
#include "henge/range.h"

namespace henge {
inline namespace v0 {

// One count or delete. The call of its current step keeps it alive, so it runs on one thread at a time.
class Client::Impl::RangeLoop : public std::enable_shared_from_this<RangeLoop> {
 public:
  using Done = std::function<void(RangeCount)>;

  static void Start(Impl& impl, ClientOp op, std::string_view prefix, const RangeLoopOptions& options, Done done) {
    // The refusal of a closed client has no cursor, and the caller's next call must not start from the first key.
    done = [first = options.cursor, done = std::move(done)](RangeCount result) {
      if (!result.ok() && result.cursor.empty()) result.cursor = first;
      done(std::move(result));
    };
    if (!impl.Begin(TraitsOf(op).name, options.bucket, &done)) return;
    const auto loop = std::make_shared<RangeLoop>(impl, op, prefix, options, std::move(done));
    const absl::Status sendable = loop->CheckSendable();
    if (sendable.ok()) return impl.dispatcher().Start(loop->NextStep(impl));
    impl.engine().loop().Post([loop, sendable] { loop->End(sendable); });
  }

  RangeLoop(Impl& impl, ClientOp op, std::string_view prefix, const RangeLoopOptions& options, Done done)
      : impl_(impl.weak_from_this()), op_(op), prefix_(prefix), options_(options), done_(std::move(done)) {
    result_.cursor = options.cursor;
  }

 private:
  size_t BoundsBytes() const { return options_.start.size() + options_.end.size() + result_.cursor.size(); }

  // The node keeps all other rules.
  absl::Status CheckSendable() const {
    if (prefix_.empty()) {
      return absl::InvalidArgumentError("the prefix of the range is empty: give one such as \"{user7}:order:\"");
    }
    const size_t bytes = prefix_.size() + BoundsBytes();
    if (prefix_.size() <= kKeyBytesMax && bytes <= kValueBytesMax) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat("the prefix, bounds and cursor of the range have ", bytes,
                                                   " bytes, but a key has at most ", kKeyBytesMax, ": shorten them"));
  }

  sdk::CallPtr NextStep(Impl& impl) {
    CallOptions options;
    options.bucket = options_.bucket;
    options.quorum = options_.quorum;
    options.timeout = options_.timeout;
    sdk::CallPtr call = impl.NewCall(op_, prefix_, options);
    call->several = std::make_unique<sdk::SeveralKeys>();
    call->several->start = options_.start;
    call->several->end = options_.end;
    call->several->cursor = result_.cursor;
    call->several->bytes = BoundsBytes();
    if (call->is_mutation()) {
      call->write_done = [self = shared_from_this(), step = call.get()](const WriteResult& write) {
        if (step->maybe_applied) self->result_.exact = false;
        if (step->maybe_applied || step->several->answer.count > 0) self->result_.outcome = Outcome::kUnknown;
        self->OnStep(write.status, write.facts, step->several->answer);
      };
    } else {
      call->read_done = [self = shared_from_this(), step = call.get()](const absl::StatusOr<ReadResult>& read) {
        self->OnStep(read.status(), read.ok() ? read->facts : Facts(), step->several->answer);
      };
    }
    return call;
  }

  void OnStep(const absl::Status& status, const Facts& facts, sdk::SeveralKeys::Answer& answer) {
    if (!status.ok()) return End(status);
    if (!result_.facts.partial) result_.facts = facts;
    // Each step is of its own instant.
    if (std::exchange(has_step_, true)) result_.facts.snapshot = false;
    result_.count += answer.count;
    result_.cursor = answer.done ? "" : std::move(answer.cursor);
    if (answer.done) return End(absl::OkStatus());
    const std::shared_ptr<Impl> impl = impl_.lock();
    if (impl == nullptr || impl->engine().operations().is_closing()) {
      return End(absl::CancelledError("the client was closed before the end of the range"));
    }
    impl->dispatcher().Continue(NextStep(*impl));
  }

  void End(absl::Status status) {
    if (status.ok() && IsMutation(op_)) result_.outcome = Outcome::kApplied;
    result_.status = std::move(status);
    done_(std::move(result_));
  }

  const std::weak_ptr<Impl> impl_;
  const ClientOp op_;
  const std::string prefix_;
  const RangeLoopOptions options_;
  const Done done_;
  RangeCount result_;  // so far
  bool has_step_ = false;
};

void Client::Impl::StartRangeLoop(ClientOp op, std::string_view prefix, const RangeLoopOptions& options,
                                  std::function<void(RangeCount)> done) {
  RangeLoop::Start(*this, op, prefix, options, std::move(done));
}

namespace {

std::future<RangeCount> FutureOfLoop(const Client& client, ClientOp op, std::string_view prefix,
                                     const RangeLoopOptions& options) {
  auto promise = std::make_shared<std::promise<RangeCount>>();
  sdk::ClientParts::Of(client).StartRangeLoop(op, prefix, options,
                                              [promise](RangeCount result) { promise->set_value(std::move(result)); });
  return promise->get_future();
}

RangeCount AwaitLoop(const Client& client, ClientOp op, std::string_view prefix, const RangeLoopOptions& options) {
  const absl::Status may_block = sdk::ClientParts::Of(client).CheckMayBlock();
  if (may_block.ok()) return FutureOfLoop(client, op, prefix, options).get();
  auto refusal = sdk::Refusal<RangeCount>(may_block);
  refusal.cursor = options.cursor;
  return refusal;
}

}  // namespace

RangeCount CountRange(const Client& client, std::string_view prefix, const RangeLoopOptions& options) {
  return AwaitLoop(client, ClientOp::kCountRange, prefix, options);
}

std::future<RangeCount> CountRangeFuture(const Client& client, std::string_view prefix,
                                         const RangeLoopOptions& options) {
  return FutureOfLoop(client, ClientOp::kCountRange, prefix, options);
}

void CountRangeAsync(const Client& client, std::string_view prefix, const RangeLoopOptions& options,
                     std::function<void(RangeCount)> done) {
  sdk::ClientParts::Of(client).StartRangeLoop(ClientOp::kCountRange, prefix, options, std::move(done));
}

RangeCount DeleteRange(const Client& client, std::string_view prefix, const RangeLoopOptions& options) {
  return AwaitLoop(client, ClientOp::kDeleteRange, prefix, options);
}

std::future<RangeCount> DeleteRangeFuture(const Client& client, std::string_view prefix,
                                          const RangeLoopOptions& options) {
  return FutureOfLoop(client, ClientOp::kDeleteRange, prefix, options);
}

void DeleteRangeAsync(const Client& client, std::string_view prefix, const RangeLoopOptions& options,
                      std::function<void(RangeCount)> done) {
  sdk::ClientParts::Of(client).StartRangeLoop(ClientOp::kDeleteRange, prefix, options, std::move(done));
}

}  // namespace v0
}  // namespace henge
