#include "tests/unit/storage/backup/backup_model.h"

#include <algorithm>
#include <cstring>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/versions/conflict.h"
#include "core/model/versions/mint.h"
#include "replica/model/reap_step.h"
#include "storage/model/restored.h"
#include "tests/unit/core/model/model_state.h"

namespace henge::backup_model {
namespace {

constexpr int kMembers = 3;
constexpr int kFallback = 2;
constexpr uint8_t kAll = (1 << kMembers) - 1;

using Content = uint8_t;  // an index of Contents; 0 = nothing

class Contents : public ObjectTable<Content> {
 public:
  Contents() : ObjectTable(ConflictPolicy::kSiblings) {
    Minter minter{.store = StoreId(9), .lifetime = Lifetime(1)};
    const Minted x = MintVersion({}, {}, {}, {.version = NewValue{"X"}}, 0, &minter);
    x_ = x.dot;
    value = Of(x.object);
  }

  // By a client that has read X.
  Content Delete(Content a) {
    Minter minter{.store = StoreId(8), .lifetime = Lifetime(1)};
    return Of(MintVersion((*this)[a], {}, (*this)[value].vv(), {.version = Deletion{}}, 0, &minter).object);
  }
  // A later write of a client that has read nothing.
  Content Write(Content a) {
    Minter minter{.store = StoreId(7), .lifetime = Lifetime(1)};
    const Minted w = MintVersion((*this)[a], {}, {}, {.version = NewValue{"W"}}, 0, &minter);
    w_ = w.dot;
    return Of(w.object);
  }
  bool ShowsX(Content a) const { return Shows(a, x_); }
  bool ShowsW(Content a) const { return Shows(a, w_); }
  bool IsDeleted(Content a) const {
    const auto& siblings = (*this)[a].siblings();
    return !siblings.empty() &&
           std::all_of(siblings.begin(), siblings.end(), [](const Sibling& s) { return s.tombstone; });
  }

  Content value = 0;  // X

 private:
  Dot x_;
  Dot w_;
};

struct State {
  Content disks[kMembers] = {};  // the owners' records, and the fallback's hint for owner 1
  SmallEras eras[kMembers];
  uint8_t hint_era = 0;
  uint8_t round = 0, phase = 0, answered = 0;  // of reaping; phase 0 = none
  Content condemned = 0;                       // by the present round
  uint8_t erased = 0;                          // the deleted record was erased somewhere
  uint8_t deleted = 0, written = 0, lost = 0;  // what has happened to the key
  // The backup: who has taken the first and the second step, whose pause has ended, and what the parts hold.
  uint8_t asked = 0, held = 0, taken = 0, let_go = 0;
  uint8_t deleted_before = 0;
  Content backup = 0;
  uint8_t backup_era = 0xff;
  uint8_t held_up(int i) const { return (held & ~let_go) >> i & 1; }
};
static_assert(std::has_unique_object_representations_v<State>);

struct Less {
  bool operator()(const State& a, const State& b) const { return std::memcmp(&a, &b, sizeof(State)) < 0; }
};

class World {
 public:
  explicit World(const Scenario& scenario) : scenario_(scenario) {
    State first;
    if (scenario.start == Start::kHinted) {
      first.disks[kFallback] = contents_.value;
    } else {
      first.disks[0] = first.disks[1] = contents_.value;
    }
    if (scenario.start == Start::kDeleted) {
      first.disks[0] = contents_.Delete(contents_.value);
      first.deleted = 1;
    }
    Add(first, "begins", 0);
  }

  Result Run() {
    for (at_ = 0; at_ < states_.size() && result_.fault.empty(); ++at_) {
      const State now = *states_[at_];
      Judge(now);
      if (result_.fault.empty()) Expand(now);
    }
    result_.states = states_.size();
    if (!result_.fault.empty()) {
      for (size_t at = at_ - 1; at != 0; at = steps_[at].first) result_.history.push_back(steps_[at].second);
      std::reverse(result_.history.begin(), result_.history.end());
    }
    return std::move(result_);
  }

 private:
  void Add(const State& state, const char* what, int who) {
    const auto [place, is_new] = seen_.emplace(state, states_.size());
    if (!is_new) return;
    states_.push_back(&place->first);
    steps_.emplace_back(at_, absl::StrCat("member ", who, " ", what));
  }

  void Judge(const State& now) {
    for (int owner = 0; owner < 2; ++owner) {
      if (now.erased != 0 && contents_.ShowsX(now.disks[owner])) result_.fault = "a deleted value came back";
    }
    const bool kept = contents_.ShowsW(now.disks[0]) || contents_.ShowsW(now.disks[1]);
    if (now.written != 0 && !kept) result_.fault = "a later write is lost";
    if (now.taken != kAll) return;
    // What the backup would show in another cluster.
    const bool shows = contents_.ShowsX(now.backup);
    if (shows && now.deleted_before != 0) result_.fault = "the backup shows a deleted value";
    if (!shows && now.deleted == 0 && now.lost == 0) result_.fault = "the backup misses an acknowledged write";
  }

  void Expand(const State& now) {
    Exchange(now);
    DeliverHint(now);
    Clients(now);
    Reap(now);
    TakeBackup(now);
    Restore(now);
  }

  void Exchange(const State& now) {
    for (int to = 0; to < 2; ++to) {
      const int from = 1 - to;
      if (AgeOf(now.eras[to].Out(), now.eras[from].Out().era) != Age::kFresh) continue;
      State next = now;
      next.disks[to] = contents_.Merge(now.disks[to], now.disks[from]);
      Add(next, "merges the record of the other owner", to);
    }
  }

  void DeliverHint(const State& now) {
    if (now.disks[kFallback] == 0 || AgeOf(now.eras[1].Out(), Era(now.hint_era)) != Age::kFresh) return;
    State next = now;
    next.disks[1] = contents_.Merge(now.disks[1], now.disks[kFallback]);
    next.disks[kFallback] = 0;
    Add(next, "takes over the hint", 1);
  }

  void Clients(const State& now) {
    State next = now;
    if (now.deleted == 0 && contents_.ShowsX(now.disks[0])) {
      next.disks[0] = contents_.Delete(now.disks[0]);
      next.deleted = 1;
      Add(next, "deletes X", 0);
      next = now;
    }
    if (now.taken != kAll) return;
    if (now.written == 0) {
      next.disks[0] = contents_.Write(now.disks[0]);
      next.written = 1;
      Add(next, "writes W", 0);
      next = now;
    }
    // Both disks lose the record without a delete. That is what backups are for.
    if (now.lost != 0 || now.written != 0 || now.deleted != 0 || now.round != 0) return;
    next.disks[0] = next.disks[1] = 0;
    next.lost = 1;
    Add(next, "loses the record, as the other owner does", 0);
  }

  // ---- Reaping, with member 0 as the leader

  void Reap(const State& now) {
    if (now.phase == 0) {
      if (now.round == scenario_.rounds || !contents_.IsDeleted(now.disks[0])) return;
      State next = now;
      next.phase = 1;
      ++next.round;
      next.condemned = now.disks[0];
      return Add(next, "leads a round", 0);
    }
    State given_up = now;
    given_up.phase = given_up.answered = given_up.condemned = 0;
    Add(given_up, "gives the round up", 0);
    const auto phase = static_cast<ReapPhase>(now.phase);
    uint8_t all = 0;
    for (int i = 0; i < kMembers; ++i) all |= IsAsked(phase, i != kFallback) ? 1 << i : 0;
    for (int i = 0; i < kMembers; ++i) {
      if ((all & ~now.answered & 1 << i) != 0) Ask(now, phase, all, i);
    }
  }

  void Ask(const State& now, ReapPhase phase, uint8_t all, int i) {
    const ReapFacts facts{.settled = !scenario_.holds_reaping || now.held_up(i) == 0,
                          .hints = i == kFallback && now.disks[i] != 0};
    if (phase == ReapPhase::kProve && i != kFallback && now.disks[i] != now.condemned) return;
    const ReapStep step = StepOf(now.eras[i].Out(), {phase, Era(now.round), Era(0)}, facts);
    if (step.answer != ReapAnswer::kDone) return;
    State next = now;
    next.eras[i] = SmallEras::In(step.eras);
    if (phase == ReapPhase::kErase && now.disks[i] == now.condemned) {
      next.disks[i] = 0;
      next.erased = 1;
      result_.erased = true;
    }
    next.answered |= 1 << i;
    if (next.answered == all) {
      next.answered = 0;
      const std::optional<ReapPhase> after = PhaseAfter(phase);
      next.phase = after.has_value() ? static_cast<uint8_t>(*after) : 0;
      if (next.phase == 0) next.condemned = 0;
    }
    Add(next, kPhases[static_cast<int>(phase)], i);
  }

  // ---- The backup

  void Keep(State* state, Content content, uint8_t era) {
    if (content == 0) return;
    state->backup = contents_.Merge(state->backup, content);
    state->backup_era = std::min(state->backup_era, era);
  }

  void TakeBackup(const State& now) {
    if (now.asked == 0) {
      State next = now;
      next.asked = 1;
      next.deleted_before = now.deleted;
      return Add(next, "is asked for a backup", 0);
    }
    for (int i = 0; i < kMembers; ++i) {
      const uint8_t bit = 1 << i;
      State next = now;
      if ((now.held & bit) == 0) {
        next.held |= bit;
        if (i == kFallback && scenario_.hints_first) Keep(&next, now.disks[i], now.hint_era);
        Add(next, "takes the first step of the backup", i);
      } else if (now.held == kAll && (now.taken & bit) == 0) {
        next.taken |= bit;
        if (i != kFallback) Keep(&next, now.disks[i], now.eras[i].era);
        if (i == kFallback && !scenario_.hints_first) Keep(&next, now.disks[i], now.hint_era);
        Add(next, "takes its part of the backup", i);
      } else if ((now.taken & ~now.let_go & bit) != 0) {
        next.let_go |= bit;
        Add(next, "lets rounds go on", i);
      }
    }
  }

  void Restore(const State& now) {
    if (now.taken != kAll || now.backup == 0) return;
    const RestoreInto into = scenario_.stamps_old ? RestoreInto::kSame : RestoreInto::kNew;
    for (int to = 0; to < 2; ++to) {
      const Era stamp = RestoreStamp(into, Era(now.backup_era), now.eras[0].Out().era);
      if (AgeOf(now.eras[to].Out(), stamp) != Age::kFresh) continue;
      State next = now;
      next.disks[to] = contents_.Merge(now.disks[to], now.backup);
      if (now.lost != 0 && contents_.ShowsX(next.disks[to])) result_.restored = true;
      Add(next, "gets the record of the backup", to);
    }
  }

  static constexpr const char* kPhases[] = {"",
                                            "proves the deleted record",
                                            "raises its era",
                                            "has no older request",
                                            "has no hint",
                                            "raises its floor",
                                            "erases the deleted record",
                                            "forgets the round"};

  const Scenario scenario_;
  Contents contents_;
  std::map<State, size_t, Less> seen_;
  std::vector<const State*> states_;
  std::vector<std::pair<size_t, std::string>> steps_;  // the state before, and what happened
  size_t at_ = 0;
  Result result_;
};

}  // namespace

Result Explore(const Scenario& scenario) { return World(scenario).Run(); }

}  // namespace henge::backup_model
