#include "core/model/ring/assignment.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/limits.h"
#include "core/model/ring/leveller.h"
#include "core/model/ring/shares.h"

namespace henge {
namespace {

using List = absl::InlinedVector<int, kReplicasMax + 1>;  // member indexes, in order of preference

// An assignment this close to the shares, in thousandths, is balanced. If anything has to move, the solver aims closer.
constexpr int64_t kBalancedPermille = 20;
constexpr int64_t kAimPermille = 10;
// Neighbouring lists are shortened alike, which keeps the cluster state small. The least share has so many such runs.
constexpr int64_t kRunsOfShare = 200;

// The share divided by `parts`, plus and minus `permille`, rounded so that a whole number always lies within.
Leveller::Bounds BoundsOf(const Shares::Exact& share, int64_t parts, int64_t permille) {
  const int64_t num = static_cast<int64_t>(share.numerator);
  const int64_t den = static_cast<int64_t>(share.denominator) * parts;
  const int64_t low = (num / den * 1000 + num % den * 1000 / den) * (1000 - permille) / 1'000'000;
  const int64_t high = ((num / den * 1000 + num % den * 1000 / den + 1) * (1000 + permille) + 999'999) / 1'000'000;
  return {low, high};
}

class Solver {
 public:
  Solver(std::vector<Member> members, uint32_t replicas)
      : members_(std::move(members)),
        shares_(ComputeShares(members_, replicas)),
        lists_(kPartitionCount),
        counts_(members_.size(), 0) {}

  void Solve(const Assignment& current) {
    if (!Load(Shortened(current))) {
      LayOut();
    } else {
      FillVacancies();
      if (!Within(counts_, SlotBounds(kBalancedPermille)) && !LevelSlots()) LayOut();
    }
    LevelFirsts();
  }

  Assignment Result() const {
    Assignment result(kPartitionCount);
    for (int p = 0; p < kPartitionCount; ++p) {
      for (int m : lists_[p]) result[p].push_back(members_[m].id);
    }
    return result;
  }

 private:
  // One unit is a replica.
  class Slots : public Leveller::Units {
   public:
    explicit Slots(Solver* solver) : s_(*solver) {}
    int partitions() const override { return kPartitionCount; }
    std::span<const int> Holders(int p) const override { return s_.lists_[p]; }
    bool CanMove(int p, int from, int to) const override { return s_.MayJoin(s_.lists_[p], to, from); }
    void Move(int p, int from, int to) override { std::replace(s_.lists_[p].begin(), s_.lists_[p].end(), from, to); }

   private:
    Solver& s_;
  };

  // One unit is a first position.
  class Firsts : public Leveller::Units {
   public:
    explicit Firsts(Solver* solver) : s_(*solver) {}
    int partitions() const override { return kPartitionCount; }
    std::span<const int> Holders(int p) const override { return {s_.lists_[p].data(), 1}; }
    bool CanMove(int p, int from, int to) const override {
      const List& list = s_.lists_[p];
      return list[0] == from && std::find(list.begin() + 1, list.end(), to) != list.end();
    }
    void Move(int p, int, int to) override {
      List& list = s_.lists_[p];
      std::iter_swap(list.begin(), std::find(list.begin() + 1, list.end(), to));
    }

   private:
    Solver& s_;
  };

  // Whether `joiner` may join `list`, in the place of `leaver` if that isn't kNobody.
  bool MayJoin(const List& list, int joiner, int leaver) const {
    int in_zone = 0;
    for (int m : list) {
      if (m == joiner) return false;
      if (m != leaver && m != kNobody && shares_.zone_of[m] == shares_.zone_of[joiner]) ++in_zone;
    }
    return in_zone < shares_.per_zone_max;
  }

  // kNobody for one that may own nothing.
  int IndexOf(MemberId id) const {
    const auto at = std::ranges::lower_bound(members_, id, {}, &Member::id);
    return at != members_.end() && at->id == id ? static_cast<int>(at - members_.begin()) : kNobody;
  }

  Assignment Shortened(Assignment current) const;
  List ChooseStayers(const List& list, const std::vector<int64_t>& lacking, const std::vector<int64_t>& offered) const;
  bool Load(const Assignment& current);
  void FillVacancies();
  int ChooseFiller(const List& list) const;
  bool LevelSlots();
  void LevelFirsts();
  void LayOut();
  void Rotate(int begin, int end);

  std::vector<Leveller::Bounds> SlotBounds(int64_t permille) const {
    std::vector<Leveller::Bounds> bounds;
    for (size_t m = 0; m < members_.size(); ++m) {
      Leveller::Bounds b = BoundsOf(shares_.exact[m], 1, permille);
      bounds.push_back({std::min(b.low, shares_.quotas[m]), std::max(b.high, shares_.quotas[m])});
    }
    return bounds;
  }

  static bool Within(const std::vector<int64_t>& counts, const std::vector<Leveller::Bounds>& bounds) {
    for (size_t m = 0; m < counts.size(); ++m) {
      if (counts[m] < bounds[m].low || counts[m] > bounds[m].high) return false;
    }
    return true;
  }

  std::vector<Member> members_;  // by id
  Shares shares_;
  std::vector<List> lists_;
  std::vector<int64_t> counts_;  // replicas per member
};

// After N has fallen, the lists have more members than they may. Those stay that bring all members to their shares, so
// that hardly any member has to copy a partition.
Assignment Solver::Shortened(Assignment current) const {
  const auto is_too_long = [this](const auto& list) { return std::cmp_greater(list.size(), shares_.replicas); };
  if (std::ranges::none_of(current, is_too_long)) return current;
  std::vector<List> able(current.size());
  std::vector<int64_t> lacking = shares_.quotas;
  std::vector<int64_t> offered(members_.size(), 0);  // places in the lists that are yet to be shortened
  for (size_t p = 0; p < current.size(); ++p) {
    for (const MemberId id : current[p]) {
      if (const int m = IndexOf(id); m != kNobody) able[p].push_back(m);
    }
    for (const int m : able[p]) is_too_long(able[p]) ? ++offered[m] : --lacking[m];
  }
  const auto run_max = static_cast<size_t>(std::max<int64_t>(std::ranges::min(shares_.quotas) / kRunsOfShare, 1));
  for (size_t begin = 0, end = 0; begin < current.size(); begin = end) {
    while (end < current.size() && end - begin < run_max && able[end] == able[begin]) ++end;
    if (!is_too_long(able[begin])) continue;
    const List stayers = ChooseStayers(able[begin], lacking, offered);
    PreferenceList shorter;
    for (const int m : able[begin]) {
      offered[m] -= static_cast<int64_t>(end - begin);
      if (std::ranges::count(stayers, m) == 0) continue;
      lacking[m] -= static_cast<int64_t>(end - begin);
      shorter.push_back(members_[m].id);
    }
    for (size_t p = begin; p < end; ++p) current[p] = shorter;
  }
  return current;
}

// Those stay that need the greatest part of the places which are still on offer to them, as far as their zones allow.
List Solver::ChooseStayers(const List& list, const std::vector<int64_t>& lacking,
                           const std::vector<int64_t>& offered) const {
  List by_need = list;
  std::ranges::stable_sort(by_need, [&](int a, int b) { return lacking[a] * offered[b] > lacking[b] * offered[a]; });
  List stayers;
  for (const int m : by_need) {
    if (std::cmp_less(stayers.size(), shares_.replicas) && MayJoin(stayers, m, kNobody)) stayers.push_back(m);
  }
  return stayers;
}

// Takes over the replicas of `current` that may stay, and leaves the other places vacant. False if none stays.
bool Solver::Load(const Assignment& current) {
  if (current.size() != lists_.size()) return false;
  bool any = false;
  for (int p = 0; p < kPartitionCount; ++p) {
    List& list = lists_[p];
    for (MemberId id : current[p]) {
      const int m = IndexOf(id);
      const bool stays = m != kNobody && MayJoin(list, m, kNobody);
      list.push_back(stays ? m : kNobody);
    }
    // A list that is still too long has vacancies to lose.
    for (int i = static_cast<int>(list.size()) - 1; i >= 0 && static_cast<int>(list.size()) > shares_.replicas; --i) {
      if (list[i] == kNobody) list.erase(list.begin() + i);
    }
    list.resize(shares_.replicas, kNobody);
    for (int m : list) {
      if (m == kNobody) continue;
      ++counts_[m];
      any = true;
    }
  }
  return any;
}

// A new owner takes the position of the one that it replaces, so that first positions pass on evenly, too.
void Solver::FillVacancies() {
  int last = kNobody;
  for (List& list : lists_) {
    for (int& place : list) {
      if (place != kNobody) continue;
      const bool again = last != kNobody && counts_[last] < shares_.quotas[last] && MayJoin(list, last, kNobody);
      if (!again) last = ChooseFiller(list);
      place = last;
      ++counts_[last];
    }
  }
}

// Of the members that may join, the one that lacks most. There always is one: there are zones and members enough.
int Solver::ChooseFiller(const List& list) const {
  int best = kNobody;
  int64_t best_need = 0;
  for (int m = 0; m < static_cast<int>(members_.size()); ++m) {
    const int64_t need = shares_.quotas[m] - counts_[m];
    if ((best == kNobody || need > best_need) && MayJoin(list, m, kNobody)) {
      best = m;
      best_need = need;
    }
  }
  return best;
}

bool Solver::LevelSlots() {
  const std::vector<Leveller::Bounds> bounds = SlotBounds(kAimPermille);
  Slots slots(this);
  return Leveller(&slots, &counts_, bounds).Run();
}

// Balances the first positions in proportion to the shares. Another order of a list moves no data, so only a balanced
// order is kept. If none exists, the nearest one found stays.
void Solver::LevelFirsts() {
  std::vector<int64_t> firsts(members_.size(), 0);
  for (const List& list : lists_) ++firsts[list[0]];
  std::vector<Leveller::Bounds> balanced;
  std::vector<Leveller::Bounds> aim;
  for (size_t m = 0; m < members_.size(); ++m) {
    balanced.push_back(BoundsOf(shares_.exact[m], shares_.replicas, kBalancedPermille));
    aim.push_back(BoundsOf(shares_.exact[m], shares_.replicas, kAimPermille));
  }
  if (Within(firsts, balanced)) return;
  Firsts units(this);
  Leveller(&units, &firsts, aim).Run();
}

// Makes an assignment from nothing. The quotas are laid end to end, zone by zone, around a circle of kPartitionCount
// places, `replicas` times around. No quota is longer than the circle, so no member stands twice above one place, and
// no zone more often than it may. The list changes only where one quota ends and the next begins. So there are only as
// many replica sets as members.
void Solver::LayOut() {
  std::vector<int> order(members_.size());
  for (size_t m = 0; m < order.size(); ++m) order[m] = static_cast<int>(m);
  std::stable_sort(order.begin(), order.end(),
                   [this](int a, int b) { return shares_.zone_of[a] < shares_.zone_of[b]; });
  for (List& list : lists_) list.clear();
  counts_ = shares_.quotas;
  int place = 0;
  for (int m : order) {
    for (int64_t i = 0; i < shares_.quotas[m]; ++i) {
      lists_[place].push_back(m);
      place = (place + 1) % kPartitionCount;
    }
  }
  for (int begin = 0; begin < kPartitionCount;) {
    int end = begin + 1;
    while (end < kPartitionCount && lists_[end] == lists_[begin]) ++end;
    Rotate(begin, end);
    begin = end;
  }
}

// Cuts a run of equal lists into as many parts as there are replicas, each with another member first.
void Solver::Rotate(int begin, int end) {
  const int replicas = shares_.replicas;
  for (int p = begin; p < end; ++p) {
    const int by = (p - begin) * replicas / (end - begin);
    std::rotate(lists_[p].begin(), lists_[p].begin() + by, lists_[p].end());
  }
}

}  // namespace

Assignment SolveAssignment(const std::vector<Member>& members, uint32_t replicas, const Assignment& current) {
  if (members.empty() || replicas == 0) return Assignment(kPartitionCount);
  std::vector<Member> by_id = members;
  std::sort(by_id.begin(), by_id.end(), [](const Member& a, const Member& b) { return a.id < b.id; });
  Solver solver(std::move(by_id), std::min<uint32_t>(replicas, kReplicasMax));
  solver.Solve(current);
  return solver.Result();
}

namespace {

// For the lower bound of moves: a member keeps at most its share plus 2 %, and must get its share less 2 %.
constexpr double kTolerance = 0.02;

using Counts = std::map<MemberId, int64_t>;

Counts CountOwned(const Assignment& assignment) {
  Counts counts;
  for (const PreferenceList& list : assignment) {
    for (MemberId id : list) ++counts[id];
  }
  return counts;
}

int CountMoves(const Assignment& before, const Assignment& after) {
  int moves = 0;
  for (size_t p = 0; p < after.size(); ++p) {
    for (MemberId id : after[p]) {
      const bool had = p < before.size() && std::find(before[p].begin(), before[p].end(), id) != before[p].end();
      if (!had) ++moves;
    }
  }
  return moves;
}

int LeastMoves(const std::vector<Member>& members, const Shares& shares, Counts before) {
  int64_t must_get = 0;
  int64_t may_keep = 0;
  for (size_t m = 0; m < members.size(); ++m) {
    const double share = shares.exact[m].AsDouble();
    const auto low = std::min<int64_t>(shares.quotas[m], std::floor(share * (1 - kTolerance)));
    const auto high = std::max<int64_t>(shares.quotas[m], std::ceil(share * (1 + kTolerance)));
    const int64_t had = before[members[m].id];
    must_get += std::max<int64_t>(0, low - had);
    may_keep += std::min(had, high);
  }
  return static_cast<int>(std::max(must_get, int64_t{kPartitionCount} * shares.replicas - may_keep));
}

void MeasureSpread(const std::vector<Member>& members, const Shares& shares, const Assignment& after,
                   AssignmentFigures* figures) {
  std::map<MemberId, int> zone_of;
  for (size_t m = 0; m < members.size(); ++m) zone_of[members[m].id] = shares.zone_of[m];
  std::set<PreferenceList> sets;
  std::set<std::pair<MemberId, MemberId>> pairs;
  const bool zones_suffice = shares.zone_count >= shares.replicas;
  for (const PreferenceList& list : after) {
    PreferenceList set = list;
    std::sort(set.begin(), set.end());
    std::set<int> zones;
    for (MemberId id : set) zones.insert(zone_of[id]);
    if (zones_suffice && zones.size() < set.size()) ++figures->zone_violations;
    if (!sets.insert(set).second) continue;
    for (MemberId a : set) {
      for (MemberId b : set) {
        if (a != b) pairs.emplace(a, b);
      }
    }
  }
  figures->replica_sets = static_cast<int>(sets.size());
  figures->scatter_mean = static_cast<double>(pairs.size()) / static_cast<double>(members.size());
}

}  // namespace

AssignmentFigures MeasureAssignment(const std::vector<Member>& members, uint32_t replicas, const Assignment& before,
                                    const Assignment& after) {
  AssignmentFigures figures;
  if (members.empty()) return figures;
  const Shares shares = ComputeShares(members, replicas);
  Counts owned = CountOwned(after);
  Counts firsts;
  for (const PreferenceList& list : after) {
    if (!list.empty()) ++firsts[list.front()];
  }
  for (size_t m = 0; m < members.size(); ++m) {
    const double share = shares.exact[m].AsDouble();
    const double first_share = share / shares.replicas;
    const auto count = static_cast<double>(owned[members[m].id]);
    const auto first_count = static_cast<double>(firsts[members[m].id]);
    figures.imbalance_max = std::max(figures.imbalance_max, std::abs(count - share) / share);
    figures.first_imbalance_max =
        std::max(figures.first_imbalance_max, std::abs(first_count - first_share) / first_share);
  }
  figures.moves = CountMoves(before, after);
  figures.moves_min = LeastMoves(members, shares, CountOwned(before));
  MeasureSpread(members, shares, after, &figures);
  return figures;
}

}  // namespace henge
