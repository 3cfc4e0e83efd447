#include "tests/sim/checkers/linearizable_checker.h"

#include <algorithm>
#include <compare>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge::sim {
namespace {

using End = KeyOperation::End;

// A correct history takes about as many steps as it has operations.
constexpr size_t kLinearizationStepsMax = 200'000;

struct ModelKey {
  std::optional<int64_t> value;
  uint64_t version = 0;  // 0: no reply has shown it yet
  uint64_t floor = 0;    // the greatest version so far
  SimTime may_end = SimTime::max();

  auto operator<=>(const ModelKey&) const = default;
};

bool MakesVersion(const KeyOperation& operation) {
  return operation.end == End::kDone && operation.op != ClientOp::kGet && operation.op != ClientOp::kTouch;
}

// Whether the key's value may have `version`, which it then has.
bool HasVersion(uint64_t version, ModelKey* key) {
  if (!key->value.has_value()) return version == 0;
  if (key->version != 0) return key->version == version;
  if (version <= key->floor) return false;
  key->version = key->floor = version;
  return true;
}

bool ConditionHolds(const KeyOperation& operation, ModelKey* key) {
  switch (operation.condition) {
    case KeyCondition::kAbsent:
      return !key->value.has_value();
    case KeyCondition::kVersion:
      return HasVersion(static_cast<uint64_t>(operation.expected), key);
    case KeyCondition::kValue:
      return key->value == operation.expected;
    case KeyCondition::kNone:
      break;
  }
  return operation.op != ClientOp::kTouch || key->value.has_value();
}

// The key after `operation`; none if its reply rules out that it ran on `key`.
std::optional<ModelKey> Step(ModelKey key, const KeyOperation& operation) {
  if (operation.op == ClientOp::kGet || operation.end == End::kHindered) {
    const bool shown = HasVersion(operation.version, &key) && key.value.value_or(0) == operation.value;
    if (!shown || (operation.op != ClientOp::kGet && ConditionHolds(operation, &key))) return std::nullopt;
    return key;
  }
  if (!ConditionHolds(operation, &key)) return std::nullopt;
  const bool done = operation.end == End::kDone;
  if (operation.op == ClientOp::kTouch) {
    key.may_end = operation.may_end;
    return !done || HasVersion(operation.version, &key) ? std::optional(key) : std::nullopt;
  }
  if (done && operation.version <= key.floor) return std::nullopt;
  const bool adds = operation.op == ClientOp::kIncrement;
  ModelKey next{.floor = done ? operation.version : key.floor};
  if (operation.op == ClientOp::kDeleteIf) return next;
  next.value = operation.operand + (adds ? key.value.value_or(0) : 0);
  next.version = done ? operation.version : 0;
  next.may_end = adds ? key.may_end : operation.may_end;
  return done && adds && next.value != operation.value ? std::nullopt : std::optional(next);
}

class Linearization {
 public:
  explicit Linearization(const std::vector<KeyOperation>& operations)
      : operations_(operations), placed_(operations.size(), false) {}

  bool Search(const ModelKey& key);
  // The operation that the longest order has not explained.
  const KeyOperation& stuck() const { return operations_[stuck_]; }
  bool gave_up() const { return seen_.size() >= kLinearizationStepsMax; }

 private:
  bool SearchAfter(size_t index, const ModelKey& key) {
    placed_[index] = true;
    const bool found = Search(key);
    placed_[index] = false;
    return found;
  }

  const std::vector<KeyOperation>& operations_;
  std::vector<bool> placed_;
  std::set<std::pair<std::vector<bool>, ModelKey>> seen_;
  size_t stuck_ = 0;
  SimTime stuck_at_{};
};

bool Linearization::Search(const ModelKey& key) {
  SimTime first_end = SimTime::max();
  uint64_t next_version = UINT64_MAX;
  for (size_t i = 0; i < operations_.size(); ++i) {
    if (placed_[i]) continue;
    if (MakesVersion(operations_[i])) next_version = std::min(next_version, operations_[i].version);
    first_end = std::min(first_end, operations_[i].ended);
  }
  if (first_end == SimTime::max()) return true;
  if (gave_up() || !seen_.emplace(placed_, key).second) return false;
  std::vector<std::pair<size_t, ModelKey>> answered;
  std::vector<std::pair<size_t, ModelKey>> unknown;
  for (size_t i = 0; i < operations_.size(); ++i) {
    const KeyOperation& operation = operations_[i];
    if (placed_[i] || operation.begun > first_end) continue;
    if (operation.ended == first_end && first_end >= stuck_at_) std::tie(stuck_, stuck_at_) = std::pair(i, first_end);
    const std::optional<ModelKey> next = Step(key, operation);
    if (!next.has_value() || (MakesVersion(operation) && operation.version != next_version)) continue;
    // One that only looks loses nothing by coming first.
    const bool looks = operation.op == ClientOp::kGet || operation.end == End::kHindered;
    if (looks && *next == key) return SearchAfter(i, key);
    (operation.end == End::kUnknown ? unknown : answered).emplace_back(i, *next);
  }
  const auto leads_on = [this](const auto& step) { return SearchAfter(step.first, step.second); };
  if (std::ranges::any_of(answered, leads_on)) return true;
  if (key.value.has_value() && key.may_end <= first_end && Search({.floor = key.floor})) return true;
  return std::ranges::any_of(unknown, leads_on);
}

}  // namespace

std::string KeyOperation::Describe() const {
  const auto ms = [](SimTime time) { return static_cast<double>(time.time_since_epoch().count()) / 1e6; };
  const std::string reply = end == End::kUnknown ? "unknown"
                                                 : absl::StrCat(end == End::kDone ? "done" : "hindered", " at ",
                                                                ms(ended), " ms, version ", version, ", value ", value);
  return absl::StrCat("client ", client, " at ", ms(begun), " ms: ", AbslText(TraitsOf(op).name), " ", operand,
                      ", condition ", static_cast<int>(condition), " ", expected, ": ", reply);
}

void CheckLinearizable(const std::string& key, const std::vector<KeyOperation>& operations, Violations* out) {
  Linearization search(operations);
  if (search.Search({})) return;
  out->push_back(
      {"I27", absl::StrCat(search.gave_up() ? "the search finds no" : "there is no", " order of the operations on ",
                           key, " that explains ", search.stuck().Describe())});
}

}  // namespace henge::sim
