// Many keys at once, grouped by node, so that the requests to one node fill as few frames as possible. The gets of a
// typed bucket become a single call where that reads one instant.
#include <algorithm>
#include <atomic>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "client/src/calls/latch.h"
#include "client/src/impl.h"
#include "core/base/limits.h"
#include "core/model/ring/slot.h"

namespace henge {
inline namespace v0 {
namespace {

using sdk::CallPtr;
using sdk::Latch;
using sdk::NotApplied;

// Items of one batch in flight at once. More would only lengthen the queues.
constexpr size_t kWindow = 2048;

size_t WindowOf(const ClientOptions& options) { return std::clamp<size_t>(options.in_flight_max / 2, 1, kWindow); }

absl::Status Cancelled() { return absl::CancelledError("the client has ended"); }

// Whether a node may be able to read `keys` at one instant. In a bucket that the client doesn't know, it is worth a
// try.
bool MayReadOneInstant(const RingPtr& ring, const std::string& bucket_name, const std::vector<std::string>& keys) {
  if (keys.size() < 2 || keys.size() > kGetManyKeysMax) return false;
  const Bucket* bucket = ring == nullptr ? nullptr : ring->state().FindBucket(bucket_name);
  if (bucket != nullptr && (!bucket->typed || bucket->cache.has_value())) return false;
  const bool any_tag = bucket == nullptr || bucket->tablets.is_together();
  const std::string_view tag = HashTag(keys.front());
  return std::ranges::all_of(
      keys, [&](const std::string& key) { return CheckKey(key).ok() && (any_tag || HashTag(key) == tag); });
}

// Whether single gets may succeed after this failure of a read of one instant, or tell each key its own error.
bool MayGetOneByOne(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsNotFound(status) || absl::IsFailedPrecondition(status) ||
         absl::IsUnimplemented(status);
}

struct PutPlan {
  std::vector<size_t> sent;    // items
  std::vector<size_t> places;  // for each item: the entry of `sent` whose result it gets
};

// Of several puts of one key without a context only the last is sent. It would replace the others.
PutPlan PlanOf(const std::vector<PutItem>& items, bool blind) {
  PutPlan plan;
  plan.places.reserve(items.size());
  std::unordered_map<std::string_view, size_t> known;
  for (size_t item = 0; item < items.size(); ++item) {
    size_t place = plan.sent.size();
    if (!blind && items[item].context.empty()) place = known.try_emplace(items[item].key, place).first->second;
    if (place == plan.sent.size()) plan.sent.push_back(item);
    plan.sent[place] = item;
    plan.places.push_back(place);
  }
  return plan;
}

}  // namespace

// The items of one batch, a window at a time. It deletes itself after the last one.
template <class Result>
class Client::Impl::BatchRun {
 public:
  // Makes the call of an item. The call's completion function passes the result to End().
  using Make = std::function<CallPtr(Impl&, size_t item, BatchRun*)>;
  using Done = std::function<void(std::vector<Result>)>;

  // `results` has one entry for each item: what that item ends with if the client ends before it starts.
  static void Start(const std::shared_ptr<Impl>& impl, std::vector<Result> results, Make make, Done done) {
    auto* run = new BatchRun(impl, std::move(results), std::move(make), std::move(done));
    if (!run->results_.empty()) return run->StartWindow();
    impl->engine().loop().Post([run] { run->Finish(); });
  }

  // On any IO thread.
  void End(size_t item, Result result) {
    results_[item] = std::move(result);
    if (open_.fetch_sub(1, std::memory_order_acq_rel) == 1) StartWindow();
  }

 private:
  BatchRun(const std::shared_ptr<Impl>& impl, std::vector<Result> results, Make make, Done done)
      : impl_(impl), results_(std::move(results)), make_(std::move(make)), done_(std::move(done)) {}

  void StartWindow() {
    const std::shared_ptr<Impl> impl = impl_.lock();
    if (impl == nullptr || next_ == results_.size()) return Finish();
    const ClientOptions& options = impl->engine().options();
    const size_t end = std::min(results_.size(), next_ + WindowOf(options));
    std::vector<CallPtr> calls;
    calls.reserve(end - next_);
    // All windows but the first start on an IO thread, which can't wait for room. So a window takes half of it at most.
    for (size_t bytes = 0; next_ < end && bytes <= options.in_flight_bytes_max / 2; ++next_) {
      calls.push_back(make_(*impl, next_, this));
      bytes += calls.back()->bytes();
    }
    open_.store(calls.size(), std::memory_order_release);
    // The calls may all end, and this object with them, before StartAll returns.
    impl->dispatcher().StartAll(std::move(calls));
  }

  void Finish() {
    const std::unique_ptr<BatchRun> self(this);
    done_(std::move(results_));
  }

  const std::weak_ptr<Impl> impl_;
  std::vector<Result> results_;
  const Make make_;
  const Done done_;
  size_t next_ = 0;
  std::atomic<size_t> open_{0};
};

void Client::BatchGetAsync(std::vector<std::string> keys, CallOptions options,
                           std::function<void(std::vector<absl::StatusOr<ReadResult>>)> done) {
  if (!impl_->Begin("get_many", options.bucket, &done, keys.size())) return;
  if (!MayReadOneInstant(impl_->engine().topology().view()->ring(), options.bucket, keys)) {
    const sdk::SteadyTime deadline = impl_->DeadlineOf(options.timeout);
    return impl_->StartGets(std::move(keys), std::move(options), deadline, std::move(done));
  }
  std::vector<TransactItem> items;
  items.reserve(keys.size());
  for (std::string& key : keys) items.push_back(TransactItem::Check(std::move(key)));
  CallPtr call = impl_->NewCallOfItems(ClientOp::kGetMany, std::move(items), options);
  call->read_done = [weak = impl_->weak_from_this(), asked = call->several.get(), deadline = call->deadline,
                     options = std::move(options), done = std::move(done)](const absl::StatusOr<ReadResult>& whole) {
    using Reads = std::vector<absl::StatusOr<ReadResult>>;
    const size_t count = asked->items.size();
    if (whole.ok() && asked->answer.reads.size() == count) return done(std::move(asked->answer.reads));
    if (!whole.ok() && !MayGetOneByOne(whole.status())) return done(Reads(count, whole.status()));
    const std::shared_ptr<Impl> impl = weak.lock();
    if (impl == nullptr) return done(Reads(count, Cancelled()));
    std::vector<std::string> singles;
    singles.reserve(count);
    for (TransactItem& item : asked->items) singles.push_back(std::move(item.key));
    impl->StartGets(std::move(singles), options, deadline, done);
  };
  impl_->dispatcher().Start(std::move(call));
}

void Client::Impl::StartGets(std::vector<std::string> keys, CallOptions options, sdk::SteadyTime deadline,
                             std::function<void(std::vector<absl::StatusOr<ReadResult>>)> done) {
  using Run = BatchRun<absl::StatusOr<ReadResult>>;
  std::vector<absl::StatusOr<ReadResult>> results(keys.size(), Cancelled());
  auto make = [keys = std::move(keys), options = std::move(options), deadline](Impl& impl, size_t item, Run* run) {
    CallPtr call = impl.NewCall(ClientOp::kGet, keys[item], options);
    call->deadline = deadline;
    call->read_done = [run, item](absl::StatusOr<ReadResult> read) { run->End(item, std::move(read)); };
    return call;
  };
  Run::Start(shared_from_this(), std::move(results), std::move(make), std::move(done));
}

void Client::BatchPutAsync(std::vector<PutItem> items, CallOptions options,
                           std::function<void(std::vector<WriteResult>)> done) {
  if (!impl_->Begin("put_many", options.bucket, &done, items.size())) return;
  if (impl_->KnowsRing() || items.empty())
    return impl_->StartPuts(std::move(items), std::move(options), std::move(done));
  auto fail = [done, count = items.size()](const absl::Status& why) { done(std::vector(count, NotApplied(why))); };
  auto start = [items = std::move(items), done = std::move(done)](Impl& impl, CallOptions left) mutable {
    impl.StartPuts(std::move(items), std::move(left), std::move(done));
  };
  impl_->AwaitRing(std::move(options), std::move(start), std::move(fail));
}

void Client::Impl::StartPuts(std::vector<PutItem> items, CallOptions options,
                             std::function<void(std::vector<WriteResult>)> done) {
  using Run = BatchRun<WriteResult>;
  PutPlan plan = PlanOf(items, options.blind);
  std::vector<WriteResult> results(plan.sent.size(), NotApplied(Cancelled()));
  const sdk::SteadyTime deadline = DeadlineOf(options.timeout);
  auto make = [items = std::move(items), sent = std::move(plan.sent), options = std::move(options), deadline](
                  Impl& impl, size_t place, Run* run) mutable {
    options.timeout = std::chrono::duration_cast<Millis>(deadline - sdk::SteadyClock::now());
    PutItem& item = items[sent[place]];
    return impl.MutationCall(ClientOp::kPut, item.key, std::move(item.value), item.context, options,
                             [run, place](WriteResult write) { run->End(place, std::move(write)); });
  };
  auto give_each = [places = std::move(plan.places), done = std::move(done)](std::vector<WriteResult> writes) {
    if (writes.size() == places.size()) return done(std::move(writes));
    std::vector<WriteResult> all;
    all.reserve(places.size());
    for (size_t place : places) all.push_back(writes[place]);
    done(std::move(all));
  };
  Run::Start(shared_from_this(), std::move(results), std::move(make), std::move(give_each));
}

std::future<std::vector<absl::StatusOr<ReadResult>>> Client::BatchGetFuture(std::vector<std::string> keys,
                                                                            CallOptions options) {
  auto promise = std::make_shared<std::promise<std::vector<absl::StatusOr<ReadResult>>>>();
  BatchGetAsync(std::move(keys), std::move(options),
                [promise](std::vector<absl::StatusOr<ReadResult>> results) { promise->set_value(std::move(results)); });
  return promise->get_future();
}

std::future<std::vector<WriteResult>> Client::BatchPutFuture(std::vector<PutItem> items, CallOptions options) {
  auto promise = std::make_shared<std::promise<std::vector<WriteResult>>>();
  BatchPutAsync(std::move(items), std::move(options),
                [promise](std::vector<WriteResult> results) { promise->set_value(std::move(results)); });
  return promise->get_future();
}

std::vector<absl::StatusOr<ReadResult>> Client::BatchGet(const std::vector<std::string>& keys, CallOptions options) {
  absl::Status may_block = impl_->CheckMayBlock();
  if (!may_block.ok()) return std::vector<absl::StatusOr<ReadResult>>(keys.size(), may_block);
  std::vector<absl::StatusOr<ReadResult>> results;
  Latch latch;
  BatchGetAsync(keys, std::move(options), [&](std::vector<absl::StatusOr<ReadResult>> reads) {
    results = std::move(reads);
    latch.Arrive();
  });
  latch.Wait();
  return results;
}

std::vector<WriteResult> Client::BatchPut(std::vector<PutItem> items, CallOptions options) {
  absl::Status may_block = impl_->CheckMayBlock();
  if (!may_block.ok()) return std::vector<WriteResult>(items.size(), NotApplied(may_block));
  std::vector<WriteResult> results;
  Latch latch;
  BatchPutAsync(std::move(items), std::move(options), [&](std::vector<WriteResult> writes) {
    results = std::move(writes);
    latch.Arrive();
  });
  latch.Wait();
  return results;
}

}  // namespace v0
}  // namespace henge
