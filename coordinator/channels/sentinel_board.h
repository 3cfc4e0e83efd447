// SentinelBoard decides which member Sentinel's clients treat as the master, and which as its replicas.
//
// Any member serves any key, so two masters do no harm, and no consensus is needed. But each change of the master makes
// clients reconnect. The members therefore keep the latest appointment of a master in memory, and exchange it whenever
// a client asks. An appointment stays valid until the master reports that it serves no keys, or until no answering
// member can reach the master. Only a member that hears from a majority makes a new appointment. So neither a restart
// nor the end of a network partition brings a former master back.
//
// Clients give a sentinel little time. While the appointment is valid and a majority has answered, the board therefore
// doesn't wait for a late member, and uses the state that this member reported last. To have these states at hand, each
// member fetches the missing ones as soon as any member gets a question. A new appointment waits until all members have
// answered or timed out.
//
// Owned by the Redis port, and outlives the loop; control loop only.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>

#include "coordinator/channels/channel_hub.h"

namespace henge {

// How long the board waits for the remaining members once a majority has answered. Two such waits fit into 100 ms, a
// common timeout among Sentinel's clients.
inline constexpr Duration kSentinelGracePeriod = std::chrono::milliseconds(40);

// Names the member that acts as master. Of two appointments, the greater one wins.
struct MasterAppointment {
  uint64_t epoch = 0;  // 0 if no master has been appointed.
  MemberId member = {};
  std::string address = {};

  auto operator<=>(const MasterAppointment&) const = default;
  static auto Fields(auto& m) { return std::tie(m.epoch, m.member, m.address); }
};

// A member's report of its own state. Questions and answers both carry one (docs/internals/FORMAT.md, "Channels").
struct SentinelNote {
  MasterAppointment master = {};
  bool reaches_master = false;
  std::string address = {};
  bool serves = false;
  // In a question: the client, if any, that has asked for the replicas in order to read from them.
  std::string reader = {};
  std::string sentinel_address = {};  // The address of the member's sentinel port, if it has one.

  static auto Fields(auto& m) {
    return field::List(m.master, m.reaches_master, m.address, m.serves, m.reader, field::LastIfAny(m.sentinel_address));
  }
};

// The roles that this member reports to a client.
struct SentinelRoles {
  MasterAppointment master = {};
  std::map<MemberId, std::string> replicas = {};  // The addresses of the serving members other than the master.
  // The addresses of all members that have answered, including this one.
  std::map<MemberId, std::string> sentinels = {};
  bool serves = false;  // True if this member serves keys. Otherwise it may be cut off, and reports no master.
  // The addresses of the members' sentinel ports, including this member's.
  std::map<MemberId, std::string> sentinel_ports = {};
};

struct SentinelQuestion {
  std::string reader = {};  // The asking client, if it wants the replicas in order to read from them. Otherwise empty.
  bool makes_first_appointment = true;
};

class SentinelBoard {
 public:
  struct Host {
    MemberId self;
    std::string address;  // The address of this member's plain Redis port.
    std::function<RingPtr()> ring;
    std::function<bool()> serves;
    std::function<bool(MemberId)> reaches;  // Returns whether this member can reach another one.
    // Runs for each question from any member. `is_replica` is true if the master is another member, and is reachable.
    std::function<void(bool is_replica, const std::string& reader)> on_question;
    std::string sentinel_address = {};  // Empty without a sentinel port.
  };

  SentinelBoard(Host host, ChannelHub& hub, Executor& loop, Clock& clock);
  SentinelBoard(const SentinelBoard&) = delete;
  SentinelBoard& operator=(const SentinelBoard&) = delete;

  // Asks the members, and passes the resulting roles to `done`. Below release level 5 the members remember no master:
  // each call picks one among the members that answer.
  void Find(SentinelQuestion question, ChannelHub::Done<SentinelRoles> done);
  const MasterAppointment& master() const { return master_; }

 private:
  // The state that each member has reported. A member without a Redis port reports an empty SentinelNote.
  using Notes = std::map<MemberId, SentinelNote>;

  // One round of asking all members for their state. The round's calls and its timer share this struct.
  struct Round {
    enum class Phase : uint8_t { kAwaitingMajority, kInGracePeriod, kOverdue, kFinished };

    ChannelHub::Done<Notes> done;
    bool has_reader = false;
    std::set<MemberId> missing = {};  // The members whose calls are still in flight.
    Notes notes = {};
    Phase phase = Phase::kAwaitingMajority;
  };

  // The last known state of a member. A reply that arrives after its round has finished still updates it.
  struct Previous {
    std::string address;
    bool serves = false;
    bool last_call_failed = false;
    std::string sentinel_address = {};
  };

  SentinelNote OwnNote() const;
  std::string Answer(const std::string& question);
  void Exchange(std::string reader, ChannelHub::Done<Notes> done);
  void ExchangeAddresses(ChannelHub::Done<Notes> done);
  void Ask(const std::shared_ptr<Round>& round, MemberId member, const std::string& note);
  bool LacksPreviousNotes(const std::set<MemberId>& members) const;
  void FetchPreviousNotes();
  void TakeAnswer(Round& round, MemberId member, const absl::StatusOr<std::string>& answer);
  void Advance(const std::shared_ptr<Round>& round);
  Notes WithPreviousNotes(const Round& round) const;
  bool IsMajority(const Notes& notes) const;
  bool Stands(const Notes& notes) const;
  SentinelRoles RolesBy(const Notes& notes) const;

  const Host host_;
  ChannelHub& hub_;
  Executor& loop_;
  Clock& clock_;
  MasterAppointment master_;
  std::map<MemberId, Previous> previous_;
  bool fetching_ = false;
};

}  // namespace henge
