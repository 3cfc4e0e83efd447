// Tells programs and people outside whether this process serves clients: by the ready file, the ready descriptor, the
// service manager, the log and standard error. Before there is a node, also by the port of metrics and health.
//
// Owned by the main thread; outlives every node of the process. Tell() may run on any thread, one call at a time. The
// ready file exists exactly while the node serves.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "core/model/ring/ring.h"
#include "core/runtime/tracer.h"
#include "node/config/node_config.h"
#include "node/frontend/http/admin_http.h"
#include "platform/os/ready_file.h"
#include "platform/os/service_manager.h"

namespace henge {

struct ServiceText {
  std::string ready;   // for the ready file and the descriptor
  std::string banner;  // for people
};

// `config` has the addresses that were bound. `insecure`: others reach the node without encryption.
ServiceText TextOfService(const NodeConfig& config, const Ring& ring, MemberId self, bool insecure);

class ServiceNotice {
 public:
  // A negative `ready_fd` means none. Without `with_banner`, nothing is written for people.
  ServiceNotice(ReadyFile& file, int ready_fd, bool with_banner, const ServiceManager& manager, AdminHttp& http,
                Tracer& tracer)
      : file_(file), ready_fd_(ready_fd), with_banner_(with_banner), manager_(manager), http_(http), tracer_(tracer) {}
  ServiceNotice(const ServiceNotice&) = delete;
  ServiceNotice& operator=(const ServiceNotice&) = delete;

  // `service`: OK, or why the node serves nobody now. An error if the file or the descriptor can't be written.
  absl::Status Tell(const absl::Status& service, const ServiceText& text);

  // Before there is a node: "the node is `phase`", for the service manager and /readyz.
  void TellPhase(const std::string& phase);

  // The node serves nobody from now on.
  void Withdraw() { file_.Remove(); }

 private:
  absl::Status WriteDescriptor(const std::string& text);

  ReadyFile& file_;
  int ready_fd_;
  const bool with_banner_;
  const ServiceManager& manager_;
  AdminHttp& http_;
  Tracer& tracer_;
  bool served_ = false;  // at any time before
};

}  // namespace henge
