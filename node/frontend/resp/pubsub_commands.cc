// The publish and subscribe commands. The node's ChannelHub keeps the subscriptions and reaches the other members.
#include <chrono>
#include <functional>
#include <iterator>
#include <memory>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "node/frontend/resp/resp_session.h"
#include "redis/arguments.h"
#include "redis/sessions/reserved_channels.h"

namespace henge {
namespace {

constexpr size_t kPublishedBytesMax = size_t{8} << 20;
constexpr Duration kFoundingWaitMax = std::chrono::seconds(5);
constexpr Duration kFoundingPollInterval = std::chrono::milliseconds(20);

std::vector<std::string> TakeWordsFrom(CommandWords& words, std::ptrdiff_t first) {
  return {std::make_move_iterator(words.begin() + first), std::make_move_iterator(words.end())};
}

// Returns true if the cluster version supports pub/sub. Below that version, older members would get no message. If it
// returns false, it has either written an error reply or scheduled the command to run again shortly. It does the latter
// in a new cluster, which begins to serve just before its members agree on the version.
bool HasChannels(RespSession& session, CommandWords& words) {
  const RingPtr ring = session.port().node.ring();
  const absl::Status known = CheckFeature("pub/sub", kLevelOfTerms, ring->state().level);
  if (known.ok()) return true;
  const MonotonicTime now = session.port().clock.Now();
  if (ring->version() > StateVersion(1)) {
    session.reply().Error(absl::StrCat("ERR ", known.message()));
    return false;
  }
  if (now > session.active_at() + kFoundingWaitMax) {
    session.RefuseForNow(known);
    return false;
  }
  Closure again = session.Await(
      [words = std::move(words)](RespSession& caller) mutable { caller.command()->handler(caller, words); });
  Executor& loop = session.port().node.executor(0);
  loop.Post(
      [&loop, now, again = std::move(again)]() mutable { loop.RunAt(now + kFoundingPollInterval, std::move(again)); });
  return false;
}

std::string_view KeyOfEvent(const ChannelMessage& event) {
  const std::string_view channel = event.channel;
  return channel.starts_with("__keyspace@") ? channel.substr(channel.find(':') + 1) : event.payload;
}

// Returns true if this node must deliver the key event to a client of the cluster port. Normally a node delivers the
// events of its own slots. But a client that follows one key or hash tag may have subscribed only at the node that had
// the slot back then. So such a client gets the events of every slot that this node has ever had.
bool IsEventOfNode(const SlotMap& map, const ClientState& client, const ChannelMessage& event,
                   const std::optional<std::string>& pattern) {
  const bool is_aimed =
      event.channel.starts_with("__keyspace@") && (!pattern.has_value() || HashTag(*pattern) != *pattern);
  return (is_aimed ? map.ever : map.ShareFor(client.base_library()).slots)[PartitionOf(KeyOfEvent(event)).value()];
}

// Writes the messages in the session's mailbox to the client. The cluster port skips the key events of other nodes'
// slots. If the cluster port has no slot map yet (`slots` is null), writing stops before the first key event.
void WriteLetters(RespSession& session, const SlotMapPtr& slots) {
  const ClientSubscriptions& own = session.state().subscriptions;
  const std::optional<std::vector<Mailbox::Letter>> letters =
      own.mailbox->Take(/*with_key_events=*/slots != nullptr || !session.at_cluster_port());
  if (!letters.has_value()) return session.Evict();
  // Check the client's rights again, because the access file may have changed since the client subscribed.
  if (!letters->empty() && !own.as_guest && !session.MayRead(own.database)) return session.Abort();
  ReplyWriter out = session.push();
  for (const auto& [message, pattern] : *letters) {
    if (message->database >= 0 && !session.MayRead(message->database)) continue;
    if (message->database >= 0 && slots != nullptr && !IsEventOfNode(*slots, session.state(), *message, pattern))
      continue;
    out.Push(pattern.has_value() ? 4 : 3);
    if (pattern.has_value()) {
      out.Bulk("pmessage");
      out.Bulk(*pattern);
    } else {
      out.Bulk(message->sharded ? "smessage" : "message");
    }
    out.Bulk(message->channel);
    out.Bulk(message->payload);
  }
}

void ConfirmSteps(RespSession& session, ChannelKind kind, const SubscriptionSteps& steps) {
  SubscriptionCounts& counts = session.state().subscriptions.counts;
  const auto confirm = [&](const std::string* name) {
    const auto [channels, patterns, sharded] = counts;
    ReplyWriter out = session.push();
    out.Push(3);
    out.Bulk(session.command()->spec.name);
    name == nullptr ? out.Null() : out.Bulk(*name);
    out.Integer(static_cast<int64_t>(kind == ChannelKind::kSharded ? sharded : channels + patterns));
  };
  if (steps.empty()) confirm(nullptr);
  for (const SubscriptionStep& step : steps) {
    counts = step.after;
    confirm(&step.name);
  }
}

bool HearsOnlySentinel(RespSession& session) { return session.at_sentinel_port() || IsSentinelGuest(session); }

// Returns the channel names of the running command and of each command of the same kind that follows in the pipeline.
// The commands then share one round trip to the members. A guest (a client that may hear only Sentinel events) gets no
// grouping, because each of its commands needs its own permission check.
std::vector<CommandWords> TakeNamesOfCalls(RespSession& session, CommandWords& words) {
  std::vector<CommandWords> calls;
  calls.push_back(TakeWordsFrom(words, 1));
  if (HearsOnlySentinel(session)) return calls;
  while (std::optional<CommandWords> next = session.TakeRepetition()) calls.push_back(TakeWordsFrom(*next, 1));
  return calls;
}

// The outcome of each command in a pipelined group of (un)subscriptions.
using SubscriptionOutcomes = std::vector<absl::StatusOr<SubscriptionSteps>>;

void ConfirmOutcomes(RespSession& session, ChannelKind kind, const SubscriptionOutcomes& outcomes) {
  for (const absl::StatusOr<SubscriptionSteps>& steps : outcomes) {
    if (steps.ok()) {
      ConfirmSteps(session, kind, *steps);
      continue;
    }
    // The session sends reply() after all pushes, so only the last command may write to it.
    ReplyWriter out = &steps == &outcomes.back() ? session.reply() : session.push();
    out.Error(absl::StrCat("ERR ", steps.status().message()));
  }
}

// Runs `change` at the hub, and then `confirm` with its outcomes. The confirmations reach the client only once the
// other members know of the change. But the session goes on at once, so that a slow member doesn't keep the client's
// next subscription from taking effect (T68).
template <class Change, class Confirm>
void ChangeSubscriptions(RespSession& session, Change change, Confirm confirm) {
  auto changed = session.Await<SubscriptionOutcomes>(
      [confirm = std::move(confirm)](RespSession& caller, const SubscriptionOutcomes& outcomes) {
        caller.HoldOutput();
        confirm(caller, outcomes);
      });
  Closure known = [&host = session.host(), id = session.facts().id] {
    host.Resume(id, StepOf<RespSession>([](RespSession& caller) { caller.ReleaseOutput(); }));
  };
  session.port().WithChannels(
      [change = std::move(change), changed = std::move(changed), known = std::move(known)](ChannelHub& hub) mutable {
        changed(change(hub));
        hub.AwaitKnown(std::move(known));
      });
}

template <ChannelKind kKind>
void AnswerSubscribe(RespSession& session, CommandWords& words) {
  if (!HasChannels(session, words)) return;
  ClientSubscriptions& own = session.state().subscriptions;
  const bool is_guest = HearsOnlySentinel(session);
  if (own.any() && own.as_guest != is_guest) {
    return session.reply().Error("ERR this connection has subscribed with other rights: unsubscribe first");
  }
  // A guest may hear only Sentinel events. So it gets a new mailbox, without the messages that were queued while the
  // connection was authenticated.
  if (own.mailbox == nullptr || own.as_guest != is_guest) own.mailbox = session.NewMailbox();
  own.as_guest = is_guest;
  own.database = session.state().database;
  own.changing = true;
  auto subscribe = [&sentinel = session.port().sentinel, is_guest, mailbox = own.mailbox,
                    calls = TakeNamesOfCalls(session, words)](ChannelHub& hub) mutable {
    const auto hears = [](const std::string& name) { return HearsSentinelEvents(kKind, name); };
    SubscriptionOutcomes outcomes;
    for (CommandWords& names : calls) {
      if (std::ranges::any_of(names, hears)) sentinel.AddListener(mailbox->id(), kKind);
      outcomes.push_back(is_guest ? sentinel.guests().Add(mailbox, kKind, std::move(names))
                                  : hub.Subscribe(mailbox, kKind, std::move(names)));
    }
    return outcomes;
  };
  ChangeSubscriptions(session, std::move(subscribe), [](RespSession& caller, const SubscriptionOutcomes& outcomes) {
    caller.state().subscriptions.changing = false;
    ConfirmOutcomes(caller, kKind, outcomes);
  });
}

template <ChannelKind kKind>
void AnswerUnsubscribe(RespSession& session, CommandWords& words) {
  auto unsubscribe = [&sentinel = session.port().sentinel, is_guest = session.state().subscriptions.as_guest,
                      id = session.facts().id, calls = TakeNamesOfCalls(session, words)](ChannelHub& hub) mutable {
    SubscriptionOutcomes outcomes;
    for (CommandWords& names : calls) {
      SubscriptionSteps steps = is_guest ? sentinel.guests().Remove(id, kKind, std::move(names))
                                         : hub.Unsubscribe(id, kKind, std::move(names));
      if (!steps.empty() && steps.back().after == SubscriptionCounts{}) sentinel.RemoveListener(id);
      outcomes.emplace_back(std::move(steps));
    }
    return outcomes;
  };
  ChangeSubscriptions(session, std::move(unsubscribe), [](RespSession& caller, const SubscriptionOutcomes& outcomes) {
    if (caller.state().subscriptions.any())
      WriteLetters(caller, caller.at_cluster_port() ? caller.port().slots.Last() : nullptr);
    ConfirmOutcomes(caller, kKind, outcomes);
  });
}

bool MessageFits(const std::string& channel, const std::string& payload) {
  return channel.size() <= kChannelNameBytesMax && payload.size() <= kPublishedBytesMax;
}

// Returns the reply to a message that must not be published, or an empty string if it may be.
std::string ReplyInPlaceOfPublishing(const ChannelMessage& message) {
  if (!MessageFits(message.channel, message.payload)) {
    return ErrorReply(absl::StrCat("ERR a channel name has at most ", kChannelNameBytesMax, " bytes, and a message ",
                                   kPublishedBytesMax >> 20, " MiB"));
  }
  std::string reply;
  if (IsReservedChannel(message.channel)) {
    AnswerOnReservedChannel(message.channel, ReplyWriter(RespVersion::kTwo, &reply));
  }
  return reply;
}

// Publishes the messages of a pipeline as one batch, up to the first message that is refused.
template <ChannelKind kKind>
void AnswerPublish(RespSession& session, CommandWords& words) {
  if (!HasChannels(session, words)) return;
  std::vector<ChannelMessage> messages;
  std::string refusal;
  for (std::optional<CommandWords> next = std::move(words); next.has_value(); next = session.TakeRepetition()) {
    ChannelMessage message{std::move((*next)[1]), std::move((*next)[2]), kKind == ChannelKind::kSharded};
    refusal = ReplyInPlaceOfPublishing(message);
    if (!refusal.empty()) break;
    messages.push_back(std::move(message));
  }
  auto done = session.Await<std::vector<int64_t>>(
      [refusal = std::move(refusal)](RespSession& caller, const std::vector<int64_t>& counts) {
        for (const int64_t receivers : counts) caller.reply().Integer(receivers);
        caller.reply().Raw(refusal);
      });
  session.port().WithChannels([messages = std::move(messages), done = std::move(done)](ChannelHub& hub) mutable {
    hub.Publish(std::move(messages), std::move(done));
  });
}

// Returns the scope of a PUBSUB query. The cluster port answers for this node only, because cluster clients add up the
// replies of all nodes.
ChannelScope ScopeOfQuestion(const RespSession& session) {
  return session.at_cluster_port() ? ChannelScope::kNode : ChannelScope::kCluster;
}

// Returns true if `channel` has the key events of a database that the client may not read. Its name may hold a key.
bool IsOfHiddenDatabase(RespSession& session, absl::string_view channel) {
  if (!absl::ConsumePrefix(&channel, "__keyspace@") && !absl::ConsumePrefix(&channel, "__keyevent@")) return false;
  int database = 0;
  if (!absl::SimpleAtoi(channel.substr(0, channel.find('_')), &database)) return false;
  return database >= 0 && database < kRedisDatabases && !session.MayRead(database);
}

template <ChannelKind kKind>
void AnswerNumSub(RespSession& session, CommandWords& words) {
  std::vector<std::string> names = TakeWordsFrom(words, 2);
  auto done = session.Await<std::vector<int64_t>>([names](RespSession& caller, const std::vector<int64_t>& counts) {
    ReplyWriter out = caller.reply();
    out.Array(2 * names.size());
    for (size_t i = 0; i < names.size(); ++i) {
      out.Bulk(names[i]);
      out.Integer(IsOfHiddenDatabase(caller, names[i]) ? 0 : counts[i]);
    }
  });
  session.port().WithChannels(
      [names = std::move(names), done = std::move(done), scope = ScopeOfQuestion(session)](ChannelHub& hub) mutable {
        hub.Count(kKind, std::move(names), std::move(done), scope);
      });
}

// Answers PUBSUB CHANNELS and SHARDCHANNELS with a list of names, and PUBSUB NUMPAT with a count.
template <ChannelKind kKind>
void AnswerChannelList(RespSession& session, CommandWords& words) {
  if (words.size() > 3) return session.reply().Error(WrongArity(session.command()->spec.name));
  using Names = absl::StatusOr<std::set<std::string>>;
  auto done = session.Await<Names>([](RespSession& caller, Names names) {
    ReplyWriter out = caller.reply();
    if (!names.ok()) return out.Error(absl::StrCat("ERR ", names.status().message()));
    std::erase_if(*names, [&caller](const std::string& name) { return IsOfHiddenDatabase(caller, name); });
    if (kKind == ChannelKind::kPattern) return out.Integer(std::ssize(*names));
    out.Array(names->size());
    for (const std::string& name : *names) out.Bulk(name);
  });
  std::string pattern = words.size() == 3 ? std::move(words[2]) : "*";
  session.port().WithChannels([pattern = std::move(pattern), done = std::move(done),
                               scope = ScopeOfQuestion(session)](ChannelHub& hub) mutable {
    hub.List(kKind, std::move(pattern), std::move(done), scope);
  });
}

// clang-format off
constexpr PortCommand kPubsubRows[] = {
    {{"subscribe", -2, "pubsub noscript no_multi", {}, Role::kRead, "channel [channel ...]",
      "Receives what is published to the channels on any node."},
     AnswerSubscribe<ChannelKind::kPlain>, PortCommand::kForSubscribers},
    {{"psubscribe", -2, "pubsub noscript no_multi", {}, Role::kRead, "pattern [pattern ...]",
      "SUBSCRIBE for all channels that match."}, AnswerSubscribe<ChannelKind::kPattern>, PortCommand::kForSubscribers},
    {{"ssubscribe", -2, "pubsub noscript no_multi", {1, -1, 1}, Role::kRead, "channel [channel ...]",
      "SUBSCRIBE for the messages of SPUBLISH."}, AnswerSubscribe<ChannelKind::kSharded>, PortCommand::kForSubscribers},
    {{"unsubscribe", -1, "pubsub noscript loading no_multi", {}, Role::kNone, "[channel ...]",
      "Undoes SUBSCRIBE for these channels, or for all."},
     AnswerUnsubscribe<ChannelKind::kPlain>, PortCommand::kForSubscribers},
    {{"punsubscribe", -1, "pubsub noscript loading no_multi", {}, Role::kNone, "[pattern ...]",
      "Undoes PSUBSCRIBE for these patterns, or for all."},
     AnswerUnsubscribe<ChannelKind::kPattern>, PortCommand::kForSubscribers},
    {{"sunsubscribe", -1, "pubsub noscript loading no_multi", {1, -1, 1}, Role::kNone, "[channel ...]",
      "Undoes SSUBSCRIBE for these channels, or for all."},
     AnswerUnsubscribe<ChannelKind::kSharded>, PortCommand::kForSubscribers},
    {{"publish", 3, "pubsub fast", {}, Role::kWrite, "channel message",
      "Sends a message, and counts its receivers on all nodes."}, AnswerPublish<ChannelKind::kPlain>},
    {{"spublish", 3, "pubsub fast", {1, 1, 1}, Role::kWrite, "channel message", "PUBLISH to a sharded channel."},
     AnswerPublish<ChannelKind::kSharded>},
    {{"pubsub", -2, "", {}, Role::kNone, "", "The subscriptions on all nodes."}},
    {{"pubsub|channels", -2, "pubsub", {}, Role::kRead, "[pattern]", "The channels with a subscriber on any node."},
     AnswerChannelList<ChannelKind::kPlain>},
    {{"pubsub|shardchannels", -2, "pubsub", {}, Role::kRead, "[pattern]",
      "The sharded channels with a subscriber on any node."}, AnswerChannelList<ChannelKind::kSharded>},
    {{"pubsub|numpat", 2, "pubsub", {}, Role::kRead, "", "Counts the different patterns on all nodes."},
     AnswerChannelList<ChannelKind::kPattern>},
    {{"pubsub|numsub", -2, "pubsub", {}, Role::kRead, "[channel ...]",
      "Counts the subscribers of each channel on all nodes."}, AnswerNumSub<ChannelKind::kPlain>},
    {{"pubsub|shardnumsub", -2, "pubsub", {}, Role::kRead, "[channel ...]",
      "Counts the subscribers of each sharded channel on all nodes."}, AnswerNumSub<ChannelKind::kSharded>},
    HelpRow("pubsub|help"),
};
// clang-format on

}  // namespace

// Key events come from all nodes. The cluster port holds them back until a slot map says which slots are this node's.
void WriteMessages(RespSession& session) {
  ClientSubscriptions& own = session.state().subscriptions;
  if (!session.at_cluster_port()) return WriteLetters(session, nullptr);
  if (own.awaits_slots) return;
  const SlotMapPtr slots = session.port().slots.Recent();
  WriteLetters(session, slots);
  if (slots != nullptr || own.mailbox->empty()) return;
  own.awaits_slots = true;
  session.port().slots.Find([&host = session.host(), id = session.facts().id](const SlotMapPtr& found) {
    host.Resume(id, StepOf<RespSession>([found](RespSession& waiting) {
                  ClientSubscriptions& subscriptions = waiting.state().subscriptions;
                  subscriptions.awaits_slots = false;
                  if (subscriptions.any() && !subscriptions.changing && !waiting.in_exec())
                    WriteLetters(waiting, found);
                }));
  });
}

bool IsMessageThatFits(const PortCall& call) {
  const std::string_view name = call.command->spec.name;
  return (name == "publish" || name == "spublish") && MessageFits(call.words[1], call.words[2]);
}

std::span<const PortCommand> PubsubPortCommands() { return kPubsubRows; }

}  // namespace henge
