// All interleavings of a move with one write, strict reads and failures, over the real step function, tallies and
// fence.
//
// One partition, four nodes. Each node learns each version of the cluster state at its own time. The model finds
// each strict read that misses an acknowledged write, or one that an earlier strict read has shown. It also finds a
// write whose last copy goes, and a key that returns after it was reaped.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace henge::move_test {

// A rule that a history does without.
enum class Plant : uint8_t {
  kNone,
  kNoBarrier,     // P25: a step begins before all have ended what they began under earlier ones
  kOneFlip,       // P25: the former owners take no more writes from the instant at which reads count from the new ones
  kCopiesAtOnce,  // P26: a new owner copies before all know that writes go to both lists
  kCopiesOfQuorum,     // P26: a new owner compares its copy with a majority of the old ones
  kOneQuorum,          // P27: a write needs its quorum among the owners only
  kReadsStayHere,      // P27: a strict read leaves what it shows on the owners only
  kOverwritingTables,  // P45: a table replaces the record that the store has
  kStaleTables,        // P45: a table takes a page that was read before a round of reaping
  kLateDrops,          // P46: a partition is dropped whatever has come since its records were sent
};

struct Scenario {
  std::vector<uint32_t> before;              // the owners, by node: 1 to 4
  std::vector<std::vector<uint32_t>> plans;  // where the partition moves to, one after the other
  int write_quorum = 2;
  int read_quorum = 2;       // 0: nobody reads
  int aborts = 0;            // how often a move may turn back
  int wipes = 0;             // how many nodes may lose their disk
  uint32_t rolled_back = 0;  // the node that may once return to its first disk and state; 0 = none
  bool acks = true;          // else the write never ends, and a strict read shows it first
  // A copy waits between its read and its table, and a drop between the sending and its write. The write is a delete,
  // which may be reaped.
  bool tables = false;
  Plant plant = Plant::kNone;
};

struct Exploration {
  size_t states = 0;
  bool complete = false;       // every state was reached
  bool settled = false;        // some history has ended the last plan
  std::string counterexample;  // the shortest history that breaks a promise; empty if none does
};

Exploration Explore(const Scenario& scenario);

}  // namespace henge::move_test
