// P41: touches, a put, a delete and the passing of time on three copies of one record, in every order. The members'
// clocks differ, and the network delivers each message at any time, again and again.
//
// The decisions are those of the product: TouchLive, MintVersion and MergeRecord. A touch and a mint start from what
// two of the three copies show.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/model/versions/conflict.h"
#include "core/model/versions/hlc.h"
#include "core/model/versions/mint.h"
#include "core/model/versions/touch.h"
#include "tests/unit/core/model/model_samples.h"
#include "tests/unit/core/model/model_state.h"

namespace henge {
namespace touch_model_test {

using Id = uint16_t;  // 0 = no record
using Contents = ObjectTable<Id>;

// ---- The laws of Merge

Object Touched(Object object, int64_t now_ms, int64_t expires_at_ms) {
  EXPECT_TRUE(TouchLive(&object, now_ms, expires_at_ms));
  return object;
}

Object Written(const Object& base, const Object& seen, uint64_t store, Mutation mutation, uint64_t hlc) {
  Minter minter{.store = StoreId(store), .lifetime = Lifetime(1)};
  mutation.op_id = {1, store};
  return MintVersion(base, {}, seen.vv(), std::move(mutation), hlc, &minter).object;
}

// Every record that the merges of some touched, replaced, deleted and concurrent versions can lead to.
void CheckLaws(ConflictPolicy policy) {
  Contents contents(policy);
  const Object x = Written({}, {}, 1, {.version = NewValue{"x", 9}}, 100);
  const Object y = Written(x, x, 2, {.version = NewValue{"y", 9}}, 101);
  const Object z = Written({}, {}, 3, {.version = NewValue{"z"}}, 100);
  for (const Object& object : {x, Touched(x, 1, 5), Touched(x, 1, 7), Touched(x, 1, 0), Touched(x, 2, 3), y,
                               Touched(y, 1, 0), Written(x, x, 4, {.version = Deletion{}}, 102), z, Touched(z, 1, 8)}) {
    contents.Of(object);
  }
  for (size_t a = 0; a < contents.size(); ++a) {
    for (size_t b = 0; b <= a; ++b) contents.Merge(static_cast<Id>(a), static_cast<Id>(b));
  }
  const auto count = static_cast<Id>(contents.size());
  ASSERT_GT(count, 12);
  for (Id a = 0; a < count; ++a) {
    ASSERT_EQ(contents.Merge(a, a), a);
    for (Id b = 0; b < count; ++b) {
      const Id ab = contents.Merge(a, b);
      ASSERT_EQ(ab, contents.Merge(b, a));
      ASSERT_EQ(contents.Merge(ab, b), ab);
      ASSERT_EQ(RecordIncludes(policy, contents[a], contents[b]), ab == a);
      for (Id c = 0; c < count; ++c) ASSERT_EQ(contents.Merge(ab, c), contents.Merge(a, contents.Merge(b, c)));
    }
  }
  ASSERT_EQ(contents.size(), count) << "the records are not all that merges lead to";
}

TEST(TouchModelTest, P41MergeIsCommutativeAssociativeAndIdempotent) { CheckLaws(ConflictPolicy::kSiblings); }

TEST(TouchModelTest, P41SoIsTheMergeOfTheLastWriter) { CheckLaws(ConflictPolicy::kLastWriterWins); }

// ---- Histories

enum class Act : uint8_t { kTouch, kShortTouch, kPersist, kPut, kDelete };

enum class Bug : uint8_t {
  kNone,
  kTouchesExpired,  // a touch doesn't look at the clock
  kWritesAgain,     // a touch reads the value, and writes it again with the new expiry
};

struct Scenario {
  std::vector<Act> acts;
  ConflictPolicy policy = ConflictPolicy::kSiblings;
  Bug bug = Bug::kNone;
};

constexpr int kCopies = 3;
constexpr int kActsMax = 4;
constexpr int kTicks = 5;
constexpr int64_t kTickMs = 1000;
constexpr int64_t kBeginMs = 100 * kTickMs;
constexpr int64_t kFirstExpiryMs = kBeginMs + 2 * kTickMs;
// The members with the first two clocks coordinate.
constexpr std::array<int64_t, kCopies> kClocksMs = {-kTickMs, kTickMs, 0};
constexpr int64_t kSlowestMs = -kTickMs;
constexpr OpId kX{1, 1};  // the mutation that wrote the touched value

struct State {
  Id copies[kCopies] = {};
  Id sent[kActsMax] = {};  // by act: what its coordinator has sent
  uint8_t ticks = 0;
  uint8_t replaced = 0;  // a put or a delete has covered X
  uint8_t gone = 0;      // all copies were equal, and every clock showed X as expired
  uint8_t unused = 0;

  bool operator==(const State&) const = default;
  template <class H>
  friend H AbslHashValue(H h, const State& s) {
    return H::combine_contiguous(std::move(h), reinterpret_cast<const unsigned char*>(&s), sizeof(s));
  }
};
static_assert(std::has_unique_object_representations_v<State>);

// The last step of a history, and the state before it.
struct Step {
  size_t before = 0;
  const char* what = "";
  int who = 0;
  size_t act = 0;
};

struct Result {
  std::string fault;  // empty: no history breaks a promise
  std::vector<std::string> history;
  size_t states = 0;
  bool came_late = false;  // a touch that was accepted in time reached a copy that had expired there
};

class World {
 public:
  explicit World(const Scenario& scenario) : scenario_(scenario), contents_(scenario.policy) {
    const Id x = contents_.Of(Written({}, {}, kX.low, {.version = NewValue{"x", kFirstExpiryMs}}, 1));
    State first;
    std::fill(std::begin(first.copies), std::end(first.copies), x);
    Add(first, {});
  }

  Result Run() {
    for (at_ = 0; at_ < states_.size() && result_.fault.empty(); ++at_) {
      const State now = states_[at_];
      Judge(now);
      if (result_.fault.empty()) Expand(now);
    }
    result_.states = states_.size();
    if (result_.fault.empty()) return std::move(result_);
    for (size_t at = at_ - 1; at != 0; at = steps_[at].before) {
      const Step& step = steps_[at];
      result_.history.push_back(absl::StrCat("member ", step.who, " ", step.what, " ", step.act));
    }
    std::reverse(result_.history.begin(), result_.history.end());
    return std::move(result_);
  }

 private:
  void Add(const State& state, Step step) {
    if (!seen_.insert(state).second) return;
    states_.push_back(state);
    step.before = at_;
    steps_.push_back(step);
  }

  const Sibling* X(Id id) const { return contents_[id].FindOp(kX); }
  static int64_t WallMs(const State& now, int64_t clock_ms) { return kBeginMs + now.ticks * kTickMs + clock_ms; }
  bool ShowsX(Id id, int64_t wall_ms) const { return X(id) != nullptr && X(id)->IsLiveAt(wall_ms); }

  // What all copies will show once all messages have arrived.
  Id All(const State& now) {
    Id all = 0;
    for (const Id copy : now.copies) all = contents_.Merge(all, copy);
    for (const Id sent : now.sent) all = contents_.Merge(all, sent);
    return all;
  }

  void Judge(const State& now) {
    const Id all = All(now);
    const std::vector<Sibling>& siblings = contents_[all].siblings();
    const auto of_x = std::count_if(siblings.begin(), siblings.end(), [](const Sibling& s) { return s.op_id == kX; });
    if (of_x > 1) result_.fault = "a touch made a sibling";
    if (of_x > 0 && now.replaced != 0) result_.fault = "a replaced value came back";
    if (now.gone != 0 && ShowsX(all, WallMs(now, kSlowestMs))) result_.fault = "an expired value came back";
    if (of_x != 1 || !result_.fault.empty()) return;
    // The last touch decides; of two with one stamp, the later expiry.
    std::pair<uint64_t, int64_t> last = {0, kFirstExpiryMs};
    for (const Id sent : now.sent) {
      const Sibling* x = X(sent);
      if (x == nullptr) continue;
      last = std::max(last, {x->touched, x->expires_at_ms == 0 ? INT64_MAX : x->expires_at_ms});
    }
    const int64_t expected = last.second == INT64_MAX ? 0 : last.second;
    if (X(all)->expires_at_ms != expected) result_.fault = "the last touch is lost";
  }

  void Expand(const State& now) {
    for (size_t act = 0; act < scenario_.acts.size(); ++act) {
      for (int by = 0; by < 2 && now.sent[act] == 0; ++by) {
        for (int other = 0; other < kCopies; ++other) {
          if (other != by) Do(now, act, by, contents_.Merge(now.copies[by], now.copies[other]));
        }
      }
      for (int to = 0; to < kCopies && now.sent[act] != 0; ++to) Deliver(now, act, to);
    }
    if (now.ticks == kTicks) return;
    State next = now;
    ++next.ticks;
    Add(Settled(next), {.what = "sees time pass, tick", .act = next.ticks});
  }

  void Do(const State& now, size_t act, int by, Id base) {
    const int64_t wall_ms = WallMs(now, kClocksMs[by]);
    const Act kind = scenario_.acts[act];
    State next = now;
    if (kind == Act::kPut || kind == Act::kDelete) {
      const Object& seen = contents_[base];
      const uint64_t stamp = std::max(HybridClock::FromWall(wall_ms), seen.MaxHlc() + 1);
      Mutation mutation{.version = Deletion{}};
      if (kind == Act::kPut) mutation.version = NewValue{"y"};
      next.sent[act] = contents_.Of(Written(seen, seen, 10 + act, std::move(mutation), stamp));
      next.replaced = 1;
    } else {
      next.sent[act] = Touch(base, act, wall_ms);
      if (next.sent[act] == 0) return;
    }
    const Id before = next.copies[by];
    next.copies[by] = contents_.Merge(before, next.sent[act]);
    Add(Settled(next), {.what = "does act", .who = by, .act = act});
  }

  // 0 if no value is live.
  Id Touch(Id base, size_t act, int64_t wall_ms) {
    const Act kind = scenario_.acts[act];
    const int64_t expires_at_ms = kind == Act::kPersist ? 0 : wall_ms + (kind == Act::kTouch ? 3 * kTickMs : kTickMs);
    Object object = contents_[base];
    if (scenario_.bug == Bug::kWritesAgain) {
      if (!ShowsX(base, wall_ms)) return 0;
      Minter minter{.store = StoreId(10 + act), .lifetime = Lifetime(1)};
      Mutation again{.version = NewValue{"x", expires_at_ms}, .op_id = kX};
      const uint64_t stamp = std::max(HybridClock::FromWall(wall_ms), object.MaxHlc() + 1);
      return contents_.Of(MintVersion(object, {}, object.vv(), std::move(again), stamp, &minter).object);
    }
    const int64_t judged_ms = scenario_.bug == Bug::kTouchesExpired ? 1 : wall_ms;
    return TouchLive(&object, judged_ms, expires_at_ms) ? contents_.Of(object) : Id{0};
  }

  void Deliver(const State& now, size_t act, int to) {
    State next = now;
    next.copies[to] = contents_.Merge(now.copies[to], now.sent[act]);
    const int64_t wall_ms = WallMs(now, kClocksMs[to]);
    result_.came_late |=
        X(now.copies[to]) != nullptr && !ShowsX(now.copies[to], wall_ms) && ShowsX(next.copies[to], wall_ms);
    Add(Settled(next), {.what = "merges the result of act", .who = to, .act = act});
  }

  State Settled(State now) {
    const Id all = All(now);
    const bool equal = std::all_of(std::begin(now.copies), std::end(now.copies), [all](Id c) { return c == all; });
    if (equal && !ShowsX(all, WallMs(now, kSlowestMs))) now.gone = 1;
    return now;
  }

  const Scenario& scenario_;
  Contents contents_;
  std::vector<State> states_;
  std::vector<Step> steps_;  // to each state
  absl::flat_hash_set<State> seen_;
  size_t at_ = 0;
  Result result_;
};

void ExpectSafe(const std::vector<Act>& acts) {
  for (const ConflictPolicy policy : {ConflictPolicy::kSiblings, ConflictPolicy::kLastWriterWins}) {
    const Scenario scenario{.acts = acts, .policy = policy};
    const Result result = World(scenario).Run();
    EXPECT_EQ(result.fault, "") << absl::StrJoin(result.history, "\n");
    EXPECT_TRUE(result.came_late) << "no touch came late, so the test shows little";
    ::testing::Test::RecordProperty("states", static_cast<int>(result.states));
  }
}

void ExpectFault(const Scenario& scenario, const std::string& fault) {
  const Result result = World(scenario).Run();
  EXPECT_EQ(result.fault, fault) << absl::StrJoin(result.history, "\n");
  std::cout << result.fault << ":\n  " << absl::StrJoin(result.history, "\n  ") << "\n";
}

TEST(TouchModelTest, P41TheLastOfSeveralTouchesDecides) { ExpectSafe({Act::kTouch, Act::kShortTouch, Act::kPersist}); }

TEST(TouchModelTest, P41ATouchBringsNoReplacedValueBack) { ExpectSafe({Act::kTouch, Act::kShortTouch, Act::kPut}); }

TEST(TouchModelTest, P41ATouchBringsNoDeletedValueBack) { ExpectSafe({Act::kTouch, Act::kPersist, Act::kDelete}); }

TEST(TouchModelTest, P41ATouchThatForgetsTheClockRevives) {
  ExpectFault({.acts = {Act::kTouch}, .bug = Bug::kTouchesExpired}, "an expired value came back");
}

TEST(TouchModelTest, P41ATouchThatWritesAgainRevives) {
  ExpectFault({.acts = {Act::kTouch, Act::kDelete}, .bug = Bug::kWritesAgain}, "a replaced value came back");
  ExpectFault({.acts = {Act::kTouch, Act::kTouch}, .bug = Bug::kWritesAgain}, "a touch made a sibling");
  ExpectFault(
      {.acts = {Act::kTouch, Act::kDelete}, .policy = ConflictPolicy::kLastWriterWins, .bug = Bug::kWritesAgain},
      "a replaced value came back");
}

}  // namespace touch_model_test
}  // namespace henge
