// Waits until the name on which this node is to listen is known.
//
// A pod or a container may start before DNS knows its name. Such a node must not end: its supervisor would wait longer
// and longer before each new start.
//
// Start-up only, on the main thread.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/status_macros.h"
#include "core/runtime/tracer.h"
#include "platform/net/listen_address.h"
#include "platform/os/stop_event.h"

namespace henge {

// Logs that a start waits for the host of `address`.
void LogUnknownName(const std::string& address, const absl::Status& why, Tracer& tracer);

class OwnName {
 public:
  // As CheckHostIsKnown(). It runs on a thread of its own, and may still do so when the process ends.
  using Lookup = std::function<absl::Status(const std::string& address)>;
  // Hears again and again what the node does: "the node is `phase`".
  using Tell = std::function<void(const std::string& phase)>;

  // `stop` and `tracer` outlive this object.
  OwnName(StopEvent& stop, Tracer& tracer, Tell tell, Lookup lookup = CheckHostIsKnown)
      : stop_(stop), tracer_(tracer), tell_(std::move(tell)), lookup_(std::move(lookup)) {}

  // Blocks until all hosts of `addresses` are known. CANCELLED because of `stop`; an error of the lookup if waiting
  // can't help.
  absl::Status Await(const std::vector<std::string>& addresses);

  // The result of `bind(address)`, which is NOT_FOUND while the host is unknown. Of several DNS servers, one may know
  // the name later than the others.
  template <class Bind>
  auto Listen(const std::string& address, Bind bind) -> decltype(bind(address)) {
    for (;;) {
      HENGE_RETURN_IF_ERROR(Await({address}));
      auto bound = bind(address);
      if (!absl::IsNotFound(bound.status())) return bound;
      HENGE_RETURN_IF_ERROR(Pause(address, bound.status()));
    }
  }

 private:
  // The answer of the lookup.
  absl::Status Ask(const std::string& address);
  // Says what the node waits for, in the log once for each host.
  void Say(const std::string& address, const absl::Status& why);
  absl::Status Pause(const std::string& address, const absl::Status& why);

  StopEvent& stop_;
  Tracer& tracer_;
  const Tell tell_;
  const Lookup lookup_;
  std::string said_;    // the host that the log has named last
  bool waits_ = false;  // as `tell` has heard
};

}  // namespace henge
