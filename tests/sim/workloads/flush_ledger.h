// A bucket, spread over many partitions, that clients fill and flush. The ledger generates the commands and checks
// their replies (I40).
//
// Each flush follows so many new keys that the node replaces the bucket with an empty one instead of deleting key by
// key. The TypedWorkload owns the ledger.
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
    int64_t answered = kNever;  // Stays kNever unless a majority of the owners stood behind the reply.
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
