#include "coordinator/channels/channel_hub.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "coordinator/channels/answer_round.h"
#include "core/base/check.h"
#include "redis/sessions/reserved_channels.h"

namespace henge {
namespace {

// The value of kQuietTime in the members of release 0.6 and earlier.
constexpr Duration kQuietTimeOfEarlierReleases = std::chrono::seconds(1);
constexpr Duration kResubscribeTime = std::chrono::seconds(1);
constexpr Duration kMessageAgeErrorMax = std::chrono::seconds(3);
// How long a node that shuts down waits for slow members to take its messages.
constexpr Duration kLastMessagesTime = std::chrono::seconds(2);
constexpr Duration kSentPollInterval = std::chrono::milliseconds(10);

PublicationPtr DeliveryOf(Closure delivered) {
  return std::make_shared<Publication>(Publication{[then = std::move(delivered)](Publication&) mutable { then(); }});
}

}  // namespace

ChannelHub::ChannelHub(MemberId self, ShardEnvironment environment, RingPtr ring, std::function<bool(MemberId)> is_dead,
                       size_t subscription_bytes_max)
    : self_(self),
      env_(environment),
      is_dead_(std::move(is_dead)),
      started_at_(env_.clock.Now()),
      relay_(self_, env_,
             [this](const KeptRun& kept, Closure delivered) {
               Broadcast(kept, {.delivery = DeliveryOf(std::move(delivered))});
             }),
      directory_(self_, env_, subscription_bytes_max) {
  directory_.OnChange([this] { UpdateRoom(); });
  UpdateRing(std::move(ring));
}

void ChannelHub::UpdateRing(RingPtr ring) {
  const ClusterState& state = ring->state();
  relay_.UpdateRing(ring);
  stamps_messages_ = state.level >= kLevelOfKeptMessages;
  for (const auto& [member, peer] : peers_) {
    if (peer.link != nullptr && state.FindMember(member) == nullptr) peer.link->Close();
  }
  std::erase_if(peers_, [&state](const auto& peer) { return state.FindMember(peer.first) == nullptr; });
  directory_.UpdateMembers(state);
  questions_.UpdateMembers(state);
  if (state.level < kLevelOfTerms) return;
  for (const Member& member : state.members) {
    // Before a restart, this node may have told the member that it has no subscribers. The member then forwards no
    // messages for a while, so assume that this period began when this process started.
    if (member.id != self_) peers_.try_emplace(member.id, Peer{nullptr, started_at_ + QuietTimeOfPeers()});
  }
}

Duration ChannelHub::QuietTimeOfPeers() const { return stamps_messages_ ? kQuietTime : kQuietTimeOfEarlierReleases; }

void ChannelHub::Serve(MemberId from, std::string body, MonotonicTime, ReplyFn reply) {
  absl::StatusOr<ChannelCall> call = ChannelCall::Decode(body);
  if (!call.ok()) return reply(call.status());
  const auto peer = peers_.find(from);
  if (peer == peers_.end()) return reply(absl::UnavailableError("this node has an older cluster state: try again"));
  if (call->op == ChannelCall::Op::kPublish || call->op == ChannelCall::Op::kPublishStamped) {
    return reply(Receive(peer->second, *call).Encode());
  }
  if (call->op == ChannelCall::Op::kFetchKept) return reply(relay_.Answer(call->kept).Encode());
  if (call->op == ChannelCall::Op::kKeep) {
    relay_.OnKeep(std::move(call->run));
    return reply(ChannelAnswer().Encode());
  }
  if (call->op == ChannelCall::Op::kDelivered) {
    relay_.OnDelivered(call->reports);
    return reply(ChannelAnswer().Encode());
  }
  if (call->op == ChannelCall::Op::kSubscribers) {
    if (absl::Status taken = directory_.Receive(from, *call); !taken.ok()) return reply(std::move(taken));
    return reply(ChannelAnswer().Encode());
  }
  if (call->op >= ChannelCall::Op::kSummary) {
    return questions_.Answer(
        *call, [reply = std::move(reply)](const ChannelAnswer& answer) mutable { reply(answer.Encode()); });
  }
  if (call->op == ChannelCall::Op::kWake && peer->second.link != nullptr) peer->second.link->Wake();
  reply(Answer(*call).Encode());
}

bool ChannelHub::Peer::TakeBatch(const ChannelCall& call) {
  auto& [recent, former] = last_batches;
  if (call.session != recent.session) std::swap(recent, former);
  if (call.session == recent.session && call.sequence <= recent.sequence) return false;
  recent = {call.session, call.sequence};
  return true;
}

ChannelAnswer ChannelHub::Receive(Peer& peer, const ChannelCall& call) {
  if (!peer.TakeBatch(call)) return {};
  const MonotonicTime now = env_.clock.Now();
  if (table_.empty() && now >= expects_subscriber_until_) {
    peer.spares_until = now + QuietTimeOfPeers();
    return {.quiet = true};
  }
  ChannelAnswer answer;
  for (size_t i = 0; i < call.messages.size(); ++i) {
    const ChannelMessagePtr& message = call.messages[i];
    // A member of release 0.5 forwards whatever its clients publish, even on reserved channels. Key events are the only
    // messages on such channels that a node itself sends to its peers.
    const bool is_forged = message->database < 0 && IsReservedChannel(message->channel);
    answer.counts.push_back(is_forged ? 0 : Deliver(message, call.stamps.empty() ? MessageStamp() : call.stamps[i]));
  }
  return answer;
}

// A message never seems older than it is, but it may seem younger: its age leaves out its time on the wire, and a
// replica may have got it late. So a replica may repeat one that was skipped just before a subscription began. If later
// ones have come meanwhile, it is taken to be that old.
uint32_t ChannelHub::Deliver(const ChannelMessagePtr& message, const MessageStamp& stamp) {
  const MonotonicTime now = env_.clock.Now();
  MonotonicTime born = now - std::chrono::milliseconds(stamp.age_ms);
  if (stamp.stream != 0) {
    if (seen_.Has(stamp.stream, stamp.number)) return 0;
    if (seen_.Last(stamp.stream) > stamp.number) born -= kMessageAgeErrorMax;
    seen_.Add(stamp.stream, stamp.number, stamp.number, now);
  }
  const SubscriberTable::Delivered delivered = table_.Deliver(message, born);
  figures_.delivered += delivered.receivers;
  if (!delivered.complete) ++figures_.dropped;
  return delivered.receivers;
}

void ChannelHub::Publish(std::vector<ChannelMessage> messages, Done<std::vector<int64_t>> done) {
  figures_.published += messages.size();
  KeptRun plain{MessageRun::Unnumbered(std::move(messages)), env_.clock.Now()};
  MessageWaiters waiters;
  const bool may_hand_over = stamps_messages_ && !peers_.empty() && !plain.run.messages.empty();
  if (may_hand_over) waiters.delivery = DeliveryOf(relay_.Adopt(&plain.run));
  auto reply = [this, plain, may_hand_over, done = std::move(done)](Publication& client) mutable {
    if (!may_hand_over || !client.has_missed_member) return done(std::move(client.receivers));
    const auto answers = [this](MemberId member) {
      const auto peer = peers_.find(member);
      return peer != peers_.end() && peer->second.link != nullptr && peer->second.link->answers();
    };
    relay_.HandOver(plain, answers, [receivers = std::move(client.receivers), done = std::move(done)]() mutable {
      done(std::move(receivers));
    });
  };
  waiters.client = std::make_shared<Publication>(Publication{std::move(reply)});
  Broadcast(plain, waiters);
}

void ChannelHub::PublishCommitted(MessageRun run) {
  figures_.published += run.messages.size();
  if (run.stream != 0) return relay_.Publish(std::move(run));
  Broadcast({std::move(run), env_.clock.Now()}, {});
}

void ChannelHub::Broadcast(const KeptRun& kept, const MessageWaiters& waiters) {
  const MessageRun& run = kept.run;
  const uint32_t age_ms = AgeMs(kept.born, env_.clock.Now());
  for (size_t i = 0; i < run.messages.size(); ++i) {
    const uint32_t receivers = Deliver(run.messages[i], {run.stream, run.first + i, age_ms});
    if (waiters.client != nullptr) waiters.client->receivers.push_back(receivers);
  }
  for (auto& [member, peer] : peers_) {
    if (peer.link == nullptr) {
      const ChannelLinkParts parts{env_, directory_, figures_.dropped, [this] { UpdateRoom(); }, stamps_messages_};
      peer.link = std::make_shared<ChannelLink>(parts, member);
    }
    peer.link->Send(run, kept.born, waiters);
  }
  if (waiters.delivery != nullptr) waiters.delivery->Release();
  if (waiters.client != nullptr) waiters.client->Release();
}

void ChannelHub::UpdateRoom() {
  std::vector<SubscriberCounts> lacking;
  for (const auto& [member, peer] : peers_) {
    if (peer.link != nullptr && peer.link->is_full()) lacking.push_back(directory_.CountsAt(member));
  }
  figures_.full_queues = lacking.size();
  lacking_room_.store(
      lacking.empty() ? nullptr : std::make_shared<const std::vector<SubscriberCounts>>(std::move(lacking)),
      std::memory_order_release);
}

bool ChannelHub::HasRoomFor(std::span<const ChannelMessage> messages) const {
  const auto lacking = lacking_room_.load(std::memory_order_acquire);
  if (lacking == nullptr) return true;
  return std::ranges::none_of(*lacking, [messages](const SubscriberCounts& counts) {
    return std::ranges::any_of(messages,
                               [&counts](const ChannelMessage& one) { return CountReceivers(counts, one) > 0; });
  });
}

void ChannelHub::AwaitSent(Closure then) { AwaitSentUntil(env_.clock.Now() + kLastMessagesTime, std::move(then)); }

void ChannelHub::AwaitSentUntil(MonotonicTime limit, Closure then) {
  const auto is_sending = [](const auto& peer) {
    return peer.second.link != nullptr && peer.second.link->is_sending();
  };
  const MonotonicTime now = env_.clock.Now();
  if (now >= limit || std::ranges::none_of(peers_, is_sending)) return then();
  env_.executor.RunAt(now + kSentPollInterval,
                      [this, limit, then = std::move(then)]() mutable { AwaitSentUntil(limit, std::move(then)); });
}

absl::StatusOr<SubscriptionSteps> ChannelHub::Subscribe(const std::shared_ptr<Subscriber>& subscriber, ChannelKind kind,
                                                        std::vector<std::string> names) {
  const bool is_first = table_.empty();
  absl::StatusOr<SubscriptionSteps> steps =
      table_.Add(subscriber, kind, std::move(names), directory_.bytes_left(), env_.clock.Now());
  if (!steps.ok()) return steps;
  NoteChanged(kind, *steps);
  if (is_first) WakePeers();
  return steps;
}

void ChannelHub::AwaitKnown(Closure then) {
  if (waking_ == 0) return directory_.AwaitKnown(std::move(then));
  confirmations_.push_back(std::move(then));
}

void ChannelHub::WakePeers() {
  for (auto& [member, peer] : peers_) {
    const MonotonicTime until = std::exchange(peer.spares_until, {});
    if (until <= env_.clock.Now()) continue;
    ++waking_;
    env_.transport.Call(member, ChannelCall{.op = ChannelCall::Op::kWake}.Encode(), until,
                        [this, until](const absl::StatusOr<PeerReply>& reply) {
                          if (reply.ok()) return OnAwake();
                          env_.executor.RunAt(until, [this] { OnAwake(); });
                        });
  }
}

void ChannelHub::OnAwake() {
  HENGE_CHECK(waking_ > 0);
  if (--waking_ > 0) return;
  for (Closure& confirm : std::exchange(confirmations_, {})) directory_.AwaitKnown(std::move(confirm));
}

SubscriptionSteps ChannelHub::Unsubscribe(uint64_t subscriber, ChannelKind kind, std::vector<std::string> names) {
  if (!table_.empty()) expects_subscriber_until_ = env_.clock.Now() + kResubscribeTime;
  SubscriptionSteps steps = table_.Remove(subscriber, kind, std::move(names));
  NoteChanged(kind, steps);
  return steps;
}

void ChannelHub::Forget(uint64_t subscriber) {
  for (size_t kind = 0; kind < kChannelKinds; ++kind) Unsubscribe(subscriber, static_cast<ChannelKind>(kind), {});
}

void ChannelHub::NoteChanged(ChannelKind kind, const SubscriptionSteps& steps) {
  std::vector<ChannelCount> counts;
  counts.reserve(steps.size());
  for (const SubscriptionStep& step : steps) counts.push_back({kind, step.name, table_.Count(kind, step.name)});
  directory_.SetOwn(std::move(counts));
  figures_.subscribers = table_.subscribers();
  figures_.channels = table_.names(ChannelKind::kPlain);
  figures_.patterns = table_.names(ChannelKind::kPattern);
}

ChannelAnswer ChannelHub::Answer(const ChannelCall& question) const {
  ChannelAnswer answer;
  if (question.op == ChannelCall::Op::kCount) {
    for (const std::string& name : question.names) answer.counts.push_back(table_.Count(question.kind, name));
  } else if (question.op == ChannelCall::Op::kList) {
    std::optional<std::vector<std::string>> names = table_.List(question.kind, question.names.front());
    answer.too_many = !names.has_value();
    if (names.has_value()) answer.names = *std::move(names);
  } else if (question.op == ChannelCall::Op::kAddress && !endpoint_.plain.empty()) {
    answer.names = {endpoint_.plain};
    if (!endpoint_.cluster.empty()) answer.names.insert(answer.names.end(), {endpoint_.cluster, endpoint_.outside});
  } else if (question.op == ChannelCall::Op::kSentinel) {
    if (sentinel_ != nullptr && question.names.size() == 1) answer.names = {sentinel_(question.names.front())};
  } else if (question.op == ChannelCall::Op::kRoster) {
    if (roster_ != nullptr && question.names.size() == 1) answer.names = {roster_(question.names.front())};
  } else if (scripts_ != nullptr) {
    AnswerAboutScripts(question, &answer);
  }
  return answer;
}

void ChannelHub::AnswerAboutScripts(const ChannelCall& question, ChannelAnswer* answer) const {
  if (question.op == ChannelCall::Op::kFlushScripts) return scripts_->Clear();
  size_t bytes = 0;
  for (const std::string& name : question.names) {
    if (question.op == ChannelCall::Op::kKeepScripts) scripts_->Keep(name);
    std::string body;
    if (question.op != ChannelCall::Op::kFindScripts || !scripts_->Find(name, &body)) continue;
    bytes += body.size();
    if (bytes > kFoundScriptBytesMax) return;
    answer->names.push_back(std::move(body));
  }
}

void ChannelHub::AskAboutScripts(ChannelCall::Op op, std::vector<std::string> names, Closure done) {
  HENGE_CHECK(scripts_ != nullptr && op >= ChannelCall::Op::kKeepScripts);
  AskAll({.op = op, .names = std::move(names)}, ChannelScope::kCluster,
         [this, done = std::move(done)](const Answers& answers) mutable {
           for (const auto& [member, answer] : answers) {
             for (const std::string& body : answer.names) scripts_->Keep(body);
           }
           done();
         });
}

void ChannelHub::AskAll(const ChannelCall& question, ChannelScope scope, Done<Answers> done,
                        const std::set<MemberId>* only) {
  const auto round = std::make_shared<AnswerRound>(AnswerRound{{{self_, Answer(question)}}, std::move(done)});
  for (const auto& [member, peer] : peers_) {
    if (scope == ChannelScope::kNode || is_dead_(member) || (only != nullptr && !only->contains(member))) continue;
    ++round->missing;
    env_.transport.Call(member, question.Encode(), env_.clock.Now() + kChannelTimeout,
                        [round, member = member](const absl::StatusOr<PeerReply>& reply) {
                          round->Take(member, reply);
                          round->Release();
                        });
  }
  round->Release();
}

void ChannelHub::Count(ChannelKind kind, std::vector<std::string> names, Done<std::vector<int64_t>> done,
                       ChannelScope scope) {
  const size_t size = names.size();
  AskAll({.op = ChannelCall::Op::kCount, .kind = kind, .names = std::move(names)}, scope,
         [size, done = std::move(done)](const Answers& answers) mutable {
           std::vector<int64_t> sums(size);
           for (const auto& [member, answer] : answers) {
             for (size_t i = 0; i < std::min(size, answer.counts.size()); ++i) sums[i] += answer.counts[i];
           }
           done(std::move(sums));
         });
}

void ChannelHub::List(ChannelKind kind, std::string pattern, Done<absl::StatusOr<std::set<std::string>>> done,
                      ChannelScope scope) {
  AskAll({.op = ChannelCall::Op::kList, .kind = kind, .names = {std::move(pattern)}}, scope,
         [done = std::move(done)](const Answers& answers) mutable {
           std::set<std::string> names;
           for (const auto& [member, answer] : answers) {
             if (answer.too_many) {
               return done(absl::ResourceExhaustedError("too many channels to list: give a narrow, simple pattern"));
             }
             names.insert(answer.names.begin(), answer.names.end());
           }
           done(std::move(names));
         });
}

// All cluster clients ask for addresses at once when a node dies, so concurrent callers share one round of requests.
void ChannelHub::FindAddresses(Done<RespAddresses> done) {
  wanting_addresses_.push_back(std::move(done));
  if (wanting_addresses_.size() > 1) return;
  AskAll({.op = ChannelCall::Op::kAddress}, ChannelScope::kCluster, [this](const Answers& answers) {
    RespAddresses addresses;
    for (const auto& [member, answer] : answers) {
      if (answer.names.empty()) continue;
      std::vector<std::string> names = answer.names;
      names.resize(3);
      addresses.emplace(member, RespEndpoint{names[0], names[1], names[2]});
    }
    for (Done<RespAddresses>& wanting : std::exchange(wanting_addresses_, {})) wanting(addresses);
  });
}

std::set<MemberId> ChannelHub::LivingPeers() const {
  std::set<MemberId> living;
  for (const auto& [member, peer] : peers_) {
    if (!is_dead_(member)) living.insert(member);
  }
  return living;
}

void ChannelHub::AskSentinel(MemberId member, std::string note, Done<absl::StatusOr<std::string>> done) {
  const ChannelCall question{.op = ChannelCall::Op::kSentinel, .names = {std::move(note)}};
  env_.transport.Call(member, question.Encode(), env_.clock.Now() + kChannelTimeout,
                      [done = std::move(done)](const absl::StatusOr<PeerReply>& reply) mutable {
                        const absl::StatusOr<ChannelAnswer> answer = ChannelAnswer::Decode(reply);
                        if (!answer.ok()) return done(answer.status());
                        done(answer->names.empty() ? "" : answer->names.front());
                      });
}

void ChannelHub::AskRosters(std::string note, const std::set<MemberId>& members,
                            Done<std::map<MemberId, std::string>> done) {
  auto take_notes = [done = std::move(done)](const Answers& answers) mutable {
    std::map<MemberId, std::string> notes;
    for (const auto& [member, answer] : answers) notes[member] = answer.names.empty() ? "" : answer.names.front();
    done(std::move(notes));
  };
  AskAll({.op = ChannelCall::Op::kRoster, .names = {std::move(note)}}, ChannelScope::kCluster, std::move(take_notes),
         &members);
}

}  // namespace henge
