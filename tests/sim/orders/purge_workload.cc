#include "tests/sim/orders/purge_workload.h"

#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

// A round first puts keys with even numbers below this one.
constexpr uint64_t kPurgedNumbers = 16;
constexpr size_t kTransactionsOfLargeRound = 3;
constexpr double kPurgeMishaps = 0.25;
// A loop goes on from its cursor after this many failures at most.
constexpr int kLoopFailuresMax = 2;

std::string PurgedKey(const std::string& prefix, uint64_t number) {
  return absl::StrCat(prefix, absl::Dec(number, absl::kZeroPad2));
}

RangeBounds DrawPurgeBounds(const std::string& prefix, SimRandom& random) {
  RangeBounds bounds;
  if (random.OneIn(2)) bounds.start = PurgedKey(prefix, random.Below(kPurgedNumbers / 2));
  if (random.OneIn(2)) bounds.end = PurgedKey(prefix, random.Between(kPurgedNumbers / 2, kPurgedNumbers));
  return bounds;
}

}  // namespace

ClientRequest PurgeWorkload::RequestFor(ClientOp op, std::string key) const {
  ClientRequest request{.op = op, .bucket = shelf_.bucket, .key = std::move(key)};
  if (!CurrentBucket().typed) request.consistency.mode = QuorumMode::kStrict;
  return request;
}

Task<void> PurgeWorkload::Put(ShopClient* client, Round* round, uint64_t number) {
  const std::string key = PurgedKey(round->prefix, number);
  ClientRequest request = RequestFor(ClientOp::kPut, key);
  request.value = "v";
  // Under last-writer-wins, only such a put has a greater stamp than the delete before it, whatever the clocks say.
  request.replace = true;
  const ShopClient::Result result = co_await client->Call(std::move(request));
  round->ledger.NotePut(key, result.reply.outcome);
}

Task<void> PurgeWorkload::PutMany(ShopClient* client, Round* round) {
  for (size_t transaction = 0; transaction < kTransactionsOfLargeRound; ++transaction) {
    std::vector<RequestItem> items;
    for (size_t i = 0; i < kTransactionItemsMax; ++i) {
      const std::string key = absl::StrCat(PurgedKey(round->prefix, kPurgedNumbers / 2 - 1), "/", i, "/", transaction);
      items.push_back({RequestItem::Kind::kPut, key, "v"});
    }
    ClientRequest request = RequestFor(ClientOp::kTransact, items.front().key);
    request.items = items;
    const ShopClient::Result result = co_await client->Call(std::move(request));
    for (const RequestItem& item : items) round->ledger.NotePut(item.key, result.reply.outcome);
  }
}

Task<PurgeWorkload::Loop> PurgeWorkload::RunLoop(ShopClient* client, ClientOp op, const Round* round,
                                                 RangeBounds bounds) {
  Loop loop;
  for (int failures = 0; failures < kLoopFailuresMax;) {
    ClientRequest request = RequestFor(op, round->prefix);
    request.range = std::make_shared<RangeBounds>(bounds);
    const ShopClient::Result result = co_await client->Call(std::move(request), IsMutation(op) ? kPurgeMishaps : 0);
    const ClientReply& reply = result.reply;
    if (IsMutation(op) && (!reply.status.ok() || result.attempts > 1)) loop.is_whole = false;
    if (reply.status.ok() || reply.outcome != MutationOutcome::kNotApplied) loop.outcome = MutationOutcome::kUnknown;
    if (!reply.status.ok()) {
      ++failures;
      continue;
    }
    loop.count += reply.number;
    bounds.cursor = reply.cursor;
    if (!reply.done) continue;
    loop.outcome = MutationOutcome::kApplied;
    round->ledger.CheckCount(bounds, loop.count, loop.is_whole);
    ++(IsMutation(op) ? place_.counts.purges : place_.counts.counts);
    break;
  }
  co_return loop;
}

Task<bool> PurgeWorkload::List(ShopClient* client, const Round* round) {
  RangeQuery query{.bucket = shelf_.bucket, .prefix = round->prefix, .keys_only = true};
  query.consistency = RequestFor(ClientOp::kGet, round->prefix).consistency;
  std::set<std::string> keys;
  for (bool done = false; !done;) {
    const RangeResult page = co_await client->ReadPage(query);
    if (!page.status.ok()) co_return false;
    for (const RangeEntry& entry : page.entries) keys.insert(entry.key);
    query.cursor = page.cursor;
    done = page.done;
  }
  round->ledger.CheckKeys(keys);
  co_return true;
}

Task<void> PurgeWorkload::PlayRound(ShopClient* client) {
  SimRandom& random = client->random();
  const std::string prefix = absl::StrCat(shelf_.prefix, rounds_.size(), ":");
  const auto report = [this, prefix, epoch = shelf_.epoch()](const std::string& what) {
    if (!epoch.has_value() || shelf_.epoch() != epoch) return;
    place_.violations.push_back({"I59", absl::StrCat("under ", prefix, " in the bucket ", shelf_.bucket, " ", what)});
  };
  Round* const round = &rounds_.emplace_back(Round{prefix, PurgeLedger(report)});
  for (uint64_t number = 0; number < kPurgedNumbers && place_.is_open(); number += 2) {
    if (!random.OneIn(3)) co_await Put(client, round, number);
  }
  if (rounds_.size() == 2 && CurrentBucket().typed && random.OneIn(3)) co_await PutMany(client, round);
  RangeBounds bounds = DrawPurgeBounds(prefix, random);
  co_await RunLoop(client, ClientOp::kCountRange, round, bounds);
  bounds = DrawPurgeBounds(prefix, random);
  const Loop deleted = co_await RunLoop(client, ClientOp::kDeleteRange, round, bounds);
  round->ledger.NoteDelete(bounds, deleted.outcome);
  // Under last-writer-wins, a failed attempt may have left a delete with a later stamp at a node that is out of reach.
  const Bucket bucket = CurrentBucket();
  const bool rewrites = deleted.is_whole || bucket.typed || bucket.conflict == ConflictPolicy::kSiblings;
  for (int puts = 0; puts < 2; ++puts) co_await Put(client, round, random.Below(kPurgedNumbers) | (rewrites ? 0 : 1));
  bounds = DrawPurgeBounds(prefix, random);
  if (random.OneIn(2)) co_await RunLoop(client, ClientOp::kCountRange, round, bounds);
  co_await List(client, round);
  co_await List(client, &rounds_[random.Below(rounds_.size())]);
}

Task<void> PurgeWorkload::Judge(ShopClient* client) {
  for (const Round& round : rounds_) {
    const std::function<Task<bool>()> list = [&] { return List(client, &round); };
    co_await client->Insist("a listing at rest", list);
  }
}

}  // namespace henge::sim
