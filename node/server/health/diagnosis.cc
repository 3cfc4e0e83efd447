#include "node/server/health/diagnosis.h"

#include <cmath>
#include <utility>

#include "node/config/config_texts.h"
#include "platform/os/disk_probe.h"

namespace henge {

Diagnosis::Diagnosis(const NodeConfig& config, const Clock& clock,
                     std::function<std::vector<std::string>(size_t bytes_max)> log_tail,
                     std::function<CertificateExpiries()> certificates, RestartCheck& restart)
    : config_(config),
      clock_(clock),
      log_tail_(std::move(log_tail)),
      certificates_(std::move(certificates)),
      restart_(restart) {}

bool Diagnosis::Answer(const v1::DiagnoseRequest& request, v1::DiagnoseReply* reply, absl::AnyInvocable<void()> done) {
  return thread_.Run([this, request, reply, done = std::move(done)]() mutable {
    Fill(request, reply);
    done();
  });
}

void Diagnosis::Fill(const v1::DiagnoseRequest& request, v1::DiagnoseReply* reply) const {
  for (std::string& problem : restart_.Problems()) reply->add_restart_problems(std::move(problem));
  for (ReportedSetting& setting : ReportSettings(config_)) {
    v1::DiagnoseReply::Setting* to = reply->add_settings();
    to->set_name(std::move(setting.name));
    to->set_value(std::move(setting.value));
    to->set_own(setting.own);
  }
  for (std::string& line : log_tail_(request.log_bytes_max())) reply->add_log(std::move(line));
  reply->set_wall_ms(clock_.WallNow().time_since_epoch().count());
  reply->set_memory_bytes(config_.memory_bytes);
  if (const auto disk = ProbeDisk(config_.store.data_dir, request.time_disk()); disk.ok()) {
    reply->set_disk_bytes(disk->bytes);
    reply->set_disk_free_bytes(disk->free_bytes);
    reply->set_disk_sync_us(static_cast<uint64_t>(disk->sync_time.count()));
  }
  for (const auto& [port, expires_at] : certificates_()) {
    if (std::isinf(expires_at)) continue;  // no encryption
    v1::DiagnoseReply::Certificate* to = reply->add_certificates();
    to->set_port(port);
    to->set_expires_at_s(static_cast<int64_t>(expires_at));
  }
}

}  // namespace henge
