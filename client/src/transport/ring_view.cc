#include "client/src/transport/ring_view.h"

#include <algorithm>
#include <utility>

#include "core/model/ring/slot.h"

namespace henge::sdk {
namespace {

bool WasTried(const Call& call, const Connection* connection) {
  return std::find(call.tried.begin(), call.tried.end(), connection) != call.tried.end();
}

// A result of true may count as the trial call of a struck node, so the call must then go there.
bool IsFresh(const Call& call, Connection* connection, SteadyTime now) {
  return connection->ready() && !WasTried(call, connection) && connection->Admits(now);
}

}  // namespace

RingView::RingView(RingPtr ring, std::vector<std::shared_ptr<Connection>> all)
    : ring_(std::move(ring)), all_(std::move(all)) {
  if (ring_ == nullptr) return;
  for (const Member& member : ring_->state().members) {
    auto at = std::find_if(all_.begin(), all_.end(),
                           [&](const auto& connection) { return connection->address() == member.client_address; });
    if (at != all_.end()) by_member_[member.id] = at->get();
  }
  for (const Bucket& bucket : ring_->state().buckets) {
    if (!bucket.tablets.is_per_slot()) tablets_.emplace(bucket.name, bucket.tablets);
  }
}

PartitionId RingView::PartitionOfCall(const Call& call) const {
  const auto found = tablets_.empty() ? tablets_.end() : tablets_.find(call.bucket);
  return found == tablets_.end() ? PartitionOf(call.key) : found->second.PartitionOfKey(call.key);
}

Connection* RingView::FindMember(MemberId member) const {
  auto it = by_member_.find(member);
  return it == by_member_.end() ? nullptr : it->second;
}

Connection* RingView::Find(PartitionId partition, absl::FunctionRef<bool(Connection*)> fits) const {
  if (ring_ != nullptr) {
    for (MemberId owner : ring_->Owners(partition)) {
      Connection* connection = FindMember(owner);
      if (connection != nullptr && fits(connection)) return connection;
    }
  }
  // The partition spreads the keys over the other nodes.
  for (size_t i = 0; i < all_.size(); ++i) {
    Connection* connection = all_[(partition.value() + i) % all_.size()].get();
    if (fits(connection)) return connection;
  }
  return nullptr;
}

Connection* RingView::PreferQuick(Connection* first, const Call& call, PartitionId partition, SteadyTime now) const {
  RecentLatency* const latency = first->LatencyOf(call);
  // A node that doesn't serve has admitted this call as its trial.
  if (latency == nullptr || latency->IsQuick() || ring_ == nullptr || !first->Serves(now)) return first;
  Connection* best = first;
  const auto compare = [&](Connection* other) {
    const bool is_fit = other->Serves(now) && !WasTried(call, other);
    if (is_fit && best->LatencyOf(call)->IsMuchSlowerThan(*other->LatencyOf(call), now)) best = other;
  };
  bool has_all_owners = true;
  for (MemberId owner : ring_->Owners(partition)) {
    Connection* const connection = FindMember(owner);
    has_all_owners = has_all_owners && connection != nullptr;
    if (connection != nullptr) compare(connection);
  }
  // With endpoints_only, another endpoint may forward the call to an owner that this client can't ask.
  for (size_t i = 0; i < all_.size() && !has_all_owners; ++i)
    compare(all_[(partition.value() + i) % all_.size()].get());
  return best == first || latency->TakeTrial(now) ? first : best;
}

Connection* RingView::Choose(Call& call, SteadyTime now) const {
  const PartitionId partition = PartitionOfCall(call);
  const auto fresh = [&](Connection* connection) { return IsFresh(call, connection, now); };
  if (Connection* connection = Find(partition, fresh)) return PreferQuick(connection, call, partition, now);
  if (call.tried_last != nullptr) {
    call.tried.fill(call.tried_last);
    if (Connection* connection = Find(partition, fresh)) return connection;
  }
  const auto other = [&](Connection* connection) { return connection->ready() && connection != call.tried_last; };
  if (Connection* connection = Find(partition, other)) return connection;
  return Find(partition, [](Connection* connection) { return connection->ready(); });
}

bool RingView::HasOther(const Connection& than) const {
  return std::any_of(all_.begin(), all_.end(),
                     [&than](const auto& connection) { return connection.get() != &than && connection->ready(); });
}

bool RingView::HasUntriedOwner(const Call& call) const {
  if (ring_ == nullptr) return false;
  const auto is_left = [&](const Connection* connection) {
    return connection->Answers() && !WasTried(call, connection);
  };
  bool has_all_owners = true;
  for (MemberId owner : ring_->Owners(PartitionOfCall(call))) {
    const Connection* const connection = FindMember(owner);
    if (connection != nullptr && is_left(connection)) return true;
    has_all_owners = has_all_owners && connection != nullptr;
  }
  return !has_all_owners && std::ranges::any_of(all_, [&](const auto& other) { return is_left(other.get()); });
}

std::vector<std::string> RingView::OwnersNotConnected(const Call& call) const {
  std::vector<std::string> names;
  if (ring_ == nullptr) return names;
  for (MemberId owner : ring_->Owners(PartitionOfCall(call))) {
    const Connection* connection = FindMember(owner);
    if (connection != nullptr && !connection->ready()) names.push_back(ring_->state().NameOf(owner));
  }
  return names;
}

}  // namespace henge::sdk
