// Judges what subscribers get (I57): a subscriber that stays connected gets each acknowledged message once, and the
// messages of one partition's transactions in the order of their writes.
//
// The clients of one run share it. It does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/seams/sim_scheduler.h"

namespace henge::sim {

class MessageLedger {
 public:
  struct Message {
    int node = 0;  // The node that its client has asked.
    // True for a PUBLISH outside a transaction.
    bool is_direct = false;
    SimTime sent_at = {};
    std::optional<SimTime> acknowledged_at = {};
    // The messages of one `sequence` must arrive in ascending order of `rank`. Only acknowledged messages have them.
    std::string sequence = {};
    int64_t rank = 0;
  };
  struct Subscription {
    int node = 0;
    // Null until it is confirmed. It is owed the messages that are sent later.
    std::optional<SimTime> confirmed_at = {};
    bool has_ended = false;
    std::vector<size_t> received = {};  // Indexes into `messages`.
  };
  struct Fault {
    int node = 0;
    bool ends_process = false;
    SimTime begun_at = {};
    SimTime ended_at = {};
  };

  // Returns whether every subscription that stands has all that it is owed.
  bool IsDelivered() const;
  Violations Judge() const;

  std::vector<Message> messages;
  std::vector<Subscription> subscriptions;
  std::vector<Fault> faults;

 private:
  // Returns the first message that the subscription is owed and lacks.
  std::optional<size_t> FindMissing(const Subscription& subscription) const;
  bool MayBeLost(const Message& message) const;
};

}  // namespace henge::sim
