#include "henge/admin.h"

#include <algorithm>
#include <utility>

#include "client/src/admin/admin_call.h"
#include "client/src/admin/upgrade_admin.h"
#include "client/src/calls/state_request.h"
#include "client/src/calls/wire.h"
#include "core/base/figure_names.h"
#include "core/base/status_macros.h"

namespace henge {
inline namespace v0 {
namespace {

PeerView PeerOf(const v1::PeerStatus& peer) {
  return {.member = peer.member(),
          .connected = peer.connected(),
          .disqualified = peer.disqualified(),
          .latency_p95_us = peer.latency_p95_us(),
          .calls = peer.calls(),
          .failures = peer.failures(),
          .liveness = peer.liveness(),
          .incarnation = peer.incarnation()};
}

EntropyPeerView EntropyOf(const v1::EntropyPeer& peer) {
  EntropyPeerView view;
  view.member = peer.member();
  view.leaves_differing = peer.segments_differing();
  if (peer.has_oldest_ms()) view.oldest_ms = peer.oldest_ms();
  if (peer.has_finished_ms()) view.finished_ms = peer.finished_ms();
  if (peer.has_oldest_max_ms()) view.oldest_max_ms = peer.oldest_max_ms();
  if (peer.has_convergence_ms()) view.convergence_ms = peer.convergence_ms();
  if (peer.has_settled_ms()) view.settled_ms = peer.settled_ms();
  view.unreachable = peer.unreachable();
  view.hash = peer.hash();
  view.partitions_differing = peer.partitions_differing();
  for (const auto& one : peer.partitions()) view.partitions.push_back({one.partition(), one.segments()});
  return view;
}

FigureView FigureOf(const v1::Figure& figure) {
  FigureView view{.name = PresentFigureName(figure.name()),
                  .labels = {figure.labels().begin(), figure.labels().end()},
                  .value = figure.value(),
                  .lately = figure.lately(),
                  .sum = figure.sum()};
  if (figure.kind() == v1::FIGURE_KIND_COUNTER) view.kind = FigureView::Kind::kCounter;
  if (figure.kind() == v1::FIGURE_KIND_GAUGE) view.kind = FigureView::Kind::kGauge;
  if (figure.kind() == v1::FIGURE_KIND_HISTOGRAM) view.kind = FigureView::Kind::kHistogram;
  for (const auto& bucket : figure.buckets()) view.buckets.push_back({bucket.up_to(), bucket.count()});
  return view;
}

// Also under the name that release 0.1 gave it: programs look figures up by name.
void AddFigure(FigureView figure, std::vector<FigureView>* figures) {
  figures->push_back(figure);
  figure.name = FormerFigureName(figure.name);
  if (!figure.name.empty()) figures->push_back(std::move(figure));
}

ReapingWaitView WaitOf(const v1::ReapingWait& wait) {
  return {.why = wait.why(),
          .member = wait.member(),
          .target = wait.target(),
          .text = wait.text(),
          .partitions = wait.partitions(),
          .next_round_ms = wait.next_round_ms()};
}

VersionView VersionOf(const v1::ExplainSibling& sibling) {
  return {.dot_store = sibling.dot_store(),
          .dot_lifetime = sibling.dot_lifetime(),
          .dot_epoch = sibling.dot_epoch(),
          .dot_counter = sibling.dot_counter(),
          .coordinator = sibling.coordinator(),
          .tombstone = sibling.tombstone(),
          .value_bytes = sibling.value_bytes(),
          .value_hash = sibling.value_hash(),
          .expires_at_ms = sibling.expires_at_ms(),
          .hlc = sibling.hlc(),
          .op_id_high = sibling.op_id_high(),
          .op_id_low = sibling.op_id_low(),
          .version = sibling.version(),
          .lock = sibling.lock(),
          .waiters = sibling.waiters()};
}

ReplicaView ReplicaOf(const v1::ExplainReplica& replica) {
  ReplicaView view;
  view.member = replica.member();
  view.name = replica.name();
  view.status = sdk::StatusOf(replica.code(), replica.message());
  view.found = replica.found();
  for (const auto& sibling : replica.siblings()) view.siblings.push_back(VersionOf(sibling));
  for (const auto& entry : replica.context()) {
    view.context.push_back({entry.store(), entry.lifetime(), entry.epoch(), entry.counter()});
  }
  view.written_at_ms = replica.written_at_ms();
  view.digest = replica.digest();
  view.object_bytes = replica.object_bytes();
  view.type = replica.type();
  view.length = replica.length();
  view.pages = replica.pages();
  view.expires_at_ms = replica.expires_at_ms();
  return view;
}

uint64_t SumOf(const std::vector<FigureView>& figures, std::string_view name, std::string_view label,
               uint64_t FigureView::*number) {
  uint64_t sum = 0;
  for (const FigureView& one : figures) {
    const bool meant = label.empty() || std::any_of(one.labels.begin(), one.labels.end(),
                                                    [label](const auto& entry) { return entry.second == label; });
    if (one.name == name && meant) sum += one.*number;
  }
  return sum;
}

}  // namespace

uint64_t NodeStatus::figure(std::string_view name, std::string_view label) const {
  return SumOf(figures, name, label, &FigureView::value);
}

uint64_t NodeStatus::lately(std::string_view name, std::string_view label) const {
  return SumOf(figures, name, label, &FigureView::lately);
}

absl::Status CompareReplicas(std::string_view endpoint, const AdminOptions& options) {
  return sdk::AskFirst(
             endpoint,
             sdk::AdminMethod<v1::CompareReplicasRequest, v1::CompareReplicasReply>(&v1::Admin::Stub::CompareReplicas),
             v1::CompareReplicasRequest(), options)
      .status();
}

absl::StatusOr<NodeStatus> FetchNodeStatus(std::string_view endpoint, const AdminOptions& options) {
  v1::NodeStatusRequest request;
  request.set_hot_keys(options.hot_keys);
  NodeStatus status;
  auto reply = sdk::AskFirst(
      endpoint, sdk::AdminMethod<v1::NodeStatusRequest, v1::NodeStatusReply>(&v1::Admin::Stub::GetNodeStatus), request,
      options, sdk::Repeat::kQuestion, &status.relay);
  if (!reply.ok()) return reply.status();
  status.member = reply->member();
  status.name = reply->name();
  status.cluster = reply->cluster();
  status.store = reply->store();
  status.state_version = reply->state_version();
  status.version = reply->version();
  status.state = reply->state();
  status.disk = reply->disk();
  status.uptime_s = reply->uptime_s();
  status.shards = reply->shards();
  status.owned_partitions = reply->owned_partitions();
  status.resident_bytes = reply->resident_bytes();
  status.cpu_seconds = reply->cpu_seconds();
  status.refused_as_second = reply->refused_as_second();
  status.serves_nobody = reply->serves_nobody();
  status.not_ready = reply->not_ready();
  status.second_processes.assign(reply->second_processes().begin(), reply->second_processes().end());
  status.recovering_partitions = reply->recovering_partitions();
  status.clock_ahead_ms = reply->clock_ahead_ms();
  for (const auto& one : reply->keys()) {
    status.keys.push_back({one.bucket(), one.live(), one.records(), one.estimated()});
  }
  if (const v1::SplitProgress& split = reply->split(); reply->has_split()) {
    status.split = SplitView{split.bucket(), split.first_slot(), split.last_slot(),
                             split.begun(),  split.share(),      split.waits_for()};
  }
  for (const v1::LargeSlot& one : reply->large_slots())
    status.large_slots.push_back({one.bucket(), one.slot(), one.tag(), one.bytes()});
  status.splits_paused = reply->splits_paused();
  for (const auto& entry : reply->tablet_bytes()) status.tablet_bytes[entry.first] = entry.second;
  status.shared_buckets.assign(reply->shared_buckets().begin(), reply->shared_buckets().end());
  for (const auto& wait : reply->reaping_waits()) status.reaping_waits.push_back(WaitOf(wait));
  for (const auto& peer : reply->peers()) status.peers.push_back(PeerOf(peer));
  for (const auto& one : reply->hints()) {
    status.hints.push_back({one.target(), one.hints(), one.bytes(), one.since_ms(), one.awaited()});
  }
  for (const auto& peer : reply->entropy()) status.entropy.push_back(EntropyOf(peer));
  for (const auto& figure : reply->figures()) AddFigure(FigureOf(figure), &status.figures);
  for (const auto& hot : reply->hot_keys()) status.hot_keys.push_back({hot.bucket(), hot.key(), hot.per_second()});
  status.upgrade = sdk::UpgradeOf(reply->upgrade());
  return status;
}

absl::StatusOr<EncodedClusterState> FetchClusterState(std::string_view endpoints, const AdminOptions& options) {
  HENGE_ASSIGN_OR_RETURN(
      auto reply,
      sdk::AskFirst(endpoints,
                    sdk::AdminMethod<v1::ClusterStateRequest, v1::ClusterStateReply>(&v1::Admin::Stub::GetClusterState),
                    sdk::StateRequest(), options));
  return EncodedClusterState{std::move(*reply.mutable_state()), reply.version(), reply.digest()};
}

absl::StatusOr<Explanation> ExplainKey(std::string_view endpoints, std::string_view bucket, std::string_view key,
                                       const AdminOptions& options) {
  v1::ExplainRequest request;
  request.set_bucket(std::string(bucket));
  request.set_key(std::string(key));
  HENGE_ASSIGN_OR_RETURN(
      auto reply,
      sdk::AskFirst(endpoints, sdk::AdminMethod<v1::ExplainRequest, v1::ExplainReply>(&v1::Admin::Stub::Explain),
                    request, options));
  if (reply.code() != 0) return sdk::StatusOf(reply.code(), reply.message());
  Explanation explanation;
  explanation.partition = reply.partition();
  explanation.segment = reply.segment();
  explanation.layout_epoch = reply.layout_epoch();
  explanation.state_version = reply.state_version();
  explanation.owners.assign(reply.owners().begin(), reply.owners().end());
  explanation.fallbacks.assign(reply.fallbacks().begin(), reply.fallbacks().end());
  for (const auto& replica : reply.replicas()) explanation.replicas.push_back(ReplicaOf(replica));
  for (const auto& hint : reply.hints()) explanation.hints.push_back(ReplicaOf(hint));
  explanation.replicas_equal = reply.replicas_equal();
  explanation.answered_by = reply.answered_by();
  explanation.linearizable = reply.linearizable();
  explanation.typed = reply.typed();
  explanation.term = reply.term();
  explanation.sequencer = reply.sequencer();
  if (reply.has_reaping()) explanation.reaping = WaitOf(reply.reaping());
  return explanation;
}

}  // namespace v0
}  // namespace henge
