#include "tools/chaos/check/linearizability.h"

#include <array>
#include <bit>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace henge::chaos {
namespace {

using ValueId = uint32_t;  // 0: the register is empty

struct RegisterCall {
  const Operation* operation = nullptr;
  std::optional<ValueId> needs;
  std::optional<ValueId> leaves;
  Micros end = Micros::max();  // by which it has taken effect
  uint64_t bit = 0;            // its place among the open calls
};

// Left open, each write with an unknown outcome would double the states for the rest of the history.
void SettleUnknownWrites(size_t values, std::vector<RegisterCall>* calls) {
  struct Use {
    int writers = 0;
    bool needed = false;
    Micros first_seen = Micros::max();
  };
  std::vector<Use> uses(values + 1);
  uses[0].writers = 1;
  for (const RegisterCall& call : *calls) {
    if (call.leaves.has_value()) ++uses[*call.leaves].writers;
    if (!call.needs.has_value()) continue;
    uses[*call.needs].needed = true;
    uses[*call.needs].first_seen = std::min(uses[*call.needs].first_seen, call.end);
  }
  std::erase_if(*calls,
                [&uses](const RegisterCall& call) { return !call.operation->ok() && !uses[*call.leaves].needed; });
  for (RegisterCall& call : *calls) {
    if (call.operation->ok() || uses[*call.leaves].writers > 1) continue;
    call.end = std::max(call.operation->start, uses[*call.leaves].first_seen);
  }
}

std::vector<RegisterCall> RegisterCallsOf(const KeyHistory& key) {
  absl::flat_hash_map<std::string_view, ValueId> ids;
  const auto id_of = [&ids](const std::string& value) { return ids.try_emplace(value, ids.size() + 1).first->second; };
  std::vector<RegisterCall> calls;
  for (const Operation* operation : key.operations) {
    if (operation->reads() ? !operation->ok() : !operation->may_apply()) continue;
    RegisterCall call{.operation = operation, .end = operation->ok() ? operation->end : Micros::max()};
    if (operation->reads() || operation->verb == Verb::kCas) {
      call.needs = operation->values.empty() ? 0 : id_of(operation->values[0]);
    }
    if (!operation->reads()) call.leaves = operation->verb == Verb::kDelete ? 0 : id_of(operation->value);
    calls.push_back(call);
  }
  SettleUnknownWrites(ids.size(), &calls);
  return calls;
}

class RegisterSearch {
 public:
  explicit RegisterSearch(SearchBudget& budget) : budget_(budget) {}

  // False if too many calls are open.
  bool Begin(RegisterCall& call) {
    const int place = std::countr_one(reads_ | writes_);
    if (place == kOverlappingMax) return false;
    open_[place] = &call;
    call.bit = uint64_t{1} << place;
    (call.leaves.has_value() ? writes_ : reads_) |= call.bit;
    budget_.Earn();
    return true;
  }

  // Keeps the states in which `call` has taken effect, after any of the other open writes.
  Result End(const RegisterCall& call) {
    std::vector<State> waiting = std::exchange(states_, {});
    absl::flat_hash_set<State> seen;
    while (!waiting.empty()) {
      if (!budget_.Spend()) return Result::kUndecided;
      const auto [value, done] = AfterReads(waiting.back());
      waiting.pop_back();
      if (!seen.insert({value, done}).second) continue;
      if ((done & call.bit) != 0) {
        states_.emplace_back(value, done & ~call.bit);
        continue;
      }
      for (uint64_t left = writes_ & ~done; left != 0; left &= left - 1) {
        const RegisterCall& write = *open_[std::countr_zero(left)];
        if (write.needs.value_or(value) == value) waiting.emplace_back(*write.leaves, done | write.bit);
      }
    }
    reads_ &= ~call.bit;
    writes_ &= ~call.bit;
    return states_.empty() ? Result::kViolated : Result::kHolds;
  }

 private:
  using State = std::pair<ValueId, uint64_t>;  // the value, and the open calls that have taken effect

  // A read that fits loses nothing by taking effect at once.
  State AfterReads(State state) const {
    for (uint64_t left = reads_ & ~state.second; left != 0; left &= left - 1) {
      const RegisterCall& read = *open_[std::countr_zero(left)];
      if (read.needs == state.first) state.second |= read.bit;
    }
    return state;
  }

  SearchBudget& budget_;
  std::array<const RegisterCall*, kOverlappingMax> open_{};
  uint64_t reads_ = 0;
  uint64_t writes_ = 0;
  std::vector<State> states_ = {{0, 0}};
};

// The call that no order explains, the write of the value that it needs, and the last calls that have left another one:
// one that had ended before it began, and one that may overlap with it.
Operations WitnessesAgainst(const RegisterCall& stuck, const std::vector<RegisterCall>& calls) {
  const Operation* source = nullptr;
  const Operation* before = nullptr;
  const Operation* beside = nullptr;
  for (const RegisterCall& call : calls) {
    if (&call == &stuck || call.operation->start > stuck.end) continue;
    if (call.leaves == stuck.needs) source = call.operation;
    if ((call.leaves.has_value() ? call.leaves : call.needs) == stuck.needs || call.end > stuck.end) continue;
    (call.end < stuck.operation->start ? before : beside) = call.operation;
  }
  return {source, before, beside, stuck.operation};
}

}  // namespace

void CheckRegister(const KeyHistory& key, SearchBudget& budget, Tally& tally) {
  std::vector<RegisterCall> calls = RegisterCallsOf(key);
  std::vector<std::tuple<Micros, bool, size_t>> events;
  for (size_t i = 0; i < calls.size(); ++i) {
    events.emplace_back(calls[i].operation->start, false, i);
    if (calls[i].end != Micros::max()) events.emplace_back(calls[i].end, true, i);
  }
  std::ranges::sort(events);
  RegisterSearch search(budget);
  for (const auto& [time, ends, number] : events) {
    RegisterCall& call = calls[number];
    if (!ends) {
      if (search.Begin(call)) continue;
      return tally.Undecided(absl::StrCat("more than ", kOverlappingMax, " operations overlap: use more keys"),
                             *call.operation);
    }
    const Result result = search.End(call);
    if (result == Result::kUndecided) {
      return tally.Undecided(absl::StrCat("the search has used up its ", SearchBudget::kStepsMax,
                                          " spare steps, since too many writes overlap: use more keys"),
                             *call.operation);
    }
    tally.Checked();
    if (result == Result::kViolated) {
      return tally.Violated(absl::StrCat("no order of the operations explains line ", call.operation->line),
                            WitnessesAgainst(call, calls));
    }
  }
}

}  // namespace henge::chaos
