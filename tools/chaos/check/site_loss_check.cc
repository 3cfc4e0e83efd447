#include "tools/chaos/check/site_loss_check.h"

#include <algorithm>
#include <deque>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/check.h"

namespace henge::chaos {
namespace {

// Returns the acknowledged writes that the final read must show, because nothing can have undone them.
Operations LastingWrites(const KeyHistory& key) {
  const Model model = key.operations.front()->model;
  Operations writes = key.operations;
  std::erase_if(writes, [](const Operation* one) { return one->reads() || !one->may_apply(); });
  if (model == Model::kValues) {
    const bool once = writes.size() == 1 && writes[0]->verb == Verb::kPut && writes[0]->duration == Micros(0);
    return once && writes[0]->ok() ? writes : Operations();
  }
  if (model != Model::kSet) return {};
  ValueSet removed;
  for (const Operation* write : writes) {
    if (write->verb == Verb::kRemove) removed.insert(write->value);
  }
  std::erase_if(writes, [&removed](const Operation* one) { return !one->ok() || removed.contains(one->value); });
  return writes;
}

}  // namespace

SiteLossCheck::SiteLossCheck(const History& history, const SiteLoss& loss, Verdict& verdict)
    : loss_(loss), verdict_(verdict) {
  verdict_.writes_in_doubt = std::make_shared<std::deque<Operation>>();
  for (const Operation& one : history.operations) {
    if (one.shipped && one.ok() && one.start < loss.time) shipped_until_ = std::max(shipped_until_, one.end);
  }
}

bool SiteLossCheck::IsInDoubt(const Operation& operation) const {
  const bool changes = !operation.reads() && (operation.verb != Verb::kPop || !operation.values.empty());
  return changes && operation.ok() && operation.start < loss_.time &&
         operation.end > std::max(loss_.recovery_point, shipped_until_);
}

void SiteLossCheck::JudgeWrite(const KeyHistory& key, const Operation& write) {
  HENGE_CHECK(key.final_read != nullptr);
  if (write.start >= loss_.time) return;
  const bool lost = !key.final_values.contains(write.value);
  const auto judge = [&](Promise promise, const char* why) {
    Tally& tally = verdict_.promises[promise];
    tally.Checked();
    if (lost) tally.Violated(absl::StrCat(Quote(write.value), " is lost, although ", why), {&write, key.final_read});
  };
  if (write.end <= loss_.recovery_point)
    judge(Promise::kRecoveryPoint, "it was acknowledged before the recovery point");
  if (write.end <= shipped_until_) judge(Promise::kShipped, "another site had confirmed it");
  if (!IsInDoubt(write)) return;
  ++traced_in_doubt_;
  if (!lost) return;
  ++lost_in_doubt_;
  first_lost_ = std::min(first_lost_, write.end);
}

void SiteLossCheck::CountRepeatedItems(const KeyHistory& key) {
  ValueSet taken_in_doubt;
  for (const Operation* taker : key.operations) {
    if (!taker->ok() || (taker->verb != Verb::kPop && taker != key.final_read)) continue;
    for (const std::string& value : taker->values) {
      if (!IsInDoubt(*taker)) {
        repeated_items_ += taken_in_doubt.erase(value);
      } else if (!taken_in_doubt.insert(value).second) {
        // The loss of a site excuses an item that is delivered again at the surviving site, but not one that the lost
        // site itself delivered twice.
        Tally& tally = verdict_.promises[Promise::kQueues];
        tally.Checked();
        tally.Violated(Quote(value) + " has come twice at the lost site", {Find(key.writers, value), taker});
      }
    }
  }
}

void SiteLossCheck::JudgeAndExcuse(KeyHistory& key) {
  if (key.final_read != nullptr) {
    for (const Operation* write : LastingWrites(key)) JudgeWrite(key, *write);
  }
  if (key.operations.front()->model == Model::kQueue) CountRepeatedItems(key);
  for (const Operation*& operation : key.operations) {
    if (!IsInDoubt(*operation)) continue;
    Operation& stand_in = verdict_.writes_in_doubt->emplace_back(*operation);
    stand_in.ending = Ending::kUnknown;
    absl::StrAppend(&stand_in.note, stand_in.note.empty() ? "" : "; ", "acknowledged after the recovery point");
    const auto writer = key.writers.find(operation->value);
    if (writer != key.writers.end() && writer->second == operation) writer->second = &stand_in;
    operation = &stand_in;
  }
}

void SiteLossCheck::SumUp() {
  std::string text =
      absl::StrFormat("the point lies %.2f s before the loss of %s; of %d traceable writes after it, %d %s lost",
                      InSeconds(loss_.time - loss_.recovery_point), loss_.site, traced_in_doubt_, lost_in_doubt_,
                      lost_in_doubt_ == 1 ? "is" : "are");
  if (lost_in_doubt_ > 0)
    absl::StrAppendFormat(&text, ", from %.2f s before the loss on", InSeconds(loss_.time - first_lost_));
  verdict_.promises[Promise::kRecoveryPoint].Remark(std::move(text));
  if (repeated_items_ == 0) return;
  verdict_.promises[Promise::kQueues].Remark(absl::StrCat(repeated_items_, repeated_items_ == 1 ? " item" : " items",
                                                          " came again after a pop beyond the recovery point"));
}

}  // namespace henge::chaos
