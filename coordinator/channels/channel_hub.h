// ChannelHub runs pub/sub across the members, and carries the other questions that their Redis ports ask each other.
//
// A message goes to each member that may have subscribers. A member without subscribers answers "quiet", and the sender
// then skips that member for kQuietTime. If the member gains a subscriber sooner, it tells the senders to resume before
// it confirms the subscription. If a sender is unreachable, the member waits until kQuietTime has passed. Delivery
// therefore needs no durable state about other members. docs/internals/design/0086-messages.md has the whole protocol.
//
// Owned by the node; control loop only. A callback may run inside the call, and must not call the hub.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/channels/channel_link.h"
#include "coordinator/channels/message_relay.h"
#include "coordinator/channels/port_questions.h"
#include "coordinator/channels/subscriber_directory.h"
#include "coordinator/channels/subscriber_table.h"
#include "core/model/ring/ring.h"
#include "core/runtime/control_plane.h"

namespace henge {

struct ChannelFigures : FigureSet {
  Counter published{this, "henge_pubsub_published_total", "Messages and key events that began on this node."};
  Counter delivered{this, "henge_pubsub_delivered_total", "Messages handed to the subscribers of this node."};
  Counter dropped{this, "henge_pubsub_dropped_total",
                  "Messages that may have missed subscribers: a member didn't take them, or patterns were too costly."};
  Gauge full_queues{this, "henge_pubsub_full_queues",
                    "Members for whose subscribers so many messages are queued here that their publishers wait."};
  Gauge subscribers{this, "henge_pubsub_subscribers", "Connections with a subscription."};
  Gauge channels{this, "henge_pubsub_channels", "Channels with a subscriber on this node, without sharded ones."};
  Gauge patterns{this, "henge_pubsub_patterns", "Patterns with a subscriber on this node."};
};

// The addresses at which clients reach the Redis ports of a member. Each is HOST:PORT or empty.
struct RespEndpoint {
  std::string plain = {};    // The plain port, which answers for all keys.
  std::string cluster = {};  // The cluster port, which answers for the member's own slots.
  std::string outside = {};  // The cluster port's address for clients outside the member's network.

  bool operator==(const RespEndpoint&) const = default;
};
using RespAddresses = std::map<MemberId, RespEndpoint>;

// The Lua scripts that a member keeps for EVALSHA.
class ScriptStore {
 public:
  virtual ~ScriptStore() = default;

  virtual void Keep(const std::string& body) = 0;
  // Returns true if the script with digest `sha` is known, and copies its text to `body` unless that is null. `sha` is
  // case-insensitive.
  virtual bool Find(const std::string& sha, std::string* body) = 0;
  virtual void Clear() = 0;
};

// Maximum total size of the scripts in one answer to kFindScripts.
inline constexpr size_t kFoundScriptBytesMax = size_t{4} << 20;

// Selects whether a question covers all members or only this node.
enum class ChannelScope : uint8_t { kCluster, kNode };

class ChannelHub : public ControlService {
 public:
  template <class Result>
  using Done = absl::AnyInvocable<void(Result)>;

  // The hub sends no questions to members for which `is_dead` returns true.
  ChannelHub(MemberId self, ShardEnvironment environment, RingPtr ring, std::function<bool(MemberId)> is_dead,
             size_t subscription_bytes_max = kSubscribersBytesMax);

  void UpdateRing(RingPtr ring);
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;
  // Returns the hub's metrics. Any thread may call it.
  const ChannelFigures& figures() const { return figures_; }
  SubscriberDirectory& directory() { return directory_; }
  PortQuestions& questions() { return questions_; }
  MessageRelay& relay() { return relay_; }
  // Returns false if one of `messages` has a subscriber at a member whose queue is full. Any thread may call it.
  bool HasRoomFor(std::span<const ChannelMessage> messages) const;

  // Adds subscriptions to `names`. They get messages at once, but only AwaitKnown() tells from when they miss none.
  absl::StatusOr<SubscriptionSteps> Subscribe(const std::shared_ptr<Subscriber>& subscriber, ChannelKind kind,
                                              std::vector<std::string> names);
  // Runs `then` once all members send their messages to the present subscribers, and all but the slow ones count them.
  // The closures run in the order of the calls.
  void AwaitKnown(Closure then);
  // Ends the subscriptions to `names`, or all subscriptions of `kind` if `names` is empty.
  SubscriptionSteps Unsubscribe(uint64_t subscriber, ChannelKind kind, std::vector<std::string> names);
  void Forget(uint64_t subscriber);
  // Publishes a client's messages. `done` gets their numbers of receivers once all members have them, or another member
  // keeps them for the slow ones, and there is room for more.
  void Publish(std::vector<ChannelMessage> messages, Done<std::vector<int64_t>> done);
  // Publishes the messages of a sequencer of this node.
  void PublishCommitted(MessageRun run);
  // Runs `then` once the queued messages have reached all members that have not failed, but soon in any case.
  void AwaitSent(Closure then);

  // Delivers `message` only to the subscribers of this node.
  void PublishHere(ChannelMessage message) { Deliver(std::make_shared<const ChannelMessage>(std::move(message)), {}); }

  // Returns the other members that are not known to be dead.
  std::set<MemberId> LivingPeers() const;

  // Count(), List() and FindAddresses() cover the members that answer within kChannelTimeout.
  void Count(ChannelKind kind, std::vector<std::string> names, Done<std::vector<int64_t>> done,
             ChannelScope scope = ChannelScope::kCluster);
  void List(ChannelKind kind, std::string pattern, Done<absl::StatusOr<std::set<std::string>>> done,
            ChannelScope scope = ChannelScope::kCluster);
  void FindAddresses(Done<RespAddresses> done);
  // Sends `note`, an encoded SentinelNote with this node's view of the Sentinel master, to `member`, and passes the
  // answer to `done`. A member without a Redis port answers "". Needs release level 5.
  void AskSentinel(MemberId member, std::string note, Done<absl::StatusOr<std::string>> done);
  // Sends `note`, an encoded RosterNote about which node answers KEYS for which slots, to this node and to `members`.
  // Passes their answers to `done`. Needs release level 5.
  void AskRosters(std::string note, const std::set<MemberId>& members, Done<std::map<MemberId, std::string>> done);
  // Runs the script operation `op` on all members, and stores on this node the scripts that they return.
  void AskAboutScripts(ChannelCall::Op op, std::vector<std::string> names, Closure done);

  // Sets the Redis addresses that this node reports. They are empty if it has no Redis port or is shutting down.
  void Advertise(RespEndpoint endpoint) { endpoint_ = std::move(endpoint); }
  // Lets other members use this node's `scripts`, which must outlive the loop.
  void ShareScripts(ScriptStore* scripts) { scripts_ = scripts; }
  void ServeSentinels(std::function<std::string(const std::string& note)> board) { sentinel_ = std::move(board); }
  void ServeRosters(std::function<std::string(const std::string& note)> keeper) { roster_ = std::move(keeper); }

 private:
  using Answers = std::map<MemberId, ChannelAnswer>;
  struct Peer {
    std::shared_ptr<ChannelLink> link;  // Null until the first message is published.
    // Until this time the peer may send no messages, because this node has told the peer that it has no subscribers.
    MonotonicTime spares_until{};
    // The last batch received from each of the peer's last two processes, the more recent arrival first. A batch of a
    // process that has ended may come late.
    struct LastBatch {
      uint64_t session = 0;
      uint64_t sequence = 0;
    };
    std::array<LastBatch, 2> last_batches = {};

    // Returns false if the batch has come before, or if a later one has overtaken it.
    bool TakeBatch(const ChannelCall& call);
  };

  // Delivers the run to the subscribers of this node, and queues it for all other members.
  void Broadcast(const KeptRun& kept, const MessageWaiters& waiters);
  void AwaitSentUntil(MonotonicTime limit, Closure then);
  void UpdateRoom();
  ChannelAnswer Receive(Peer& peer, const ChannelCall& call);
  // Returns the longest time for which any member skips this node after the answer "quiet".
  Duration QuietTimeOfPeers() const;
  // Hands the message to the subscriptions that are older than it, unless it has come before. Returns their number.
  uint32_t Deliver(const ChannelMessagePtr& message, const MessageStamp& stamp);
  void WakePeers();
  void OnAwake();
  ChannelAnswer Answer(const ChannelCall& question) const;
  void AnswerAboutScripts(const ChannelCall& question, ChannelAnswer* answer) const;
  void AskAll(const ChannelCall& question, ChannelScope scope, Done<Answers> done,
              const std::set<MemberId>* only = nullptr);
  void NoteChanged(ChannelKind kind, const SubscriptionSteps& steps);

  const MemberId self_;
  ShardEnvironment env_;
  const std::function<bool(MemberId)> is_dead_;
  const MonotonicTime started_at_;
  std::map<MemberId, Peer> peers_;  // The other members. Empty while the cluster version is too old for pub/sub.
  bool stamps_messages_ = false;    // True from kLevelOfKeptMessages on.
  // The subscriptions at the members whose queues are full. Null if there are no such members.
  std::atomic<std::shared_ptr<const std::vector<SubscriberCounts>>> lacking_room_;
  SubscriberTable table_;
  // Until this time the node doesn't answer "quiet". A client often subscribes again just after it has unsubscribed.
  MonotonicTime expects_subscriber_until_;
  MessageNumbers seen_;
  MessageRelay relay_;
  SubscriberDirectory directory_;
  PortQuestions questions_{self_, env_, is_dead_};
  // The number of peers that are being told to resume sending, because this node has a subscriber again.
  size_t waking_ = 0;
  std::vector<Closure> confirmations_;  // The callbacks that confirm subscriptions. They run once `waking_` is 0.
  RespEndpoint endpoint_;
  ScriptStore* scripts_ = nullptr;  // Null without a Redis port.
  // Answers the requests of AskSentinel(). Null without a Redis port.
  std::function<std::string(const std::string&)> sentinel_;
  // Answers the requests of AskRosters(). Null without a Redis port.
  std::function<std::string(const std::string&)> roster_;
  std::vector<Done<RespAddresses>> wanting_addresses_;
  ChannelFigures figures_;
};

}  // namespace henge
