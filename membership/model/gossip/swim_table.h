// The state of each member, as one node believes it. The table decides which updates override others, and which ones to
// pass on.
//
// A pure value of one loop. It holds every member of the cluster state, dead ones included, until an operator removes
// the member. So the two sides of a cut always find each other again. Members are walked in the order of ids.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "membership/model/gossip/liveness.h"
#include "membership/model/gossip/swim_message.h"

namespace henge {

// The incarnation of a process that has just started.
inline constexpr uint64_t kIncarnationFirst = 1;
// No honest incarnation gets there: it grows by one for each refuted suspicion.
inline constexpr uint64_t kIncarnationMax = uint64_t{1} << 52;
// How far above the known incarnation of a member another node may raise it. The member itself may raise it further.
inline constexpr uint64_t kIncarnationJumpMax = uint64_t{1} << 20;
// Whether a member with this incarnation can still exceed it, and so refute a suspicion. Forged news may bring a member
// to the top. It then starts again at the bottom, and its peers accept that from itself only: no member stays dead
// forever.
constexpr bool CanBeExceeded(uint64_t incarnation) { return incarnation + 1 < kIncarnationMax; }

struct SuspicionSettings {
  Duration min = std::chrono::seconds(3);   // once enough other members have confirmed it
  Duration max = std::chrono::seconds(15);  // while no other member has
  int confirmations = 2;                    // how many are enough; fewer in a small cluster
};

class SwimTable {
 public:
  struct Entry {
    Liveness liveness = Liveness::kAlive;
    uint64_t incarnation = 0;  // 0 = nothing has been heard of it
    std::string address;       // empty = as in the cluster state
    // While suspect:
    MonotonicTime suspect_since{};
    MonotonicTime suspect_until{};
    std::vector<MemberId> accusers;  // distinct, the latest last; no more than shorten the suspicion
    bool challenged = false;         // this node's own call about the suspicion has ended without a refutation
    // How often this entry was told; kQuiet = it is not told.
    int transmits = kQuiet;
  };
  static constexpr int kQuiet = INT32_MAX;

  enum class Verdict : uint8_t {
    kOld,      // nothing new
    kChanged,  // taken over
    kRefuted,  // a wrong claim about this node, whose incarnation has grown
    kForged,   // an incarnation that no member reaches: refused, or exceeded if it was claimed for this node
  };

  // `address` is this node's own.
  SwimTable(MemberId self, std::string address, SuspicionSettings suspicion);

  // Takes the cluster state's members; `self` stays in any case.
  void SetMembers(std::span<const MemberId> members);

  // Takes an update that `from` has told. Its "dead" counts only as a suspicion, since `from` may be the one that was
  // cut off (P60).
  Verdict Apply(MonotonicTime now, MemberId from, const SwimUpdate& update);
  // This node got no answer from `member`.
  Verdict Suspect(MonotonicTime now, MemberId member);
  // This node has called `member` to tell it of the suspicion of `incarnation`, and the call has ended.
  void NoteChallenged(MemberId member, uint64_t incarnation);
  // Declares the challenged members dead whose suspicion has run out, and returns them.
  std::vector<MemberId> Expire(MonotonicTime now);
  // When Expire has work next; MonotonicTime::max() without any challenged suspect.
  MonotonicTime NextExpiry() const;

  SwimUpdate Own() const { return UpdateOf(self_); }
  SwimUpdate UpdateOf(MemberId member) const;
  bool HasNews() const;
  // Appends the least told news: at most `count` updates, none about `except`. They count as told. A death is told as
  // this node's suspicion, because nodes of 0.5 would believe it unchecked.
  void TakeNews(size_t count, MemberId except, std::vector<SwimUpdate>* out);
  std::vector<SwimUpdate> All() const;

  const std::map<MemberId, Entry>& entries() const { return entries_; }
  const Entry* Find(MemberId member) const;
  uint64_t incarnation() const { return Find(self_)->incarnation; }
  LivenessPtr Snapshot() const;

 private:
  Verdict ApplyOwn(const SwimUpdate& update);
  // The member itself names a lower incarnation, because it can't exceed the one known here.
  Verdict BeginAgain(const SwimUpdate& update, Entry& entry);
  Verdict ApplyAlive(const SwimUpdate& update, Entry& entry);
  Verdict ApplySuspect(MonotonicTime now, const SwimUpdate& update, Entry& entry);
  void SetSuspicionEnd(Entry& entry) const;
  int ConfirmationsNeeded() const;
  int TransmitsMax() const;

  const MemberId self_;
  const SuspicionSettings suspicion_;
  std::map<MemberId, Entry> entries_;
};

}  // namespace henge
