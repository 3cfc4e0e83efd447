#include "tools/cli/cluster/status_json.h"

#include "tools/cli/cluster/upgrade_command.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {

Json StatusJson(const NodeStatus& status) {
  Json json = {{"state", status.state},
               {"serves_nobody", status.serves_nobody},
               {"not_ready", status.not_ready},
               {"program_version", status.version},
               {"upgrade", UpgradeJson(status.upgrade)},
               {"member", status.member},
               {"store", Hex(status.store)},
               {"state_version", status.state_version},
               {"uptime_s", status.uptime_s},
               {"shards", status.shards},
               {"owned_partitions", status.owned_partitions},
               {"resident_bytes", status.resident_bytes},
               {"cpu_seconds", status.cpu_seconds},
               {"disk", status.disk},
               {"refused_as_second_by", status.refused_as_second},
               {"second_processes", status.second_processes},
               {"recovering_partitions", status.recovering_partitions},
               {"clock_ahead_ms", status.clock_ahead_ms}};
  json["reaping_waits"] = Json::array();
  for (const ReapingWaitView& wait : status.reaping_waits) json["reaping_waits"].push_back(ReapingWaitJson(wait));
  json["hints"] = Json::array();
  for (const PendingHintsView& pending : status.hints) {
    json["hints"].push_back({{"target", pending.target},
                             {"hints", pending.hints},
                             {"bytes", pending.bytes},
                             {"since_ms", pending.since_ms},
                             {"awaited", pending.awaited}});
  }
  json["keys"] = Json::array();
  for (const BucketKeysView& keys : status.keys) {
    json["keys"].push_back(
        {{"bucket", keys.bucket}, {"live", keys.live}, {"records", keys.records}, {"estimated", keys.estimated}});
  }
  json["peers"] = Json::array();
  for (const PeerView& peer : status.peers) {
    json["peers"].push_back({{"member", peer.member},
                             {"connected", peer.connected},
                             {"liveness", peer.liveness},
                             {"incarnation", peer.incarnation},
                             {"disqualified", peer.disqualified},
                             {"latency_p95_us", peer.latency_p95_us},
                             {"calls", peer.calls},
                             {"failures", peer.failures}});
  }
  json["splits_paused"] = status.splits_paused;
  if (status.split.has_value()) {
    const SplitView& split = *status.split;
    json["split"] = Json{{"bucket", split.bucket}, {"first_slot", split.first_slot}, {"last_slot", split.last_slot},
                         {"begun", split.begun},   {"share", split.share},           {"waits_for", split.waits_for}};
  }
  json["figures"] = FiguresJson(status, "");
  return json;
}

}  // namespace henge::cli
