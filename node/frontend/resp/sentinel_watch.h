// Tells the subscribers of +switch-master on this node when Sentinel's clients are to move to another one. It asks the
// members only while there is such a subscriber.
//
// Owned by the PortContext; control loop only.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/frontend/resp/key_service.h"
#include "node/frontend/resp/slot_map.h"

namespace henge {

inline constexpr char kSwitchMasterChannel[] = "+switch-master";

class SentinelWatch {
 public:
  // All outlive the loop.
  SentinelWatch(Node& node, Clock& clock, SlotDirectory& slots, KeyService& service,
                const std::vector<std::string>& names)
      : node_(node), clock_(clock), slots_(slots), service_(service), names_(names.begin(), names.end()) {}

  // A client was told that `address` is the master of the service `name`.
  void NoteAnswer(const std::string& name, const std::string& address);
  // A client has subscribed.
  void Begin();

 private:
  void Look();
  void Announce(const std::string& address);

  Node& node_;
  Clock& clock_;
  SlotDirectory& slots_;
  KeyService& service_;
  std::set<std::string> names_;
  std::string master_;  // the address that clients have heard of last
  bool looking_ = false;
};

}  // namespace henge
