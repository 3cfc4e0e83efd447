#include "tests/unit/membership/move_model.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/model/quorum/tally.h"
#include "membership/topology/move_steps.h"
#include "tests/unit/membership/move_event.h"
#include "tests/unit/membership/move_world.h"

namespace henge::move_test {
namespace {

using What = Event::What;

class Explorer {
 public:
  explicit Explorer(const Scenario& scenario) : s_(scenario) {
    Decided first;
    first.layout.owners = ListOf(s_.before);
    first.layout.epoch = LayoutEpoch(1);
    AddDecided(std::move(first));
  }

  Exploration Run() {
    Exploration result;
    World start;
    start.ready = Ready(start);
    Reach(start, -1, {});
    for (size_t i = 0; i < worlds_.size() && i < kStatesMax && !broken_; ++i) {
      now_ = static_cast<int>(i);
      Step(worlds_[i]);
      const Decided& decided = decided_[worlds_[i].decided];
      result.settled |= decided.plans == s_.plans.size() && !decided.layout.move.has_value();
    }
    result.states = worlds_.size();
    result.complete = worlds_.size() < kStatesMax;
    if (broken_) result.counterexample = Tell();
    return result;
  }

 private:
  // ---- The versions ----

  int AddDecided(Decided next) {
    const std::optional<PartitionMove>& move = next.layout.move;
    next.owners = MaskOf(next.layout.owners);
    next.others = next.former = 0;
    if (move.has_value() && move->BothHold()) next.others = MaskOf(move->others);
    if (move.has_value() && move->step == MoveStep::kClosing) {
      next.former = static_cast<Mask>(MaskOf(move->others) & ~next.owners);
    }
    decided_.push_back(std::move(next));
    return static_cast<int>(decided_.size()) - 1;
  }

  // The version that `change` makes of the version `from`; made once.
  int After(int from, int change, auto make) {
    const auto [found, is_new] = next_.try_emplace({from, change}, 0);
    if (is_new) {
      Decided next = decided_[from];
      next.parent = from;
      ++next.version;
      make(&next, StateVersion(next.version));
      found->second = AddDecided(std::move(next));
    }
    return found->second;
  }

  // The next version that a node at `at` learns on the way to `decided`.
  int NextFor(int at, int decided) const {
    while (decided_[decided].parent != at) decided = decided_[decided].parent;
    return decided;
  }

  bool Holds(int version, int node) const { return In(decided_[version].owners | decided_[version].others, node); }

  // Whether `node`, in its version, serves a request that began in the version `begun`.
  bool Serves(const World& w, int node, int begun) const {
    const Decided& own = decided_[w.at[node]];
    const LayoutEpoch epoch = decided_[begun].layout.epoch;
    const bool known = epoch == own.layout.epoch || (own.layout.move.has_value() && own.layout.move->Serves(epoch));
    return known && In(own.owners | own.others | own.former, node);
  }

  // ---- Quorums ----

  bool IsMet(int begun, int needed, Mask acks) const {
    const Decided& version = decided_[begun];
    WriteTally tally(needed, static_cast<int>(version.layout.owners.size()));
    if (version.others != 0) tally.AlsoNeed(version.layout.owners, version.layout.move->others);
    for (int node = 0; node < kNodes; ++node) {
      if (In(acks, node)) tally.AddDurable(IdOf(node), IdOf(node));
    }
    return tally.verdict() == Verdict::kMet;
  }

  // Without a rule, only the owners count.
  bool IsMet(int begun, int needed, Mask acks, Plant without) const {
    if (s_.plant == without) return Count(acks & decided_[begun].owners) >= needed;
    return IsMet(begun, needed, acks);
  }

  // ---- What the members report ----

  // Who has nothing to do any more before the next step.
  Mask Ready(const World& w) {
    const PartitionLayout& layout = decided_[w.decided].layout;
    Mask settled = 0;
    for (int node = 0; node < kNodes; ++node) {
      const bool has_settled = SettledAt(w, node) >= layout.epoch.value() || s_.plant == Plant::kNoBarrier;
      if (has_settled) settled |= Bit(node);
    }
    Mask& ready = ready_.try_emplace({w.decided, settled, w.lost, w.has}, kUnknown).first->second;
    if (ready != kUnknown) return ready;
    ready = Bit(kNodes) - 1;
    const uint64_t epoch = layout.epoch.value();
    const std::vector<MoveWaitFor> waits = WaitsOf(layout, [&](MemberId id) {
      const int node = NodeOf(id);
      return HolderReport{.settled = StateVersion(In(settled, node) ? epoch : epoch - 1),
                          .whole = !In(w.lost, node),
                          .empty = !In(w.has, node)};
    });
    for (const MoveWaitFor& wait : waits) ready &= static_cast<Mask>(~Bit(NodeOf(wait.member)));
    return ready;
  }

  // The newest version that `node` knows and under whose predecessors it has nothing under way.
  uint64_t SettledAt(const World& w, int node) const {
    uint64_t settled = decided_[w.at[node]].version;
    if (w.write == Phase::kRuns && w.write_by == node) settled = std::min(settled, decided_[w.write_at].version);
    if (w.read != Phase::kIdle && w.read_by == node) settled = std::min(settled, decided_[w.read_at].version);
    return settled;
  }

  // ---- The steps ----

  void Reach(const World& next, int from, Event event) {
    if (!seen_.insert(next).second) return;
    worlds_.push_back(next);
    came_.push_back({from, event});
  }

  void Go(World next, Event event) {
    // What a member has told counts, whatever happens to it afterwards.
    next.ready |= Ready(next);
    // P46: the drop holds only for the Merkle root that was compared.
    if (s_.plant != Plant::kLateDrops) next.dropping &= static_cast<Mask>(~(next.has ^ worlds_[now_].has));
    Reach(next, now_, event);
    if (next.must == 0 || next.has != 0 || broken_) return;
    broken_ = true;
    end_ = {event.Text(), "THE LAST COPY IS GONE"};
  }

  void Decide(const World& w, int version, What what) {
    World next = w;
    next.decided = static_cast<uint8_t>(version);
    next.ready = 0;
    Go(next, {what, 0, decided_[version].version});
  }

  void Step(const World w) {
    StepTopology(w);
    for (uint8_t node = 0; node < kNodes; ++node) {
      if (w.at[node] != w.decided) Learn(w, node);
      Compare(w, node);
      if (s_.tables) {
        Ingest(w, node);
        Drop(w, node);
      } else {
        GiveUp(w, node);
      }
      Fail(w, node);
    }
    if (s_.tables) Reap(w);
    StepWrite(w);
    if (s_.read_quorum > 0) StepRead(w);
  }

  void StepTopology(const World& w) {
    const size_t plans = decided_[w.decided].plans;
    const int aborts = decided_[w.decided].aborts;
    if (!decided_[w.decided].layout.move.has_value()) {
      if (plans == s_.plans.size()) return;
      const int planned = After(w.decided, 0, [&](Decided* next, StateVersion) {
        next->layout.move = PartitionMove{.others = ListOf(s_.plans[plans])};
        ++next->plans;
      });
      return Decide(w, planned, What::kPlanned);
    }
    const Decided& decided = decided_[w.decided];
    const Mask holders = decided.owners | MaskOf(decided.layout.move->others);
    if ((holders & ~w.ready) == 0) {
      const int further = After(w.decided, 0, [&](Decided* next, StateVersion version) {
        TakeStep(&next->layout, version);
        const bool switched = next->layout.move.has_value() && next->layout.move->step == MoveStep::kSwitched;
        if (switched && s_.plant == Plant::kOneFlip) TakeStep(&next->layout, version);
      });
      Decide(w, further, What::kNextStep);
    }
    if (aborts == s_.aborts) return;
    PartitionLayout back = decided_[w.decided].layout;
    if (!TurnBack(&back, StateVersion(decided_[w.decided].version + 1))) return;
    const int turned = After(w.decided, 1, [&](Decided* next, StateVersion) {
      next->layout = back;
      ++next->aborts;
    });
    Decide(w, turned, What::kTurnsBack);
  }

  void Learn(const World& w, uint8_t node) {
    World next = w;
    const int version = NextFor(w.at[node], w.decided);
    next.at[node] = static_cast<uint8_t>(version);
    const PartitionLayout& before = decided_[w.at[node]].layout;
    const PartitionLayout& now = decided_[version].layout;
    const bool early = s_.plant == Plant::kCopiesAtOnce && Holds(w.at[node], node);
    if (MustCompare(before, now, IdOf(node)) && !early) Lose(&next, node);
    Go(next, {What::kLearns, node, decided_[version].version});
  }

  static void Lose(World* w, int node) {
    w->lost |= Bit(node);
    w->heard[node] = 0;
  }

  // A replica that is not whole compares its records with the other holders, one after the other.
  void Compare(const World& w, uint8_t node) {
    if (!In(w.lost, node) || !Holds(w.at[node], node)) return;
    const Decided& own = decided_[w.at[node]];
    const auto others = static_cast<Mask>((own.owners | own.others) & ~Bit(node));
    for (int peer = 0; peer < kNodes; ++peer) {
      const bool comparable = decided_[w.at[peer]].layout.epoch == own.layout.epoch;
      if (!In(others, peer) || In(w.heard[node], peer) || !comparable) continue;
      if (s_.tables) ReadPage(w, node, peer);
      // A comparison ends after its tables, and merges what still differs.
      if (In(w.staged, node)) continue;
      World next = w;
      next.heard[node] |= Bit(peer);
      if (In(w.has, node) || In(w.has, peer)) next.has |= Bit(node) | Bit(peer);
      const bool quorum = s_.plant == Plant::kCopiesOfQuorum && Count(next.heard[node] & own.owners) >= 2;
      if (next.heard[node] == others || quorum) {
        next.lost &= static_cast<Mask>(~Bit(node));
        next.heard[node] = 0;
      }
      Go(next, {What::kCompares, node, static_cast<uint64_t>(peer)});
    }
  }

  // Sends what `node` has to all who hold the partition. False if it is one of them, or one knows another step.
  bool SendToHolders(World* w, uint8_t node) const {
    if (Holds(w->at[node], node)) return false;
    const Decided& own = decided_[w->at[node]];
    for (int holder = 0; holder < kNodes; ++holder) {
      if (!In(own.owners | own.others, holder)) continue;
      if (decided_[w->at[holder]].layout.epoch != own.layout.epoch) return false;
      if (In(w->has, node)) w->has |= Bit(holder);
    }
    return true;
  }

  void GiveUp(const World& w, uint8_t node) {
    World next = w;
    if (!In(w.has, node) || !SendToHolders(&next, node)) return;
    next.has &= static_cast<Mask>(~Bit(node));
    Go(next, {What::kGivesUp, node});
  }

  // ---- Tables and drops (P45, P46) ----

  static void ForgetPage(World* w, int node) {
    for (Mask* mask : {&w->staged, &w->staged_has, &w->staged_old}) *mask &= static_cast<Mask>(~Bit(node));
  }

  void ReadPage(const World& w, uint8_t node, int peer) {
    if (In(w.staged, node) || w.reaped != 0) return;
    World next = w;
    next.staged |= Bit(node);
    if (In(w.has, peer)) next.staged_has |= Bit(node);
    Go(next, {What::kReadsPage, node, static_cast<uint64_t>(peer)});
  }

  void Ingest(const World& w, uint8_t node) {
    if (!In(w.staged, node)) return;
    World next = w;
    ForgetPage(&next, node);
    const Event event{What::kIngests, node};
    const bool refused = In(w.staged_old, node) && s_.plant != Plant::kStaleTables;
    if (refused || !Holds(w.at[node], node)) return Go(next, event);
    if (In(w.staged_old, node) && !In(w.staged_has, node) && !broken_) {
      broken_ = true;
      end_ = {event.Text(), "THE KEY IS BACK"};
    }
    if (s_.plant == Plant::kOverwritingTables) next.has &= static_cast<Mask>(~Bit(node));
    if (In(w.staged_has, node)) next.has |= Bit(node);
    Go(next, event);
  }

  void Drop(const World& w, uint8_t node) {
    World next = w;
    if (In(w.dropping, node)) {
      next.dropping &= static_cast<Mask>(~Bit(node));
      // The node checks its step when it begins the drop.
      if (!Holds(w.at[node], node) || s_.plant == Plant::kLateDrops) next.has &= static_cast<Mask>(~Bit(node));
      return Go(next, {What::kGivesUp, node});
    }
    if (!In(w.has, node) || !SendToHolders(&next, node)) return;
    next.dropping |= Bit(node);
    Go(next, {What::kSendsAll, node});
  }

  // P20, P21: all members are settled, and exactly the owners hold the tombstone.
  void Reap(const World& w) {
    const Decided& decided = decided_[w.decided];
    const bool is_known = std::ranges::count(w.at, w.decided) == kNodes;
    const bool is_quiet = w.write == Phase::kOver && w.read == Phase::kIdle && (w.lost & decided.owners) == 0;
    if (!is_known || !is_quiet || decided.layout.move.has_value() || w.has != decided.owners) return;
    World next = w;
    next.reaped = 1;
    next.has = next.must = 0;
    next.staged_old = w.staged;
    Go(next, {What::kReaped});
  }

  // ---- Failures and requests ----

  void Fail(const World& w, uint8_t node) {
    World next = w;
    next.has &= static_cast<Mask>(~Bit(node));
    ForgetPage(&next, node);
    if (w.write == Phase::kRuns && w.write_by == node) EndWrite(&next);
    if (w.read != Phase::kIdle && w.read_by == node) EndRead(&next);
    // An ack stands for a disk. No request outlives the recovery from the loss of one.
    next.write_acks &= static_cast<Mask>(~Bit(node));
    if (w.read == Phase::kSpreads) next.read_found &= static_cast<Mask>(~Bit(node));
    if (w.wipes < s_.wipes) {
      World wiped = next;
      ++wiped.wipes;
      Lose(&wiped, node);
      wiped.at[node] = w.decided;  // it begins with the newest state
      Go(wiped, {What::kLosesDisk, node});
    }
    if (w.rolled_back == 0 && s_.rolled_back == node + 1u) {
      next.rolled_back = 1;
      next.lost &= static_cast<Mask>(~Bit(node));
      next.heard[node] = 0;
      next.at[node] = 0;
      Go(next, {What::kRollsBack, node});
    }
  }

  static void EndWrite(World* w) {
    w->write = Phase::kOver;
    w->write_by = w->write_at = 0;
    w->write_acks = 0;
  }

  static void EndRead(World* w) {
    w->read = Phase::kIdle;
    w->read_by = w->read_at = w->read_must = 0;
    w->read_answers = w->read_found = 0;
  }

  void StepWrite(const World& w) {
    if (w.write == Phase::kIdle) {
      for (uint8_t node = 0; node < kNodes; ++node) {
        if (!In(decided_[w.at[node]].owners, node)) continue;
        World next = w;
        next.write = Phase::kRuns;
        next.write_by = node;
        next.write_at = w.at[node];
        Go(next, {What::kWrites, node, decided_[w.at[node]].version});
      }
    }
    if (w.write != Phase::kRuns) return;
    const Decided& begun = decided_[w.write_at];
    for (uint8_t node = 0; node < kNodes; ++node) {
      // The commit of the minting node itself can't be refused any more (P6).
      const bool takes = node == w.write_by || Serves(w, node, w.write_at);
      if (!In(begun.owners | begun.others, node) || In(w.write_acks, node) || !takes) continue;
      World next = w;
      next.write_acks |= Bit(node);
      next.has |= Bit(node);
      Go(next, {What::kStores, node});
    }
    World over = w;
    EndWrite(&over);
    if (!s_.acks) return Go(over, {What::kWriteFails});
    if (!IsMet(w.write_at, s_.write_quorum, w.write_acks, Plant::kOneQuorum)) return;
    over.must = 1;
    Go(over, {What::kAcked});
  }

  void StepRead(const World& w) {
    if (w.read == Phase::kRuns) return Ask(w);
    if (w.read == Phase::kSpreads) return Spread(w);
    // Before the write must show, only a read that makes it so is of interest. Copies that come later would help it.
    if (w.must == 0 && (s_.acks || w.write != Phase::kOver)) return;
    for (uint8_t node = 0; node < kNodes; ++node) {
      if (!In(decided_[w.at[node]].owners, node)) continue;
      World next = w;
      next.read = Phase::kRuns;
      next.read_by = node;
      next.read_at = w.at[node];
      next.read_must = w.must;
      Go(next, {What::kReads, node, decided_[w.at[node]].version});
    }
  }

  void Ask(const World& w) {
    for (uint8_t node = 0; node < kNodes; ++node) {
      const bool asked = In(decided_[w.read_at].owners, node) && !In(w.read_answers, node);
      if (!asked || In(w.lost, node) || !Serves(w, node, w.read_at)) continue;
      World next = w;
      next.read_answers |= Bit(node);
      if (In(w.has, node)) next.read_found |= Bit(node);
      const Event event{In(w.has, node) ? What::kFinds : What::kFindsNothing, node};
      if (Count(next.read_answers) >= s_.read_quorum) {
        if (next.read_must != 0 && next.read_found == 0 && !broken_) {
          broken_ = true;
          end_ = {event.Text(), Event{What::kMisses}.Text()};
        }
        // A read that had to show the write changes nothing of interest.
        if (next.read_must != 0) continue;
        next.read = Phase::kSpreads;
        if (next.read_found == 0) EndRead(&next);
        next.read_found &= next.has;  // who has lost it since is no holder
      }
      Go(next, event);
    }
  }

  // P14: the read answers once a later one must meet a holder of what it shows.
  void Spread(const World& w) {
    const Decided& begun = decided_[w.read_at];
    const int needed = static_cast<int>(s_.before.size()) - s_.read_quorum + 1;
    if (IsMet(w.read_at, needed, w.read_found, Plant::kReadsStayHere)) {
      World next = w;
      next.must = 1;
      EndRead(&next);
      return Go(next, {What::kShows});
    }
    for (uint8_t node = 0; node < kNodes; ++node) {
      if (!In(begun.owners | begun.others, node) || In(w.read_found, node) || !Serves(w, node, w.read_at)) continue;
      World next = w;
      next.read_found |= Bit(node);
      next.has |= Bit(node);
      Go(next, {What::kStores, node});
    }
  }

  std::string Tell() const {
    std::vector<std::string> story = {end_.second, end_.first};
    for (int at = now_; at > 0; at = came_[at].first) story.push_back(came_[at].second.Text());
    std::reverse(story.begin(), story.end());
    return absl::StrJoin(story, "; ");
  }

  static constexpr Mask kUnknown = 0xff;
  static constexpr size_t kStatesMax = 8'000'000;

  const Scenario& s_;
  std::vector<Decided> decided_;
  std::map<std::pair<int, int>, int> next_;
  std::vector<World> worlds_;
  std::vector<std::pair<int, Event>> came_;  // from which world, and how
  absl::flat_hash_set<World> seen_;
  absl::flat_hash_map<std::tuple<uint8_t, Mask, Mask, Mask>, Mask> ready_;
  int now_ = 0;
  bool broken_ = false;
  std::pair<std::string, std::string> end_;  // of the history that breaks a promise
};

}  // namespace

Exploration Explore(const Scenario& scenario) { return Explorer(scenario).Run(); }

}  // namespace henge::move_test
