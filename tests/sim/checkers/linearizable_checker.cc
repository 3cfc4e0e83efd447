#include "tests/sim/checkers/linearizable_checker.h"

#include <algorithm>
#include <compare>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "tools/chaos/check/order_search.h"

namespace henge::sim {
namespace {

using End = KeyOperation::End;

// Limits the search for a valid order of the operations. A correct history takes about one step for each operation.
constexpr size_t kLinearizationStepsMax = 1'000'000;

struct ModelKey {
  std::optional<int64_t> value;
  uint64_t version = 0;  // 0 until a reply has shown the version.
  uint64_t floor = 0;    // the greatest version so far
  SimTime may_end = SimTime::max();

  auto operator<=>(const ModelKey&) const = default;
  template <class Hash>
  friend Hash AbslHashValue(Hash hash, const ModelKey& key) {
    return Hash::combine(std::move(hash), key.value.value_or(0), key.version, key.floor);
  }
};

bool MakesVersion(const KeyOperation& operation) {
  return operation.end == End::kDone && operation.op != ClientOp::kGet && operation.op != ClientOp::kTouch;
}

// Returns whether the key can be at `version`. If the key's version was still unknown, sets it to `version`.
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

// Returns the key's state after `operation`. Returns nullopt if the operation's reply is impossible in the state `key`.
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

class KeyModel {
 public:
  using State = ModelKey;
  static constexpr size_t kOpenMax = 512;

  explicit KeyModel(const std::vector<KeyOperation>& operations) : operations_(operations) {
    for (const KeyOperation& operation : operations) {
      if (MakesVersion(operation)) made_.push_back(operation.version);
    }
    std::ranges::sort(made_);
  }

  // Returns the key's state after operation number `call`, or nullopt if that operation can't come next. It also can't
  // come next if it would skip the version of an acknowledged write: versions only grow, so that write could never be
  // placed later.
  std::optional<ModelKey> Apply(const ModelKey& key, size_t call) const {
    const std::optional<ModelKey> next = Step(key, operations_[call]);
    const auto due = std::ranges::upper_bound(made_, key.floor);
    if (!next.has_value() || due == made_.end() || next->floor < *due) return next;
    return next->floor == *due && MakesVersion(operations_[call]) ? next : std::nullopt;
  }
  static std::optional<ModelKey> Expire(const ModelKey& key, int64_t time) {
    if (!key.value.has_value() || key.may_end.time_since_epoch().count() > time) return std::nullopt;
    return ModelKey{.floor = key.floor};
  }
  static void Earn() {}
  bool Spend() { return ++steps_ <= kLinearizationStepsMax; }

 private:
  const std::vector<KeyOperation>& operations_;
  std::vector<uint64_t> made_;  // the versions of the acknowledged writes
  size_t steps_ = 0;
};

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
  std::vector<chaos::CallSpan> spans;
  spans.reserve(operations.size());
  for (const KeyOperation& operation : operations) {
    spans.push_back({operation.begun.time_since_epoch().count(), operation.ended.time_since_epoch().count(),
                     operation.op == ClientOp::kGet || operation.end == End::kHindered});
  }
  KeyModel model(operations);
  const chaos::OrderVerdict verdict = chaos::OrderSearch(model, std::move(spans), chaos::Traversal::kDepthFirst).Run();
  if (verdict.kind == chaos::OrderVerdict::Kind::kFound) return;
  const bool is_sure = verdict.kind == chaos::OrderVerdict::Kind::kNone;
  out->push_back({"I27", absl::StrCat(is_sure ? "there is no" : "the search finds no", " order of the operations on ",
                                      key, " that explains ", operations[verdict.call].Describe())});
}

}  // namespace henge::sim
