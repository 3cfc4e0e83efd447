// RosterKeeper holds a member's copy of the slot roster, which records which node answers KEYS and SCAN for which hash
// slots. The members compare their copies whenever a client needs the roster, and the copy with the greatest version
// (RosterStamp) wins.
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
    std::function<void()> on_change;  // Runs after the roster has changed.
  };
  // What a Read() or Write() has learned about the members that answered.
  struct Census {
    PortRuns runs = {};
    bool others_have_clients = false;
  };

  RosterKeeper(Host host, ChannelHub& hub, Executor& loop);
  RosterKeeper(const RosterKeeper&) = delete;
  RosterKeeper& operator=(const RosterKeeper&) = delete;

  const SlotRoster& roster() const { return roster_; }
  // Serializes the roster for the member's next process, which passes it to Restore() before any other call.
  std::string Save() const { return Note(/*with_roster=*/true); }
  void Restore(const std::string& saved);
  // Read() and Write() compare this node's roster (the assignment of slots to nodes for KEYS and SCAN) with those of
  // `members`. Both need release level 5. When `done` runs, roster() is the newest of these rosters, so a concurrent
  // change may have replaced the roster passed to Write().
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
