// An etcd cluster over its own gRPC API, for the comparison with Henge.
//
// etcd offers only unary calls for keys. The target makes them asynchronously, spread evenly over the members and over
// several connections to each. Few completion queue threads end them, so that the load generator does not limit etcd.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/bench/target.h"

namespace henge::bench {

struct EtcdTargetOptions {
  std::vector<std::string> endpoints;  // host:port of each member's client port
  // The best values measured on two cores that also run all three members: more connections and threads only take CPU
  // time from the members.
  int channels_per_endpoint = 2;
  int threads = 1;
  bool serializable = false;     // a read comes from one member's own state, possibly stale
  bool compare_and_set = false;  // a put is a transaction that compares the key's last revision
  uint64_t keys = 0;             // revisions are kept for the indices below it
  int64_t timeout_ms = 5000;
  // PEM files. Without an authority: no encryption.
  std::string tls_ca;
  std::string tls_certificate;
  std::string tls_key;
};

class EtcdTarget : public BenchTarget {
 public:
  // Waits until every channel is connected.
  static absl::StatusOr<std::unique_ptr<EtcdTarget>> Connect(const EtcdTargetOptions& options);
  ~EtcdTarget() override;

  std::string name() const override;
  void AsyncGet(uint64_t index, std::string_view key, Done done) override;
  void AsyncPut(uint64_t index, std::string_view key, std::string_view value, Done done) override;
  std::vector<std::pair<std::string, uint64_t>> TakeNotes() override;

 private:
  class Impl;
  explicit EtcdTarget(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace henge::bench
