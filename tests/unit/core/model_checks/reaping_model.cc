#include "tests/unit/core/model_checks/reaping_model.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "core/base/hash.h"
#include "core/model/versions/conflict.h"
#include "core/model/versions/mint.h"
#include "core/model/versions/touch.h"
#include "replica/model/reapable.h"
#include "tests/unit/core/model/model_state.h"

namespace henge::reaping_model {
namespace {

constexpr int kMembers = 3;
constexpr int kFallback = 2;
constexpr int kMessagesMax = 2;

using Content = uint8_t;  // an index of Contents; 0 = nothing

class Contents : public ObjectTable<Content> {
 public:
  Contents() : ObjectTable(ConflictPolicy::kSiblings) {
    Minter old{.store = StoreId(9), .lifetime = Lifetime(1)};
    const Minted x = MintVersion({}, {}, {}, {.version = NewValue{"X"}}, 0, &old);
    x_ = x.dot;
    value = Of(x.object);
    const Minted t = MintVersion(x.object, x.mark, x.object.vv(), {.version = Deletion{}}, 0, &old);
    deleted = Of(t.object);
    Object longer = x.object;
    TouchLive(&longer, 1, 0);
    touched = Of(longer);
  }

  bool Includes(Content a, Content b) const {
    return RecordIncludes(ConflictPolicy::kSiblings, (*this)[a], (*this)[b]);
  }
  bool ShowsX(Content a) const { return Shows(a, x_); }
  bool ShowsW(Content a) const { return Shows(a, w_); }
  bool ShowsTouched(Content a) const {
    const auto& siblings = (*this)[a].siblings();
    return std::any_of(siblings.begin(), siblings.end(), [](const Sibling& s) { return s.touched != 0; });
  }
  // A blind write of W by the member that lost its disk, or by another one.
  Content Write(Content base) {
    Minter minter{.store = StoreId(1), .lifetime = kNow};
    const Minted w = MintVersion((*this)[base], {}, {}, {.version = NewValue{"W"}}, 0, &minter);
    w_ = w.dot;
    return Of(w.object);
  }
  Content Own(Content a) { return Of(OwnPart((*this)[a], StoreId(1), std::array{kNow})); }

  Content value = 0;    // X
  Content deleted = 0;  // T, which covers X
  Content touched = 0;  // X with another expiry

 private:
  static constexpr Lifetime kNow{2};

  Dot x_;
  Dot w_;
};

struct Copy {
  Content content = 0;
  uint8_t era = 0;
  auto operator<=>(const Copy&) const = default;
};

// What a member has on its disk: an owner's record, or the fallback's hint for owner 0.
struct Disk {
  Copy copy;  // the stamp counts for a hint only
  SmallEras eras;
};

// What a member has read, and still sends.
struct Request {
  Copy copy;
  uint8_t is_hint = 0;  // a delivery: it may be refused if another one came through
};

struct Message {
  uint8_t to = 0;
  Copy copy;
  auto operator<=>(const Message&) const = default;
};

struct State {
  Disk disks[kMembers];
  Request requests[kMembers];
  Message messages[kMessagesMax];
  uint8_t phase = 0;  // 1 + its index in the order; 0 = no round is under way
  uint8_t answered = 0;
  uint8_t round = 0;
  uint8_t spared = 0;  // the owners don't hold the deleted record in one form: the round is about other keys only
  uint8_t leader = 0;  // the leader's era as the round began
  uint8_t erased = 0;  // the round whose erasure has begun
  Disk snapshot;
  uint8_t snapshot_taken = 0;
  uint8_t lost = 0;
  uint8_t written = 0;
};
static_assert(std::has_unique_object_representations_v<State>);

// The last step of a history, and the state before it.
struct Step {
  size_t before = 0;
  const char* what = "";
  uint8_t who = 0;
  uint8_t other = 0;
};

class World {
 public:
  explicit World(const Scenario& scenario)
      : scenario_(scenario),
        condemned_(scenario.touches ? contents_.value : contents_.deleted),
        seen_(0, Hasher{&states_}, Equal{&states_}) {
    State first;
    std::memset(static_cast<void*>(&first), 0, sizeof(first));
    first.disks[0].copy.content = contents_.value;
    first.disks[1].copy.content = condemned_;
    first.disks[kFallback].copy.content = contents_.value;
    Add(first, {});
  }

  Result Run() {
    for (at_ = 0; at_ < states_.size() && result_.fault.empty(); ++at_) {
      if (states_.size() >= scenario_.states_max) {
        result_.complete = false;
        break;
      }
      const State now = states_[at_];
      Judge(now);
      if (result_.fault.empty()) Expand(now);
    }
    result_.states = states_.size();
    if (!result_.fault.empty()) Tell(at_ - 1);
    return std::move(result_);
  }

 private:
  struct Hasher {
    const std::vector<State>* states;
    size_t operator()(uint32_t i) const {
      return Hash64({reinterpret_cast<const char*>(&(*states)[i]), sizeof(State)});
    }
  };
  struct Equal {
    const std::vector<State>* states;
    bool operator()(uint32_t a, uint32_t b) const {
      return std::memcmp(&(*states)[a], &(*states)[b], sizeof(State)) == 0;
    }
  };

  void Add(const State& state, Step step) {
    states_.push_back(state);
    if (!seen_.insert(static_cast<uint32_t>(states_.size() - 1)).second) {
      states_.pop_back();
      return;
    }
    step.before = at_;
    steps_.push_back(step);
  }

  void Tell(size_t at) {
    for (; at != 0; at = steps_[at].before) {
      const Step& step = steps_[at];
      result_.history.push_back(absl::StrCat("member ", step.who, " ", step.what, " ", step.other));
    }
    std::reverse(result_.history.begin(), result_.history.end());
  }

  // ---- The promises ----

  void Judge(const State& now) {
    if (now.disks[0].copy.content == 0 && now.disks[1].copy.content == 0 && now.erased != 0) result_.erased = true;
    for (int owner = 0; owner < 2; ++owner) {
      const Disk& disk = now.disks[owner];
      // A member that hasn't learned yet that its disk went back shows what is on it, but must not spread that.
      const bool aware = disk.eras.known >= now.erased;
      const bool came_back = now.erased != 0 && aware && contents_.ShowsX(disk.copy.content);
      if (came_back && !scenario_.touches) result_.fault = "a deleted value came back";
    }
    const Copy& hint = now.disks[kFallback].copy;
    const bool judged = scenario_.judge_refusals && now.lost == 0;
    if (judged && hint.content != 0 && hint.era < now.disks[0].eras.floor) {
      result_.fault = "the owner refuses a hint that was acknowledged";
    }
    for (const Request& request : now.requests) {
      if (!judged || request.copy.content == 0 || request.is_hint != 0) continue;
      for (const Disk& disk : now.disks) {
        if (request.copy.era < disk.eras.floor) result_.fault = "a member refuses a request that is under way";
      }
    }
    const bool held = std::any_of(std::begin(now.disks), std::end(now.disks), [this](const Disk& disk) {
      return scenario_.touches ? contents_.ShowsTouched(disk.copy.content) : contents_.ShowsW(disk.copy.content);
    });
    if (now.written != 0 && !held) result_.fault = "an acknowledged write is lost";
  }

  // ---- The steps ----

  void Expand(const State& now) {
    for (uint8_t i = 0; i < kMembers; ++i) {
      GoOn(now, i);
      Learn(now, i);
      Hear(now, i);
    }
    for (const Message& message : now.messages) {
      if (message.copy.content != 0) Deliver(now, message);
    }
    DropHint(now);
    Reap(now);
    if (scenario_.loss != Loss::kNone) Lose(now);
    if (scenario_.writer >= 0 && now.written == 0 && (now.lost != 0 || scenario_.loss == Loss::kNone)) Write(now);
  }

  void Write(const State& now) {
    const auto writer = static_cast<uint8_t>(scenario_.writer);
    State next = now;
    Disk& disk = next.disks[writer];
    const bool is_new = disk.copy.content == 0;
    disk.copy.content = contents_.Write(disk.copy.content);
    if (writer == kFallback) disk.copy.era = is_new ? disk.eras.era : std::min(disk.copy.era, disk.eras.era);
    next.written = 1;
    Add(next, {.what = "writes W on", .who = writer, .other = writer});
  }

  static int UnderWay(const State& now) {
    return static_cast<int>(std::count_if(std::begin(now.requests), std::end(now.requests),
                                          [](const Request& r) { return r.copy.content != 0; }));
  }

  void GoOn(const State& now, uint8_t i) {
    if (now.requests[i].copy.content == 0) {
      if (UnderWay(now) < scenario_.requests_max) Begin(now, i);
      return;
    }
    State next = now;
    next.requests[i] = {};
    Add(next, {.what = "ends the request of", .who = i, .other = i});
    for (uint8_t to = 0; to < kMembers; ++to) Send(now, i, to);
    if (!scenario_.touches || now.requests[i].is_hint != 0 || now.requests[i].copy.content != contents_.value) return;
    next.requests[i] = now.requests[i];
    next.requests[i].copy.content = contents_.touched;
    Add(next, {.what = "touches what was read by", .who = i, .other = i});
  }

  void Begin(const State& now, uint8_t i) {
    const uint8_t era = now.disks[i].eras.era;
    for (uint8_t from = 0; from < 2; ++from) {
      const Disk& source = now.disks[from];
      if (source.copy.content == 0 || AgeOf(source.eras.Out(), Era(era)) == Age::kAhead) continue;
      State next = now;
      next.requests[i] = {.copy = {source.copy.content, std::min(era, source.eras.era)}};
      Add(next, {.what = "reads the record of", .who = i, .other = from});
    }
    const Copy& hint = now.disks[i].copy;
    if (i != kFallback || hint.content == 0 || hint.era < now.disks[i].eras.floor) return;
    State next = now;
    next.requests[i] = {.copy = {hint.content, scenario_.keep_hint_stamps ? hint.era : era}, .is_hint = 1};
    Add(next, {.what = "begins to deliver the hint of", .who = i, .other = i});
  }

  void Send(const State& now, uint8_t i, uint8_t to) {
    const Message message{to, now.requests[i].copy};
    if (to == i) return Deliver(now, message);
    const auto end = std::begin(now.messages) + scenario_.messages_max;
    if (std::find(std::begin(now.messages), end, message) != end) return;
    const auto room = std::find(std::begin(now.messages), end, Message{});
    if (room == end) return;
    State next = now;
    next.messages[room - std::begin(now.messages)] = message;
    std::sort(std::begin(next.messages), std::end(next.messages), std::greater<>());
    Add(next, {.what = "sends its copy to", .who = i, .other = to});
  }

  void Deliver(const State& now, const Message& message) {
    State next = now;
    Disk& disk = next.disks[message.to];
    if (AgeOf(disk.eras.Out(), Era(message.copy.era)) != Age::kFresh) return;
    const bool is_new = disk.copy.content == 0;
    disk.copy.content = contents_.Merge(disk.copy.content, message.copy.content);
    if (message.to == kFallback) disk.copy.era = is_new ? message.copy.era : std::min(disk.copy.era, message.copy.era);
    if (contents_.ShowsTouched(message.copy.content)) next.written = 1;  // W is 1
    Add(next, {.what = "merges a copy with the stamp", .who = message.to, .other = message.copy.era});
  }

  // An owner that has lost its disk may refuse a hint. It then goes to the other one.
  void DropHint(const State& now) {
    const Disk& fallback = now.disks[kFallback];
    if (fallback.copy.content == 0) return;
    State next = now;
    if (fallback.copy.era < fallback.eras.floor) {
      const Content own = contents_.Own(fallback.copy.content);
      next.disks[kFallback].copy = {own, own == 0 ? uint8_t{0} : fallback.eras.era};
      return Add(next,
                 {.what = "drops what is stale of its hint, floor", .who = kFallback, .other = fallback.eras.floor});
    }
    const bool refused = fallback.copy.era < now.disks[0].eras.floor;
    if (!contents_.Includes(now.disks[refused ? 1 : 0].copy.content, fallback.copy.content)) return;
    next.disks[kFallback].copy = {};
    Add(next, {.what = "removes the hint, delivered to", .who = kFallback, .other = static_cast<uint8_t>(refused)});
  }

  // ---- Lost disks ----

  void Lose(const State& now) {
    const auto loser = static_cast<uint8_t>(scenario_.loser);
    if (scenario_.loss == Loss::kRolledBack && now.snapshot_taken == 0) {
      State next = now;
      next.snapshot = now.disks[loser];
      next.snapshot_taken = 1;
      Add(next, {.what = "is copied:", .who = loser, .other = loser});
    }
    if (now.lost != 0 || (scenario_.loss == Loss::kRolledBack && now.snapshot_taken == 0)) return;
    State next = now;
    next.disks[loser] = scenario_.loss == Loss::kWiped ? Disk{} : now.snapshot;
    next.requests[loser] = {};
    next.snapshot = {};
    next.lost = 1;
    Add(next, {.what = "starts with an old or empty disk:", .who = loser, .other = loser});
  }

  void Learn(const State& now, uint8_t i) {
    if (now.lost == 0 || i != scenario_.loser) return;
    for (uint8_t from = 0; from < kMembers; ++from) {
      if (from == i) continue;
      PartitionEras told = now.disks[from].eras.Out();
      if (from == kFallback) told.floor = Era();
      const CatchUp learned = CatchUpWith(now.disks[i].eras.Out(), told);
      State next = now;
      Disk& disk = next.disks[i];
      if (learned.discard) {
        const Content own = contents_.Own(disk.copy.content);
        const bool is_hint = i == kFallback && own != 0;
        disk.copy = {own, is_hint ? static_cast<uint8_t>(learned.eras.era.value()) : uint8_t{0}};
        next.requests[i] = {};
      }
      disk.eras = SmallEras::In(learned.eras);
      Add(next, {.what = "hears the eras of", .who = i, .other = from});
    }
  }

  void Hear(const State& now, uint8_t i) {
    for (uint8_t from = 0; from < kMembers; ++from) {
      State next = now;
      next.disks[i].eras = SmallEras::In(RaisedBy(now.disks[i].eras.Out(), Era(now.disks[from].eras.era)));
      Add(next, {.what = "hears the stamp of", .who = i, .other = from});
    }
  }

  // ---- Reaping ----

  void Reap(const State& now) {
    if (now.phase == 0) {
      if (now.round == scenario_.rounds) return;
      State next = now;
      next.phase = 1;
      next.leader = scenario_.compare_eras ? now.disks[0].eras.era : 0;
      ++next.round;
      return Add(next, {.what = "leads round", .who = 0, .other = next.round});
    }
    State given_up = now;
    given_up.phase = given_up.answered = given_up.spared = given_up.leader = 0;
    Add(given_up, {.what = "gives up round", .who = 0, .other = now.round});
    const ReapPhase phase = scenario_.order[now.phase - 1];
    uint8_t all = 0;
    for (uint8_t i = 0; i < kMembers; ++i) all |= IsAsked(phase, i != kFallback) ? 1 << i : 0;
    for (uint8_t i = 0; i < kMembers; ++i) {
      if ((all & ~now.answered & 1 << i) != 0) Ask(now, phase, all, i);
    }
  }

  void Ask(const State& now, ReapPhase phase, uint8_t all, uint8_t i) {
    const bool owner = i != kFallback;
    State next = now;
    Disk& disk = next.disks[i];
    const Copy& request = now.requests[i].copy;
    const ReapFacts facts{.hints = !owner && disk.copy.content != 0,
                          .drained = request.content == 0 || request.era >= now.round};
    if (phase == ReapPhase::kProve) {
      // The leader notes the round last: what the others answer shows whether its own disk is an old one.
      const bool last = i != 0 || (all & ~now.answered) == 1;
      if (scenario_.compare_eras && (!last || !MayLead(now.disks[0].eras.Out(), disk.eras.Out()))) return;
      if (owner && disk.copy.content != condemned_) {
        if (!scenario_.other_keys) return;
        next.spared = 1;
      }
    }
    const std::optional<SmallEras> after = ErasAfter(disk.eras, phase, now, facts);
    if (!after.has_value()) return;
    disk.eras = *after;
    if (phase == ReapPhase::kErase && now.spared == 0) {
      next.erased = now.round;
      const bool overlooks = scenario_.overlooks_touches && contents_.ShowsTouched(disk.copy.content);
      if (disk.copy.content == condemned_ || overlooks) disk.copy = {};
    }
    next.answered |= 1 << i;
    if (next.answered == all) {
      next.answered = 0;
      next.phase = now.phase + 1;
      if (now.phase == scenario_.order.size()) next.phase = next.spared = next.leader = 0;
    }
    Add(next, {.what = kNames[static_cast<int>(phase)], .who = i, .other = now.round});
  }

  // A member refuses a phase that comes too early. In a scenario with another order it is told that the missing phases
  // are done.
  std::optional<SmallEras> ErasAfter(const SmallEras& eras, ReapPhase phase, const State& now,
                                     const ReapFacts& facts) const {
    const uint8_t round = now.round;
    PartitionEras told = eras.Out();
    const auto done = [&](ReapPhase wanted) {
      const auto& order = scenario_.order;
      return std::find(order.begin(), std::find(order.begin(), order.end(), phase), wanted) !=
             std::find(order.begin(), order.end(), phase);
    };
    if (phase != ReapPhase::kProve && !done(ReapPhase::kProve)) {
      told.known = Era(round);
      told.proved = true;
    }
    if (phase == ReapPhase::kProve && done(ReapPhase::kRaise)) told.known = Era(round - 1);
    if (phase > ReapPhase::kRaise && !done(ReapPhase::kRaise)) told.era = Era(round);
    if (phase > ReapPhase::kFloor && !done(ReapPhase::kFloor)) told.floor = Era(round);
    const ReapStep step = StepOf(told, {phase, Era(round), Era(now.leader)}, facts);
    if (step.answer != ReapAnswer::kDone) return std::nullopt;
    SmallEras after = SmallEras::In(step.eras);
    if (phase != ReapPhase::kFloor && phase != ReapPhase::kClose) after.floor = eras.floor;
    return after;
  }

  static constexpr const char* kNames[] = {
      "",
      "proves the deleted record, round",
      "raises its era to",
      "has no older request in round",
      "has no hint in round",
      "raises its floor to",
      "erases the deleted record, round",
  };

  const Scenario& scenario_;
  Contents contents_;
  const Content condemned_;  // what a round erases
  std::vector<State> states_;
  std::vector<Step> steps_;
  absl::flat_hash_set<uint32_t, Hasher, Equal> seen_;
  size_t at_ = 0;
  Result result_;
};

}  // namespace

Result Explore(const Scenario& scenario) { return World(scenario).Run(); }

}  // namespace henge::reaping_model
