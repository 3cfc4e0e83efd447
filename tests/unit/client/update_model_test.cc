// Writers that count up one key of a strict bucket. Real update plans run over three replicas with the production mint
// and merge. A seed decides who takes the next step; a step touches one replica.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "client/src/calls/update_plan.h"
#include "core/model/versions/mint.h"
#include "core/model/versions/read_edge.h"

namespace henge {
namespace update_model_test {

using sdk::SteadyTime;
using sdk::UpdatePlan;
using std::chrono::microseconds;

constexpr size_t kReplicas = 3;
constexpr int kWriters = 4;
constexpr int kChangesOfEach = 5;
constexpr int kStepsMax = 200'000;

struct Faults {
  double elsewhere = 0;  // share of the writes that another owner coordinates
  double lost = 0;       // share of the replies that get lost
};

struct Replica {
  Object record;
  std::optional<Mark> mark;
  Minter minter;
};

class World {
 public:
  World(uint64_t seed, Faults faults) : faults_(faults), random_(seed) {
    for (size_t i = 0; i < kReplicas; ++i) replicas_[i].minter = {StoreId(i + 1), Lifetime(i + 1), 0};
  }

  size_t Below(size_t end) { return random_() % end; }
  bool Chance(double share) { return std::uniform_real_distribution<>()(random_) < share; }
  void Pass() { now_ += microseconds(50 + Below(200)); }

  // Late copies arrive at any time.
  void DeliverOne() {
    if (late_.empty()) return;
    const size_t i = Below(late_.size());
    replicas_[late_[i].first].record.Merge(late_[i].second);
    late_.erase(late_.begin() + static_cast<std::ptrdiff_t>(i));
  }

  // Equal vectors get equal contexts, as from a node.
  std::string Keep(const VersionVector& vv) {
    size_t index = contexts_.size();
    while (index > 0 && contexts_[index - 1] != vv) --index;
    if (index > 0) return absl::StrCat(index - 1);
    contexts_.push_back(vv);
    return absl::StrCat(contexts_.size() - 1);
  }
  const VersionVector& Context(const std::string& text) const {
    size_t index = 0;
    EXPECT_TRUE(absl::SimpleAtoi(text, &index));
    return contexts_[index];
  }

  const Faults faults_;
  std::mt19937_64 random_;
  std::array<Replica, kReplicas> replicas_;
  std::deque<std::pair<size_t, Object>> late_;
  std::vector<VersionVector> contexts_;
  SteadyTime now_{std::chrono::hours(1)};
  uint64_t ops_ = 0;
  int applied_ = 0;
  int unknown_ = 0;
};

Change CountUp(const ReadResult& now) {
  return Change::Write(absl::StrCat(now.found() ? std::stoi(now.values[0]) + 1 : 1));
}

class Writer {
 public:
  explicit Writer(World& world) : world_(world) {}

  bool done() const { return left_ == 0; }

  void Step() {
    if (done() || world_.now_ < wake_) return;
    switch (phase_) {
      case Phase::kRead:
        // Two of three owners, in any order.
        first_ = world_.Below(kReplicas);
        second_ = (first_ + 1 + world_.Below(kReplicas - 1)) % kReplicas;
        seen_ = world_.replicas_[first_].record;
        phase_ = Phase::kReadSecond;
        return;
      case Phase::kReadSecond:
        seen_.Merge(world_.replicas_[second_].record);
        phase_ = Phase::kSpreadRead;
        return;
      case Phase::kSpreadRead:  // P14
        world_.replicas_[first_].record.Merge(seen_);
        world_.replicas_[second_].record.Merge(seen_);
        return EndRead();
      case Phase::kMint:
        return Mint();
      case Phase::kSecondCopy:
        world_.replicas_[second_].record.Merge(minted_);
        first_ = coordinator_;
        second_ = (first_ + 1 + world_.Below(kReplicas - 1)) % kReplicas;
        seen_ = world_.replicas_[first_].record;
        phase_ = Phase::kConfirm;
        return;
      case Phase::kConfirm:
        seen_.Merge(world_.replicas_[second_].record);
        return EndWrite();
    }
  }

 private:
  enum class Phase { kRead, kReadSecond, kSpreadRead, kMint, kSecondCopy, kConfirm };

  void EndRead() {
    if (writes_) {  // the look around before the mint
      phase_ = Phase::kMint;
      if (HasChanged(seen_, {.vv = world_.Context(plan_.context())}, /*now_ms=*/0)) Refuse();
      return;
    }
    ReadResult read;
    uint32_t own = 0;
    for (const Sibling* sibling : VisibleAt(seen_, 0)) {
      read.values.push_back(sibling->value);
      if (!plan_.sought().IsNone() && sibling->op_id == plan_.sought()) own = static_cast<uint32_t>(read.values.size());
    }
    read.context = world_.Keep(seen_.vv());
    Follow(plan_.OnRead(std::move(read), own, world_.now_));
  }

  void Mint() {
    Replica& replica = world_.replicas_[coordinator_];
    const VersionVector& context = world_.Context(plan_.context());
    if (HasChanged(replica.record, {.vv = context}, /*now_ms=*/0)) return Refuse();
    const Mutation mutation{.version = NewValue{plan_.change().value}, .op_id = op_};
    const auto hlc = static_cast<uint64_t>(world_.now_.time_since_epoch().count()) + world_.Below(1'000'000);
    Minted minted = MintVersion(replica.record, replica.mark, context, mutation, hlc, &replica.minter);
    replica.record = minted.object;
    replica.mark = minted.mark;
    minted_ = std::move(minted.object);
    second_ = (coordinator_ + 1 + world_.Below(kReplicas - 1)) % kReplicas;
    world_.late_.emplace_back(kReplicas - coordinator_ - second_, minted_);
    phase_ = Phase::kSecondCopy;
  }

  void Refuse() {
    WriteResult refused;
    refused.status = ChangedError();
    refused.outcome = Outcome::kNotApplied;
    Follow(plan_.OnWritten(op_, refused, world_.now_));
  }

  void EndWrite() {
    WriteResult result;
    result.outcome = Outcome::kApplied;
    result.siblings = static_cast<uint32_t>(VisibleAt(seen_, 0).size());
    if (world_.Chance(world_.faults_.lost)) {
      result.status = absl::UnavailableError("the reply is lost");
      result.outcome = Outcome::kUnknown;
    }
    Follow(plan_.OnWritten(op_, result, world_.now_));
  }

  void Follow(UpdatePlan::Next next) {
    writes_ = next == UpdatePlan::Next::kWrite;
    phase_ = Phase::kRead;
    if (writes_) {
      op_ = OpId{1, ++world_.ops_};
      coordinator_ = world_.Chance(world_.faults_.elsewhere) ? 1 : 0;
      return;
    }
    if (next == UpdatePlan::Next::kRead) {
      const auto pause = static_cast<uint64_t>(plan_.pause_max().count());
      wake_ = world_.now_ + sdk::SteadyDuration(world_.random_() % (pause + 1));
      return;
    }
    const WriteResult result = plan_.TakeResult();
    if (result.ok()) ++world_.applied_;
    if (result.outcome == Outcome::kUnknown) ++world_.unknown_;
    EXPECT_TRUE(result.ok() || result.outcome == Outcome::kUnknown) << result.status;
    --left_;
    plan_ = NewPlan();
  }

  static UpdatePlan NewPlan() { return UpdatePlan(CountUp, nullptr, /*strict=*/true, CallOptions()); }

  World& world_;
  int left_ = kChangesOfEach;
  UpdatePlan plan_ = NewPlan();
  Phase phase_ = Phase::kRead;
  bool writes_ = false;
  SteadyTime wake_;
  OpId op_;
  size_t coordinator_ = 0;
  size_t first_ = 0;
  size_t second_ = 0;
  Object seen_;
  Object minted_;
};

// The count at the end.
int CountUpIn(World& world) {
  std::vector<Writer> writers(kWriters, Writer(world));
  const auto all_done = [&] { return std::all_of(writers.begin(), writers.end(), [](auto& w) { return w.done(); }); };
  for (int step = 0; !all_done(); ++step) {
    if (step == kStepsMax) {
      ADD_FAILURE() << "no end after " << kStepsMax << " steps";
      return -1;
    }
    writers[world.Below(writers.size())].Step();
    if (world.Chance(0.2)) world.DeliverOne();
    world.Pass();
  }
  while (!world.late_.empty()) world.DeliverOne();
  Object end;
  for (const Replica& replica : world.replicas_) end.Merge(replica.record);
  const VisibleSiblings visible = VisibleAt(end, 0);
  return visible.empty() ? 0 : std::stoi(visible.front()->value);
}

TEST(UpdateModelTest, EveryChangeCountsOnceWhileOneOwnerCoordinates) {
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    World world(seed, {});
    EXPECT_EQ(CountUpIn(world), kWriters * kChangesOfEach) << "seed " << seed;
    EXPECT_EQ(world.applied_, kWriters * kChangesOfEach) << "seed " << seed;
  }
}

// The worst case: during a failover each write may go to either of two owners. What then may be lost is a change that a
// third writer made on top of a version before its writer knew of a rival.
TEST(UpdateModelTest, HardlyAnAcknowledgedChangeIsLostWhenTwoOwnersCoordinate) {
  constexpr int kRuns = 3000;
  int lost = 0;
  for (uint64_t seed = 1; seed <= kRuns; ++seed) {
    World world(seed, {.elsewhere = 0.3});
    const int count = CountUpIn(world);
    EXPECT_LE(count, world.applied_) << "seed " << seed << ": a change counts twice";
    EXPECT_EQ(world.applied_, kWriters * kChangesOfEach) << "seed " << seed;
    lost += world.applied_ - count;
  }
  EXPECT_LE(lost, kRuns * kWriters * kChangesOfEach / 10'000);
}

TEST(UpdateModelTest, NoChangeCountsTwiceWhenRepliesGetLost) {
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    World world(seed, {.elsewhere = 0.1, .lost = 0.05});
    const int count = CountUpIn(world);
    EXPECT_LE(count, world.applied_ + world.unknown_) << "seed " << seed;
  }
}

}  // namespace update_model_test
}  // namespace henge
