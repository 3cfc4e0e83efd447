// Client::Scan and ScanRange: ask one node for each page; that node gathers the records from their owners.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/calls/latch.h"
#include "client/src/calls/retry_policy.h"
#include "client/src/calls/wire.h"
#include "client/src/impl.h"
#include "client/src/transport/unary.h"
#include "core/base/backoff.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"

namespace henge {
inline namespace v0 {
namespace {

using sdk::Latch;
using sdk::SteadyClock;
using sdk::SteadyDuration;
using sdk::SteadyTime;
using PageDone = std::function<void(absl::StatusOr<ScanPage>)>;

ScanPage TakePage(v1::ScanPageReply& reply) {
  ScanPage page;
  page.items.reserve(reply.entries_size());
  for (v1::ScanEntry& entry : *reply.mutable_entries()) {
    ScanItem& item = page.items.emplace_back();
    item.key = std::move(*entry.mutable_key());
    item.context = std::move(*entry.mutable_context());
    for (std::string& value : *entry.mutable_values()) item.values.push_back(std::move(value));
    item.expiries = sdk::ExpiriesOf(entry.expires_at_ms(), std::max(entry.values_size(), 1));
    item.type = entry.type();
    item.fields.reserve(entry.fields_size());
    for (v1::HashField& field : *entry.mutable_fields()) {
      item.fields.emplace_back(std::move(*field.mutable_name()), std::move(*field.mutable_value()));
    }
    item.members_omitted = entry.members_omitted();
    item.version = entry.version();
    item.read_at = sdk::ReadTimeOf(reply.now_ms());
  }
  page.cursor = std::move(*reply.mutable_cursor());
  page.done = reply.done();
  page.progress = reply.done() ? 1.0 : static_cast<double>(reply.partitions_done()) / kPartitionCount;
  return page;
}

}  // namespace

// One page under way. Its calls and timers keep it alive.
class Client::Impl::PageRun : public std::enable_shared_from_this<PageRun> {
 public:
  PageRun(const std::shared_ptr<Impl>& impl, std::string_view cursor, const ScanOptions& options, PageDone done)
      : impl_(impl), deadline_(impl->DeadlineOf(options.timeout)), done_(std::move(done)) {
    if (options.bucket != "default") request_.set_bucket(options.bucket);
    request_.set_cursor(std::string(cursor));
    request_.set_bytes_max(options.page_bytes);
    request_.set_prefix(options.prefix);
    request_.set_strict(options.strict);
    request_.set_knows_types(true);
    request_.set_knows_collections(true);
    request_.set_knows_tablets(true);
    if (options.replicas > 0) request_.set_quorum(options.replicas);
  }

  // On an IO thread, because it may end the scan.
  void Ask() {
    const std::shared_ptr<Impl> impl = impl_.lock();
    if (impl == nullptr) return done_(absl::CancelledError("the client has ended"));
    const SteadyDuration left = deadline_ - SteadyClock::now();
    if (left <= SteadyDuration::zero()) {
      return done_(absl::DeadlineExceededError("the scan's page did not come in time: give it a longer timeout"));
    }
    ++attempts_;
    node_ = impl->engine().topology().AnyNode();
    const bool has_other = impl->engine().topology().view()->HasOther(*node_);
    const SteadyDuration time = has_other ? std::min(left, Patience(impl->engine().options().retry)) : left;
    cut_short_ = time < left;
    request_.set_asks_others(has_other);
    const auto budget =
        std::chrono::duration_cast<std::chrono::microseconds>(sdk::ServerBudget(node_->TimeAtNode(time))).count();
    request_.set_budget_us(static_cast<uint64_t>(std::max<int64_t>(budget, 1)));
    // On the loop of the connection, which learns from the answer.
    sdk::UnaryCall<v1::ScanPageReply>::Run(
        node_->loop(), time,
        [&](grpc::ClientContext* context, grpc::CompletionQueue* cq) {
          node_->Introduce(context);
          return node_->kv().AsyncScan(context, request_, cq);
        },
        [self = shared_from_this()](absl::Status transport, v1::ScanPageReply& reply) {
          self->OnReply(std::move(transport), reply);
        });
  }

 private:
  // How long a node may take before another one is asked. It returns what it has by then, so this loses no work.
  SteadyDuration Patience(const RetryPolicy& policy) const {
    if (policy.patience <= Millis::zero()) return SteadyDuration::max();
    return BackoffAfter(moves_, kPagePatience * policy.patience, sdk::kPatienceDoublingsMax);
  }

  void OnReply(absl::Status status, v1::ScanPageReply& reply) {
    const SteadyTime now = SteadyClock::now();
    const bool silent = absl::IsDeadlineExceeded(status);
    if (silent) {
      status = absl::Status(status.code(), absl::StrCat("no page from ", node_->address(), " in time"));
      node_->NoteSilence(now);
    } else if (status.ok()) {
      node_->NoteAnswer(now);
      status = sdk::StatusOf(reply.code(), reply.message());
    }
    if (status.ok()) return done_(TakePage(reply));
    const std::shared_ptr<Impl> impl = impl_.lock();
    if (impl == nullptr) return done_(std::move(status));
    sdk::Engine& engine = impl->engine();
    // gRPC has several words for a call that the end of a node has cut off.
    if (absl::IsCancelled(status) || absl::IsUnknown(status)) status = absl::UnavailableError(status.message());
    sdk::AttemptFailure failure = {.code = status.code(), .did_nothing = true};
    if (absl::IsResourceExhausted(status)) failure.retry_after = kBusyPause;
    if (cut_short_ && absl::IsDeadlineExceeded(status)) {
      failure.cause = sdk::AttemptFailure::Cause::kLate;
      ++moves_;
    }
    const SteadyDuration left = deadline_ - now - node_->TimeForAnswer();
    const sdk::RetryVerdict verdict =
        sdk::DecideRetry(engine.options().retry, failure, attempts_, left, engine.random().Next());
    if (!verdict.retry) return done_(node_->Explain(std::move(status)));
    engine.loop().RunAt(now + verdict.delay, [self = shared_from_this()] { self->Ask(); });
  }

  // A page takes longer than a call for one key.
  static constexpr int kPagePatience = 2;
  static constexpr SteadyDuration kBusyPause = std::chrono::milliseconds(20);

  const std::weak_ptr<Impl> impl_;
  const SteadyTime deadline_;
  const PageDone done_;
  v1::ScanPageRequest request_;
  std::shared_ptr<sdk::Connection> node_;  // that is asked now
  bool cut_short_ = false;                 // the node has less time than the page
  int attempts_ = 0;
  int moves_ = 0;  // attempts that took too long
};

void Client::ScanAsync(std::string_view cursor, ScanOptions options, PageDone done) {
  auto run = std::make_shared<Impl::PageRun>(impl_, cursor, options, std::move(done));
  impl_->engine().loop().Post([run = std::move(run)] { run->Ask(); });
}

std::future<absl::StatusOr<ScanPage>> Client::ScanFuture(std::string_view cursor, ScanOptions options) {
  auto promise = std::make_shared<std::promise<absl::StatusOr<ScanPage>>>();
  ScanAsync(cursor, std::move(options),
            [promise](absl::StatusOr<ScanPage> page) { promise->set_value(std::move(page)); });
  return promise->get_future();
}

absl::StatusOr<ScanPage> Client::Scan(std::string_view cursor, ScanOptions options) {
  HENGE_RETURN_IF_ERROR(impl_->CheckMayBlock());
  absl::StatusOr<ScanPage> result;
  Latch latch;
  ScanAsync(cursor, std::move(options), [&](absl::StatusOr<ScanPage> page) {
    result = std::move(page);
    latch.Arrive();
  });
  latch.Wait();
  return result;
}

ScanRange Client::ScanAll(ScanOptions options) { return ScanRange(*this, std::move(options)); }

ScanRange::ScanRange(Client client, ScanOptions options, std::string cursor)
    : client_(std::move(client)), options_(std::move(options)), cursor_(std::move(cursor)) {
  page_.cursor = cursor_;
}

ScanRange::Iterator ScanRange::begin() {
  Load();
  return Iterator(this);
}

void ScanRange::Load() {
  while (next_ == page_.items.size() && !page_.done && status_.ok()) {
    cursor_ = page_.cursor;
    next_ = 0;
    page_.items.clear();
    absl::StatusOr<ScanPage> page = client_.Scan(cursor_, options_);
    if (page.ok()) {
      page_ = *std::move(page);
    } else {
      status_ = page.status();
    }
  }
}

}  // namespace v0
}  // namespace henge
