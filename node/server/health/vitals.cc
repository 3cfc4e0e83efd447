#include "node/server/health/vitals.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "core/base/status_macros.h"
#include "core/model/ring/cluster_health.h"
#include "node/guide/event_guide.h"
#include "node/model/problems.h"
#include "node/rpc/status_convert.h"

namespace henge {
namespace {

constexpr Duration kLookInterval = std::chrono::milliseconds(500);
// As for /livez.
constexpr Duration kLoopStuckTime = std::chrono::seconds(5);

struct VitalFigures : FigureSet {
  Gauge ready{this, "henge_ready", "1: /readyz succeeds, so this node does not block the restart of the next one."};
  Gauge stalled{this, "henge_disk_stalled", "1: the disk of the data doesn't finish writes, or refuses them."};
  Gauge may_fail{this, "henge_members_may_fail",
                 "Further members that may fail, judged by this node's links and disk. The least of all nodes counts."};
  Gauge copies_caches{this, "henge_cache_copying", "1: this node is getting keys of a cache that it owns and lacks."};
  Counter lines_lost{this, "henge_log_lines_lost_total", "Lines of the log, audit lines too, that were not written."};
};

struct LinkFigures : FigureSet {
  explicit LinkFigures(const std::string& peer)
      : connected(this, "henge_peer_connected", "1: this node has a connection to the member.", {"peer", peer}) {}
  Gauge connected;
};

uint64_t InMilliseconds(Duration duration) {
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

const char* MeaningOf(const std::string& event) {
  const std::span<const EventRow> rows = EventRows();
  const auto row = std::ranges::find_if(rows, [&event](const EventRow& one) { return event == one.name; });
  return row == rows.end() ? "" : row->meaning;
}

}  // namespace

void Vitals::Start() {
  parts_.node.executor(0).Post([this] { LookAgainAndAgain(); });
}

// The timer's closure is dropped with its loop, which ends before this object does.
void Vitals::LookAgainAndAgain() {
  Look();
  parts_.node.executor(0).RunAt(parts_.clock.Now() + kLookInterval, [this] { LookAgainAndAgain(); });
}

void Vitals::Look() {
  Node& node = parts_.node;
  const RingPtr ring = node.ring();
  const MonotonicTime now = parts_.clock.Now();
  const LivenessPtr liveness = node.gossip().liveness();
  ReadinessFacts facts{.door = node.door().Check(),
                       .disk = parts_.disk.Check(),
                       .rebuilding = node.CountRecovering(),
                       .uptime = now - started_,
                       .service = parts_.signals.service(),
                       .eras_compared = node.eras_compared(),
                       .copies_caches = node.IsCopyingCaches()};
  std::map<MemberId, MonotonicTime> down;
  for (const Member& member : ring->state().members) {
    if (member.id == node.self()) {
      facts.bound = member.store == StoreId() || member.store == node.store_id();
      facts.peer_address = member.peer_address;
      continue;
    }
    const bool reached = parts_.peers.IsConnected(member.id);
    if (!reached || liveness->Of(member.id) == Liveness::kDead) {
      down[member.id] = down_since_.try_emplace(member.id, now).first->second;
    }
    if (member.status == MemberStatus::kRemoved) continue;
    facts.peers.push_back({member.name, reached, parts_.callers.IsConnected(member.id)});
  }
  down_since_ = std::move(down);
  absl::Status ready = readiness_.Judge(facts);
  std::lock_guard lock(mutex_);
  if (ready.ok() && !ready_.ok()) parts_.log.Event(Severity::kInfo, "Ready", {});
  ready_ = std::move(ready);
  looked_ = now;
}

absl::Status Vitals::ready() const {
  HENGE_RETURN_IF_ERROR(parts_.disk.Check());
  HENGE_RETURN_IF_ERROR(parts_.node.door().Check());
  std::lock_guard lock(mutex_);
  if (parts_.clock.Now() - looked_ < kLoopStuckTime) return ready_;
  return absl::UnavailableError("the control loop of this node has not answered for 5 s");
}

// Each member that this node reaches counts as well: it knows nothing of their disks.
int Vitals::CountMayFail(const Ring& ring) const {
  const MemberId self = parts_.node.self();
  std::map<MemberId, ServingMember> serving;
  for (const Member& member : ring.state().members) {
    if (member.id != self && !down_since_.contains(member.id)) serving[member.id] = {};
  }
  if (parts_.signals.service().ok())
    serving[self] = {.reads = parts_.node.CountRecovering() == 0, .writes = TakesPuts()};
  return HealthOf(ring, serving, static_cast<int>(serving.size())).may_fail;
}

void Vitals::AddFigures(FigureList* sum) {
  Look();
  const RingPtr ring = parts_.node.ring();
  const ClusterState& state = ring->state();
  if (std::exchange(counted_, ring) != ring) {
    ring_figures_.paused = static_cast<uint64_t>(CountPausedMoves(state));
    ring_figures_.short_of_copies = static_cast<uint64_t>(CountShortOfCopies(state));
    ring_figures_.sharing_zone = static_cast<uint64_t>(CountSharingAZone(state));
  }
  sum->Add(ring_figures_);
  VitalFigures vital;
  vital.ready = ready().ok() ? 1 : 0;
  vital.stalled = disk_stalled() ? 1 : 0;
  vital.may_fail = static_cast<uint64_t>(CountMayFail(*ring));
  vital.copies_caches = parts_.node.IsCopyingCaches() ? 1 : 0;
  vital.lines_lost += parts_.log.dropped();
  sum->Add(vital);
  for (const Member& member : state.members) {
    if (member.id == parts_.node.self()) continue;
    LinkFigures link(member.name);
    link.connected = parts_.peers.IsConnected(member.id) ? 1 : 0;
    sum->Add(link);
  }
}

void Vitals::Describe(v1::NodeStatusReply* status) const {
  const MonotonicTime now = parts_.clock.Now();
  status->set_not_ready(MessageToWire(ready()));
  for (v1::PeerStatus& peer : *status->mutable_peers()) {
    const auto down = down_since_.find(MemberId(peer.member()));
    if (down != down_since_.end()) peer.set_down_ms(InMilliseconds(now - down->second));
  }
  for (const RecentWarnings::Kind& kind : parts_.log.warnings().List()) {
    v1::RecentWarning* warning = status->add_warnings();
    warning->set_event(kind.event);
    warning->set_peer(kind.peer);
    warning->set_meaning(MeaningOf(kind.event));
    warning->set_count(kind.count);
    warning->set_ago_ms(InMilliseconds(now - std::min(now, kind.last)));
  }
}

}  // namespace henge
