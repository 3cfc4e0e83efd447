#include "coordinator/channels/subscriber_directory.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "coordinator/channels/subscriber_table.h"
#include "redis/glob.h"

namespace henge {
namespace {

constexpr size_t kSubscriberNewsBytes = size_t{256} << 10;
// A heartbeat that is on time comes within this many ticks.
constexpr int kTicksOfHeartbeatMax = 2;

}  // namespace

uint32_t CountReceivers(const SubscriberCounts& counts, const ChannelMessage& message) {
  if (message.sharded) return counts.Of(ChannelKind::kSharded, message.channel);
  uint32_t receivers = counts.Of(ChannelKind::kPlain, message.channel);
  int64_t steps = 0;
  counts.ForEach(ChannelKind::kPattern, [&](const std::string& pattern, uint32_t subscribers) {
    Glob glob(pattern);
    if (glob.Matches(message.channel)) receivers += subscribers;
    steps += glob.steps();
    return steps <= kChannelMatchStepsMax;
  });
  return receivers;
}

void SubscriberDirectory::UpdateMembers(const ClusterState& state) {
  std::erase_if(feeds_, [&state](const auto& feed) { return state.FindMember(feed.first) == nullptr; });
  for (const Member& member : state.members) {
    if (member.id == self_ || state.level < kLevelOfSharedClients || feeds_.contains(member.id)) continue;
    Send(member.id, feeds_[member.id]);
  }
  ReleaseWaiters();
}

void SubscriberDirectory::Greet() {
  for (auto& [member, feed] : feeds_) {
    feed.due = true;
    Send(member, feed);
  }
}

SubscriberCounts SubscriberDirectory::AllChannels() {
  SubscriberCounts counts;
  counts.Set(std::array{ChannelCount{ChannelKind::kPattern, "*", 1}});
  return counts;
}

const SubscriberCounts& SubscriberDirectory::CountsAt(MemberId member) const {
  if (feeds_.empty()) return all_channels_;
  const auto heard = heard_.find(member);
  return heard == heard_.end() ? no_counts_ : heard->second.counts;
}

bool SubscriberDirectory::HearsFrom(MemberId member) const {
  const auto heard = heard_.find(member);
  return heard != heard_.end() && !heard->second.counts.empty() && heard->second.silent_ticks <= kTicksOfHeartbeatMax;
}

void SubscriberDirectory::SetOwn(std::vector<ChannelCount> counts) {
  if (counts.empty()) return;
  if (unflushed_.empty()) env_.executor.Post([this] { Flush(); });
  std::ranges::move(counts, std::back_inserter(unflushed_));
}

void SubscriberDirectory::Flush() {
  if (unflushed_.empty()) return;
  own_.Set(unflushed_);
  ++version_;
  Recount(std::exchange(unflushed_, {}));
  for (auto& [member, feed] : feeds_) Send(member, feed);
  ReleaseWaiters();
}

void SubscriberDirectory::AwaitKnown(Closure then) {
  if (feeds_.empty()) Flush();
  waiters_.emplace_back(unflushed_.empty() ? version_ : version_ + 1, std::move(then));
  ReleaseWaiters();
}

void SubscriberDirectory::ReleaseWaiters() {
  uint64_t known = version_;
  for (const auto& [member, feed] : feeds_) {
    if (!feed.failing && !feed.is_late) known = std::min(known, feed.known_version);
  }
  while (!waiters_.empty() && waiters_.front().first <= known) {
    Closure then = std::move(waiters_.front().second);
    waiters_.pop_front();
    then();
  }
}

void SubscriberDirectory::Send(MemberId member, Feed& feed) {
  if (feed.in_flight) return;
  if (!feed.call.has_value()) {
    if (!std::exchange(feed.due, false) && feed.known_version == version_) return;
    if (session_ == 0) session_ = env_.random.Next64() | 1U;
    ChannelCall call{.op = ChannelCall::Op::kSubscribers, .session = session_, .sequence = ++sequence_};
    call.news.base = feed.base;
    if (own_.ChangesSince(feed.sent, kSubscriberNewsBytes, &call.news.counts)) {
      feed.sent = own_;
      feed.sent_version = version_;
    } else {
      feed.sent.Set(call.news.counts);
    }
    feed.call = std::move(call);
  }
  feed.in_flight = true;
  TickLater();
  // Nobody waits for a member whose last call failed, so the retry gets a timeout long enough for a slow link.
  const Duration timeout = feed.failing ? kDirectorySilentTicksMax * kDirectoryTick : kChannelTimeout;
  const MonotonicTime now = env_.clock.Now();
  const TimerId late = env_.executor.RunAt(now + feed.wait.For(0), [this, member] { OnLate(member); });
  env_.transport.Call(member, feed.call->Encode(), now + timeout,
                      [this, member, late, now](const absl::StatusOr<PeerReply>& reply) {
                        env_.executor.Cancel(late);
                        OnAnswer(member, reply.status(), now);
                      });
}

void SubscriberDirectory::OnLate(MemberId member) {
  if (const auto feed = feeds_.find(member); feed != feeds_.end()) feed->second.is_late = true;
  ReleaseWaiters();
}

void SubscriberDirectory::OnAnswer(MemberId member, const absl::Status& status, MonotonicTime sent_at) {
  const auto at = feeds_.find(member);
  if (at == feeds_.end()) return;
  Feed& feed = at->second;
  feed.in_flight = false;
  feed.is_late = false;
  feed.failing = !status.ok();
  if (status.ok()) feed.wait.NoteAnswer(env_.clock.Now() - sent_at);
  if (status.ok() && feed.call.has_value()) {
    feed.base = feed.call->sequence;
    feed.known_version = feed.sent_version;
    feed.call.reset();
  } else if (absl::IsNotFound(status) && feed.base != 0) {
    feed = Feed();
  }
  if (!feed.failing) Send(member, feed);
  ReleaseWaiters();
}

absl::Status SubscriberDirectory::Receive(MemberId from, const ChannelCall& call) {
  Heard& heard = heard_[from];
  const bool same_process = call.session == heard.session;
  if (same_process) heard.silent_ticks = 0;
  if (same_process && call.sequence <= heard.sequence) return absl::OkStatus();
  if (call.news.base != 0 && (!same_process || call.news.base != heard.sequence)) {
    return absl::NotFoundError("this node lacks the earlier subscriber counts: send all");
  }
  std::vector<ChannelCount> changed;
  if (call.news.base == 0) changed = TakeNames(heard);
  heard.session = call.session;
  heard.sequence = call.sequence;
  for (const ChannelCount& count : call.news.counts) {
    changed.push_back(count);
    Hear(count, &heard);
  }
  Recount(std::move(changed));
  if (!heard.counts.empty()) TickLater();
  // A sender that has restarted has none of this node's counts.
  if (const auto feed = feeds_.find(from); !same_process && feed != feeds_.end()) {
    if (!own_.empty()) feed->second.due = true;
    feed->second.failing = feed->second.failing && feed->second.in_flight;
    Send(from, feed->second);
  }
  return absl::OkStatus();
}

// Records another member's subscriber count for one channel or pattern. The memory of these names may exceed
// `bytes_max_`, because members accept subscriptions concurrently and some may have a larger limit. Beyond 1.5 times
// `bytes_max_`, this node leaves new names out of its counts. The subscribers of those names still get all messages.
void SubscriberDirectory::Hear(const ChannelCount& count, Heard* heard) {
  const bool is_known = heard->counts.Of(count.kind, count.name) > 0;
  if (!is_known && (count.subscribers == 0 || heard_bytes_ >= bytes_max_ + bytes_max_ / 2)) return;
  if (!is_known) heard_bytes_ += BytesOfSubscription(count.name);
  if (count.subscribers == 0) heard_bytes_ -= BytesOfSubscription(count.name);
  heard->counts.Set({&count, 1});
}

std::vector<ChannelCount> SubscriberDirectory::TakeNames(Heard& heard) {
  std::vector<ChannelCount> names;
  for (const ChannelKind kind : {ChannelKind::kPlain, ChannelKind::kPattern, ChannelKind::kSharded}) {
    heard.counts.ForEach(kind, [&](const std::string& name, uint32_t) {
      names.push_back({kind, name});
      heard_bytes_ -= BytesOfSubscription(name);
      return true;
    });
  }
  heard = Heard();
  return names;
}

void SubscriberDirectory::Recount(std::vector<ChannelCount> names) {
  if (names.empty()) return;
  for (ChannelCount& sum : names) {
    sum.subscribers = own_.Of(sum.kind, sum.name);
    for (const auto& [member, heard] : heard_) sum.subscribers += heard.counts.Of(sum.kind, sum.name);
  }
  auto next = std::make_shared<SubscriberCounts>(*latest());
  next->Set(names);
  latest_.store(std::move(next), std::memory_order_release);
  changed_();
}

void SubscriberDirectory::TickLater() {
  if (!std::exchange(ticking_, true)) env_.executor.RunAt(env_.clock.Now() + kDirectoryTick, [this] { Tick(); });
}

void SubscriberDirectory::Tick() {
  ticking_ = false;
  for (auto& [member, heard] : heard_) {
    if (heard.counts.empty()) continue;
    if (++heard.silent_ticks >= kDirectorySilentTicksMax) Recount(TakeNames(heard));
    TickLater();
  }
  for (auto& [member, feed] : feeds_) {
    if (!own_.empty()) feed.due = true;
    if (feed.in_flight) TickLater();
    Send(member, feed);
  }
}

}  // namespace henge
