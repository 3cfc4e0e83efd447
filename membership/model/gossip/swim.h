// SWIM with Lifeguard (Das et al., 2002; Dadgar et al., 2018): the failure detector of one node, as a pure state
// machine.
//
// Every method takes the time and appends to SwimOutput what the driver has to do. The machine owns no clock, timer or
// connection. Equal inputs and an equal seed give equal outputs. One loop.
//
// Invariants: at most one probe runs at a time; the number of members bounds the calls under way; no member is
// forgotten. The nodes together ask each dead member again about once a second, forever. A member is dead here only
// after it has left this node's own challenge unrefuted (P60).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/base/figures.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "membership/model/gossip/liveness.h"
#include "membership/model/gossip/swim_message.h"
#include "membership/model/gossip/swim_table.h"

namespace henge {

struct SwimSettings {
  Duration probe_interval = std::chrono::seconds(1);
  Duration probe_timeout = std::chrono::milliseconds(400);  // then other members are asked to probe
  int indirect_probes = 3;
  Duration gossip_interval = std::chrono::milliseconds(200);  // while there is news
  int gossip_fanout = 3;
  size_t updates_max = 12;                                 // in one message
  Duration push_pull_interval = std::chrono::seconds(30);  // for up to 16 members; longer in proportion for more
  Duration reconnect_interval_max = std::chrono::seconds(30);
  SuspicionSettings suspicion;
  // Off: there is no local health and no confirmation, a helper's "no answer" doesn't count, and no call tells a
  // suspect that it is one.
  bool lifeguard = true;
  int health_max = 8;
};

struct SwimSend {
  uint64_t id = 0;  // to be given to OnAnswer
  MemberId to;
  SwimCall call;
  Duration timeout{0};
};

struct SwimRespond {
  uint64_t token = 0;
  SwimAnswer answer;
};

enum class SwimEventKind : uint8_t { kAlive, kSuspect, kDead, kRefuted, kForged, kReachedByOthers };

struct SwimEvent {
  SwimEventKind kind;
  MemberId member;
  uint64_t incarnation = 0;  // the one that the member has now; for kForged the one that was claimed
};

struct SwimOutput {
  std::vector<SwimSend> sends;
  std::vector<SwimRespond> responses;
  std::vector<SwimEvent> events;  // in order; each of the first three kinds changes Snapshot()
};

struct SwimFigures : FigureSet {
  Counter probes{this, "henge_gossip_rounds_total", "Rounds of gossip: each probes one member."};
  Counter probes_failed{this, "henge_gossip_probes_failed_total", "Probes without an answer."};
  Counter refutations{this, "henge_gossip_refutations_total", "False suspicions that this node refuted."};
  Counter forged{this, "henge_gossip_forged_total", "Impossible incarnation numbers received by gossip."};
  Gauge health{this, "henge_gossip_health", "Lifeguard's local health score: 0 is healthy.", FigureKind::kGaugeMax};
};

class Swim {
 public:
  Swim(SwimSettings settings, MemberId self, std::string address, uint64_t seed, MonotonicTime now);

  void SetMembers(std::span<const MemberId> members);

  // Does what is due. Call it at NextWake(), or at any time.
  void Tick(MonotonicTime now, SwimOutput* out);
  MonotonicTime NextWake() const;

  // Takes a call of a peer. The answer to `token` comes in `out`, now or from a later method.
  void OnCall(MonotonicTime now, MemberId from, const SwimCall& call, uint64_t token, SwimOutput* out);
  // Takes the answer to a SwimSend, or nullopt if none came. Call it once for each; an unknown id is ignored.
  void OnAnswer(MonotonicTime now, uint64_t id, const std::optional<SwimAnswer>& answer, SwimOutput* out);

  const SwimTable& table() const { return table_; }
  LivenessPtr Snapshot() const { return table_.Snapshot(); }
  int health() const { return health_; }
  const SwimFigures& figures() const { return figures_; }

 private:
  enum class Purpose : uint8_t { kProbe, kHelp, kRelay, kGossip, kPushPull, kReconnect, kChallenge };
  struct UnderWay {
    Purpose purpose;
    MemberId to;
    uint64_t relay_token = 0;
    uint64_t probe = 0;
    uint64_t incarnation = 0;  // of a challenge: the suspected one
  };
  struct Probe {
    uint64_t number = 0;
    MemberId target;
    MonotonicTime direct_until;
    MonotonicTime until;
    bool indirect = false;
    int helpers = 0;
    int helpers_heard = 0;
    bool answered = false;
  };

  void StartProbe(MonotonicTime now, SwimOutput* out);
  void AskHelpers(MonotonicTime now, SwimOutput* out);
  void EndProbe(MonotonicTime now, SwimOutput* out);
  // Pings each new suspect, which refutes the suspicion in its answer if this node can reach it.
  void ChallengeSuspects(SwimOutput* out);
  void Gossip(SwimOutput* out);
  void PushPull(MemberId with, SwimOutput* out);
  void Reconnect(MonotonicTime now, SwimOutput* out);
  void Send(UnderWay call, SwimKind kind, MemberId target, Duration timeout, SwimOutput* out);
  void Absorb(MonotonicTime now, MemberId from, const std::vector<SwimUpdate>& updates, SwimOutput* out);
  void Report(SwimTable::Verdict verdict, const SwimUpdate& update, SwimOutput* out);
  SwimAnswer Answer(MemberId to, const std::vector<SwimUpdate>& heard);

  std::optional<MemberId> NextTarget();
  std::vector<MemberId> Pick(size_t count, Liveness worst, MemberId except);
  void AddHealth(int points);
  Duration Scaled(Duration duration) const { return duration * (health_ + 1); }
  Duration Jittered(Duration duration);
  Duration ReconnectInterval();
  uint64_t Next64();
  template <class T>
  void Shuffle(std::vector<T>& items);

  const SwimSettings settings_;
  const MemberId self_;
  uint64_t random_;
  SwimTable table_;
  int health_ = 0;
  uint64_t next_id_ = 1;
  uint64_t probe_number_ = 0;
  std::map<uint64_t, UnderWay> under_way_;
  std::set<MemberId> challenging_;  // at most one challenge is under way for each member
  std::optional<Probe> probe_;
  std::vector<MemberId> round_;  // members still to be probed, the next one last
  MonotonicTime next_probe_;
  MonotonicTime next_gossip_;
  MonotonicTime next_push_pull_;
  MonotonicTime next_reconnect_;
  SwimFigures figures_;
};

}  // namespace henge
