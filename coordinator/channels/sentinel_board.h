// Which member Sentinel's clients are to take for the master, and which for its replicas.
//
// Any member serves any key, so two masters do no harm, and no consensus is needed. But each change makes clients
// reconnect. So the members keep the latest appointment in memory, and exchange it whenever a client asks. It stands
// until its member says that it serves no key, or no member that answers can reach it. Only a member that hears from a
// majority makes a new one, so neither a restart nor the end of a network partition brings a former master back.
//
// Clients give a sentinel little time. So while the appointment stands and a majority has answered, a member that is
// late counts with its previous note. A board fetches the notes that it lacks as soon as any member is asked. A new
// appointment waits for all members, or for their timeouts.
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

// How long the other members are awaited once a majority has answered. Two such waits fit into a timeout of 100 ms,
// which is common among Sentinel's clients.
inline constexpr Duration kSentinelGracePeriod = std::chrono::milliseconds(40);

// The greater of two wins.
struct MasterAppointment {
  uint64_t epoch = 0;  // 0: none has been made
  MemberId member = {};
  std::string address = {};

  auto operator<=>(const MasterAppointment&) const = default;
  static auto Fields(auto& m) { return std::tie(m.epoch, m.member, m.address); }
};

// What a member says of itself, in a question and in an answer alike (docs/internals/FORMAT.md, "Channels").
struct SentinelNote {
  MasterAppointment master = {};
  bool reaches_master = false;
  std::string address = {};
  bool serves = false;
  std::string reader = {};            // of a question: the client that is being sent to the replicas, if any
  std::string sentinel_address = {};  // of its sentinel port, if it has one

  static auto Fields(auto& m) {
    return field::List(m.master, m.reaches_master, m.address, m.serves, m.reader, field::LastIfAny(m.sentinel_address));
  }
};

// What this member tells a client.
struct SentinelRoles {
  MasterAppointment master = {};
  std::map<MemberId, std::string> replicas = {};   // the addresses of the others that serve
  std::map<MemberId, std::string> sentinels = {};  // of all that have answered, with this one
  bool serves = false;                             // this member does; otherwise it may be cut off, and names no master
  std::map<MemberId, std::string> sentinel_ports = {};  // of this one and those others that have such a port
};

struct SentinelQuestion {
  std::string reader = {};  // as in SentinelNote
  bool makes_first_appointment = true;
};

class SentinelBoard {
 public:
  struct Host {
    MemberId self;
    std::string address;  // of its plain Redis port
    std::function<RingPtr()> ring;
    std::function<bool()> serves;
    std::function<bool(MemberId)> reaches;  // another member
    // Runs for each question of any member. `is_replica`: the master is another member, and in reach.
    std::function<void(bool is_replica, const std::string& reader)> on_question;
    std::string sentinel_address = {};  // empty without a sentinel port
  };

  SentinelBoard(Host host, ChannelHub& hub, Executor& loop, Clock& clock);
  SentinelBoard(const SentinelBoard&) = delete;
  SentinelBoard& operator=(const SentinelBoard&) = delete;

  // Asks the members. Before release level 5 nobody is appointed, and the master is the best member that answers.
  void Find(SentinelQuestion question, ChannelHub::Done<SentinelRoles> done);
  const MasterAppointment& master() const { return master_; }

 private:
  // A member without a Redis port has an empty one.
  using Notes = std::map<MemberId, SentinelNote>;

  // One exchange of notes, shared by its calls and its timer.
  struct Round {
    enum class Phase : uint8_t { kAwaitingMajority, kInGracePeriod, kOverdue, kFinished };

    ChannelHub::Done<Notes> done;
    bool has_reader = false;
    std::set<MemberId> missing = {};  // their calls have neither returned nor failed
    Notes notes = {};
    Phase phase = Phase::kAwaitingMajority;
  };

  // The last known state of a member. Calls that end after their round update it, too.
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
