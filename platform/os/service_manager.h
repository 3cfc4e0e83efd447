// Messages to the service manager that started this process, such as systemd: sd_notify(3).
//
// Without one, which is the case if NOTIFY_SOCKET is not set, nothing is sent. Thread-safe.
#pragma once

#include <optional>
#include <string>

#include "core/base/time.h"

namespace henge {

class ServiceManager {
 public:
  // As the environment says at the start of the process.
  static ServiceManager FromEnvironment();
  // `socket` is a path, or "@name" for an abstract address; empty: no manager.
  ServiceManager(std::string socket, std::optional<Duration> watchdog)
      : socket_(std::move(socket)), watchdog_(watchdog) {}

  // Lines of VARIABLE=value, such as "READY=1". False if there is a manager and it can't be reached, or hangs
  // for a second.
  bool Notify(const std::string& lines) const;
  // The manager ends this process if it hears no "WATCHDOG=1" for so long; none: it doesn't watch.
  std::optional<Duration> watchdog() const { return watchdog_; }

 private:
  std::string socket_;
  std::optional<Duration> watchdog_;
};

}  // namespace henge
