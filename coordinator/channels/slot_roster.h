// The slot roster records which node answers KEYS and SCAN for which hash slots, for clients of Redis Cluster
// (docs/internals/design/0079-slot-roster.md).
//
// Such a client sends KEYS to the nodes of its slot map, however old the map is. To give every client all keys, the
// slots are assigned only to nodes that are in every map that clients have received. These nodes are the *listers*.
//
// All types here are plain values without I/O.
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
// Maps each member whose cluster port is reachable to its run: a number that changes at each start of the member.
using PortRuns = std::map<MemberId, uint64_t>;

// Encodes a SlotSet as the lengths of its stretches of absent and of present slots, alternating.
template <>
struct FieldCodec<SlotSet> {
  static void Write(const SlotSet& slots, ByteWriter* out);
  static void Read(ByteReader* in, SlotSet& slots);
};

struct SlotRoster {
  struct Entry {
    MemberId member;
    uint64_t run = 0;
    // The member's seniority: a lower rank means that it has been in every slot map sent to clients for longer. 0 if
    // the last map lacked the member.
    uint64_t rank = 0;
    SlotSet listed = {};
    // Every slot for which the member has ever answered KEYS and SCAN, or that a slot map has ever given to it.
    SlotSet ever = {};

    bool operator==(const Entry&) const = default;
    static auto Fields(auto& m) { return field::List(m.member, field::Fixed(m.run), m.rank, m.listed, m.ever); }
  };

  // The clients of one client library. They are tracked separately because their slot maps may contain none of the
  // nodes that now answer KEYS and SCAN, if each of those nodes has been down at some time.
  struct Audience {
    std::string library;               // Empty for the clients that name no library.
    bool forgets = false;              // True if the clients drop a node whose connection breaks.
    std::vector<MemberId> first = {};  // The nodes of the first slot map that these clients received.
    // The nodes that these clients should have in their slot maps. Only they get slots for these clients' KEYS and
    // SCAN.
    std::vector<MemberId> known = {};

    bool operator==(const Audience&) const = default;
    static auto Fields(auto& m) { return field::List(m.library, m.forgets, m.first, m.known); }
  };

  std::vector<Entry> entries = {};
  bool lasting = false;  // True if some client may keep a slot map while it has no connection.
  std::vector<Audience> audiences = {};

  // Assigns each slot to the one node that answers KEYS and SCAN for it. The result is empty if no member of `runs` was
  // in the last slot map sent to a client.
  SlotsOfMembers Listers(const PortRuns& runs) const;
  // Like Listers(), but chooses among the nodes that `audience` knows, if any of them is reachable.
  SlotsOfMembers ListersFor(const Audience& audience, const PortRuns& runs) const;
  // Returns true if every node that answers KEYS and SCAN for some slots has restarted or is unreachable, and so has
  // lost its clients' connections.
  bool HasLostAllListers(const PortRuns& runs) const;
  SlotSet SlotsEverOf(MemberId member) const;
  // Records `map` before a client receives it. `map` must cover all slots, and each of its members must be in `runs`
  // and have a slot.
  void Announce(const SlotsOfMembers& map, const PortRuns& runs);
  // Records that clients of `library` receive `map`. Call it after Announce(), once for each library.
  void NoteAudience(const std::string& library, bool forgets, const SlotsOfMembers& map);

  bool operator==(const SlotRoster&) const = default;
  static auto Fields(auto& m) { return field::List(m.entries, m.lasting, m.audiences); }
};

struct RosterStamp {
  uint64_t version = 0;
  uint64_t author = 0;  // Identifies the process that wrote this version, by the number that it has in PortRuns.

  auto operator<=>(const RosterStamp&) const = default;
  static auto Fields(auto& m) { return field::List(m.version, field::Fixed(m.author)); }
};

// The message by which two nodes compare their copies of the SlotRoster. It serves as request and as reply.
struct RosterNote {
  uint64_t run = 0;
  bool has_clients = false;  // True if the sender has clients at its cluster port.
  RosterStamp stamp = {};
  std::optional<SlotRoster> roster = {};  // The sender's copy. Present only if the receiver's copy may be older.

  std::string Encode() const;
  static absl::StatusOr<RosterNote> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return field::List(field::Fixed(m.run), m.has_clients, m.stamp, m.roster); }
};

SlotShare ShareOfLister(const SlotsOfMembers& listers, MemberId member);

}  // namespace henge
