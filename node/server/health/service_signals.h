// Tells everybody outside whether one node serves clients: by gRPC's health service, and through the ServiceNotice.
//
// Thread-safe; owned by the process's set-up code. The notice writes the ready file, whose disk may hang. A thread of
// its own therefore runs it, and no caller but End() waits for that.
#pragma once

#include <mutex>
#include <optional>
#include <vector>

#include <grpcpp/server.h>

#include "absl/status/status.h"
#include "node/server/startup/service_notice.h"
#include "platform/os/stop_event.h"
#include "platform/runtime/side_thread.h"

namespace henge {

class ServiceSignals {
 public:
  // Both outlive this object. `stop` is set if the notice fails.
  ServiceSignals(ServiceNotice& notice, StopEvent& stop) : notice_(notice), stop_(stop) {}

  // The servers must live until End().
  void Attach(grpc::Server& clients, grpc::Server& peers);
  // `service`: OK, or why the node serves nobody now. Does nothing after End().
  void Tell(const absl::Status& service, ServiceText text);
  // The node serves nobody from now on. Idempotent.
  void End();

  absl::Status service() const;

 private:
  // With mutex_ held.
  void SetHealth(bool serving);
  void Notify();

  ServiceNotice& notice_;
  StopEvent& stop_;
  std::mutex notice_mutex_;  // held while the notice runs; taken before mutex_
  mutable std::mutex mutex_;
  // Protected by mutex_:
  absl::Status service_ = absl::UnavailableError("this node is starting");
  std::optional<ServiceText> untold_;  // set while the notice has yet to hear of service_
  bool ended_ = false;
  std::vector<grpc::HealthCheckServiceInterface*> health_;  // the clients' first
  SideThread thread_{"notice"};                             // last: its work uses all of the above
};

}  // namespace henge
