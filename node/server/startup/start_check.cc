#include "node/server/startup/start_check.h"

#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "membership/state/state_store.h"
#include "node/config/path_settings.h"
#include "node/server/startup/exposure.h"
#include "node/server/startup/own_name.h"
#include "node/server/startup/path_checks.h"
#include "node/server/startup/security_files.h"
#include "node/server/startup/shard_count.h"
#include "node/server/startup/start_point.h"
#include "node/shards/identity.h"
#include "platform/net/host_port.h"
#include "platform/net/listen_address.h"
#include "platform/os/file_limit.h"
#include "platform/runtime/spdlog_tracer.h"
#include "platform/runtime/system_clock.h"
#include "platform/tls/tls_version.h"

namespace henge {
namespace {

absl::Status CheckPort(const std::string& address, const HoldsPort& holds_port, Tracer& log) {
  absl::Status bound = BindAddress(address).status();
  if (absl::IsNotFound(bound)) LogUnknownName(address, bound, log);
  return absl::IsUnavailable(bound) && holds_port(address) ? absl::OkStatus() : bound;
}

// Each would bind alone.
absl::Status CheckPortsDiffer(const NodeConfig& config) {
  const std::pair<const char*, HostPort> ports[] = {
      {"admin_listen", SplitHostPort(config.admin_listen)},
      {"client_listen", SplitHostPort(config.client_listen)},
      {"peer_listen", SplitHostPort(config.peer_listen)},
      {"resp_listen", SplitHostPort(config.resp_listen)},
      {"resp_cluster_listen", SplitHostPort(config.resp_cluster_listen)},
      {"resp_sentinel_listen", SplitHostPort(config.resp_sentinel_listen)},
      {"memcached_listen", SplitHostPort(config.memcached_listen)},
      {"site_listen", SplitHostPort(config.site_listen)}};
  for (size_t i = 0; i < std::size(ports); ++i) {
    const auto& [name, one] = ports[i];
    for (const auto& [other_name, other] : std::span(ports).subspan(i + 1)) {
      const bool overlap = one.host == other.host || IsWildcardHost(one.host) || IsWildcardHost(other.host);
      if (!overlap || one.port != other.port || one.port == "0" || one.port.empty()) continue;
      return absl::InvalidArgumentError(
          absl::StrCat(name, " and ", other_name, " both have port ", one.port, ": give each a port of its own"));
    }
  }
  return absl::OkStatus();
}

bool WaitsForName(const absl::Status& error) {
  return absl::IsNotFound(error) && absl::StartsWith(error.message(), "can't listen on ");
}

absl::Status CheckStoredData(const NodeConfig& config, Tracer& log) {
  HENGE_ASSIGN_OR_RETURN(StoreNotes notes, InspectStore(config.store));
  StopEvent never;
  return CheckFitsStore(config, std::move(notes), /*asks_seeds=*/true, never, log);
}

}  // namespace

std::vector<absl::Status> CheckSurroundings(const NodeConfig& config, const HoldsPort& holds_port, Tracer& log) {
  std::vector<absl::Status> errors = CheckSecurityFiles(config);
  errors.insert(errors.begin(), CheckLogFile(config.log_file));
  errors.push_back(CheckOthersCanReach(config.members, config.name, config.client_listen, config.peer_listen));
  errors.push_back(IsExposed(config, log).status());
  errors.push_back(ShareFiles(RaiseFileLimit(), config.members.size(), ShardCount(config)).status());
  for (const std::string* address :
       {&config.admin_listen, &config.client_listen, &config.peer_listen, &config.resp_listen,
        &config.resp_cluster_listen, &config.resp_sentinel_listen, &config.memcached_listen, &config.site_listen}) {
    if (!address->empty()) errors.push_back(CheckPort(*address, holds_port, log));
  }
  errors.push_back(CheckPortsDiffer(config));
  errors.push_back(CheckDataDir(config.store.data_dir));
  errors.push_back(CheckReadyFile(config.ready_file));
  std::erase(errors, absl::OkStatus());
  return errors;
}

absl::Status CheckFitsStore(const NodeConfig& config, StoreNotes notes, bool asks_seeds, StopEvent& stop, Tracer& log) {
  TrialNotes store(std::move(notes));
  HENGE_ASSIGN_OR_RETURN(const std::optional<StartPoint> start, StoredStartPoint(config, store));
  if (!start.has_value()) return absl::OkStatus();
  if (asks_seeds) HENGE_RETURN_IF_ERROR(CheckSeedsOf(config, *start, stop));
  WarnOfIgnoredZone(config, start->member(), log);
  HENGE_RETURN_IF_ERROR(CheckOwner(store, start->state, start->self));
  return LoadState(store, start->state, start->self).status();
}

std::vector<absl::Status> CheckStart(const NodeConfig& config) {
  if (config.encrypts()) {
    if (absl::Status status = RequireTls13(); !status.ok()) return {status};
  }
  SystemClock clock;
  const auto log = SpdlogTracer::Open({.level = Severity::kWarning, .node = config.name}, clock);
  if (!log.ok()) return {log.status()};
  WarnOfSharedAuthorities(config, **log);
  WarnOfLiteralPaths(config, **log);
  const bool runs = IsDataDirInUse(config.store.data_dir);
  std::vector<absl::Status> errors = CheckSurroundings(
      config, [runs](const std::string&) { return runs; }, **log);
  std::erase_if(errors, WaitsForName);  // no refusal, and the log has said it
  // The seeds are asked with the node's certificates, and a store needs its directory.
  if (!errors.empty()) return errors;
  if (absl::Status status = CheckStoredData(config, **log); !status.ok()) return {status};
  return {};
}

}  // namespace henge
