#include "node/peer/peer_probe.h"

#include <chrono>
#include <memory>
#include <set>

#include <grpcpp/channel.h>
#include <grpcpp/security/credentials.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "node/rpc/channel_settings.h"
#include "platform/tls/authorities.h"
#include "platform/tls/credentials.h"
#include "platform/tls/tls_copy.h"

namespace henge {
namespace {

constexpr auto kHandshakeTime = std::chrono::milliseconds(1500);
constexpr char kHowToReplace[] =
    "To replace the authority, first add the new one to tls.peer_ca on all members, then issue new certificates, and "
    "remove the old authority last";

// The names of those `peers` to which a new connection comes up.
absl::StatusOr<std::set<std::string>> ReachedWith(const TlsFiles& files, const std::vector<ProbedPeer>& peers) {
  HENGE_ASSIGN_OR_RETURN(const auto credentials, MakeChannelCredentials(files));
  std::vector<std::shared_ptr<grpc::Channel>> channels;
  for (const ProbedPeer& peer : peers) {
    channels.push_back(MakePeerChannel(peer.address, peer.name, credentials));
    channels.back()->GetState(/*try_to_connect=*/true);
  }
  const auto deadline = std::chrono::system_clock::now() + kHandshakeTime;
  std::set<std::string> found;
  for (size_t i = 0; i < peers.size(); ++i) {
    grpc_connectivity_state state = channels[i]->GetState(/*try_to_connect=*/true);
    while (state != GRPC_CHANNEL_READY && state != GRPC_CHANNEL_TRANSIENT_FAILURE &&
           channels[i]->WaitForStateChange(state, deadline)) {
      state = channels[i]->GetState(/*try_to_connect=*/true);
    }
    if (state == GRPC_CHANNEL_READY) found.insert(peers[i].name);
  }
  return found;
}

}  // namespace

absl::Status ProbePeers(const std::vector<ProbedPeer>& peers, const TlsFiles& present, const TlsTexts& next) {
  const absl::StatusOr<TlsTexts> now = ReadTlsFiles(present);
  // Files that have expired reach nobody, so any others are better.
  if (peers.empty() || !now.ok() || !CheckMemberTexts(*now, present).ok()) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const std::unique_ptr<TlsCopy> copy, TlsCopy::Of(next));
  HENGE_ASSIGN_OR_RETURN(const std::set<std::string> reached, ReachedWith(copy->files(), peers));
  std::vector<ProbedPeer> others = peers;
  std::erase_if(others, [&reached](const ProbedPeer& peer) { return reached.contains(peer.name); });
  HENGE_ASSIGN_OR_RETURN(const std::set<std::string> lost, ReachedWith(present, others));
  if (!lost.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("with the new files of the peer port this node can't connect to ", absl::StrJoin(lost, ", "),
                     ": one side doesn't trust the certificate of the other. ", kHowToReplace));
  }
  if (!reached.empty() || Authorities(now->authorities).ValidUntil(next.certificate).ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the new certificate of the peer port is of an authority that this node hasn't trusted so far, and no other "
      "member answers that does. ",
      kHowToReplace));
}

}  // namespace henge
