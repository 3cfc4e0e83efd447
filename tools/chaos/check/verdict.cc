#include "tools/chaos/check/verdict.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::chaos {
namespace {

constexpr std::pair<const char*, const char*> kPromiseTexts[] = {
    {"no-loss", "No acknowledged write is lost"},
    {"no-return", "No deleted or replaced value comes back"},
    {"no-phantom", "Reads show only what was written"},
    {"siblings", "Only concurrent writes are siblings"},
    {"agreement", "All nodes show the same at the end"},
    {"expiry", "No value outlives its TTL"},
    {"counters", "Each increment counts once"},
    {"sets", "A set keeps each member until its removal"},
    {"queues", "A queue delivers each item once"},
    {"linearizable", "Registers are linearizable"},
    {"locks", "A lock has one holder, and its tokens grow"},
    {"watches", "A watcher ends with the final state"},
    {"caches", "No hit of a cache shows a replaced value"},
    {"sums", "The accounts of a bank keep their sum"},
    {"whole-transfers", "No audit shows half of a transfer"},
    {"transfers", "Each acknowledged transfer counts once"},
    {"whole-pages", "A page shows whole transactions"},
    {"fresh-pages", "A page lacks no earlier transaction"},
    {"transactions", "A transaction counts once, unless refused"},
    {"sessions", "A session lives while one site renews it"},
    {"recovery-point", "No write from before the recovery point is lost"},
    {"shipped", "No write that WAITSITES has confirmed is lost"},
};
static_assert(std::size(kPromiseTexts) == static_cast<size_t>(Promise::kShipped) + 1);

}  // namespace

const char* NameOf(Promise promise) { return kPromiseTexts[static_cast<size_t>(promise)].first; }
const char* ClaimOf(Promise promise) { return kPromiseTexts[static_cast<size_t>(promise)].second; }

const char* NameOf(Result result) {
  return result == Result::kHolds ? "holds" : result == Result::kUndecided ? "undecided" : "violated";
}

void Tally::Violated(std::string text, std::vector<const Operation*> operations) {
  if (violations_++ == 0) evidence_.clear();
  if (evidence_.size() == kEvidenceMax) return;
  std::erase(operations, nullptr);
  std::ranges::sort(operations, {}, [](const Operation* one) { return std::pair(one->start, one->line); });
  operations.erase(std::unique(operations.begin(), operations.end()), operations.end());
  evidence_.push_back({std::move(text), std::move(operations)});
}

void Tally::Undecided(std::string text, const Operation& operation) {
  if (evidence_.empty()) evidence_.push_back({std::move(text), {&operation}});
}

Result Tally::result() const {
  return violations_ > 0 ? Result::kViolated : evidence_.empty() ? Result::kHolds : Result::kUndecided;
}

std::string Tally::Summary() const {
  const std::string checks = absl::StrCat(checked_, checked_ == 1 ? " check" : " checks");
  const std::string counts = violations_ == 0 ? checks : absl::StrCat(violations_, " of ", checks, " failed");
  return remark_.empty() ? counts : absl::StrCat(counts, "; ", remark_);
}

}  // namespace henge::chaos
