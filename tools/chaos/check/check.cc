#include "tools/chaos/check/check.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "tools/chaos/check/key_history.h"
#include "tools/chaos/check/linearizability.h"
#include "tools/chaos/check/site_loss_check.h"
#include "tools/chaos/history/signature.h"

namespace henge::chaos {
namespace {

// Returns the operations of each key, with the keys in the order of their first appearance.
std::vector<Operations> GroupByKey(const History& history) {
  absl::flat_hash_map<std::pair<Model, std::string_view>, size_t> numbers;
  std::vector<Operations> keys;
  for (const Operation& operation : history.operations) {
    const auto [found, is_new] = numbers.try_emplace({operation.model, operation.key}, keys.size());
    if (is_new) keys.emplace_back();
    keys[found->second].push_back(&operation);
  }
  return keys;
}

absl::Status IndexWriters(KeyHistory& key) {
  for (const Operation* write : key.operations) {
    if (SignatureOf(*write)->value == nullptr || write->verb == Verb::kRemove) continue;
    const Operation*& first = key.writers[write->value];
    if (first == nullptr || !first->may_apply()) {
      first = write;
    } else if (write->may_apply() && write->model != Model::kRegister && write->model != Model::kWatch) {
      return absl::InvalidArgumentError(absl::StrCat("line ", write->line, ": line ", first->line, " writes ",
                                                     Quote(write->value), " to this key too. Make each value unique"));
    }
  }
  return absl::OkStatus();
}

absl::Status FindFinalRead(KeyHistory& key) {
  const auto first = std::ranges::find_if(key.operations, &Operation::is_final);
  if (first == key.operations.end()) return absl::OkStatus();
  for (const Operation* operation : key.operations) {
    if (!operation->reads() && operation->end > (*first)->start) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", (*first)->line, ": the times are out of order: this final ",
                       "read starts before the write of line ", operation->line, " has ended"));
    }
    if (key.final_read == nullptr && operation->is_final && operation->ok() && operation->verb == Verb::kGet) {
      key.final_read = operation;
      key.final_values.insert(operation->values.begin(), operation->values.end());
    }
  }
  return absl::OkStatus();
}

void CheckPhantoms(const KeyHistory& key, Tally& tally) {
  // This check looks for values that no client has written. It doesn't apply to bank accounts, whose values the server
  // computes. The check of a shop looks for such values itself.
  HENGE_CHECK(!key.operations.empty());
  const Model model = key.operations.front()->model;
  if (model == Model::kBank || model == Model::kShop) return;
  for (const Operation* read : key.operations) {
    if (!read->ok() || !read->shows_values()) continue;
    for (const std::string& value : read->values) {
      tally.Checked();
      const Operation* write = Find(key.writers, value);
      if (write != nullptr && write->may_apply() && write->start <= read->end) continue;
      const char* const why = write == nullptr     ? " was never written to this key"
                              : write->may_apply() ? " was read before its write began"
                                                   : " was read, although its write was said to have no effect";
      tally.Violated(Quote(value) + why, {write, read});
    }
  }
}

// Returns the values that a final read has shown, in a form that must be equal on all nodes. Values that may expire are
// left out, and the rest are sorted unless their order matters.
std::vector<std::string_view> LastingValues(const KeyHistory& key, const Operation& read) {
  std::vector<std::string_view> values;
  for (const std::string& value : read.values) {
    const Operation* write = Find(key.writers, value);
    if (write == nullptr || write->duration == Micros(0)) values.emplace_back(value);
  }
  if (read.model != Model::kQueue && read.model != Model::kBank) std::ranges::sort(values);
  return values;
}

void CheckAgreement(const KeyHistory& key, Tally& tally) {
  // The final reads of a cache need not agree, because it may evict the key between two of them.
  if (key.final_read == nullptr || key.final_read->model == Model::kCache) return;
  const std::vector<std::string_view> first = LastingValues(key, *key.final_read);
  for (const Operation* read : key.operations) {
    if (!read->is_final || !read->ok() || read->verb != Verb::kGet || read == key.final_read) continue;
    tally.Checked();
    if (read->number != key.final_read->number || LastingValues(key, *read) != first) {
      tally.Violated("two final reads differ", {key.final_read, read});
    }
  }
}

void CheckModel(const KeyHistory& key, const ClockJumps& clocks, SearchBudget& budget, Verdict& verdict) {
  HENGE_CHECK(!key.operations.empty());
  switch (key.operations.front()->model) {
    case Model::kValues:
      return CheckValues(key, clocks, verdict);
    case Model::kCounter:
      return CheckCounter(key, verdict.promises[Promise::kCounters]);
    case Model::kSet:
      return CheckSet(key, verdict.promises[Promise::kSets]);
    case Model::kQueue:
      return CheckQueue(key, verdict.promises[Promise::kQueues]);
    case Model::kRegister:
      return CheckRegister(key, budget, verdict.promises[Promise::kLinearizable]);
    case Model::kLock:
      return CheckLock(key, clocks, verdict.promises[Promise::kLocks]);
    case Model::kCache:
      return CheckCache(key, verdict.promises[Promise::kCaches]);
    case Model::kBank:
      return CheckBank(key, verdict);
    case Model::kShop:
      return CheckShop(key, verdict);
    case Model::kSession:
      return CheckSession(key, verdict.promises[Promise::kSessions]);
    case Model::kWatch:
      return CheckWatch(key, verdict.promises[Promise::kWatches]);
  }
}

}  // namespace

absl::StatusOr<Verdict> Check(const History& history) {
  Verdict verdict;
  const ClockJumps clocks(history.faults);
  SearchBudget budget;
  std::optional<SiteLossCheck> loss;
  if (history.site_loss.has_value()) loss.emplace(history, *history.site_loss, verdict);
  for (Operations& operations : GroupByKey(history)) {
    KeyHistory key{.operations = std::move(operations)};
    std::ranges::stable_sort(key.operations, {}, &Operation::start);
    HENGE_RETURN_IF_ERROR(IndexWriters(key));
    HENGE_RETURN_IF_ERROR(FindFinalRead(key));
    HENGE_RETURN_IF_ERROR(CheckShopClients(key));
    CheckPhantoms(key, verdict.promises[Promise::kNoPhantom]);
    CheckAgreement(key, verdict.promises[Promise::kAgreement]);
    if (loss.has_value()) loss->JudgeAndExcuse(key);
    CheckModel(key, clocks, budget, verdict);
  }
  if (loss.has_value()) loss->SumUp();
  std::erase_if(verdict.promises, [](const auto& entry) {
    return entry.second.checked() == 0 && entry.second.result() == Result::kHolds;
  });
  if (verdict.promises.empty()) verdict.result = Result::kUndecided;
  for (const auto& [promise, tally] : verdict.promises) verdict.result = std::max(verdict.result, tally.result());
  for (const Observation& seen : history.observations) verdict.result = std::max(verdict.result, ResultOf(seen));
  return verdict;
}

}  // namespace henge::chaos
