// One key on three replicas, driven step by step, next to an explicit model of its causal history.
//
// The world uses the production mint and merge, under rules that a test can switch off one by one. For each record it
// also keeps two plain sets: the mints that the record should know, and those that should be live. A record that
// differs from its sets is a violation. So are a reused dot, a lost durable value, a live sibling whose successor is
// live too, and a merge result that depends on the order.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/model/versions/mint.h"
#include "core/model/versions/object.h"

namespace henge {

// The rules that a test can switch off. The defaults are the protocol.
struct Rules {
  enum class Merge {
    kProduction,
    kKeepAll,      // without P1: keeps all siblings, even those that the other's context covers
    kByVvAlone,    // without P1: drops a sibling that the other's vv covers, even if the other has it too
    kCollapseOps,  // without P8: the merge keeps one sibling per op id
  };
  Merge merge = Merge::kProduction;
  bool whole_records = true;     // P1
  bool join_context = true;      // P2
  bool redraw_lifetime = true;   // P3
  bool heed_mark = true;         // P4
  bool mark_in_record = true;    // P4; or the process remembers it, as a fallback does (P12)
  bool overlay = true;           // P5
  bool close_on_failure = true;  // P6
  bool belt = true;              // P7
  bool retry_asks_first = true;  // P8
};

struct Violations {
  int reused_dots = 0;
  int lost_values = 0;
  int false_siblings = 0;
  int unlike_history = 0;   // a record differs from its explicit sets
  int order_dependent = 0;  // another merge order gave other bytes

  int total() const { return reused_dots + lost_values + false_siblings + unlike_history + order_dependent; }
  Violations& operator+=(const Violations& other);
  std::string ToString() const;
};

class World {
 public:
  static constexpr int kReplicas = 3;
  static constexpr int kMintsMax = 32;
  static constexpr int kNobody = -1;

  explicit World(const Rules& rules) : rules_(rules) {}

  // A client's put through replica `at`, with the context of a read from `seen` (kNobody: a blind write). With
  // `commit_fails` the peers get the record, but the disk of `at` never does.
  void Put(int at, int seen, bool commit_fails = false);
  // Sends `put` again through `at`, like a client that got no answer.
  void Retry(int put, int at);
  // Delivers message `index` to its replica. With `kept` it can be delivered again.
  void Deliver(int index, bool kept);
  // Makes the oldest pending commit of `at` durable.
  void Commit(int at);
  // Restarts the process of `at`: its pending commits are lost.
  void Crash(int at);
  // Removes the record from the disk of `at`, as a move does. Does nothing and returns false unless another replica
  // holds at least as much.
  bool Vanish(int at);
  // Sends an old copy of the record to `at`.
  void Return(int stale, int at);
  // Empties the store of `at` and restarts its process with the lifetime that it had before (P7). Does nothing and
  // returns false unless every other replica knows at least two mints of that lifetime. The belt compares counters
  // only, and the twin's first mint has counter 1. Needs AckMeansAll() from the beginning.
  bool Twin(int at);
  // From now on an ack means that every replica has the record, not just one disk.
  void AckMeansAll() { ack_means_all_ = true; }

  bool CanMint() const { return static_cast<int>(mints_.size()) < kMintsMax - 2; }
  int messages() const { return static_cast<int>(net_.size()); }
  int Receiver(int message) const { return net_[message].to; }
  int puts() const { return static_cast<int>(puts_.size()); }
  int stale_copies() const { return static_cast<int>(stale_.size()); }
  bool HasPending(int at) const { return !replicas_[at].pending.empty(); }
  bool HasRecord(int at) const { return replicas_[at].disk.has_value(); }
  // Whether a put through `at` still waits for an ack.
  bool AwaitsAck(int at) const;
  int records() const;
  // The number of live siblings after a merge of all replicas.
  int siblings() const { return static_cast<int>(MergeAll().object.siblings().size()); }

  // Counts the violations as if all replicas were merged now. May be called at any time.
  Violations Check() const;

 private:
  using Set = uint32_t;  // bits of mints, or of puts

  // A record, and the sets that it should agree with.
  struct Copy {
    Object object;
    Set known = 0;
    Set live = 0;
  };
  struct Record {
    Copy copy;
    std::optional<Mark> mark;
  };
  struct Replica {
    std::optional<Record> disk;
    std::vector<Record> pending;
    Minter minter;
    std::optional<Mark> last_mint;  // by this process or an earlier one
  };
  struct Message {
    int to = 0;
    int from = kNobody;  // the coordinator that waits for the ack of `mint`; kNobody for later deliveries
    int mint = 0;
    std::shared_ptr<const Copy> copy;
  };
  struct Mint {
    Dot dot;
    int put = 0;
  };
  struct PutState {
    Set observed = 0;  // the puts that the client had seen, directly or through other puts
    VersionVector context;
    Set context_mints = 0;
    int mint = 0;  // the last mint of this put
    int acks = 0;
    bool minted_twice = false;  // as the rules allow
  };

  const Record* Base(int at) const;
  void MintFor(int put, int at, const VersionVector& context, Set context_mints, bool commit_fails);
  std::optional<Mark> MarkToUse(const Record* base, const VersionVector& joined, const Replica& replica) const;
  void Send(int from, int mint, const Copy& copy);
  void Ack(const Message& message, uint64_t counter);
  Copy MergeAll() const;
  void NewLifetime(int at);
  bool MergeInto(Copy* into, const Copy& other) const;
  void Compare(const Copy& copy);
  Set PutsOf(Set mints) const;
  void CheckOrders(Violations* found) const;

  Rules rules_;
  std::array<Replica, kReplicas> replicas_;
  std::vector<Message> net_;
  std::vector<Mint> mints_;
  std::vector<PutState> puts_;
  std::vector<std::shared_ptr<const Copy>> stale_;
  Set acked_ = 0;
  uint64_t next_lifetime_ = 1;
  int twin_ = kNobody;
  bool ack_means_all_ = false;
  Violations violations_;
};

}  // namespace henge
