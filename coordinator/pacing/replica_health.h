// Rates each replica by the latency of real requests, never by heartbeats (H47).
//
// A value type, owned by a shard's coordinator. A *strike* is a first attempt without an answer within its hedge delay.
// After one strike, requests ask the replica last, and don't wait for it. A probe then tells whether it was only a
// short pause. Several strikes in a row disqualify the replica for the whole node, until it answers a probe in time.
// Attempts that were in progress at a strike can't become another strike, so a short pause under load is one strike.
// Reads and writes have separate latencies and strikes, because a write waits for a disk.
//
// A disqualified replica is *silent* if it has answered nothing for a while. It is dead, or can't be reached from here.
// Earlier requests have waited long enough for it, so later ones don't wait again. This state ends soon after the last
// attempt without an answer, unless probes renew it. After a time without requests, it takes as long as the first time
// until the replica counts as silent.
#pragma once

#include <cstdint>
#include <span>

#include "absl/container/flat_hash_map.h"
#include "coordinator/pacing/latency_window.h"
#include "coordinator/pacing/patience.h"
#include "core/base/ids.h"
#include "core/base/time.h"

namespace henge {

struct ReplicaHealthOptions {
  Duration hedge_delay_initial = std::chrono::milliseconds(20);
  Duration hedge_delay_min = std::chrono::milliseconds(1);
  int strikes_to_disqualify = 3;
  Duration probe_interval = std::chrono::milliseconds(200);
  Duration silence_min = std::chrono::milliseconds(100);  // without any answer, until a replica counts as silent
};

class ReplicaHealth {
 public:
  enum class Work : uint8_t { kRead, kWrite };

  explicit ReplicaHealth(ReplicaHealthOptions options) : options_(options) {}

  // How long a first attempt may take before another owner is asked too: the replica's own recent p95.
  Duration HedgeDelay(MemberId member, Work work = Work::kRead) const;

  // The recent p95, 0 if there were too few answers.
  Duration LatencyP95(MemberId member, Work work = Work::kRead) const;

  // A first attempt or a probe was answered after `latency`. Returns whether that qualified the replica again. The
  // answer to a write never does, because it says nothing about reads.
  bool OnAnswer(MemberId member, Duration latency, Work work = Work::kRead);

  // An attempt that was sent at `sent_at` failed, or has no answer by its hedge delay. Returns whether that
  // disqualified the replica.
  bool OnStrike(MemberId member, MonotonicTime sent_at, MonotonicTime now, Work work = Work::kRead);

  // The replica has answered something, so it is alive. Late answers, errors and answers to later attempts count,
  // too.
  void OnHeard(MemberId member, MonotonicTime now);

  // Another shard of this node has disqualified the replica, or has heard it answer in time again.
  void OnVerdict(MemberId member, bool disqualified, MonotonicTime now);

  // kSilent: it is disqualified, was asked lately, and has answered nothing for silence_min and twice its p95.
  Standing StandingOf(MemberId member, MonotonicTime now) const;
  // How long the replica has answered nothing, although it was asked all the time. Zero if it is not disqualified.
  Duration SilentFor(MemberId member, MonotonicTime now) const;
  // Whether the standing of any replica is worse than kWell.
  bool AnyAvoided() const { return avoided_ > 0; }

  // Whether an avoided replica may be probed now; counts the probe.
  bool TakeProbe(MemberId member, MonotonicTime now);

  // Sorts members by the order in which to ask them: replicas in good standing, then those with a strike, then
  // disqualified ones. Within each group the fastest come first. Latencies within a factor of two count as equal, and
  // `rotation` spreads the load among these.
  void OrderByPreference(std::span<MemberId> members, uint32_t rotation) const;

 private:
  struct Track {
    LatencyWindow latency;
    int strikes = 0;
    MonotonicTime struck_at;
  };
  struct Entry {
    Track reads;
    Track writes;
    bool disqualified = false;
    bool avoided = false;  // counted in avoided_
    MonotonicTime probe_at;
    MonotonicTime heard_at{};          // the last answer of any kind; attempts before it don't count for silence
    bool unanswered = false;           // an attempt since then got no answer by its hedge delay
    MonotonicTime unanswered_since{};  // when the first of those was sent, without a long pause since
    MonotonicTime unanswered_at{};     // when the last of those was given up

    Track& Of(Work work) { return work == Work::kRead ? reads : writes; }
    const Track& Of(Work work) const { return work == Work::kRead ? reads : writes; }
  };

  const Entry* Find(MemberId member) const;
  Duration DelayOf(const Track& track) const;
  // Whether the last attempt without an answer ended so shortly before `at` that it still tells how the replica is.
  bool IsFresh(const Entry& entry, MonotonicTime at) const;
  void NoteUnanswered(MonotonicTime sent_at, MonotonicTime now, Entry* entry);
  // Brings avoided_ up to date after a change of `entry`.
  void Recount(Entry* entry);
  // Lower is asked earlier.
  int Rank(MemberId member) const;

  ReplicaHealthOptions options_;
  absl::flat_hash_map<MemberId, Entry> entries_;  // looked up only, never iterated
  int avoided_ = 0;
};

}  // namespace henge
