// The settings that a running node takes anew after SIGHUP: those that the schema calls reloadable.
//
// Thread-safe; owned by the main thread. It outlives the nodes of the process, so one that starts again keeps them.
#pragma once

#include <functional>
#include <mutex>

#include "core/runtime/tracer.h"
#include "node/config/node_config.h"
#include "node/server/startup/restart_check.h"

namespace henge {

class LiveSettings {
 public:
  using Apply = std::function<void(const BackgroundBudgetOptions&)>;

  LiveSettings(const NodeConfig& config, SettingsReader read_settings, Tracer& tracer);

  // Settings with a mistake change nothing, and the log says why.
  void Reload();
  // `apply` gets the present values at once, and then each change. With an empty one the calls end.
  void Follow(Apply apply);

 private:
  const SettingsReader read_settings_;
  const uint64_t memory_bytes_;
  Tracer& tracer_;
  std::mutex mutex_;
  // Protected by mutex_:
  BackgroundBudgetOptions background_;
  Apply apply_;
};

}  // namespace henge
