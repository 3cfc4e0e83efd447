// The result of checking a history. It points into that history, which must outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/chaos/history/history.h"

namespace henge::chaos {

enum class Promise : uint8_t {
  kNoLoss,
  kNoReturn,
  kNoPhantom,
  kSiblings,
  kAgreement,
  kExpiry,
  kCounters,
  kSets,
  kQueues,
  kLinearizable,
  kLocks,
  kWatches,
  kCaches,
  kSums,
  kWholeTransfers,
  kTransfers,
  kWholePages,
  kFreshPages,
  kTransactions,
  kSessions,
  kRecoveryPoint,
  kShipped,
};
// A promise is a guarantee that the checker tests. NameOf returns its name for programs, and ClaimOf states it as a
// sentence for people.
const char* NameOf(Promise promise);
const char* ClaimOf(Promise promise);

// Results are ordered from best to worst.
enum class Result : uint8_t { kHolds, kUndecided, kViolated };

inline Result ResultOf(const Observation& seen) {
  if (seen.holds) return Result::kHolds;
  return seen.too_slow ? Result::kUndecided : Result::kViolated;
}
const char* NameOf(Result result);

struct Evidence {
  std::string text;
  std::vector<const Operation*> operations;  // At least one operation, all of one key, sorted by start time.
};

// Counts how often one guarantee (a promise) was checked and violated, and keeps the evidence.
class Tally {
 public:
  static constexpr size_t kEvidenceMax = 3;

  void Checked(uint64_t count = 1) { checked_ += count; }
  // Records a violation with its evidence. Drops null and repeated entries of `operations`.
  void Violated(std::string text, std::vector<const Operation*> operations);
  void Undecided(std::string text, const Operation& operation);
  // Sets a remark for the report, about something that is no violation but that people should know.
  void Remark(std::string text) { remark_ = std::move(text); }

  Result result() const;
  uint64_t checked() const { return checked_; }
  uint64_t violations() const { return violations_; }
  // Returns the evidence of the first violations or, if there are none, of why the promise is undecided.
  const std::vector<Evidence>& evidence() const { return evidence_; }
  const std::string& remark() const { return remark_; }
  // Returns a text such as "3 of 120 checks failed", followed by the remark.
  std::string Summary() const;

 private:
  uint64_t checked_ = 0;
  uint64_t violations_ = 0;
  std::vector<Evidence> evidence_;
  std::string remark_;
};

struct Verdict {
  // The result for each guarantee that the history has tested. Untested guarantees are absent.
  std::map<Promise, Tally> promises;
  Result result = Result::kHolds;  // The worst result among the promises and the history's observations.
  // Owns a copy of each write that may have been lost with a site. The copies have an unknown outcome, and evidence may
  // point to them.
  std::shared_ptr<std::deque<Operation>> writes_in_doubt;
};

}  // namespace henge::chaos
