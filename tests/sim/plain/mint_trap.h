// Cuts a node off just after it has minted a chosen value. A fault at a random time seldom falls between a write's
// lease and its merges. The trap makes such cases: conditional writes whose version no other node has.
//
// It takes the network's filter, which the end of all faults removes. Runs on no loop.

#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "tests/sim/seams/sim_network.h"

namespace henge::sim {

class MintTrap {
 public:
  MintTrap(SimScheduler& scheduler, SimNetwork& network) : scheduler_(scheduler), network_(network) {}
  MintTrap(const MintTrap&) = delete;
  MintTrap& operator=(const MintTrap&) = delete;

  // The trap must then outlive the network's traffic.
  void Install() {
    network_.SetFilter([this](SimAddress from, SimAddress to, const std::string& bytes) {
      HoldIfCaught(from.host, to.host, bytes);
      return false;
    });
  }

  // Holds up each link on which the first node that passes `value` on sends it.
  void Set(std::string value) {
    value_ = std::move(value);
    minter_.reset();
    until_ = scheduler_.now() + kHeld;
  }

 private:
  // Longer than a client waits before it asks another node.
  static constexpr Duration kHeld = std::chrono::milliseconds(1200);

  void HoldIfCaught(HostId from, HostId to, const std::string& bytes) {
    if (scheduler_.now() >= until_ || from >= kFirstClientHost || to >= kFirstClientHost) return;
    if (minter_.value_or(from) != from || !absl::StrContains(bytes, value_)) return;
    minter_ = from;
    network_.Clog(from, to, until_);
  }

  SimScheduler& scheduler_;
  SimNetwork& network_;
  std::string value_;
  std::optional<HostId> minter_;
  SimTime until_{};
};

}  // namespace henge::sim
