#include "node/model/readiness.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

absl::Status CheckStartIsOver(const ReadinessFacts& facts) {
  HENGE_RETURN_IF_ERROR(facts.service);
  std::vector<std::string> dialled;
  std::vector<std::string> one_way;
  for (const ReadinessFacts::Peer& peer : facts.peers) {
    if (!peer.reached && facts.uptime < kFirstDialTime) dialled.push_back(peer.name);
    if (peer.reached && !peer.reaches) one_way.push_back(peer.name);
  }
  if (!one_way.empty()) {
    return absl::UnavailableError(absl::StrCat("this node has not been reached by ", absl::StrJoin(one_way, ", "),
                                               " since its start. If that lasts, check its "
                                               "address ",
                                               facts.peer_address, " from there: DNS, firewall and certificates"));
  }
  if (!dialled.empty()) {
    return absl::UnavailableError(absl::StrCat("this node is still dialling ", absl::StrJoin(dialled, ", ")));
  }
  if (!facts.eras_compared)
    return absl::UnavailableError("this node is still asking its peers whether its data is old");
  if (facts.copies_caches) {
    return absl::UnavailableError("this node is copying its caches back: stop no other node until it is ready");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Readiness::Judge(const ReadinessFacts& facts) {
  HENGE_RETURN_IF_ERROR(facts.disk);
  HENGE_RETURN_IF_ERROR(facts.door);
  if (!started_) HENGE_RETURN_IF_ERROR(CheckStartIsOver(facts));
  started_ = true;
  if (facts.rebuilding > 0) {
    return absl::UnavailableError(absl::StrCat("this node is rebuilding its data, with ", facts.rebuilding,
                                               " partitions to go: stop no other node until it is ready"));
  }
  if (facts.bound) return absl::OkStatus();
  return absl::UnavailableError(
      "the other members have yet to accept this node's new data directory, which takes a majority of them");
}

}  // namespace henge
