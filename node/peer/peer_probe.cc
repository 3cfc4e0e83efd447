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
#include "platform/names/name_lookup.h"
#include "platform/tls/authorities.h"
#include "platform/tls/credentials.h"
#include "platform/tls/tls_copy.h"

namespace henge {
namespace {

constexpr auto kHandshakeTime = std::chrono::milliseconds(1500);
constexpr char kHowToReplace[] =
    "To replace the authority, first add the new one to tls.peer_ca on all members, then issue new certificates, and "
    "remove the old authority last";

constexpr auto kProbeLookInterval = std::chrono::milliseconds(5);

struct Probe {
  const ProbedPeer* peer;
  NameLookup lookup;
  std::shared_ptr<grpc::Channel> channel = nullptr;  // once the look-up has found an address
  bool ended = false;
};

// gRPC works on all channels while a thread waits for one of them.
void PauseFor(const std::vector<Probe>& probes) {
  for (const Probe& probe : probes) {
    if (probe.channel == nullptr) continue;
    const grpc_connectivity_state state = probe.channel->GetState(/*try_to_connect=*/true);
    probe.channel->WaitForStateChange(state, std::chrono::system_clock::now() + kProbeLookInterval);
    return;
  }
  probes.front().lookup.Await(kProbeLookInterval);
}

// The names of those `peers` to which a new connection comes up.
absl::StatusOr<std::set<std::string>> ReachedWith(const TlsFiles& files, const std::vector<ProbedPeer>& peers) {
  HENGE_ASSIGN_OR_RETURN(const auto credentials, MakeChannelCredentials(files));
  std::vector<Probe> probes;
  probes.reserve(peers.size());
  for (const ProbedPeer& peer : peers) probes.push_back({&peer, NameLookup(peer.address)});
  const auto deadline = std::chrono::steady_clock::now() + kHandshakeTime;
  std::set<std::string> found;
  const auto has_ended = [&](Probe& probe) {
    if (probe.channel == nullptr) {
      const absl::StatusOr<std::string> target = probe.lookup.target();
      if (!target.ok()) return !absl::IsDeadlineExceeded(target.status());
      probe.channel = MakePeerChannel(*target, probe.peer->name, credentials);
    }
    const grpc_connectivity_state state = probe.channel->GetState(/*try_to_connect=*/true);
    if (state == GRPC_CHANNEL_READY) found.insert(probe.peer->name);
    return state == GRPC_CHANNEL_READY || state == GRPC_CHANNEL_TRANSIENT_FAILURE;
  };
  for (;;) {
    for (Probe& probe : probes) probe.ended = probe.ended || has_ended(probe);
    std::erase_if(probes, [](const Probe& probe) { return probe.ended; });
    if (probes.empty() || std::chrono::steady_clock::now() >= deadline) break;
    PauseFor(probes);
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
