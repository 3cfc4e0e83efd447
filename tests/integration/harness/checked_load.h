// Clients at a rate that a test changes. Each reads and rewrites keys of its own, and expects its last write.
//
// Owned by the test. Reads and writes are strict, so that a lost write or an old value shows in the next read.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "henge/client.h"

namespace henge::chaos {

class CheckedLoad {
 public:
  explicit CheckedLoad(int requests_per_second) : rate_(requests_per_second) {}
  ~CheckedLoad() { Stop(); }
  CheckedLoad(const CheckedLoad&) = delete;
  CheckedLoad& operator=(const CheckedLoad&) = delete;

  absl::Status Start(const std::string& endpoints);
  void SetRate(int requests_per_second) { rate_ = requests_per_second; }
  // Ends the clients. Then each reads all its keys from all replicas.
  void Stop();

  uint64_t requests() const { return requests_; }
  // The first few requests that failed or showed anything else than the last write.
  std::vector<std::string> faults();

 private:
  void Run(int number, Client client);
  void Rewrite(Client& client, const std::string& key, std::string* value);
  void Check(Client& client, const std::string& key, const std::string& value);
  void AddFault(std::string fault);

  std::atomic<int> rate_;
  std::atomic<uint64_t> requests_ = 0;
  std::atomic<bool> stop_ = false;
  std::vector<std::thread> threads_;
  std::mutex mutex_;
  std::vector<std::string> faults_;
};

}  // namespace henge::chaos
