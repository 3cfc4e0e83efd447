// Pub/sub across the members, and what else their Redis ports ask each other.
//
// A message goes to each member that may have subscribers. One that has none answers "quiet", and is spared for
// kQuietTime. If it gets a subscriber sooner, it wakes those that it has told so, or lets that time pass, before it
// confirms the subscription. So delivery needs no lasting state about other members.
//
// Owned by the node; control loop only. A callback may run inside the call, and must not call the hub.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/channels/channel_link.h"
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
  Gauge subscribers{this, "henge_pubsub_subscribers", "Connections with a subscription."};
  Gauge channels{this, "henge_pubsub_channels", "Channels with a subscriber on this node, without sharded ones."};
  Gauge patterns{this, "henge_pubsub_patterns", "Patterns with a subscriber on this node."};
};

// Where clients reach the Redis ports of a member, each as HOST:PORT or empty.
struct RespEndpoint {
  std::string plain = {};    // it answers for all keys
  std::string cluster = {};  // it answers for its own slots
  std::string outside = {};  // the same port, for clients beyond the member's network

  bool operator==(const RespEndpoint&) const = default;
};
using RespAddresses = std::map<MemberId, RespEndpoint>;

// The Lua scripts that a member keeps for EVALSHA.
class ScriptStore {
 public:
  virtual ~ScriptStore() = default;

  virtual void Keep(const std::string& body) = 0;
  // `sha` is in any case of letters. `body` may be null.
  virtual bool Find(const std::string& sha, std::string* body) = 0;
  virtual void Clear() = 0;
};

// Of the scripts in one answer.
inline constexpr size_t kFoundScriptBytesMax = size_t{4} << 20;

// Whom a question is about.
enum class ChannelScope : uint8_t { kCluster, kNode };

class ChannelHub : public ControlService {
 public:
  template <class Result>
  using Done = absl::AnyInvocable<void(Result)>;

  // Questions leave out the members for which `is_dead` holds.
  ChannelHub(MemberId self, ShardEnvironment environment, RingPtr ring, std::function<bool(MemberId)> is_dead,
             size_t subscription_bytes_max = kSubscribersBytesMax);

  void UpdateRing(RingPtr ring);
  void Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) override;
  // Any thread.
  const ChannelFigures& figures() const { return figures_; }
  SubscriberDirectory& directory() { return directory_; }
  PortQuestions& questions() { return questions_; }

  // After `done`, the subscriber gets all that is published on any member in reach. It may get messages before.
  void Subscribe(const std::shared_ptr<Subscriber>& subscriber, ChannelKind kind, std::vector<std::string> names,
                 Done<absl::StatusOr<SubscriptionSteps>> done);
  // Without names: all of that kind.
  SubscriptionSteps Unsubscribe(uint64_t subscriber, ChannelKind kind, std::vector<std::string> names);
  void Forget(uint64_t subscriber);
  void Publish(std::vector<ChannelMessage> messages, Publication::Done done = nullptr);

  // To the subscribers of this node alone.
  void PublishHere(ChannelMessage message) { Deliver(std::make_shared<const ChannelMessage>(std::move(message))); }

  // The other members, without the dead.
  std::set<MemberId> LivingPeers() const;

  // These cover the members that answer within kChannelTimeout.
  void Count(ChannelKind kind, std::vector<std::string> names, Done<std::vector<int64_t>> done,
             ChannelScope scope = ChannelScope::kCluster);
  void List(ChannelKind kind, std::string pattern, Done<absl::StatusOr<std::set<std::string>>> done,
            ChannelScope scope = ChannelScope::kCluster);
  void FindAddresses(Done<RespAddresses> done);
  // Brings the note of a SentinelBoard to another member, from release level 5 on. One without a board answers "".
  void AskSentinel(MemberId member, std::string note, Done<absl::StatusOr<std::string>> done);
  // The same for a RosterKeeper, with this member and `members`.
  void AskRosters(std::string note, const std::set<MemberId>& members, Done<std::map<MemberId, std::string>> done);
  // `op` is one about scripts. The scripts that are found are kept here, too. Before release level 4, no other member
  // is asked.
  void AskAboutScripts(ChannelCall::Op op, std::vector<std::string> names, Closure done);

  // That of this node. Empty: it has no Redis port, or shuts down.
  void Advertise(RespEndpoint endpoint) { endpoint_ = std::move(endpoint); }
  // `scripts` outlives the loop.
  void ShareScripts(ScriptStore* scripts) { scripts_ = scripts; }
  void ServeSentinels(std::function<std::string(const std::string& note)> board) { sentinel_ = std::move(board); }
  void ServeRosters(std::function<std::string(const std::string& note)> keeper) { roster_ = std::move(keeper); }

 private:
  using Answers = std::map<MemberId, ChannelAnswer>;
  struct Peer {
    std::shared_ptr<ChannelLink> link;  // null until the first message
    MonotonicTime spares_until{};       // it may send this node no messages
    // Of its last batch.
    uint64_t session = 0;
    uint64_t sequence = 0;
  };

  ChannelAnswer Receive(Peer& peer, const ChannelCall& call);
  uint32_t Deliver(const ChannelMessagePtr& message);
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
  std::map<MemberId, Peer> peers_;  // none while the cluster's level has no channels
  SubscriberTable table_;
  SubscriberDirectory directory_;
  PortQuestions questions_{self_, env_, is_dead_};
  size_t waking_ = 0;
  std::vector<Closure> confirmations_;  // wait until no peer is being woken
  RespEndpoint endpoint_;
  ScriptStore* scripts_ = nullptr;  // null without a Redis port
  bool shares_scripts_ = false;
  std::function<std::string(const std::string&)> sentinel_;  // null without a Redis port
  std::function<std::string(const std::string&)> roster_;    // likewise
  std::vector<Done<RespAddresses>> wanting_addresses_;
  ChannelFigures figures_;
};

}  // namespace henge
