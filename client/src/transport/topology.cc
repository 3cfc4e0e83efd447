#include "client/src/transport/topology.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/src/transport/other_cluster.h"
#include "client/src/transport/single_call.h"
#include "core/base/hash.h"

namespace henge::sdk {
namespace {

constexpr SteadyDuration kFetchTimeout = std::chrono::seconds(2);
constexpr SteadyDuration kFetchAgain = std::chrono::milliseconds(50);
// If Bootstrap can't connect to a node, it asks again after this pause: the node may be starting.
constexpr SteadyDuration kAskAgain = std::chrono::milliseconds(200);
// It asks again after this pause while the node's name is being looked up.
constexpr SteadyDuration kAwaitLookup = std::chrono::milliseconds(2);
// How long Bootstrap waits for members beyond the first.
constexpr SteadyDuration kSettleTime = std::chrono::milliseconds(250);
constexpr SteadyDuration kAskAfterRefusal = std::chrono::seconds(1);
// In a large cluster, so many nodes that deny a call speak for all.
constexpr size_t kDenialsMax = 8;

bool RefusesClient(const absl::Status& status) { return IsDenial(status) || absl::IsFailedPrecondition(status); }

// The results of Bootstrap's fetches. They outlive Bootstrap if one comes late.
struct Fetches {
  std::mutex mutex;
  std::condition_variable changed;
  size_t left;
  bool success = false;
  absl::StatusCode refusal = absl::StatusCode::kOk;  // of a node that answered, but doesn't serve this client
  std::vector<std::string> errors;
};

}  // namespace

Topology::Topology(IoLoop& loop, const std::vector<std::string>& endpoints, bool endpoints_only,
                   NodePool::Factory factory)
    : loop_(loop), endpoints_(endpoints), endpoints_only_(endpoints_only), pool_(endpoints_, std::move(factory)) {}

std::vector<std::shared_ptr<Connection>> Topology::Begin(ClusterId origin) {
  origin_ = origin;  // no other thread has a state to install yet
  pool_.Begin();
  auto endpoints = pool_.All();
  std::lock_guard lock(mutex_);
  view_ = std::make_shared<RingView>(nullptr, endpoints);
  return endpoints;
}

void Topology::BootstrapLater(SteadyDuration timeout, ClusterId origin) {
  for (const auto& endpoint : Begin(origin)) FetchUntilKnown(endpoint, timeout);
}

void Topology::FetchUntilKnown(const std::shared_ptr<Connection>& from, SteadyDuration timeout) {
  if (Closed() || has_ring()) return;
  Fetch(from, timeout, [this, from, timeout](const absl::Status& status) {
    if (status.ok()) return;
    {
      const absl::Status why = from->Explain(status);
      std::lock_guard lock(mutex_);
      first_errors_[from->address()] = absl::Status(why.code(), absl::StrCat(from->address(), ": ", why.message()));
    }
    SteadyDuration pause = RefusesClient(status) ? kAskAfterRefusal : kAskAgain;
    if (absl::IsDeadlineExceeded(status)) pause = kAwaitLookup;
    from->Dial().IgnoreError();  // discarded: the next fetch gets the same error
    loop_.RunAt(SteadyClock::now() + pause, [this, from, timeout] { FetchUntilKnown(from, timeout); });
  });
}

absl::Status Topology::Bootstrap(SteadyDuration timeout, ClusterId origin) {
  SteadyTime deadline = SteadyClock::now() + timeout;
  auto endpoints = Begin(origin);
  auto fetches = std::make_shared<Fetches>();
  fetches->left = endpoints.size();
  for (const auto& endpoint : endpoints) {
    auto ended = [fetches, address = endpoint->address()](const absl::Status& status) {
      std::lock_guard lock(fetches->mutex);
      --fetches->left;
      if (status.ok())
        fetches->success = true;
      else
        fetches->errors.push_back(absl::StrCat(address, ": ", status.message()));
      if (RefusesClient(status)) fetches->refusal = status.code();
      fetches->changed.notify_all();
    };
    FetchFirst(endpoint, deadline, ended);
  }
  {
    std::unique_lock lock(fetches->mutex);
    fetches->changed.wait(lock, [&] { return fetches->success || fetches->left == 0; });
    if (!fetches->success && fetches->refusal != absl::StatusCode::kOk) {
      return absl::Status(fetches->refusal, absl::StrJoin(fetches->errors, "; "));
    }
    if (!fetches->success) {
      const std::string errors = absl::StrJoin(fetches->errors, "; ");
      return absl::UnavailableError(absl::StrCat("no node of the cluster can be reached: ", errors,
                                                 endpoints.front()->AdviceOn(errors),
                                                 ". Is henged running there, and is this its client port?"));
    }
  }
  auto settled = [this] {
    const auto& all = view_->all();
    return std::all_of(all.begin(), all.end(), [](const auto& connection) { return connection->tried(); });
  };
  auto some_ready = [this] {
    const auto& all = view_->all();
    return std::any_of(all.begin(), all.end(), [](const auto& connection) { return connection->ready(); });
  };
  std::unique_lock lock(mutex_);
  changed_.wait_until(lock, std::min(deadline, SteadyClock::now() + kSettleTime), settled);
  changed_.wait_until(lock, deadline, [&] { return some_ready() || settled(); });
  // If all attempts failed at once, the connections try again soon.
  changed_.wait_until(lock, std::min(deadline, SteadyClock::now() + 2 * kSettleTime), some_ready);
  lock.unlock();
  return origin == ClusterId() ? CheckEndpoints() : absl::OkStatus();
}

absl::Status Topology::CheckEndpoints() const {
  for (const std::string& endpoint : endpoints_) {
    const auto connection = pool_.Find(endpoint);
    if (connection == nullptr || connection->foreign_cluster().empty()) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the endpoints belong to two clusters: ", connection->last_error().message(),
                     ". Name nodes of one cluster only"));
  }
  return absl::OkStatus();
}

void Topology::Close() {
  // A state that was installed after the pool's end would have a view without connections.
  std::lock_guard install_lock(install_mutex_);
  pool_.Close();
  std::lock_guard lock(mutex_);
  closed_ = true;
}

bool Topology::Closed() const {
  std::lock_guard lock(mutex_);
  return closed_;
}

RingViewPtr Topology::view() const {
  std::lock_guard lock(mutex_);
  return view_;
}

void Topology::OnReadiness() {
  std::lock_guard lock(mutex_);
  changed_.notify_all();
}

void Topology::OnStateVersion(uint64_t version) {
  if (version <= version_.load(std::memory_order_relaxed)) return;
  uint64_t wanted = version_wanted_.load();
  while (wanted < version && !version_wanted_.compare_exchange_weak(wanted, version)) continue;
  if (!fetching_.exchange(true)) FetchNewer();
}

void Topology::FetchFirst(std::shared_ptr<Connection> from, SteadyTime deadline,
                          std::function<void(absl::Status)> done) {
  Fetch(from, deadline - SteadyClock::now(), [this, from, deadline, done](absl::Status status) {
    const bool looks_up = absl::IsDeadlineExceeded(status);  // or else the time is up
    const SteadyTime again = SteadyClock::now() + (looks_up ? kAwaitLookup : kAskAgain);
    const bool learned = has_ring();  // from another endpoint
    if (!(looks_up || absl::IsUnavailable(status)) || again >= deadline || learned) return done(std::move(status));
    // Now, since a call fails at once while gRPC dials after a failure.
    from->Dial().IgnoreError();  // discarded: the next fetch gets the same error
    loop_.RunAt(again, [this, from, deadline, done] {
      if (Closed()) return done(absl::CancelledError("the client was closed"));
      FetchFirst(from, deadline, done);
    });
  });
}

void Topology::FetchNewer() {
  const std::shared_ptr<Connection> node = AnyNode();
  if (node == nullptr) return fetching_.store(false);
  Fetch(node, kFetchTimeout, [this](absl::Status status) {
    fetching_.store(false);
    if (version_.load() >= version_wanted_.load() || Closed()) return;
    // That node doesn't have the version yet, or failed: ask another one.
    SteadyDuration pause = status.ok() ? kFetchAgain : 4 * kFetchAgain;
    loop_.RunAt(SteadyClock::now() + pause, [this] { OnStateVersion(version_wanted_.load()); });
  });
}

void Topology::Fetch(const std::shared_ptr<Connection>& from, SteadyDuration timeout,
                     absl::AnyInvocable<void(absl::Status)> done) {
  const absl::StatusOr<NodeStubsPtr> stubs = from->Dial();
  if (!stubs.ok()) {
    loop_.Post([done = std::move(done), why = stubs.status()]() mutable { done(why); });
    return;
  }
  AskForState(loop_, from, SteadyClock::now() + timeout,
              [this, from, done = std::move(done)](const SingleEnd& end, v1::ClusterStateReply& reply) mutable {
                if (from->Renew(end.status, end.shown)) return done(absl::UnavailableError(end.status.message()));
                done(end.status.ok() ? Install(reply.state(), ReleaseLevel(reply.level())) : end.status);
              });
}

absl::Status Topology::Install(const std::string& encoded, ReleaseLevel level) {
  auto state = ClusterState::Decode(encoded);
  if (!state.ok()) {
    return absl::InternalError(absl::StrCat("it sent a cluster state that this client can't read (",
                                            state.status().message(), "): use a client of its version"));
  }
  std::lock_guard install_lock(install_mutex_);
  if (Closed()) return absl::CancelledError("the client was closed");
  RingViewPtr current = view();
  if (origin_ != ClusterId() && origin_ != state->origin()) return OtherCluster(state->origin(), origin_);
  if (state->version.value() <= current->version()) return absl::OkStatus();
  origin_ = state->origin();
  // The encoding for clients lacks the level, and nodes before release 0.6 don't tell it.
  state->level = std::max(state->level, level);
  std::vector<std::string> addresses;
  for (const Member& member : state->members) {
    if (!endpoints_only_) addresses.push_back(member.client_address);
  }
  pool_.Reconcile(addresses, origin_);
  const uint64_t digest = Hash64(encoded);
  auto next = std::make_shared<RingView>(std::make_shared<const Ring>(*std::move(state), digest), pool_.All());
  version_.store(next->version());
  std::lock_guard lock(mutex_);
  view_ = std::move(next);
  has_ring_.store(true);
  changed_.notify_all();
  return absl::OkStatus();
}

std::shared_ptr<Connection> Topology::AnyNode(std::span<const Connection* const> passed_over) {
  RingViewPtr current = view();
  if (current->ring() == nullptr) return nullptr;
  const auto& all = current->all();
  const size_t start = next_node_.fetch_add(1, std::memory_order_relaxed);
  const auto find = [&](auto fits) -> std::shared_ptr<Connection> {
    for (size_t i = 0; i < all.size(); ++i) {
      const auto& connection = all[(start + i) % all.size()];
      if (std::ranges::count(passed_over, connection.get()) == 0 && fits(*connection)) return connection;
    }
    return nullptr;
  };
  const SteadyTime now = SteadyClock::now();
  if (auto node = find([now](const Connection& c) { return c.Serves(now); })) return node;
  if (auto node = find([](Connection& c) { return c.ready(); })) return node;
  if (auto node = find([](Connection& c) { return c.IsFound() && c.foreign_cluster().empty(); })) return node;
  // The endpoint that has answered Bootstrap stays found.
  return find([](Connection& c) { return c.IsFound(); });
}

bool Topology::MayAskAnother(const absl::Status& error, size_t denials) const {
  if (!IsDenial(error) || denials >= kDenialsMax) return false;
  const RingViewPtr current = view();
  return std::cmp_less(denials,
                       std::ranges::count_if(current->all(), [](const auto& node) { return node->Answers(); }));
}

absl::Status Topology::NoneConnected() const {
  std::unique_lock lock(mutex_);
  const RingViewPtr current = view_;
  std::map<std::string, absl::Status> first_errors;
  if (current->ring() == nullptr) first_errors = first_errors_;
  lock.unlock();
  std::vector<std::string> reasons;
  absl::StatusCode code = absl::StatusCode::kUnavailable;
  bool all_refuse = true;
  for (const auto& connection : current->all()) {
    const absl::Status why =
        current->ring() == nullptr ? first_errors[connection->address()] : connection->last_error();
    reasons.push_back(why.ok() ? absl::StrCat(connection->address(), ": connecting") : std::string(why.message()));
    all_refuse = all_refuse && RefusesClient(why);
    code = why.code();
  }
  const std::string joined = absl::StrJoin(reasons, "; ");
  return {all_refuse ? code : absl::StatusCode::kUnavailable,
          absl::StrCat("no node is connected: ", joined, current->all().front()->AdviceOn(joined))};
}

}  // namespace henge::sdk
