#include "tests/sim/messages/message_ledger.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "coordinator/channels/channel_link.h"

namespace henge::sim {
namespace {

// A link may stay behind for this long after a fault: until the call that the fault has swallowed times out.
constexpr Duration kLinkRecoveryTime = kChannelBatchTime + std::chrono::seconds(2);

}  // namespace

// The manual excludes two cases. A plain PUBLISH doesn't wait for a slow member, and has another member keep its
// message. The message is lost if its node dies before the link has recovered, and either it has found no other member,
// being itself cut off or frozen, or that member has died too.
bool MessageLedger::MayBeLost(const Message& message) const {
  if (!message.is_direct) return false;
  return std::ranges::any_of(faults, [&](const Fault& death) {
    if (!death.ends_process || death.node != message.node || death.begun_at < message.sent_at) return false;
    bool was_alone = false, was_behind = false, keeper_has_died = false;
    for (const Fault& fault : faults) {
      if (&fault == &death || death.begun_at >= fault.ended_at + kLinkRecoveryTime) continue;
      const bool is_earlier = fault.begun_at <= *message.acknowledged_at;
      const bool is_in_time = fault.begun_at < death.begun_at + kLinkRecoveryTime;
      was_alone = was_alone || (is_earlier && fault.node == message.node);
      was_behind = was_behind || is_earlier;
      keeper_has_died = keeper_has_died || (is_in_time && !is_earlier && fault.ends_process);
    }
    return was_alone || (was_behind && keeper_has_died);
  });
}

std::optional<size_t> MessageLedger::FindMissing(const Subscription& subscription) const {
  if (subscription.has_ended || !subscription.confirmed_at.has_value()) return std::nullopt;
  const std::set<size_t> received(subscription.received.begin(), subscription.received.end());
  for (size_t id = 0; id < messages.size(); ++id) {
    const Message& message = messages[id];
    const bool is_owed = message.acknowledged_at.has_value() && message.sent_at > *subscription.confirmed_at;
    if (is_owed && !received.contains(id) && !MayBeLost(message)) return id;
  }
  return std::nullopt;
}

bool MessageLedger::IsDelivered() const {
  return std::ranges::none_of(subscriptions, [this](const Subscription& one) { return FindMissing(one).has_value(); });
}

Violations MessageLedger::Judge() const {
  Violations violations;
  for (const Subscription& subscription : subscriptions) {
    const auto report = [&](const char* what, size_t id) {
      violations.push_back({"I57", absl::StrCat("a subscriber at n", subscription.node, " ", what, " message ", id,
                                                " of ", messages[id].sequence, ", sent at n", messages[id].node)});
    };
    if (const std::optional<size_t> missing = FindMissing(subscription)) report("lacks", *missing);
    std::set<size_t> seen;
    std::map<std::string, int64_t> ranks;
    for (const size_t id : subscription.received) {
      const Message& message = messages[id];
      if (!seen.insert(id).second) {
        report("has twice got", id);
      } else if (!message.sequence.empty()) {
        int64_t& highest = ranks[message.sequence];
        if (message.rank < highest) report("has got out of order", id);
        highest = std::max(highest, message.rank);
      }
    }
  }
  return violations;
}

}  // namespace henge::sim
