#include "node/server/startup/service_notice.h"

#include <unistd.h>

#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "membership/topology/topology_changes.h"
#include "platform/net/listen_address.h"

namespace henge {

ServiceText TextOfService(const NodeConfig& config, const Ring& ring, MemberId self, bool insecure) {
  const std::string client = ReachableAddress(config.client_listen);
  const std::string peer = ReachableAddress(config.peer_listen);
  const std::string admin = ReachableAddress(config.admin_listen);
  const std::string resp = config.resp_listen.empty() ? "" : ReachableAddress(config.resp_listen);
  const std::string slots = config.resp_cluster_listen.empty() ? "" : ReachableAddress(config.resp_cluster_listen);
  const std::string sentinel = config.resp_sentinel_listen.empty() ? "" : ReachableAddress(config.resp_sentinel_listen);
  const std::string memcached = config.memcached_listen.empty() ? "" : ReachableAddress(config.memcached_listen);
  const std::string site = config.site_listen.empty() ? "" : ReachableAddress(config.site_listen);
  const char* const reach = config.console_is_local() ? "  (from this machine only)" : "";
  // A newcomer has no partitions until a plan gives it some.
  const bool plan = OwnsNothing(ring.state(), self);
  return {.ready = absl::StrCat("client=", client, "\npeer=", peer, "\nadmin=", admin, "\npid=", getpid(),
                                resp.empty() ? "" : "\nresp=", resp, memcached.empty() ? "" : "\nmemcached=", memcached,
                                slots.empty() ? "" : "\nresp_cluster=", slots, site.empty() ? "" : "\nsite=", site,
                                sentinel.empty() ? "" : "\nresp_sentinel=", sentinel, "\n"),
          .banner = absl::StrCat(
              "henged serves as ", config.name, " of a cluster of ", ring.state().members.size(), ", each key on ",
              ring.Owners(PartitionId(0)).size(), " of them\n  clients  ", client, resp.empty() ? "" : "\n  redis    ",
              resp, slots.empty() ? "" : ", for cluster clients ", slots, sentinel.empty() ? "" : "\n  sentinel ",
              sentinel, memcached.empty() ? "" : "\n  memcache ", memcached, "\n  peers    ", peer,
              site.empty() ? "" : "\n  sites    ", site, "\n  console  http://", admin, reach, "\n  metrics  http://",
              admin, "/metrics\n  data     ", config.store.data_dir, "\n\nnext:  henge --endpoint ", client,
              plan ? " cluster plan     # what this node would take over\n" : " put greeting hello\n",
              insecure ? "\nWARNING: whoever reaches these ports can read and write all data\n" : "")};
}

absl::Status ServiceNotice::Tell(const absl::Status& service, const ServiceText& text) {
  manager_.Notify(service.ok() ? "STATUS=serving clients" : absl::StrCat("STATUS=", std::string(service.message())));
  if (!service.ok()) {
    tracer_.Event(served_ ? Severity::kWarning : Severity::kInfo, "NotServing",
                  {{"why", std::string(service.message())}});
    Withdraw();  // last, because the reason may be a disk that hangs
    return absl::OkStatus();
  }
  HENGE_RETURN_IF_ERROR(file_.Write(text.ready));
  if (ready_fd_ >= 0) HENGE_RETURN_IF_ERROR(WriteDescriptor(text.ready));
  tracer_.Event(Severity::kInfo, "Serving", {});
  if (!std::exchange(served_, true) && with_banner_) std::fputs(text.banner.c_str(), stderr);
  return absl::OkStatus();
}

void ServiceNotice::TellPhase(const std::string& phase) {
  http_.Detach(phase);
  manager_.Notify(absl::StrCat("STATUS=the node is ", phase));
}

absl::Status ServiceNotice::WriteDescriptor(const std::string& text) {
  const int descriptor = std::exchange(ready_fd_, -1);
  const bool written = write(descriptor, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  close(descriptor);
  if (written) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("can't write to ready_fd ", descriptor));
}

}  // namespace henge
