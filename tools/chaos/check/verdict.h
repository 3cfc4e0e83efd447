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
  kSessions,
  kRecoveryPoint,
  kShipped,
};
// For programs, and for people.
const char* NameOf(Promise promise);
const char* ClaimOf(Promise promise);

// From the best to the worst.
enum class Result : uint8_t { kHolds, kUndecided, kViolated };

inline Result ResultOf(const Observation& seen) {
  if (seen.holds) return Result::kHolds;
  return seen.too_slow ? Result::kUndecided : Result::kViolated;
}
const char* NameOf(Result result);

struct Evidence {
  std::string text;
  std::vector<const Operation*> operations;  // of one key, in the order of their starts; at least one
};

// The checks and violations of one promise.
class Tally {
 public:
  static constexpr size_t kEvidenceMax = 3;

  void Checked(uint64_t count = 1) { checked_ += count; }
  // Null and repeated operations are dropped.
  void Violated(std::string text, std::vector<const Operation*> operations);
  void Undecided(std::string text, const Operation& operation);
  // What the promise has allowed, but people should know.
  void Remark(std::string text) { remark_ = std::move(text); }

  Result result() const;
  uint64_t checked() const { return checked_; }
  uint64_t violations() const { return violations_; }
  // Of the first violations; if there is none, of why it is undecided.
  const std::vector<Evidence>& evidence() const { return evidence_; }
  const std::string& remark() const { return remark_; }
  // "3 of 120 checks failed", and the remark.
  std::string Summary() const;

 private:
  uint64_t checked_ = 0;
  uint64_t violations_ = 0;
  std::vector<Evidence> evidence_;
  std::string remark_;
};

struct Verdict {
  std::map<Promise, Tally> promises;  // only those that the history has put to the test
  Result result = Result::kHolds;     // with the history's observations
  // Stand-ins for the writes that a lost site may have taken with it. Evidence may point to them.
  std::shared_ptr<std::deque<Operation>> writes_in_doubt;
};

}  // namespace henge::chaos
