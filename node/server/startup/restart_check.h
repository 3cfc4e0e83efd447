// Finds out, while a node runs, whether it could start again now.
//
// A node reads most of its surroundings only at its start. An edited settings file, an expired certificate or a deleted
// table would therefore show at the worst moment: when a crash or a rolling restart has taken the cluster's margin.
//
// Thread-safe; owned by the node's process. A thread of its own does the checks, because they block.
#pragma once

#include <sys/types.h>

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/figures.h"
#include "core/runtime/clock.h"
#include "core/runtime/meta_store.h"
#include "core/runtime/tracer.h"
#include "node/config/node_config.h"
#include "node/server/startup/security_files.h"
#include "platform/os/stop_event.h"

namespace henge {

// The settings that a new start of this process would get. Any thread.
using SettingsReader = std::function<absl::StatusOr<Settings>()>;

class RestartCheck {
 public:
  // `running` has the settings of this node, with the ports that it has bound. `store` is its open store.
  RestartCheck(NodeConfig running, SettingsReader read_settings, MetaStore& store, SecurityFiles& security,
               const Clock& clock, Tracer& tracer);
  ~RestartCheck();
  RestartCheck(const RestartCheck&) = delete;
  RestartCheck& operator=(const RestartCheck&) = delete;

  // The reasons against a restart, for people, by a new and full check. If that takes long, by the last one.
  std::vector<std::string> Problems();
  void AddFigures(FigureList* sum) const { sum->Add(figures_); }
  // No check uses the store after this call.
  void Stop();

 private:
  struct Figures : FigureSet {
    Gauge problems{this, "henge_restart_problems",
                   "Reasons for which this node could not start again now; `henge doctor` names them."};
  };
  using FileId = std::pair<dev_t, ino_t>;

  static std::optional<FileId> DatabaseIn(const std::string& data_dir);
  void Run();
  // Without `full` it relies on the last full check for the store, unless the settings have changed.
  std::vector<std::string> Check(bool full);
  absl::Status CheckOwnStore(const NodeConfig& config);
  bool HoldsPortOf(const std::string& address) const;

  const NodeConfig running_;
  const SettingsReader read_settings_;
  const std::optional<FileId> database_;
  SecurityFiles& security_;
  const Clock& clock_;
  Tracer& tracer_;
  Figures figures_;
  StopEvent stop_;
  // The thread's:
  std::vector<std::string> values_;  // of the settings, as last read
  absl::StatusOr<NodeConfig> config_;
  absl::Status store_verdict_;

  std::mutex store_mutex_;
  MetaStore* store_;  // protected by store_mutex_; null after Stop()

  std::mutex mutex_;
  std::condition_variable changed_;
  // Protected by mutex_:
  std::vector<std::string> problems_;
  uint64_t asked_ = 0;     // for a full check
  uint64_t answered_ = 0;  // `asked_` at the begin of the last check that has ended
  bool ended_ = false;

  std::thread thread_;  // last: it uses all of the above
};

}  // namespace henge
