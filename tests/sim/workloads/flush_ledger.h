// A spread bucket that clients fill and flush. The ledger generates the commands and checks their replies (I40).
//
// A round writes so many new keys that the next flush swaps the bucket. The TypedWorkload owns the ledger.
#pragma once

#include <cstdint>
#include <vector>

#include "tests/sim/workloads/typed_ledger.h"

namespace henge::sim {

class FlushLedger {
 public:
  static constexpr char kBucket[] = "flushed";

  // `violations` must outlive the ledger.
  explicit FlushLedger(Violations* violations) : violations_(violations) {}

  TypedStep Change(SimRandom& random);
  TypedStep Read();

 private:
  static constexpr int64_t kNever = INT64_MAX;
  // When a command was sent and answered, counted in this ledger's events.
  struct Span {
    int64_t sent = 0;
    int64_t answered = kNever;  // Set only by an exclusive reply.
    bool is_refused = false;
  };

  TypedStep Record(std::vector<Span>* spans, CommandWords words);
  void Judge(size_t round, int64_t read_sent, bool is_shown);

  Violations* const violations_;
  int64_t events_ = 0;
  std::vector<Span> rounds_;
  std::vector<Span> flushes_;
};

}  // namespace henge::sim
