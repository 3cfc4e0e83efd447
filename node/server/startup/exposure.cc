#include "node/server/startup/exposure.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "platform/net/listen_address.h"

namespace henge {

absl::StatusOr<bool> IsExposed(const NodeConfig& config, Tracer& tracer) {
  const std::pair<const std::string*, const TlsFiles*> ports[] = {
      {&config.client_listen, &config.tls},        {&config.peer_listen, &config.peer_tls},
      {&config.resp_listen, &config.tls},          {&config.resp_cluster_listen, &config.tls},
      {&config.resp_sentinel_listen, &config.tls}, {&config.memcached_listen, &config.tls},
      {&config.site_listen, &config.site_tls}};
  bool exposed = false;
  for (const auto& [address, tls] : ports) {
    const bool for_clients = tls == &config.tls;
    // Encryption alone keeps nobody out.
    const bool knows_callers = !tls->authorities.empty() || (for_clients && !config.access_file.empty());
    if (address->empty() || (!tls->empty() && knows_callers) || IsOnlyLocal(*address)) continue;
    if (!config.insecure_any_address) {
      const char* give = for_clients ? "tls.cert, tls.key and tls.ca (`henge pki` makes them)"
                                     : "tls.peer_cert, tls.peer_key and tls.peer_ca (`henge pki` makes them)";
      if (tls == &config.site_tls) give = "tls.site_cert, tls.site_key and tls.site_ca (`henge pki` makes them)";
      if (!tls->empty()) give = "tls.ca or access_file";
      return absl::FailedPreconditionError(
          absl::StrCat(tls->empty() ? "without encryption" : "without a certificate or a token of each client",
                       ", whoever reaches ", *address, " could read and write all data: give ", give,
                       ", listen on this machine only, or set insecure_any_address to yes"));
    }
    exposed = true;
    tracer.Event(Severity::kWarning, tls->empty() ? "ListensWithoutEncryption" : "ListensToEverybody",
                 {{"address", *address}});
  }
  return exposed;
}

}  // namespace henge
