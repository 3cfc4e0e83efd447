#include "tests/sim/orders/shops.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

constexpr size_t kRivalsForClaims = 6;
constexpr Duration kShopPoll = std::chrono::milliseconds(50);
// A read beside a transaction begins about this much later.
constexpr Duration kReadBesideWrite = std::chrono::milliseconds(1);

Task<void> ReadOrdersSoon(OrderWorkload* orders, ShopClient* client) {
  co_await client->Sleep(client->random().Exponential(kReadBesideWrite));
  co_await orders->Read(client);
}

}  // namespace

void ShopCounts::Add(const ShopCounts& other) {
  transactions += other.transactions, retried += other.retried, refusals += other.refusals;
  snapshots += other.snapshots, partial += other.partial, from_majority += other.from_majority;
  counts += other.counts, purges += other.purges;
  claims_won += other.claims_won, claims_refused += other.claims_refused;
}

void ShopCounts::CountEvent(const std::string& line) {
  from_majority += absl::StrContains(line, " RangeFromMajority") ? 1 : 0;
}

std::string ShopCounts::Describe() const {
  if (transactions + purges + claims_won == 0) return "";
  return absl::StrCat("orders: ", transactions, " transactions (", retried, " retried), ", refusals, " refusals; ",
                      snapshots, " snapshots, ", partial, " partial reads, ", from_majority,
                      " listings from a majority; ", counts, " ranges counted, ", purges, " deleted; ", claims_won,
                      " absent keys put, ", claims_refused, " refused\n");
}

Shops::Shops(ShopPlace place, const ShopPlan& plan, uint64_t seed)
    : place_(std::move(place)), seed_(seed), writers_(plan.writers) {
  for (const Shelf& shelf : plan.orders) orders_.emplace_back(place_, shelf);
  for (const Shelf& shelf : plan.purges) purges_.emplace_back(place_, shelf);
  if (plan.claims.empty()) return;
  std::vector<ShopClient*> rivals(kRivalsForClaims);
  for (ShopClient*& rival : rivals) rival = NewClient();
  claims_.emplace(place_, plan.claims, std::move(rivals), &tasks_);
}

ShopClient* Shops::NewClient() { return &clients_.emplace_back(place_, seed_, static_cast<int>(clients_.size())); }

std::vector<PartitionId> Shops::Partitions() const {
  std::vector<PartitionId> partitions = claims_.has_value() ? claims_->Partitions() : std::vector<PartitionId>();
  for (const PurgeWorkload& purges : purges_) partitions.push_back(purges.Partition());
  return partitions;
}

bool Shops::HasLevel() const {
  const auto is_behind = [](const std::unique_ptr<SimNode>& node) {
    return node->running() && node->node().ring()->state().level < kLevelOfTransactions;
  };
  return place_.ring()->state().level >= kLevelOfTransactions &&
         !(place_.is_calm && std::ranges::any_of(place_.nodes, is_behind));
}

Task<void> Shops::Repeat(int pause, std::function<Task<void>(ShopClient*)> step) {
  ShopClient* const client = NewClient();
  for (;;) {
    co_await client->Think(pause);
    if (!place_.is_open()) co_return;
    co_await step(client);
  }
}

Task<void> Shops::WriteBesideReader(OrderWorkload* orders, ShopClient* writer) {
  if (writer->random().OneIn(2)) tasks_.Spawn(ReadOrdersSoon(orders, judge_));
  return orders->Write(writer);
}

Task<void> Shops::Work() {
  while (place_.is_open() && !HasLevel()) co_await judge_->Sleep(kShopPoll);
  for (OrderWorkload& orders : orders_) {
    for (int writer = 0; writer < writers_; ++writer)
      tasks_.Spawn(Repeat(2, std::bind_front(&Shops::WriteBesideReader, this, &orders)));
    // No write holds this client up, so its reads reach sequencers that were replaced.
    tasks_.Spawn(Repeat(2, std::bind_front(&OrderWorkload::Read, &orders)));
  }
  for (PurgeWorkload& purges : purges_) tasks_.Spawn(Repeat(3, std::bind_front(&PurgeWorkload::PlayRound, &purges)));
  if (claims_.has_value()) tasks_.Spawn(Repeat(1, std::bind_front(&ClaimWorkload::PlayRound, &*claims_)));
  while (tasks_.running() > 0) co_await judge_->Sleep(kShopPoll);
}

Task<void> Shops::Judge() {
  for (OrderWorkload& orders : orders_) co_await orders.Judge(judge_);
  for (PurgeWorkload& purges : purges_) co_await purges.Judge(judge_);
  if (claims_.has_value()) co_await claims_->Judge(judge_);
}

Task<void> Shops::JudgeCopy(std::string bucket, std::string copy) {
  for (OrderWorkload& orders : orders_) {
    if (orders.bucket() == bucket) co_await orders.JudgeCopy(judge_, copy);
  }
}

}  // namespace henge::sim
