#include "tests/sim/ranges/range_workload.h"

#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/slot.h"

namespace henge::sim {
namespace {

constexpr int kFirstRangeUser = 400;  // The host number of this workload's first client.
constexpr uint64_t kRangeKeysOfUser = 20;
constexpr Duration kRangeTimeout = std::chrono::milliseconds(600);
// Each user begins about this many writes, and reads about as many pages.
constexpr int kRangeStepsOfUser = 150;

struct RangeTag {
  const char* bucket;
  const char* prefix;
};
constexpr std::array<RangeTag, 2> kRangeTags = {{{kAskedBucket, "{cart}:"}, {kLwwBucket, "order:{7}"}}};

// Returns a key of `user`. The keys of different users interleave in sort order.
std::string RangeKeyOf(const RangeTag& tag, uint64_t number, int user) {
  return absl::StrCat(tag.prefix, absl::Dec(number, absl::kZeroPad2), "/", user);
}

RangeQuery DrawRangeQuery(SimRandom& random) {
  const RangeTag& tag = kRangeTags[random.Below(kRangeTags.size())];
  RangeQuery query{.bucket = tag.bucket, .prefix = tag.prefix, .reverse = random.Chance(0.5)};
  const uint64_t first = random.Below(kRangeKeysOfUser);
  if (random.Chance(0.3)) query.start = RangeKeyOf(tag, first, 0);
  if (random.Chance(0.3)) query.end = RangeKeyOf(tag, random.Between(first, kRangeKeysOfUser), 1);
  query.limit = static_cast<uint32_t>(random.Below(12));
  if (random.Chance(0.3)) query.bytes_max = static_cast<uint32_t>(random.Between(1, 600));
  query.consistency.mode = random.Chance(0.7) ? QuorumMode::kStrict : QuorumMode::kSloppy;
  query.budget = kRangeTimeout;
  query.patient = random.Chance(0.3);
  return query;
}

}  // namespace

RangeWorkload::RangeWorkload(const WorldOptions& options, TopologyPlace place, RunResult* result)
    : place_(std::move(place)), duration_(options.duration), result_(*result) {
  for (int i = 0; i < options.range_clients; ++i) {
    auto client = std::make_unique<SimClient>(place_.scheduler, place_.network, ClientHost(kFirstRangeUser + i));
    const SimRandom random = SimRandom(options.seed).Split("range user", static_cast<uint64_t>(i));
    users_.push_back(std::make_unique<User>(User{i, random, std::move(client)}));
  }
}

std::vector<PartitionId> RangeWorkload::Partitions() const {
  std::vector<PartitionId> partitions;
  for (const RangeTag& tag : kRangeTags) {
    if (!users_.empty()) partitions.push_back(PartitionOf(tag.prefix));
  }
  return partitions;
}

void RangeWorkload::Start() {
  until_ = place_.scheduler.now() + duration_;
  for (const std::unique_ptr<User>& user : users_) {
    WriteLater(*user);
    ReadLater(*user);
  }
}

void RangeWorkload::WriteLater(User& user) {
  if (place_.scheduler.now() >= until_) return;
  place_.scheduler.After(user.random.Exponential(duration_ / kRangeStepsOfUser), [this, &user] { Write(user); });
}

void RangeWorkload::Write(User& user) {
  const RangeTag& tag = kRangeTags[user.random.Below(kRangeTags.size())];
  const std::string key = RangeKeyOf(tag, user.random.Below(kRangeKeysOfUser), user.number);
  KeyState& state = user.keys[key];
  if (state.is_in_doubt) return WriteLater(user);
  const bool deletes = state.has_value && user.random.Chance(0.6);
  ClientRequest request{.op = deletes ? ClientOp::kDelete : ClientOp::kPut,
                        .bucket = tag.bucket,
                        .key = key,
                        .value = deletes ? "" : absl::StrCat("r", ++values_),
                        .context = state.context,
                        .op_id = {user.random.Next64(), user.random.Next64()},
                        .consistency = {.mode = QuorumMode::kStrict},
                        .budget = kRangeTimeout};
  ledger_.Begin(key, deletes ? std::nullopt : std::optional(request.value));
  const RingPtr ring = place_.Newest();
  const std::span<const MemberId> owners = ring->Owners(PartitionOf(key));
  const MemberId owner = owners[user.random.Below(owners.size())];
  user.client->Call(owner, request, 2 * kRangeTimeout, [this, &user, &state, key, deletes](const auto& reply) {
    if (reply.ok() && reply->status.ok()) {
      ledger_.Acknowledge(key, place_.scheduler.now());
      state = {.context = reply->context, .has_value = !deletes, .is_in_doubt = reply->context.empty()};
    } else if (reply.ok() && reply->outcome == MutationOutcome::kNotApplied) {
      ledger_.Withdraw(key);
    } else {
      state.is_in_doubt = true;
    }
    WriteLater(user);
  });
}

void RangeWorkload::ReadLater(User& user) {
  if (place_.scheduler.now() >= until_) return;
  place_.scheduler.After(user.random.Exponential(duration_ / kRangeStepsOfUser), [this, &user] {
    if (user.walk.query.prefix.empty()) user.walk = {DrawRangeQuery(user.random), "", place_.scheduler.now()};
    ReadPage(&user.walk, user.random, [this, &user](bool /*came*/, bool done) {
      if (done) user.walk = {};
      ReadLater(user);
    });
  });
}

void RangeWorkload::ReadPage(RangeLedger::Walk* walk, SimRandom& random, std::function<void(bool, bool)> then) {
  // `end` runs once: with the node's answer, or at a timeout if the node has stopped.
  auto end = [this, walk, begun = place_.scheduler.now(), then = std::move(then),
              has_ended = std::make_shared<bool>(false)](const RangeResult& page) {
    if (std::exchange(*has_ended, true)) return;
    if (page.status.ok()) {
      ledger_.Check(page, begun, walk, &result_.violations);
      ++result_.ranges_checked;
      result_.range_keys_checked += page.entries.size();
    } else if (absl::IsInvalidArgument(page.status) || absl::IsInternal(page.status)) {
      result_.violations.push_back({"P56", "a range fails: " + page.status.ToString()});
    }
    then(page.status.ok(), page.status.ok() && page.done);
  };
  SimNode& node = *place_.nodes[random.Below(place_.nodes.size())];
  absl::StatusOr<Pass<RangeQuery>> pass = absl::UnavailableError("the node is down");
  if (node.running()) pass = node.node().door().Admit({"simulated", ""}, walk->query);
  place_.scheduler.After(pass.ok() ? 2 * kRangeTimeout : Duration{0},
                         [end] { end({absl::UnavailableError("no answer")}); });
  if (!pass.ok()) return;
  node.node().Range(*std::move(pass), [&scheduler = place_.scheduler, end](RangeResult&& page) {
    scheduler.After(Duration{0}, [end, page = std::move(page)] { end(page); });
  });
}

void RangeWorkload::Finish() {
  constexpr int kFailuresMax = 50;
  for (size_t i = 0; !users_.empty() && i < 2 * kRangeTags.size(); ++i) {
    const RangeTag& tag = kRangeTags[i / 2];
    RangeLedger::Walk walk{.query = {.bucket = tag.bucket, .prefix = tag.prefix, .reverse = i % 2 == 1, .limit = 7},
                           .since = place_.scheduler.now()};
    walk.query.consistency.mode = QuorumMode::kStrict;
    walk.query.budget = kRangeTimeout;
    int failures = 0;
    for (bool done = false; !done && failures < kFailuresMax;) {
      bool has_ended = false;
      ReadPage(&walk, users_.front()->random, [&](bool came, bool is_last) {
        has_ended = true;
        done = is_last;
        failures += came ? 0 : 1;
      });
      if (!place_.scheduler.RunUntilTrue([&] { return has_ended; }, SimTime::max())) return;
    }
    if (failures == kFailuresMax) result_.violations.push_back({"I17", "a range at rest does not end"});
  }
}

}  // namespace henge::sim
