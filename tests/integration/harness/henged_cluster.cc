#include "tests/integration/harness/henged_cluster.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "core/base/check.h"
#include "platform/net/host_port.h"
#include "platform/tls/credentials.h"
#include "tests/support/free_address.h"
#include "tools/chaos/cluster/certificates.h"

namespace henge::chaos {

HengedCluster::HengedCluster(int members, std::vector<std::string> more, const std::vector<int>& proxied)
    : founders_(members), more_(std::move(more)), members_(static_cast<size_t>(members)) {
  for (int i = 0; i < members; ++i) {
    client_addresses_.push_back(FreeAddress());
    peer_addresses_.push_back(FreeAddress());
    std::string reached_at = peer_addresses_.back();
    if (std::find(proxied.begin(), proxied.end(), i) != proxied.end()) {
      reached_at = FreeAddress();
      proxies_[i] = TcpProxy::Open(reached_at, peer_addresses_.back()).value();
    }
    list_ += (i > 0 ? "," : "") + NameOf(i) + "=" + client_addresses_.back() + "/" + reached_at;
    seeds_ += (i > 0 ? "," : "") + reached_at;
    clients_.push_back(std::make_unique<RawClient>(client_addresses_.back()));
  }
}

std::vector<std::string> HengedCluster::Flags(int i, const std::string& data_dir) const {
  std::vector<std::string> flags = {"--name=" + NameOf(i), "--cluster-token=test", "--data-dir=" + data_dir,
                                    "--shards=2"};
  if (i < founders_) {
    flags.push_back("--initial-cluster=" + list_);
  } else {
    flags.insert(flags.end(),
                 {"--join=" + seeds_, "--client-listen=" + client_address(i), "--peer-listen=" + peer_address(i)});
  }
  if (!tls_.ca.empty()) {
    for (const std::string& flag : TlsFlagsOf(scratch_.path(), NameOf(i))) flags.push_back(flag);
  }
  if (proxies_.contains(i)) flags.push_back("--peer-listen=" + peer_address(i));
  flags.insert(flags.end(), more_.begin(), more_.end());
  return flags;
}

void HengedCluster::ExchangeAddresses() {
  std::rotate(client_addresses_.begin(), client_addresses_.begin() + 1, client_addresses_.end());
  std::rotate(peer_addresses_.begin(), peer_addresses_.begin() + 1, peer_addresses_.end());
  std::rotate(clients_.begin(), clients_.begin() + 1, clients_.end());
  list_.clear();
  for (int i = 0; i < founders_; ++i) {
    list_ += (i > 0 ? "," : "") + NameOf(i) + "=" + client_address(i) + "/" + peer_address(i);
  }
}

bool HengedCluster::Join() {
  client_addresses_.push_back(FreeAddress());
  peer_addresses_.push_back(FreeAddress());
  clients_.push_back(std::make_unique<RawClient>(client_addresses_.back(), credentials_));
  members_.emplace_back();
  if (!tls_.ca.empty()) Certify(size() - 1);
  return Start(size() - 1);
}

void HengedCluster::UseTls() {
  tls_ = MakeAuthorities(scratch_.path()).value();
  const auto credentials = MakeChannelCredentials({tls_.certificate, tls_.key, tls_.ca});
  HENGE_CHECK(credentials.ok());
  credentials_ = *credentials;
  for (int i = 0; i < size(); ++i) {
    Certify(i);
    clients_[static_cast<size_t>(i)] = std::make_unique<RawClient>(client_address(i), credentials_);
  }
}

void HengedCluster::Certify(int i) const {
  HENGE_CHECK(CertifyNode(scratch_.path(), NameOf(i), SplitHostPort(client_address(i)).host).ok());
}

bool HengedCluster::Start(int i) {
  auto& member = members_[static_cast<size_t>(i)];
  member.reset();
  member = std::make_unique<HengedProcess>(scratch_, Flags(i), 0, programs_[i]);
  return member->AwaitListening();
}

bool HengedCluster::StartAll() {
  for (int i = 0; i < size(); ++i)
    members_[static_cast<size_t>(i)] = std::make_unique<HengedProcess>(scratch_, Flags(i), 0, programs_[i]);
  for (int i = 0; i < size(); ++i) {
    if (!process(i).AwaitListening()) return false;
  }
  for (int i = 0; i < size(); ++i) {
    if (!AwaitPeers(i, size() - 1) || !AwaitWhole(i)) return false;
  }
  return true;
}

bool HengedCluster::AwaitPeers(int i, int peers) {
  return AwaitTrue([this, i, peers] {
    int connected = 0;
    const v1::NodeStatusReply status = client(i).Status();
    for (const v1::PeerStatus& peer : status.peers()) connected += peer.connected() ? 1 : 0;
    return connected == peers;
  });
}

bool HengedCluster::AwaitWhole(int i) {
  return AwaitTrue([this, i] {
    const v1::NodeStatusReply status = client(i).Status();
    return !status.name().empty() && status.recovering_partitions() == 0;
  });
}

bool HengedCluster::AwaitTrue(const std::function<bool()>& holds) {
  for (int attempt = 0; attempt < 2000; ++attempt) {
    if (holds()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return false;
}

bool HengedCluster::AwaitState(int i, uint64_t version) {
  for (int attempt = 0; attempt < 3000; ++attempt) {
    if (client(i).Status().state_version() >= version) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return false;
}

}  // namespace henge::chaos
