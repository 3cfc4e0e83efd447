#include "tests/sim/orders/claim_workload.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"

namespace henge::sim {
namespace {

constexpr double kClaimMishaps = 0.12;
constexpr Duration kRivalsApart = std::chrono::microseconds(500);

}  // namespace

Task<void> ClaimWorkload::Write(ShopClient* client, ClientRequest request, std::vector<std::string> values,
                                std::vector<ClaimedKey::Write>* writes) {
  const size_t place = writes->size();
  const bool is_claim = request.op == ClientOp::kSet;
  writes->push_back({std::move(values), place_.scheduler.now()});
  const std::string key = request.key;
  const VersionVector reaped = place_.monitor.ForgottenOf(key);
  const ShopClient::Result result = co_await client->Call(std::move(request), is_claim ? kClaimMishaps : 0);
  ClaimedKey::Write& write = (*writes)[place];
  write.outcome = result.reply.outcome;
  if (write.outcome != MutationOutcome::kUnknown) write.over = place_.scheduler.now();
  write.is_aborted = absl::IsAborted(result.reply.status);
  write.leased = result.reply.facts.leased;
  write.attempts = result.attempts;
  write.meets_reaping = place_.monitor.ForgottenOf(key) != reaped;
  place_.counts.claims_won += is_claim && result.answered ? 1 : 0;
  place_.counts.claims_refused += is_claim && write.is_aborted ? 1 : 0;
}

Task<void> ClaimWorkload::Claim(ShopClient* client, Key* key) {
  co_await client->Sleep(client->random().Exponential(kRivalsApart));
  ClientRequest request{.op = ClientOp::kSet, .bucket = key->bucket, .key = key->history.key};
  request.value = absl::StrCat("claim-", ++values_);
  request.condition = KeyCondition::kAbsent;
  if (key->history.is_strict) request.consistency.mode = QuorumMode::kStrict;
  std::vector<std::string> values(1, request.value);
  co_await Write(client, std::move(request), std::move(values), &key->history.claims);
  idle_.push_back(client);
}

Task<ClientReply> ClaimWorkload::Read(ShopClient* client, Key* key, bool from_all) {
  ClientRequest request{.op = ClientOp::kGet, .bucket = key->bucket, .key = key->history.key};
  const auto owners = static_cast<uint32_t>(place_.ring()->Owners(PartitionOf(request.key)).size());
  request.consistency = {from_all ? owners : 0, /*has_quorum=*/from_all, QuorumMode::kStrict};
  const SimTime begun = place_.scheduler.now();
  ShopClient::Result result = co_await client->Call(std::move(request));
  if (!result.answered) co_return ClientReply();
  key->history.reads.push_back({begun, result.reply.values});
  co_return std::move(result.reply);
}

Task<void> ClaimWorkload::Release(ShopClient* client, Key* key) {
  ClientReply read = co_await Read(client, key, /*from_all=*/false);
  if (read.values.empty()) co_return;
  ClientRequest request{.op = ClientOp::kDelete, .bucket = key->bucket, .key = key->history.key};
  request.context = std::move(read.context);
  request.if_unchanged = true;
  request.consistency.mode = QuorumMode::kStrict;
  co_await Write(client, std::move(request), std::move(read.values), &key->history.releases);
}

Task<void> ClaimWorkload::PlayRound(ShopClient* client) {
  SimRandom& random = client->random();
  if (keys_.empty() || random.OneIn(3)) {
    const Shelf& shelf = shelves_[random.Below(shelves_.size())];
    const Bucket bucket = *place_.ring()->state().FindBucket(shelf.bucket);
    keys_.push_back({shelf.bucket,
                     {.key = absl::StrCat(shelf.prefix, keys_.size()),
                      .last_writer_wins = bucket.conflict == ConflictPolicy::kLastWriterWins,
                      .is_strict = bucket.mode == BucketMode::kStrict || random.OneIn(2)}});
  }
  Key* const key = &keys_.back();
  for (uint64_t rivals = random.Between(1, 3); rivals > 0 && !idle_.empty(); --rivals) {
    ShopClient* const rival = idle_.back();
    idle_.pop_back();
    tasks_.Spawn(Claim(rival, key));
  }
  co_await client->Think();
  if (!random.OneIn(5)) co_await Release(client, key);
}

std::vector<PartitionId> ClaimWorkload::Partitions() const {
  std::vector<PartitionId> partitions;
  partitions.reserve(keys_.size());
  for (const Key& key : keys_) partitions.push_back(PartitionOf(key.history.key));
  return partitions;
}

Task<bool> ClaimWorkload::ReadLast(ShopClient* client, Key* key) {
  const size_t reads = key->history.reads.size();
  co_await Read(client, key, /*from_all=*/true);
  if (key->history.reads.size() == reads) co_return false;
  CheckClaims(key->history, &place_.violations);
  co_return true;
}

Task<void> ClaimWorkload::Judge(ShopClient* client) {
  for (Key& key : keys_) {
    const std::function<Task<bool>()> read = [&] { return ReadLast(client, &key); };
    co_await client->Insist("a read of a claimed key at rest", read);
  }
}

}  // namespace henge::sim
