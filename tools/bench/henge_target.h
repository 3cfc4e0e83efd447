// A Henge cluster, through the SDK.
//
// A put has no context, as in most applications. For comparison it may have that of the benchmark's last write instead.
#pragma once

#include <array>
#include <atomic>
#include <mutex>
#include <string>
#include <vector>

#include "henge/client.h"
#include "tools/bench/target.h"

namespace henge::bench {

struct HengeTargetOptions {
  std::string bucket = "default";
  Quorum quorum;
  uint64_t keys = 0;  // contexts and versions are kept for the indices below it
  bool with_contexts = false;
};

class HengeTarget : public BenchTarget {
 public:
  HengeTarget(Client client, const HengeTargetOptions& options);

  std::string name() const override { return "henge"; }
  void AsyncGet(uint64_t index, std::string_view key, Done done) override;
  void AsyncPut(uint64_t index, std::string_view key, std::string_view value, Done done) override;
  std::vector<std::pair<std::string, uint64_t>> TakeNotes() override;

 private:
  // The contexts by key, behind several locks, so that threads seldom meet.
  class ContextTable {
   public:
    explicit ContextTable(uint64_t keys) : contexts_(keys) {}
    bool Covers(uint64_t index) const { return index < contexts_.size(); }
    std::string Take(uint64_t index);
    void Keep(uint64_t index, std::string context);

   private:
    std::array<std::mutex, 64> mutexes_;
    std::vector<std::string> contexts_;  // entry i is guarded by mutexes_[i % 64]
  };

  void EndPut(uint64_t index, WriteResult written, const Done& done);

  Client client_;
  CallOptions call_options_;
  ContextTable contexts_;
  std::atomic<uint64_t> conflicts_read_{0};
  std::atomic<uint64_t> retries_{0};
  std::atomic<uint64_t> stale_replicas_{0};
  std::atomic<uint64_t> fallback_writes_{0};
};

}  // namespace henge::bench
