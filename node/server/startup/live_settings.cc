#include "node/server/startup/live_settings.h"

#include <string>
#include <utility>

namespace henge {

LiveSettings::LiveSettings(const NodeConfig& config, SettingsReader read_settings, Tracer& tracer)
    : read_settings_(std::move(read_settings)),
      memory_bytes_(config.memory_bytes),
      cores_(config.cores),
      tracer_(tracer),
      background_(config.node.background) {}

void LiveSettings::Reload() {
  const absl::StatusOr<Settings> settings = read_settings_();
  const absl::StatusOr<NodeConfig> config =
      settings.ok() ? MakeNodeConfig(*settings, memory_bytes_, cores_) : settings.status();
  if (!config.ok()) {
    return tracer_.Event(Severity::kError, "SettingsNotReloaded", {{"why", std::string(config.status().message())}});
  }
  const std::lock_guard lock(mutex_);
  background_ = config->node.background;
  if (apply_) apply_(background_);
  // Each value's origin is logged, to reveal a flag or an environment variable that overrides the file.
  tracer_.Event(Severity::kInfo, "SettingsReloaded",
                {{"background_rate", background_.bytes_per_second_max},
                 {"rate_from", settings->at("background.rate").origin},
                 {"move_floor", background_.move_floor_bytes_per_second},
                 {"floor_from", settings->at("background.move_floor").origin}});
}

void LiveSettings::Follow(Apply apply) {
  const std::lock_guard lock(mutex_);
  apply_ = std::move(apply);
  if (apply_) apply_(background_);
}

}  // namespace henge
