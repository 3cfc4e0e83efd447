#include "node/server/process/run_node.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "core/base/quick_build.h"
#include "node/config/path_settings.h"
#include "node/frontend/console/caller.h"
#include "node/frontend/http/admin_http.h"
#include "node/frontend/http/supervision.h"
#include "node/grpc_compat/library_log.h"
#include "node/server/process/node_process.h"
#include "node/server/startup/live_settings.h"
#include "node/server/startup/own_name.h"
#include "node/server/startup/path_checks.h"
#include "node/server/startup/security_files.h"
#include "node/server/startup/service_notice.h"
#include "node/shards/open_stores.h"
#include "node/shards/version.h"
#include "platform/os/finishes_within.h"
#include "platform/os/path_advice.h"
#include "platform/os/scheduling.h"
#include "platform/os/stop_signals.h"
#include "platform/os/usable_memory.h"
#include "platform/runtime/error_output.h"
#include "platform/runtime/spdlog_tracer.h"
#include "platform/runtime/system_clock.h"
#include "platform/tls/tls_version.h"

namespace henge {
namespace {

// Enough, because a failed store answers every call at once.
constexpr Duration kFailedDrainTime = std::chrono::seconds(2);
// For the last lines of the log. A terminal that is stopped by Ctrl-S takes none, nor does a pipe that nobody reads.
constexpr Duration kLastLinesTimeMax = std::chrono::milliseconds(500);
// New files are for the node's own user, unless the code names other rights.
constexpr mode_t kOthersMayNothing = 077;

// The format for people's texts on standard error, beside the log.
LogFormat FormatBesideLog(const NodeConfig& config) {
  if (config.log_format == LogFormatChoice::kText) return LogFormat::kText;
  return ErrorFormat(config.log_format == LogFormatChoice::kJson ? "json" : "auto");
}

LogOptions MakeLogOptions(const NodeConfig& config) {
  LogOptions options;
  options.level = config.log_level;
  options.file = config.log_file;
  options.node = config.name;
  // A file is for programs, unless the settings say otherwise.
  const bool for_programs = !config.log_file.empty() && config.log_format == LogFormatChoice::kAuto;
  options.format = for_programs ? LogFormat::kJson : FormatBesideLog(config);
  return options;
}

// False: the log takes no lines, and would also hold up its destructor. The process must then end by _exit().
bool WritesLastLines(SpdlogTracer& log) {
  return FinishesWithin(kLastLinesTimeMax, [&log] { log.Flush(); });
}

int Fail(const NodeConfig& config, const absl::Status& why, SpdlogTracer* log) {
  const LogFormat format = FormatBesideLog(config);
  bool written = true;
  if (log != nullptr) {
    log->Event(Severity::kError, "StartFailed", {{"why", why.ToString()}});
    written = WritesLastLines(*log);
  }
  // A JSON log on standard error has the line already.
  const bool on_error_output = log != nullptr && config.log_file.empty();
  if (!on_error_output || (written && format == LogFormat::kText)) PrintRefusal(format, config.name, why);
  if (!written) _exit(1);
  return 1;
}

// Earlier versions left the folders of the databases readable by everybody.
void CloseFoldersToOthers(const std::string& data_dir, Tracer& log) {
  for (const char* name : {"data", "hints"}) {
    const std::filesystem::path folder = std::filesystem::path(data_dir) / name;
    std::error_code error;
    if (!std::filesystem::is_directory(folder, error)) continue;
    std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
    if (error)
      log.Event(Severity::kWarning, "DataStaysReadable", {{"folder", folder.string()}, {"why", error.message()}});
  }
}

absl::Status PreparePaths(const NodeConfig& config, Tracer& log) {
  const std::string& data_dir = config.store.data_dir;
  WarnOfLiteralPaths(config, log);
  // A store would open in spite of a table that it can't read, and fail later.
  if (absl::Status rights = CheckDataDirRights(data_dir); !rights.ok()) return rights;
  const std::string owner = geteuid() == 0 ? ForeignOwnerOf(data_dir) : "";
  if (!owner.empty()) log.Event(Severity::kWarning, "RootWritesOthersData", {{"path", data_dir}, {"owner", owner}});
  CloseFoldersToOthers(data_dir, log);
  return absl::OkStatus();
}

int Stopped(int status, SpdlogTracer& log) {
  log.Event(Severity::kInfo, "Stopped", {{"exit_status", int64_t{status}}});
  if (!WritesLastLines(log)) _exit(status);
  return status;
}

// Waits for a reason to stop, then stops the node. Returns the exit status of the process, or none if a new node must
// start on the same data.
std::optional<int> RunToTheEnd(std::unique_ptr<NodeProcess> process, const NodeConfig& config, StopEvent& stop,
                               AdminHttp& http, LiveSettings& live, SpdlogTracer& log) {
  http.Attach(process->View());
  live.Follow(std::bind_front(&NodeProcess::SetRates, process.get()));
  const StopEvent::Reason reason = stop.Wait();
  live.Follow(nullptr);
  log.Event(reason.failed ? Severity::kAlarm : Severity::kInfo, "Stopping", {{"why", reason.text}});
  Duration patience = reason.failed ? std::min(config.drain_timeout, kFailedDrainTime) : config.drain_timeout;
  // Only a drained node can start again in this process, and requests that wait for other nodes may take their whole
  // time.
  if (reason.failed && reason.restart) patience += config.drain_timeout;
  bool drained = false;
  // The disk may not answer, but what was acknowledged is on it already. If the time is over, the process ends before
  // this function returns, so the thread may use all of its variables.
  const bool in_time = FinishesWithin(patience + kCloseTimeMax, [&] {
    drained = process->Shutdown(patience);
    http.Detach(reason.restart ? "starting again" : "stopping");
    if (drained) process.reset();
  });
  if (!in_time) log.Event(Severity::kWarning, "CloseTimedOut", {});
  const bool orderly = in_time && drained;
  if (orderly && stop.TakeRestart()) {
    log.Event(Severity::kInfo, "StartingAgain", {{"why", reason.text}});
    return std::nullopt;
  }
  // The store may have failed while it closed. A restart that is still due here is the supervisor's task: status 1.
  const std::optional<StopEvent::Reason> last = stop.reason();
  const int status = reason.failed || (last.has_value() && (last->failed || last->restart)) ? 1 : 0;
  Stopped(status, log);
  if (!orderly) _exit(status);
  return status;
}

void LogMemory(const NodeConfig& config, Tracer& log) {
  const bool limited = config.memory_bytes < MachineMemoryBytes();
  log.Event(
      Severity::kInfo, "Memory",
      {{"usable", config.memory_bytes},
       {"limited_by", std::string(limited ? "control group" : "machine")},
       {"block_cache", uint64_t{config.store.block_cache_bytes}},
       {"record_cache", uint64_t{config.node.record_cache_bytes}},
       {"write_buffers", config.store.write_buffer_bytes * static_cast<uint64_t>(config.store.write_buffers_max)}});
}

// The port for metrics and health. CANCELLED because of `stop`.
absl::StatusOr<std::unique_ptr<AdminHttp>> StartHttp(const NodeConfig& config, const ServiceManager& manager,
                                                     StopEvent& stop, Tracer& log) {
  OwnName own_name(stop, log, [&manager](const std::string& phase) {
    manager.Notify(absl::StrCat("STATUS=the node is ", phase));
    AskForTime(manager);
  });
  return own_name.Listen(config.admin_listen, [&config](const std::string& address) {
    return AdminHttp::Start(address, config.admin_hosts, config.console_is_local() ? CheckOnThisMachine : nullptr);
  });
}

// A port that was chosen at the first start stays.
void KeepPorts(const NodeProcess& process, NodeConfig* config) {
  config->client_listen = process.client_listen();
  config->peer_listen = process.peer_listen();
  config->resp_listen = process.resp_listen();
  config->resp_cluster_listen = process.resp_cluster_listen();
  config->resp_sentinel_listen = process.resp_sentinel_listen();
  config->memcached_listen = process.memcached_listen();
  config->site_listen = process.site_listen();
}

}  // namespace

int RunNode(const NodeConfig& config, ReadyFile& ready, const SettingsReader& read_settings) {
  HoldSignals();
  umask(umask(kOthersMayNothing) | kOthersMayNothing);
  if (config.encrypts()) {
    if (absl::Status status = RequireTls13(); !status.ok()) return Fail(config, status, nullptr);
  }
  StopEvent stop;
  SystemClock clock;
  absl::StatusOr<std::unique_ptr<SpdlogTracer>> tracer = SpdlogTracer::Open(MakeLogOptions(config), clock);
  if (!tracer.ok()) {
    const absl::Status rights = CheckLogFile(config.log_file);  // which knows more of the cause
    return Fail(config, rights.ok() ? tracer.status() : rights, nullptr);
  }
  SpdlogTracer& log = **tracer;
  const absl::StatusOr<std::unique_ptr<SecurityFiles>> security = SecurityFiles::Open(config, clock, log);
  if (!security.ok()) return Fail(config, security.status(), &log);
  LiveSettings live(config, read_settings, log);
  StopSignals signals(stop, [&log, &live, &files = **security] {
    log.Reopen();
    files.Reload();
    live.Reload();
  });
  LibraryLog libraries(clock, log);

  // Threads inherit the setting, so it comes before all threads of the node.
  if (config.batch_scheduling) {
    if (absl::Status status = LetRunningThreadsFinish(); !status.ok()) {
      log.Event(Severity::kWarning, "SchedulingStaysNormal", {{"why", status.ToString()}});
    }
  }
  LogMemory(config, log);
  if (absl::Status paths = PreparePaths(config, log); !paths.ok()) return Fail(config, paths, &log);

  const ServiceManager manager = ServiceManager::FromEnvironment();
  const absl::StatusOr<std::unique_ptr<AdminHttp>> http = StartHttp(config, manager, stop, log);
  if (absl::IsCancelled(http.status())) return Stopped(0, log);
  if (!http.ok()) return Fail(config, http.status(), &log);
  Supervision supervision(manager, **http);
  ServiceNotice notice(ready, config.ready_fd, FormatBesideLog(config) == LogFormat::kText, manager, **http, log);
  NodeConfig now = config;
  now.admin_listen = (*http)->address();
  for (;;) {
    absl::StatusOr<std::unique_ptr<NodeProcess>> process =
        NodeProcess::Start(now, clock, log, stop, notice, **security, read_settings);
    // The disk has filled up since the store was opened. A full disk also cancels a join.
    if (!process.ok() && stop.TakeRestart()) {
      notice.TellPhase(kWaitsForSpace);
      stop.WaitFor(kSpaceCheckPause);
      continue;
    }
    if (absl::IsCancelled(process.status())) {
      const std::optional<StopEvent::Reason> reason = stop.reason();
      return Stopped(reason.has_value() && reason->failed ? 1 : 0, log);
    }
    if (!process.ok()) return Fail(config, process.status(), &log);
    KeepPorts(**process, &now);
    log.Event(Severity::kInfo, "Listening",
              {{"client_address", (*process)->client_address()},
               {"peer_address", (*process)->peer_address()},
               {"admin_address", now.admin_listen},
               {"resp_address", now.resp_listen},
               {"memcached_address", now.memcached_listen},
               {"site_address", now.site_listen},
               {"release", std::string(kHengeVersion)}});
    if (kIsQuickBuild) log.Event(Severity::kInfo, "QuickBuild", {{"this_is", std::string(kQuickBuildAdvice)}});
    supervision.Started();
    const std::optional<int> status = RunToTheEnd(*std::move(process), config, stop, **http, live, log);
    if (status.has_value()) return *status;
  }
}

}  // namespace henge
