#include "tools/chaos/check/linearizability.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tools/chaos/check/order_search.h"

namespace henge::chaos {
namespace {

using ValueId = uint32_t;  // 0: the register is empty

struct RegisterCall {
  const Operation* operation = nullptr;
  std::optional<ValueId> needs;
  std::optional<ValueId> leaves;
  Micros end = Micros::max();  // The call has taken effect by this time.
};

// Simplifies the writes with an unknown outcome. Drops each such write whose value no call has observed. If such a
// write is the only source of an observed value, sets its end to the time of the first observation. A write without an
// end would double the number of states to search for the rest of the history.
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

struct RegisterModel {
  using State = ValueId;
  static constexpr size_t kOpenMax = kOverlappingMax;

  std::optional<ValueId> Apply(ValueId value, size_t call) const {
    if (calls[call].needs.value_or(value) != value) return std::nullopt;
    return calls[call].leaves.value_or(value);
  }
  static std::optional<ValueId> Expire(ValueId /*value*/, int64_t /*time*/) { return std::nullopt; }
  void Earn() const { budget.Earn(); }
  bool Spend() const { return budget.Spend(); }

  const std::vector<RegisterCall>& calls;
  SearchBudget& budget;
};

// Returns the operations to show as evidence when no order explains the call `stuck`. They are `stuck` itself, the
// write of the value that `stuck` observed, and two calls that left a different value in the register: the last one
// that ended before `stuck` began, and the last one that may overlap with `stuck`.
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
  const std::vector<RegisterCall> calls = RegisterCallsOf(key);
  std::vector<CallSpan> spans;
  spans.reserve(calls.size());
  for (const RegisterCall& call : calls)
    spans.push_back({call.operation->start.count(), call.end.count(), !call.leaves.has_value()});
  RegisterModel model{calls, budget};
  const OrderVerdict verdict = OrderSearch(model, std::move(spans), Traversal::kBreadthFirst).Run();
  tally.Checked(verdict.explained);
  if (verdict.kind == OrderVerdict::Kind::kFound) return;
  const RegisterCall& call = calls[verdict.call];
  if (verdict.kind == OrderVerdict::Kind::kTooManyOpen) {
    return tally.Undecided(absl::StrCat("more than ", kOverlappingMax, " operations overlap: use more keys"),
                           *call.operation);
  }
  if (verdict.kind == OrderVerdict::Kind::kOutOfSteps) {
    return tally.Undecided(absl::StrCat("the search has used up its ", SearchBudget::kStepsMax,
                                        " spare steps, since too many writes overlap: use more keys"),
                           *call.operation);
  }
  tally.Checked();
  tally.Violated(absl::StrCat("no order of the operations explains line ", call.operation->line),
                 WitnessesAgainst(call, calls));
}

}  // namespace henge::chaos
