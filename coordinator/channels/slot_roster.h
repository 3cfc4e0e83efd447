// Which node lists which slots for clients of Redis Cluster (docs/internals/design/0079-slot-roster.md).
//
// Such a client sends KEYS to the nodes of its slot map, however old that is. So the slots stay with the nodes that are
// in every map which clients have got: the listers.
//
// Pure values.
#pragma once

#include <bitset>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/fields.h"
#include "core/model/ring/slot_share.h"

namespace henge {

using SlotSet = std::bitset<kPartitionCount>;
using SlotsOfMembers = std::map<MemberId, SlotSet>;
// The members whose cluster port is in reach, each with a number that is new at each of its starts.
using PortRuns = std::map<MemberId, uint64_t>;

// The lengths of the stretches of absent and of present slots, in turn.
template <>
struct FieldCodec<SlotSet> {
  static void Write(const SlotSet& slots, ByteWriter* out);
  static void Read(ByteReader* in, SlotSet& slots);
};

struct SlotRoster {
  struct Entry {
    MemberId member;
    uint64_t run = 0;
    uint64_t rank = 0;  // the lower, the longer it has been in all maps; 0 if the last map lacked it
    SlotSet listed = {};
    SlotSet ever = {};  // all that it has listed, or has had in any map

    bool operator==(const Entry&) const = default;
    static auto Fields(auto& m) { return field::List(m.member, field::Fixed(m.run), m.rank, m.listed, m.ever); }
  };

  // The clients of one library. Their maps may lack the listers, after those have all been away.
  struct Audience {
    std::string library;               // empty for the clients that name none
    bool forgets = false;              // they drop a node whose connection breaks
    std::vector<MemberId> first = {};  // the nodes of their first map
    std::vector<MemberId> known = {};  // those that may list for them

    bool operator==(const Audience&) const = default;
    static auto Fields(auto& m) { return field::List(m.library, m.forgets, m.first, m.known); }
  };

  std::vector<Entry> entries = {};
  bool lasting = false;  // some client may have a map, but no connection
  std::vector<Audience> audiences = {};

  // Gives each slot to one of the listers. Empty if the last map has none of `runs`.
  SlotsOfMembers Listers(const PortRuns& runs) const;
  // The same among the nodes that `audience` knows, if any is in reach.
  SlotsOfMembers ListersFor(const Audience& audience, const PortRuns& runs) const;
  // Whether each lister has restarted or is out of reach, which has ended its connections.
  bool HasLostAllListers(const PortRuns& runs) const;
  SlotSet SlotsEverOf(MemberId member) const;
  // Before a client gets `map`. It has all slots, and only members of `runs` that have some.
  void Announce(const SlotsOfMembers& map, const PortRuns& runs);
  // After that, for each library whose clients get it.
  void NoteAudience(const std::string& library, bool forgets, const SlotsOfMembers& map);

  bool operator==(const SlotRoster&) const = default;
  static auto Fields(auto& m) { return field::List(m.entries, m.lasting, m.audiences); }
};

struct RosterStamp {
  uint64_t version = 0;
  uint64_t author = 0;  // its run

  auto operator<=>(const RosterStamp&) const = default;
  static auto Fields(auto& m) { return field::List(m.version, field::Fixed(m.author)); }
};

// What two Redis ports tell each other, both as the question and as the answer.
struct RosterNote {
  uint64_t run = 0;
  bool has_clients = false;  // at its cluster port
  RosterStamp stamp = {};
  std::optional<SlotRoster> roster = {};  // if the receiver may lack it

  std::string Encode() const;
  static absl::StatusOr<RosterNote> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return field::List(field::Fixed(m.run), m.has_clients, m.stamp, m.roster); }
};

SlotShare ShareOfLister(const SlotsOfMembers& listers, MemberId member);

}  // namespace henge
