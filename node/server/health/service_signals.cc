#include "node/server/health/service_signals.h"

#include <string>
#include <utility>

#include <grpcpp/health_check_service_interface.h>

#include "core/base/check.h"

namespace henge {
namespace {

constexpr char kKvServiceName[] = "henge.v1.Kv";
// Operators are served whether clients are or not.
constexpr char kAdminServiceName[] = "henge.v1.Admin";

}  // namespace

void ServiceSignals::Attach(grpc::Server& clients, grpc::Server& peers) {
  std::lock_guard lock(mutex_);
  health_ = {clients.GetHealthCheckService(), peers.GetHealthCheckService()};
  SetHealth(false);
  health_.front()->SetServingStatus(kAdminServiceName, true);
}

void ServiceSignals::Tell(const absl::Status& service, ServiceText text) {
  std::lock_guard lock(mutex_);
  if (ended_) return;
  service_ = service;
  SetHealth(service.ok());
  // At most one piece of work waits, and it tells the newest state.
  if (std::exchange(untold_, std::move(text)).has_value()) return;
  const bool taken = thread_.Run([this] { Notify(); });
  HENGE_CHECK(taken);
}

void ServiceSignals::Notify() {
  std::lock_guard notifying(notice_mutex_);
  std::unique_lock lock(mutex_);
  if (ended_) return;
  const absl::Status service = service_;
  const ServiceText text = *std::exchange(untold_, std::nullopt);
  lock.unlock();
  if (const absl::Status told = notice_.Tell(service, text); !told.ok()) stop_.Set({true, std::string(told.message())});
}

void ServiceSignals::End() {
  {
    std::lock_guard lock(mutex_);
    ended_ = true;
    service_ = absl::UnavailableError("this node is shutting down");
    SetHealth(false);
    if (!health_.empty()) health_.front()->SetServingStatus(kAdminServiceName, false);
    health_.clear();
  }
  std::lock_guard notifying(notice_mutex_);
  notice_.Withdraw();
}

absl::Status ServiceSignals::service() const {
  std::lock_guard lock(mutex_);
  return service_;
}

void ServiceSignals::SetHealth(bool serving) {
  for (grpc::HealthCheckServiceInterface* health : health_) {
    health->SetServingStatus("", serving);
    health->SetServingStatus(kKvServiceName, serving);
  }
}

}  // namespace henge
