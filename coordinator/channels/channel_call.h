// The requests and replies of ControlKind::kChannels (docs/internals/FORMAT.md, "Channels"). All are plain values.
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
#include "core/model/messages/message_run.h"
#include "core/model/messages/messages.h"
#include "redis/subscriber_counts.h"

namespace henge {

// A member's subscriber counts that have changed since its call with sequence number `base`. If `base` is 0, `counts`
// starts afresh and replaces all earlier counts.
struct SubscriberNews {
  uint64_t base = 0;
  std::vector<ChannelCount> counts = {};

  static auto Fields(auto& m) { return std::tie(m.base, m.counts); }
};

// Identifies a message, and says how old it is.
struct MessageStamp {
  uint64_t stream = 0;  // As in MessageRun. If it is 0, the message has no number.
  uint64_t number = 0;
  uint32_t age_ms = 0;

  static auto Fields(auto& m) { return std::tie(m.stream, m.number, m.age_ms); }
};

// Names the messages of a stream up to and including `number`.
struct StreamMark {
  PartitionId partition = {};
  uint64_t stream = 0;
  uint64_t number = 0;

  static auto Fields(auto& m) { return std::tie(m.partition, m.stream, m.number); }
};

// What a member tells a partition's replicas about a stream whose messages it sends.
struct DeliveryReport {
  StreamMark delivered = {};  // All members in reach have these messages.
  uint64_t sent = 0;          // The member works on the rest up to this number.

  static auto Fields(auto& m) { return std::tie(m.delivered, m.sent); }
};

// Asks a replica for the messages that it keeps for a partition.
struct KeptQuestion {
  PartitionId partition = {};
  std::vector<StreamMark> skipped = {};  // The messages that the answer leaves out, because earlier answers had them.

  static auto Fields(auto& m) { return std::tie(m.partition, m.skipped); }
};

struct KeptAnswer {
  struct AgedRun {
    MessageRun run = {};
    uint32_t age_ms = 0;

    static auto Fields(auto& m) { return std::tie(m.run, m.age_ms); }
  };

  // False if the replica's process is so young that an earlier one may have kept messages that are still wanted.
  bool remembers = false;
  bool has_more = false;
  std::vector<AgedRun> runs = {};
  std::vector<StreamMark> delivered = {};  // How far the streams that the question names are known to be delivered.

  std::string Encode() const;
  static absl::StatusOr<KeptAnswer> Decode(const absl::StatusOr<PeerReply>& reply);
  static auto Fields(auto& m) { return std::tie(m.remembers, m.has_more, m.runs, m.delivered); }
};

struct ChannelCall {
  enum class Op : uint8_t {
    kPublish = 0,
    // Announces that the sender has a subscriber again, so the receiver must resume forwarding messages to it.
    kWake = 1,
    kCount = 2,        // Counts the subscribers of each of `names`.
    kList = 3,         // Lists the channels that have subscribers and match the pattern `names[0]`.
    kAddress = 4,      // Asks for the addresses of the Redis ports.
    kKeepScripts = 5,  // Stores the scripts whose texts are `names`.
    kFindScripts = 6,  // Returns the texts of the known scripts whose SHA-1 digests are `names`.
    kFlushScripts = 7,
    // All operations below need release level 5.
    // Exchanges views of which node is the Sentinel master (SentinelNote), in `names[0]` of the call and of the answer.
    kSentinel = 8,
    // Exchanges views of which node answers KEYS for which slots (RosterNote), in `names[0]` of the call and of the
    // answer.
    kRoster = 9,
    kSubscribers = 10,  // Delivers the sender's changed subscriber counts, in `news`.
    // PortQuestions answers the operations below. In them, `session` is the id of a client.
    kSummary = 11,  // Returns an encoded MemberSummary in `names[0]` of the answer.
    // Lists the clients that match the filters and values in `names`. The answer's `names[0]` holds the lines for
    // CLIENT LIST.
    kListClients = 12,
    // Kills the clients that match the filters in `names`, except client `session`, and counts them.
    kKillClients = 13,
    // Unblocks the client, with an error if `names` is not empty. The answer's count is 1 if the client was blocked.
    kUnblockClient = 14,
    kFindClient = 15,  // Answers with a count of 1 if the client exists and its user is `names[0]`.
    // Acts like kFindClient, and tells the client to drop from its local cache the keys that follow `names[0]`, or all
    // keys if none follow.
    kInvalidate = 16,
    // Returns at most `sequence` entries of the slow log in the answer's `names`, and counts all entries. If the call
    // has a user name in `names[0]`, only that user's entries are included.
    kListSlowCommands = 17,
    kResetSlowLog = 18,
    kConfigure = 19,  // Applies the settings and values in `names`.
    kMonitor = 20,    // Returns the commands that have run since the client's last call.
    // All operations below need kLevelOfKeptMessages.
    kPublishStamped = 21,  // Acts like kPublish, with one of `stamps` for each message.
    kDelivered = 22,       // Brings `reports`.
    kFetchKept = 23,       // Asks `kept`. The answer is a KeptAnswer.
    kKeep = 24,            // Asks the member to keep `run`, the messages of plain PUBLISH commands.
  };

  Op op = Op::kPublish;
  // These two fields identify the batch of messages in a kPublish. The sequence rises within a session, so the receiver
  // can drop a duplicate batch, or a batch that a later batch has overtaken.
  uint64_t session = 0;
  uint64_t sequence = 0;
  std::vector<ChannelMessagePtr> messages = {};
  ChannelKind kind = ChannelKind::kPlain;
  std::vector<std::string> names = {};
  SubscriberNews news = {};
  std::vector<MessageStamp> stamps = {};
  std::vector<DeliveryReport> reports = {};
  KeptQuestion kept = {};
  KeptAnswer::AgedRun run = {};

  ControlRequest Encode() const;
  static absl::StatusOr<ChannelCall> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Between(m.op, Op::kPublish, Op::kKeep), field::Fixed(m.session), m.sequence, m.messages,
                       field::Between(m.kind, ChannelKind::kPlain, ChannelKind::kSharded), m.names,
                       field::OnlyIf(m.op, Op::kSubscribers, m.news),
                       field::OnlyIf(m.op, Op::kPublishStamped, m.stamps),
                       field::OnlyIf(m.op, Op::kDelivered, m.reports), field::OnlyIf(m.op, Op::kFetchKept, m.kept),
                       field::OnlyIf(m.op, Op::kKeep, m.run));
  }
  bool IsWellFormed() const {
    if (op == Op::kPublishStamped) return stamps.size() == messages.size();
    return op != Op::kList || names.size() == 1;
  }
};

struct ChannelAnswer {
  // True if the answering member has no subscribers, so the caller may stop sending messages for kQuietTime. If the
  // member gains a subscriber within that time, it sends kWake.
  bool quiet = false;
  bool too_many = false;              // True if the result of kList or kMonitor was too large.
  std::vector<uint32_t> counts = {};  // Holds one count for each message or name of the call.
  std::vector<std::string> names = {};

  std::string Encode() const;
  static absl::StatusOr<ChannelAnswer> Decode(const absl::StatusOr<PeerReply>& reply);
  static auto Fields(auto& m) { return std::tie(m.quiet, m.too_many, m.counts, m.names); }
};

}  // namespace henge
