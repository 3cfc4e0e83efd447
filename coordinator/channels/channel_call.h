// The bodies of ControlKind::kChannels (docs/internals/FORMAT.md, "Channels"). Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/model/messages/command_message.h"
#include "core/model/messages/messages.h"
#include "redis/subscriber_counts.h"

namespace henge {

// All queues and subscribers of a node share one copy.
using ChannelMessagePtr = std::shared_ptr<const ChannelMessage>;

// The room that it takes in a queue.
inline size_t QueuedBytes(const ChannelMessage& message) {
  return sizeof(message) + message.channel.size() + message.payload.size();
}

// The changes of a member's subscriptions since its call with the sequence `base`, or all of them if that is 0.
struct SubscriberNews {
  uint64_t base = 0;
  std::vector<ChannelCount> counts = {};

  static auto Fields(auto& m) { return std::tie(m.base, m.counts); }
};

struct ChannelCall {
  enum class Op : uint8_t {
    kPublish = 0,
    kWake = 1,     // the sender has a subscriber again
    kCount = 2,    // the subscribers of each of `names`
    kList = 3,     // the names with subscribers that match the only one of `names`
    kAddress = 4,  // of the Redis ports
    // From release level 4 on:
    kKeepScripts = 5,  // `names` are their texts
    kFindScripts = 6,  // `names` are their SHA-1; the answer has the texts of those that it knows
    kFlushScripts = 7,
    // From release level 5 on:
    kSentinel = 8,      // the only one of `names` is a SentinelNote, in the answer too
    kRoster = 9,        // likewise a RosterNote
    kSubscribers = 10,  // has `news`
    // The others are PortQuestions. `session` is the id of a client.
    kSummary = 11,           // the answer's name is a MemberSummary
    kListClients = 12,       // `names` are filters with their values; the answer's name has the lines
    kKillClients = 13,       // likewise, and the client is spared; the answer counts the others
    kUnblockClient = 14,     // with any name, its command fails; the answer counts it
    kFindClient = 15,        // the answer counts it if its user is the first name
    kInvalidate = 16,        // likewise, and the client drops the keys that follow, or all
    kListSlowCommands = 17,  // `sequence` bounds the answer's names, and its count is of all; a name selects a user
    kResetSlowLog = 18,
    kConfigure = 19,  // `names` are settings with their values
    kMonitor = 20,    // the answer has the commands since the client's last call
  };

  Op op = Op::kPublish;
  // Of kPublish. The sequence rises within a session, so that no batch counts twice or after a later one.
  uint64_t session = 0;
  uint64_t sequence = 0;
  std::vector<ChannelMessagePtr> messages = {};
  ChannelKind kind = ChannelKind::kPlain;
  std::vector<std::string> names = {};
  SubscriberNews news = {};

  ControlRequest Encode() const;
  static absl::StatusOr<ChannelCall> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Between(m.op, Op::kPublish, Op::kMonitor), field::Fixed(m.session), m.sequence,
                       m.messages, field::Between(m.kind, ChannelKind::kPlain, ChannelKind::kSharded), m.names,
                       field::OnlyIf(m.op, Op::kSubscribers, m.news));
  }
  bool IsWellFormed() const { return op != Op::kList || names.size() == 1; }
};

struct ChannelAnswer {
  bool quiet = false;                 // it has no subscriber, and sends kWake if it gets one within kQuietTime
  bool too_many = false;              // for kList and kMonitor
  std::vector<uint32_t> counts = {};  // for each message or name
  std::vector<std::string> names = {};

  std::string Encode() const;
  static absl::StatusOr<ChannelAnswer> Decode(const absl::StatusOr<PeerReply>& reply);
  static auto Fields(auto& m) { return std::tie(m.quiet, m.too_many, m.counts, m.names); }
};

}  // namespace henge
