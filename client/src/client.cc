#include "henge/client.h"

#include <utility>

#include "client/src/calls/latch.h"
#include "client/src/impl.h"
#include "client/src/transport/endpoints.h"
#include "core/base/status_macros.h"
#include "core/model/ring/slot.h"

namespace henge {
inline namespace v0 {
namespace {

using sdk::Call;
using sdk::CallPtr;
using sdk::Latch;
using sdk::NotApplied;

// 0 stands for no expiry: a time in 1970 or before is -1, which CheckCall refuses.
int64_t ToUnixMillis(const std::optional<std::chrono::system_clock::time_point>& time) {
  if (!time.has_value()) return 0;
  const int64_t milliseconds = std::chrono::duration_cast<Millis>(time->time_since_epoch()).count();
  return milliseconds > 0 ? milliseconds : -1;
}

std::vector<NodeAddress> AddressesOf(const ClusterState& state, std::span<const MemberId> ids) {
  std::vector<NodeAddress> addresses;
  for (MemberId id : ids) {
    const Member* member = state.FindMember(id);
    if (member == nullptr) continue;
    addresses.push_back({id.value(), member->name, member->client_address, member->zone});
  }
  return addresses;
}

std::future<WriteResult> FutureOf(const std::function<void(sdk::WriteDone)>& start) {
  auto promise = std::make_shared<std::promise<WriteResult>>();
  start([promise](WriteResult write) { promise->set_value(std::move(write)); });
  return promise->get_future();
}

}  // namespace

sdk::SteadyTime Client::Impl::DeadlineOf(const std::optional<Millis>& timeout, sdk::SteadyTime now) const {
  constexpr Millis kTimeoutMax = std::chrono::hours(24);
  return now + std::min(timeout.value_or(engine_->options().timeout), kTimeoutMax);
}

CallPtr Client::Impl::NewCall(ClientOp op, std::string_view key, const CallOptions& options) {
  auto call = std::make_unique<Call>();
  call->op = op;
  call->key = key;
  call->bucket = options.bucket;
  call->quorum = options.quorum;
  call->started = sdk::SteadyClock::now();
  call->deadline = DeadlineOf(options.timeout, call->started);
  if (call->is_mutation()) {
    call->op_id = engine_->random().NextOpId();
    call->sites = options.sites;
  }
  if (TraitsOf(op).has_expiry) {
    call->expires_at_ms = ToUnixMillis(options.expires_at);
    if (options.ttl.has_value()) call->ttl_ms = options.ttl->count();
  }
  return call;
}

CallPtr Client::Impl::NewCallOfItems(ClientOp op, std::vector<TransactItem> items, const CallOptions& options) {
  CallPtr call = NewCall(op, items.front().key, options);
  call->several = std::make_unique<sdk::SeveralKeys>();
  for (const TransactItem& item : items) call->several->bytes += sdk::BytesOf(item) + sdk::kItemOverheadBytes;
  call->several->items = std::move(items);
  return call;
}

absl::Status Client::Impl::CheckMayBlock() const {
  if (!engine_->InIoThread()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "a blocking call from a completion function of the client would wait for itself: use the Async form there");
}

absl::StatusOr<Client> Client::Connect(std::string_view endpoints, ClientOptions options) {
  HENGE_ASSIGN_OR_RETURN(auto addresses, sdk::ParseEndpoints(endpoints));
  HENGE_ASSIGN_OR_RETURN(sdk::Credentials credentials,
                         sdk::CredentialsOf(options.tls, options.token_file, options.token, options.lazy));
  auto engine = std::make_shared<sdk::Engine>(std::move(options), std::move(credentials), addresses);
  absl::Status started = engine->Start();
  // From here on the end of `impl` stops the engine.
  auto impl = std::make_shared<Impl>(std::move(engine));
  if (!started.ok()) return started;
  return Client(std::move(impl));
}

Client::Client(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
Client::Client(const Client&) = default;
Client& Client::operator=(const Client&) = default;
Client::Client(Client&&) noexcept = default;
Client& Client::operator=(Client&&) noexcept = default;
Client::~Client() = default;

absl::Status Client::Close(Millis grace) {
  HENGE_RETURN_IF_ERROR(impl_->CheckMayBlock());
  impl_->engine().Close(impl_->DeadlineOf(grace));
  return absl::OkStatus();
}

void Client::GetAsync(std::string_view key, CallOptions options, std::function<void(absl::StatusOr<ReadResult>)> done) {
  if (!impl_->Begin("get", options.bucket, &done)) return;
  CallPtr call = impl_->NewCall(ClientOp::kGet, key, options);
  call->read_done = std::move(done);
  impl_->dispatcher().Start(std::move(call));
}

void Client::PutAsync(std::string_view key, std::string_view value, std::string_view context, CallOptions options,
                      std::function<void(WriteResult)> done) {
  if (!impl_->Begin("put", options.bucket, &done)) return;
  impl_->StartMutation(ClientOp::kPut, key, std::string(value), context, std::move(options), std::move(done));
}

void Client::DeleteAsync(std::string_view key, std::string_view context, CallOptions options,
                         std::function<void(WriteResult)> done) {
  if (!impl_->Begin("delete", options.bucket, &done)) return;
  impl_->StartMutation(ClientOp::kDelete, key, {}, context, std::move(options), std::move(done));
}

void Client::TouchAsync(std::string_view key, CallOptions options, std::function<void(WriteResult)> done) {
  if (!impl_->Begin("touch", options.bucket, &done)) return;
  CallPtr call = impl_->NewCall(ClientOp::kTouch, key, options);
  call->write_done = std::move(done);
  impl_->dispatcher().Start(std::move(call));
}

void Client::PersistAsync(std::string_view key, CallOptions options, std::function<void(WriteResult)> done) {
  if (!impl_->Begin("persist", options.bucket, &done)) return;
  CallPtr call = impl_->NewCall(ClientOp::kPersist, key, options);
  call->write_done = std::move(done);
  impl_->dispatcher().Start(std::move(call));
}

absl::StatusOr<ReadResult> Client::Get(std::string_view key, CallOptions options) {
  HENGE_RETURN_IF_ERROR(impl_->CheckMayBlock());
  absl::StatusOr<ReadResult> result;
  Latch latch;
  GetAsync(key, std::move(options), [&](absl::StatusOr<ReadResult> read) {
    result = std::move(read);
    latch.Arrive();
  });
  latch.Wait();
  return result;
}

WriteResult Client::Impl::Await(const std::function<void(sdk::WriteDone)>& start) const {
  if (absl::Status status = CheckMayBlock(); !status.ok()) return NotApplied(std::move(status));
  WriteResult result;
  Latch latch;
  start([&](WriteResult write) {
    result = std::move(write);
    latch.Arrive();
  });
  latch.Wait();
  return result;
}

WriteResult Client::Put(std::string_view key, std::string_view value, std::string_view context, CallOptions options) {
  return impl_->Await([&](auto done) { PutAsync(key, value, context, std::move(options), std::move(done)); });
}

WriteResult Client::Delete(std::string_view key, std::string_view context, CallOptions options) {
  return impl_->Await([&](auto done) { DeleteAsync(key, context, std::move(options), std::move(done)); });
}

WriteResult Client::Touch(std::string_view key, CallOptions options) {
  return impl_->Await([&](auto done) { TouchAsync(key, std::move(options), std::move(done)); });
}

WriteResult Client::Persist(std::string_view key, CallOptions options) {
  return impl_->Await([&](auto done) { PersistAsync(key, std::move(options), std::move(done)); });
}

std::future<absl::StatusOr<ReadResult>> Client::GetFuture(std::string_view key, CallOptions options) {
  auto promise = std::make_shared<std::promise<absl::StatusOr<ReadResult>>>();
  GetAsync(key, std::move(options),
           [promise](absl::StatusOr<ReadResult> read) { promise->set_value(std::move(read)); });
  return promise->get_future();
}

std::future<WriteResult> Client::PutFuture(std::string_view key, std::string_view value, std::string_view context,
                                           CallOptions options) {
  return FutureOf([&](auto done) { PutAsync(key, value, context, std::move(options), std::move(done)); });
}

std::future<WriteResult> Client::DeleteFuture(std::string_view key, std::string_view context, CallOptions options) {
  return FutureOf([&](auto done) { DeleteAsync(key, context, std::move(options), std::move(done)); });
}

std::future<WriteResult> Client::TouchFuture(std::string_view key, CallOptions options) {
  return FutureOf([&](auto done) { TouchAsync(key, std::move(options), std::move(done)); });
}

std::future<WriteResult> Client::PersistFuture(std::string_view key, CallOptions options) {
  return FutureOf([&](auto done) { PersistAsync(key, std::move(options), std::move(done)); });
}

std::vector<NodeAddress> Client::Nodes() const {
  RingPtr ring = impl_->engine().topology().view()->ring();
  if (ring == nullptr) return {};
  std::vector<MemberId> ids;
  for (const Member& member : ring->state().members) ids.push_back(member.id);
  return AddressesOf(ring->state(), ids);
}

uint64_t Client::state_version() const { return impl_->engine().topology().view()->version(); }

uint64_t Client::cluster_id() const {
  RingPtr ring = impl_->engine().topology().view()->ring();
  return ring == nullptr ? 0 : ring->cluster().value();
}

std::vector<NodeAddress> Client::Owners(std::string_view key) const {
  RingPtr ring = impl_->engine().topology().view()->ring();
  if (ring == nullptr) return {};
  return AddressesOf(ring->state(), ring->Owners(PartitionOf(key)));
}

}  // namespace v0
}  // namespace henge
