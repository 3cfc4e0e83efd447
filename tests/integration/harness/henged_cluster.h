// A cluster of real henged processes on loopback.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <grpcpp/security/credentials.h>

#include "henge/tls.h"
#include "tests/integration/harness/henged_process.h"
#include "tests/integration/harness/raw_client.h"
#include "tools/chaos/network/tcp_proxy.h"

namespace henge::chaos {

class HengedCluster {
 public:
  // Each member gets the flags in `more`. The members in `proxied` are reached through a proxy.
  explicit HengedCluster(int members, std::vector<std::string> more = {}, const std::vector<int>& proxied = {});

  // The flags of member `i`, which serves `data_dir`.
  std::vector<std::string> Flags(int i, const std::string& data_dir) const;
  std::vector<std::string> Flags(int i) const { return Flags(i, DataDir(i)); }
  std::string DataDir(int i) const { return scratch_ / (NameOf(i) + ".data"); }
  static std::string NameOf(int i) { return "n" + std::to_string(i + 1); }

  // Gives each member the addresses of the next one, and lists them so. To be called while none runs.
  void ExchangeAddresses();
  // Encrypts all connections, with certificates as `henge pki` makes them. To be called before the first start.
  void UseTls();
  // The next process of member `i` is of this program; empty: the one that was built with this test.
  void Install(int i, std::string program) { programs_[i] = std::move(program); }
  // Adds a new member, which joins by way of the first ones. Its number is the last one. False if it does not come up.
  [[nodiscard]] bool Join();
  // Starts member `i`, and waits until it listens; false if it does not come up.
  [[nodiscard]] bool Start(int i);
  // Starts all members. Waits until all are connected and have compared their stores, so that reads count everywhere.
  [[nodiscard]] bool StartAll();
  // Waits until member `i` is connected with `peers` others.
  [[nodiscard]] bool AwaitPeers(int i, int peers);
  // Waits until member `i` has no recovering partition (P15).
  [[nodiscard]] bool AwaitWhole(int i);
  // Waits until member `i` uses `version` of the cluster state, or a later one.
  [[nodiscard]] bool AwaitState(int i, uint64_t version);

  // Asks every 10 ms until `holds` is true. False after 2000 attempts.
  [[nodiscard]] static bool AwaitTrue(const std::function<bool()>& holds);

  int size() const { return static_cast<int>(members_.size()); }
  HengedProcess& process(int i) { return *members_[static_cast<size_t>(i)]; }
  RawClient& client(int i) { return *clients_[static_cast<size_t>(i)]; }
  TcpProxy& proxy(int i) { return *proxies_.at(i); }
  const TempDir& scratch() const { return scratch_; }
  // The files that clients need; empty without encryption.
  const TlsOptions& tls() const { return tls_; }
  const std::string& client_address(int i) const { return client_addresses_[static_cast<size_t>(i)]; }
  const std::string& peer_address(int i) const { return peer_addresses_[static_cast<size_t>(i)]; }

 private:
  // Issues the certificates of member `i`.
  void Certify(int i) const;

  TempDir scratch_;
  TlsOptions tls_;
  std::shared_ptr<grpc::ChannelCredentials> credentials_ = grpc::InsecureChannelCredentials();
  std::vector<std::string> client_addresses_;
  std::vector<std::string> peer_addresses_;
  std::string list_;
  std::string seeds_;  // of those that join
  const int founders_;
  std::vector<std::string> more_;
  std::map<int, std::string> programs_;
  std::map<int, std::unique_ptr<TcpProxy>> proxies_;
  std::vector<std::unique_ptr<HengedProcess>> members_;
  std::vector<std::unique_ptr<RawClient>> clients_;
};

}  // namespace henge::chaos
