#include "node/server/startup/restart_check.h"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "node/server/startup/path_checks.h"
#include "node/server/startup/start_check.h"
#include "platform/net/host_port.h"
#include "platform/os/thread_name.h"
#include "platform/os/usable_cpu.h"
#include "platform/os/usable_memory.h"

namespace henge {
namespace {

constexpr auto kRestartCheckInterval = std::chrono::seconds(10);
// A full check reads the store's log.
constexpr Duration kFullCheckInterval = std::chrono::minutes(1);
// Well within the time that `henge doctor` waits by default.
constexpr auto kFreshAnswerTime = std::chrono::seconds(3);

// The warnings of a start are in the log already.
class NoLog : public Tracer {
 public:
  bool Enabled(Severity) const override { return false; }
  void Event(Severity, std::string_view, std::initializer_list<TraceField>) override {}
};

}  // namespace

RestartCheck::RestartCheck(NodeConfig running, SettingsReader read_settings, MetaStore& store, SecurityFiles& security,
                           const Clock& clock, Tracer& tracer)
    : running_(std::move(running)),
      read_settings_(std::move(read_settings)),
      database_(DatabaseIn(running_.store.data_dir)),
      security_(security),
      clock_(clock),
      tracer_(tracer),
      store_(&store),
      thread_([this] { Run(); }) {}

RestartCheck::~RestartCheck() {
  Stop();
  thread_.join();
}

void RestartCheck::Stop() {
  {
    std::lock_guard lock(mutex_);
    ended_ = true;
  }
  changed_.notify_all();
  stop_.Set({.text = "this node is shutting down"});
  std::lock_guard lock(store_mutex_);
  store_ = nullptr;
}

std::vector<std::string> RestartCheck::Problems() {
  std::unique_lock lock(mutex_);
  const uint64_t number = ++asked_;
  changed_.notify_all();
  changed_.wait_for(lock, kFreshAnswerTime, [&] { return ended_ || answered_ >= number; });
  return problems_;
}

std::optional<RestartCheck::FileId> RestartCheck::DatabaseIn(const std::string& data_dir) {
  struct stat found {};
  if (stat(DatabasePathOf(data_dir).c_str(), &found) != 0) return std::nullopt;
  return FileId(found.st_dev, found.st_ino);
}

void RestartCheck::Run() {
  NameThisThread("henge-restart");
  MonotonicTime checked_fully = clock_.Now();
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait_for(lock, kRestartCheckInterval, [this] { return ended_ || asked_ > answered_; });
    if (ended_) return;
    const uint64_t asked = asked_;
    const bool full = asked > answered_ || clock_.Now() >= checked_fully + kFullCheckInterval;
    const std::vector<std::string> before = problems_;
    lock.unlock();
    if (full) checked_fully = clock_.Now();
    std::vector<std::string> found = Check(full);
    // An editor, or this node itself, may have been in the middle of a change.
    if (found.size() > before.size()) found = Check(/*full=*/true);
    lock.lock();
    if (ended_) return;
    for (const std::string& problem : found) {
      if (found.size() <= before.size() || std::count(before.begin(), before.end(), problem) > 0) continue;
      tracer_.Event(Severity::kWarning, "RestartWouldFail", {{"why", problem}});
    }
    figures_.problems = found.size();
    problems_ = std::move(found);
    answered_ = asked;
    changed_.notify_all();
  }
}

std::vector<std::string> RestartCheck::Check(bool full) {
  const absl::StatusOr<Settings> settings = read_settings_();
  if (!settings.ok()) return {std::string(settings.status().message())};
  std::vector<std::string> values;
  values.reserve(settings->size());
  for (const auto& [name, setting] : *settings) values.push_back(setting.value);
  if (std::exchange(values_, values) != values || full) {
    config_ = MakeNodeConfig(*settings, UsableMemoryBytes(), UsableCores());
    full = true;
  }
  if (!config_.ok()) return {std::string(config_.status().message())};
  NoLog no_log;
  std::vector<absl::Status> errors = CheckSurroundings(
      *config_, [this](const std::string& address) { return HoldsPortOf(address); }, no_log);
  errors.push_back(security_.TryWithPeers(*config_));
  if (full || !store_verdict_.ok()) store_verdict_ = CheckOwnStore(*config_);
  errors.push_back(store_verdict_);
  std::vector<std::string> problems;
  for (const absl::Status& error : errors) {
    const std::string text(error.message());
    if (!error.ok() && std::count(problems.begin(), problems.end(), text) == 0) problems.push_back(text);
  }
  return problems;
}

absl::Status RestartCheck::CheckOwnStore(const NodeConfig& config) {
  if (DatabaseIn(config.store.data_dir) != database_) {
    return absl::FailedPreconditionError(
        absl::StrCat("the data directory ", config.store.data_dir, " is not the one that this node runs on, so it ",
                     "would start without its data: put the directory back, or correct data_dir"));
  }
  HENGE_RETURN_IF_ERROR(InspectStoreFiles(config.store));
  StoreNotes notes;
  {
    std::lock_guard lock(store_mutex_);
    if (store_ != nullptr) notes.store_id = store_->store_id();
  }
  notes.read = [this](std::string_view name) -> absl::StatusOr<std::optional<std::string>> {
    std::lock_guard lock(store_mutex_);
    if (store_ == nullptr) return absl::CancelledError("this node is shutting down");
    return store_->ReadMeta(name);
  };
  NoLog no_log;
  // The start has asked the seeds that it was given. A silent one would hold up each check.
  return CheckFitsStore(config, std::move(notes), /*asks_seeds=*/config.seeds != running_.seeds, stop_, no_log);
}

bool RestartCheck::HoldsPortOf(const std::string& address) const {
  const std::string port = SplitHostPort(address).port;
  const auto has_port = [&port](const std::string& own) { return SplitHostPort(own).port == port; };
  return has_port(running_.admin_listen) || has_port(running_.client_listen) || has_port(running_.peer_listen) ||
         has_port(running_.resp_listen) || has_port(running_.resp_cluster_listen) ||
         has_port(running_.resp_sentinel_listen) || has_port(running_.memcached_listen) ||
         has_port(running_.site_listen);
}

}  // namespace henge
