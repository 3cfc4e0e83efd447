// A member's copy of the slot roster. The members compare their copies whenever a client needs one, and that
// with the greatest stamp wins.
//
// Owned by the Redis port, and outlives the loop; control loop only.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "coordinator/channels/channel_hub.h"
#include "coordinator/channels/slot_roster.h"

namespace henge {

class RosterKeeper {
 public:
  struct Host {
    MemberId self;
    uint64_t run = 0;
    std::function<bool()> has_clients;
    std::function<void()> on_change;  // of the roster
  };
  // Of the members that have answered.
  struct Census {
    PortRuns runs = {};
    bool others_have_clients = false;
  };

  RosterKeeper(Host host, ChannelHub& hub, Executor& loop);
  RosterKeeper(const RosterKeeper&) = delete;
  RosterKeeper& operator=(const RosterKeeper&) = delete;

  const SlotRoster& roster() const { return roster_; }
  // For the member's next process, which passes it to Restore() before any other call.
  std::string Save() const { return Note(/*with_roster=*/true); }
  void Restore(const std::string& saved);
  // These need release level 5. At `done`, roster() is the newest of `members`, so a concurrent change may have won.
  void Read(const std::set<MemberId>& members, ChannelHub::Done<Census> done);
  void Write(SlotRoster roster, const std::set<MemberId>& members, ChannelHub::Done<Census> done);

 private:
  std::string Note(bool with_roster) const;
  std::string Answer(const std::string& question);
  void Adopt(const RosterNote& note);
  void Exchange(std::string note, const std::set<MemberId>& members, ChannelHub::Done<Census> done);

  const Host host_;
  ChannelHub& hub_;
  Executor& loop_;
  SlotRoster roster_;
  RosterStamp stamp_;
};

}  // namespace henge
