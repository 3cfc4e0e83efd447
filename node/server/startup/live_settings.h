// The settings that a running node reloads on SIGHUP. The schema marks these settings as reloadable.
//
// Thread-safe; the main thread owns it. It outlives the nodes of the process, so a node that restarts within the
// process keeps the reloaded values.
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

  // Reads the settings again and applies them. If they are invalid, it logs the error and changes nothing.
  void Reload();
  // Calls `apply` with the current values at once, and again after each reload. An empty function ends the calls.
  void Follow(Apply apply);

 private:
  const SettingsReader read_settings_;
  const uint64_t memory_bytes_;
  const int cores_;
  Tracer& tracer_;
  std::mutex mutex_;
  // Protected by mutex_:
  BackgroundBudgetOptions background_;
  Apply apply_;
};

}  // namespace henge
