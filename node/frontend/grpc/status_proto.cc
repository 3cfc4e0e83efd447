#include "node/frontend/grpc/status_proto.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "core/model/messages/command_message.h"
#include "node/frontend/grpc/explain_proto.h"
#include "node/frontend/grpc/figures_proto.h"
#include "node/rpc/status_convert.h"

namespace henge {
namespace {

const char* DiskName(DiskClass disk) {
  switch (disk) {
    case DiskClass::kPlenty:
      return "plenty";
    case DiskClass::kNoCopies:
      return "no-copies";
    case DiskClass::kControlOnly:
      return "control-only";
    case DiskClass::kFull:
      return "full";
  }
  return "unknown";
}

const char* LivenessName(Liveness liveness) {
  switch (liveness) {
    case Liveness::kAlive:
      return "alive";
    case Liveness::kSuspect:
      return "suspect";
    case Liveness::kDead:
      return "dead";
  }
  return "unknown";
}

void PendingToProto(const PendingHints& pending, v1::PendingHints* out) {
  out->set_target(pending.target.value());
  out->set_hints(pending.hints);
  out->set_bytes(pending.bytes);
  out->set_since_ms(static_cast<uint64_t>(std::max<int64_t>(pending.oldest_ms, 0)));
  out->set_awaited(pending.awaited.value());
}

uint64_t Milliseconds(Duration duration) {
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

void PeerEntropyToProto(const PeerEntropy& peer, v1::EntropyPeer* to) {
  constexpr size_t kPartitionsShownMax = 64;
  to->set_member(peer.peer.value());
  to->set_segments_differing(peer.leaves_differing);
  if (peer.oldest_min.has_value()) to->set_oldest_ms(Milliseconds(*peer.oldest_min));
  if (peer.oldest_max.has_value()) to->set_oldest_max_ms(Milliseconds(*peer.oldest_max));
  if (peer.finished.has_value()) to->set_finished_ms(Milliseconds(*peer.finished));
  if (peer.convergence.has_value()) to->set_convergence_ms(Milliseconds(*peer.convergence));
  if (peer.settled.has_value()) to->set_settled_ms(Milliseconds(*peer.settled));
  to->set_hash(peer.hash);
  to->set_unreachable(peer.unreachable);
  to->set_partitions_differing(peer.partitions.size());
  std::vector<DifferencesOf::OfPartition> worst = peer.partitions;
  std::stable_sort(worst.begin(), worst.end(), [](const auto& a, const auto& b) { return a.leaves > b.leaves; });
  worst.resize(std::min(worst.size(), kPartitionsShownMax));
  for (const DifferencesOf::OfPartition& one : worst) {
    v1::EntropyPeer::OfPartition* shown = to->add_partitions();
    shown->set_partition(one.partition.value());
    shown->set_segments(one.leaves);
  }
}

void SplitsToProto(const NodeFigures& figures, const ClusterState& state, v1::NodeStatusReply* reply) {
  reply->set_splits_paused(state.splits_paused);
  for (const auto& [partition, bytes] : figures.tablet_bytes)
    (*reply->mutable_tablet_bytes())[uint32_t{partition.value()}] = bytes;
  for (const Bucket& bucket : state.buckets) {
    if (bucket.shared()) reply->add_shared_buckets(bucket.id.value());
  }
  if (!figures.split.has_value()) return;
  const SplitStatus& split = *figures.split;
  v1::SplitProgress* const out = reply->mutable_split();
  out->set_bucket(split.bucket);
  out->set_first_slot(split.tablet.first_slot);
  out->set_last_slot(split.tablet.last_slot);
  out->set_begun(split.has_begun);
  out->set_share(static_cast<double>(split.progress.segments) / KeySelection::kSegments);
  out->set_waits_for(MessageToWire(absl::UnavailableError(split.progress.waits_for)));
}

}  // namespace

void PeerToProto(const PeerHub::PeerState& peer, const NodeFigures& figures, v1::PeerStatus* out) {
  out->set_member(peer.member.value());
  out->set_connected(peer.connected);
  out->set_liveness(LivenessName(figures.liveness->Of(peer.member)));
  for (const LivenessSnapshot::Entry& entry : figures.liveness->entries()) {
    if (entry.member == peer.member) out->set_incarnation(entry.incarnation);
  }
  for (const PeerHealth& health : figures.health) {
    if (health.peer != peer.member) continue;
    out->set_disqualified(health.disqualified);
    out->set_latency_p95_us(
        static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(health.latency_p95).count()));
  }
  out->set_calls(figures.figures.Of("henge_peer_calls_total", peer.name));
  out->set_failures(figures.figures.Of("henge_peer_calls_failed_total", peer.name));
}

void NodeFiguresToProto(const NodeFigures& figures, const FigureList& before, const ClusterState& state,
                        v1::NodeStatusReply* reply) {
  FiguresToProto(figures.figures, before, reply);
  for (const PendingHints& pending : figures.hints) PendingToProto(pending, reply->add_hints());
  for (const PeerEntropy& peer : figures.peers) PeerEntropyToProto(peer, reply->add_entropy());
  for (const auto& [wait, partitions] : figures.reaping_waits) {
    WaitToProto(wait, state, reply->add_reaping_waits());
    reply->mutable_reaping_waits()->rbegin()->set_partitions(partitions);
  }
  reply->set_disk(DiskName(figures.disk));
  SplitsToProto(figures, state, reply);
  for (const BucketKeys& keys : figures.keys) {
    v1::BucketKeys* shown = reply->add_keys();
    shown->set_bucket(keys.bucket.value());
    shown->set_live(keys.live);
    shown->set_records(keys.records);
    shown->set_estimated(keys.estimated);
  }
}

}  // namespace henge
