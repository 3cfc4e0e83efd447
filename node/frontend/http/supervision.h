// Keeps the service manager of this process informed (ServiceManager). While the store opens, the start needs more
// time. Afterwards the manager hears that the node's loops answer, and how far a recovery has come.
//
// A thread of its own, for the life of this object. Owned by the process's set-up code.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

#include "node/frontend/http/admin_http.h"
#include "platform/os/service_manager.h"

namespace henge {

// Lets the manager wait longer for the end of the start, which Supervision does by itself.
void AskForTime(const ServiceManager& manager);

class Supervision {
 public:
  // Both outlive this object.
  Supervision(const ServiceManager& manager, AdminHttp& http);
  ~Supervision();
  Supervision(const Supervision&) = delete;
  Supervision& operator=(const Supervision&) = delete;

  // The process listens: its start is over.
  void Started();

 private:
  void Run();

  const ServiceManager& manager_;
  AdminHttp& http_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool started_ = false;  // these three are protected by mutex_
  bool ready_heard_ = false;
  bool ended_ = false;
  std::thread thread_;
};

}  // namespace henge
