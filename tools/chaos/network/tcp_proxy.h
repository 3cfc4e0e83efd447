// A link that its owner can cut, delay or throttle. It passes bytes between the callers of `listen` and `target`.
//
// Thread-safe; has its own thread. Each direction has a rule. A cut direction passes nothing: no byte, no end and
// no reset, as after a pulled cable. Bytes that were sent meanwhile arrive after the heal, as if TCP had repeated them.
// While either direction is cut, the operating system still accepts new connections, but they stay silent.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace henge::chaos {

enum class LinkWay : uint8_t { kForward, kBackward };  // forward: from the caller to the target

struct LinkRule {
  bool cut = false;
  std::chrono::milliseconds delay{0};
  uint64_t bytes_per_second = 0;  // of one connection; 0 = no limit
};

class TcpProxy {
 public:
  // Both are IPv4 addresses with a port. Port 0 is a free one.
  static absl::StatusOr<std::unique_ptr<TcpProxy>> Open(const std::string& listen, std::string target);
  ~TcpProxy();
  TcpProxy(const TcpProxy&) = delete;
  TcpProxy& operator=(const TcpProxy&) = delete;

  const std::string& address() const { return address_; }

  void SetRule(LinkWay way, LinkRule rule);
  // Connections from the IPv4 address `host` have rules of their own from now on.
  void SetRuleOfCaller(const std::string& host, LinkWay way, LinkRule rule);
  // For new connections.
  void SetTarget(std::string target) { SetTargets({std::move(target)}); }
  // New connections take them in turn, so a caller that tries again gets past one that is down.
  void SetTargets(std::vector<std::string> targets);
  // Cuts both directions.
  void Cut() { SetRules({.cut = true}); }
  // Removes all rules.
  void Heal() { SetRules({}); }
  // Resets all present connections, on both sides.
  void Reset();
  // Resets the next `count` connections as soon as they are made.
  void ResetNext(int count) { reset_next_ = count; }

 private:
  struct Pipe;
  using Rules = std::array<LinkRule, 2>;  // by LinkWay

  TcpProxy();
  void SetRules(LinkRule rule);
  void Wake();
  void Run();
  void Accept();
  // Waits for events, then moves the bytes that can be moved.
  void Turn(const Rules& rules);

  std::string address_;
  int listener_ = -1;
  int wake_[2] = {-1, -1};
  std::atomic<bool> stop_ = false;
  std::atomic<int> reset_next_ = 0;
  std::mutex mutex_;
  std::vector<std::string> targets_;            // under mutex_; the next one comes first
  std::map<uint32_t, Rules> rules_of_callers_;  // under mutex_
  Rules rules_;                                 // under mutex_
  bool reset_ = false;                          // under mutex_
  std::vector<std::unique_ptr<Pipe>> pipes_;    // used by the thread only
  std::thread thread_;
};

}  // namespace henge::chaos
