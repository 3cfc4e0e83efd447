// The requests and answers of the clients in a simulated run. The checkers judge a run by this, never by a server's
// clock.
//
// Every mutation has its own number, which is its operation id and part of its value. Each value that is read therefore
// names the write that made it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "tests/sim/checkers/wall_log.h"

namespace henge::sim {

using MutationId = uint64_t;  // from 1; versions that others wrote have ids far above

enum class OpStatus : uint8_t {
  kInvoked,  // no answer yet; counts as kInfo at the end of the run
  kOk,
  kFail,  // definitely not applied
  kInfo,  // unknown: may take effect at any later time
};

struct MutationRecord {
  MutationId id = 0;
  std::string key;
  bool is_delete = false;
  bool blind = false;             // no context was sent
  bool covers_by_server = false;  // a delete without a context: covers what the coordinator read
  bool last_writer_wins = false;  // the policy of its bucket
  bool strict = false;            // W owners, with R + W > N
  int client = 0;
  // The versions that the context covers, as far as this client knows: values that it read, tombstones, and expired
  // values.
  std::set<MutationId> observed;
  // The deletes in `observed` whose past the context does not cover in full. A blind write's context also covers lower
  // counters of its coordinator, and with them deletes that the client never saw. A write with this context replaces
  // such a delete, but had not seen what the delete had seen.
  std::set<MutationId> in_passing;
  OpStatus status = OpStatus::kInvoked;
  int64_t expires_at_ms = 0;  // of the value, as the client has asked; 0 = never
  int attempts = 0;
  // Set at the end of the run.
  size_t times_minted = 0;  // how many dots it has; a retry may have minted it again
  bool touched = false;     // a touch changed when the value expires
  bool reaped = false;      // a round of reaping has erased it
  MonotonicTime invoked_at{}, done_at{};
  uint32_t durable = 0, primaries = 0, fallbacks = 0;  // of the ack
  uint32_t w = 0;
};

// A touch whose expiry no other one names. None comes during a run.
struct TouchRecord {
  std::string key;
  int64_t expires_at_ms = 0;
  bool acked = false;
};

struct ReadRecord {
  std::string key;
  int client = 0;
  uint32_t r = 0;
  bool final = false;   // after the heal, from all replicas
  bool strict = false;  // R owners, with R + W > N
  MonotonicTime invoked_at{}, done_at{};
  std::vector<MutationId> values;  // in the order of the reply
  std::set<MutationId> known;      // `values`, and the deletes and expired values that the context covers
  bool context_covers_values = true;
  bool context_covers_past = true;  // all that the writers of the values had seen
  WallSpan clock = {};              // of the node that answered, between the two times
};

class History {
 public:
  MutationRecord& NewMutation(std::string key, int client);
  void AddRead(ReadRecord read) { reads_.push_back(std::move(read)); }

  // Returns the expiry that the touch must name.
  int64_t NewTouch(std::string key);
  void AckTouch(int64_t expires_at_ms);
  const std::vector<TouchRecord>& touches() const { return touches_; }

  const MutationRecord* Find(MutationId id) const;
  MutationRecord* Find(MutationId id);
  const std::vector<MutationRecord>& mutations() const { return mutations_; }
  const std::vector<ReadRecord>& reads() const { return reads_; }

  // Everything that `from` descends from: what the writers' contexts covered, directly or through other writes. Failed
  // writes carry nothing.
  std::set<MutationId> Ancestors(const std::set<MutationId>& from) const;
  // Like Ancestors, but without deletes that a context covered only in passing.
  std::set<MutationId> Witnessed(const std::set<MutationId>& from) const;

  static std::string ValueOf(MutationId id, size_t padding);
  // The mutation that made `value`, or nullopt if `value` does not have that form.
  static std::optional<MutationId> IdOf(std::string_view value);
  static OpId OpIdOf(uint64_t seed, MutationId id) { return OpId{seed + 1, id}; }

 private:
  std::set<MutationId> Past(const std::set<MutationId>& from, bool in_passing) const;

  std::vector<MutationRecord> mutations_;  // by id
  std::vector<ReadRecord> reads_;
  std::vector<TouchRecord> touches_;  // in the order of their expiries
};

}  // namespace henge::sim
