#include "coordinator/channels/message_relay.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "coordinator/channels/member_wait.h"
#include "core/base/check.h"
#include "core/model/messages/ballots.h"

namespace henge {
namespace {

using std::chrono::milliseconds;

// A replica may get a batch long after its commit, for example after a restart. Only the sequencer's wall clock then
// tells the age of the messages. So much of that age is put down to clocks that disagree.
constexpr Duration kClockSlack = std::chrono::seconds(2);
// The wall clock counts whole milliseconds, and a message must never seem older than it is.
constexpr milliseconds kRoundingSlack(5);
// After this many delivered bytes the replicas are told before the next tick, so that they keep little.
constexpr size_t kUnreportedBytesMax = size_t{4} << 20;
// These bound the earlier runs that a replica gets at once, so that they fit its connection.
constexpr size_t kHandedRunsMax = 4096;
constexpr size_t kHandedBytesMax = size_t{4} << 20;
// A replica that has restarted may have forgotten messages that only a minority still keeps. So if a majority needs the
// answer of a young process, a search waits this long for the other replicas, too.
constexpr Duration kWaitForAllReplicas = milliseconds(50);
constexpr Duration kSearchPause = milliseconds(50);
// The timeout of one question, and the time after which a search without a majority asks no more.
constexpr Duration kSearchTimeout = std::chrono::seconds(5);

}  // namespace

// A sequencer that was frozen learns of a commit long after the next one has sent the messages.
void MessageRelay::Publish(MessageRun run) {
  HENGE_CHECK(run.stream != 0);
  const milliseconds age(env_.clock.WallNow().time_since_epoch().count() - run.wall_ms);
  PublishInTurn({std::move(run), env_.clock.Now() - std::clamp<Duration>(age - kRoundingSlack, {}, kMessageLife)});
}

void MessageRelay::PublishInTurn(KeptRun own) {
  const PartitionId id = own.run.partition;
  const Term term = own.run.position.first;
  Partition& partition = partitions_[id];
  if (partition.search == nullptr && term <= partition.opened) return Send(own);
  partition.waiting.push_back(std::move(own));
  if (partition.search == nullptr) BeginSearch(id, {term, 0}, /*opens_term=*/true);
}

void MessageRelay::Keep(MessageRun run, Duration held_for) {
  const int64_t wall_ms = std::max<int64_t>(env_.clock.WallNow().time_since_epoch().count(), 0);
  if (wall_ms - run.wall_ms >= kMessageLife / milliseconds(1)) return;
  const Duration age = milliseconds(std::max<int64_t>(wall_ms - run.wall_ms, 0));
  kept_.Keep({std::move(run), env_.clock.Now() - std::max(age - kClockSlack, held_for)});
  TickLater();
}

Closure MessageRelay::Adopt(MessageRun* run) {
  HENGE_CHECK(!run->messages.empty());
  if (plain_stream_ == 0) plain_stream_ = env_.random.Next64() | 1U;
  run->stream = plain_stream_;
  run->first = plain_messages_ + 1;
  run->partition = PartitionId(static_cast<uint16_t>((plain_stream_ >> 1) % kPartitionCount));
  run->position = {Term(), run->first};
  plain_messages_ = run->last();
  return NoteOutgoing(*run);
}

void MessageRelay::HandOver(const KeptRun& kept, const std::function<bool(MemberId)>& answers, Closure done) {
  struct Round {
    Closure done;
    size_t asking = 1;

    void End(bool is_kept) {
      --asking;
      if (done != nullptr && (is_kept || asking == 0)) std::exchange(done, nullptr)();
    }
  };
  const auto round = std::make_shared<Round>(Round{std::move(done)});
  const MonotonicTime now = env_.clock.Now();
  const auto keep = [now](const KeptRun& one) {
    return ChannelCall{.op = ChannelCall::Op::kKeep, .run = {one.run, AgeMs(one.born, now)}}.Encode();
  };
  ForgetDeliveredHandOvers();
  const auto first_of = [](const KeptRun& one) { return one.run.first; };
  for (const MemberId replica : HoldersOf(*ring_, kept.run.partition)) {
    if (replica == self_ || !answers(replica)) {
      handed_until_.erase(replica);  // It may restart, and forget what it has kept.
      continue;
    }
    uint64_t& handed_until = handed_until_[replica];
    for (auto earlier = std::ranges::upper_bound(handed_over_, handed_until, {}, first_of);
         earlier != handed_over_.end(); ++earlier) {
      env_.transport.Call(replica, keep(*earlier), now + kChannelTimeout, [](const absl::StatusOr<PeerReply>&) {});
    }
    handed_until = std::max(handed_until, kept.run.first);
    ++round->asking;
    env_.transport.Call(replica, keep(kept), now + kChannelTimeout,
                        [round](const absl::StatusOr<PeerReply>& reply) { round->End(reply.ok()); });
  }
  handed_over_.insert(std::ranges::upper_bound(handed_over_, kept.run.first, {}, first_of), kept);
  handed_bytes_ += kept.run.Bytes();
  round->End(/*is_kept=*/false);
}

void MessageRelay::ForgetDeliveredHandOvers() {
  while (!handed_over_.empty()) {
    const MessageRun& run = handed_over_.front().run;
    const auto outgoing = outgoing_.find({run.partition, run.stream});
    const bool is_undelivered = outgoing != outgoing_.end() && outgoing->second.undelivered.contains(run.first);
    if (is_undelivered && handed_over_.size() < kHandedRunsMax && handed_bytes_ < kHandedBytesMax) return;
    handed_bytes_ -= run.Bytes();
    handed_over_.pop_front();
  }
}

void MessageRelay::OnKeep(KeptAnswer::AgedRun aged) {
  kept_.Keep({std::move(aged.run), env_.clock.Now() - milliseconds(aged.age_ms)});
  TickLater();
}

// Sends those messages of the run that this node has not sent yet, and that are not known to be delivered.
void MessageRelay::Send(const KeptRun& kept) {
  const MessageRun& run = kept.run;
  uint64_t from = std::max(run.first - 1, std::min(kept_.Delivered(run.stream), run.last())) + 1;
  while (from <= run.last() && sent_.Has(run.stream, from)) ++from;
  if (from > run.last()) return;
  sent_.Add(run.stream, from, run.last(), env_.clock.Now());
  const KeptRun rest{run.Slice(from, run.last() - from + 1), kept.born};
  broadcast_(rest, NoteOutgoing(rest.run));
}

Closure MessageRelay::NoteOutgoing(const MessageRun& run) {
  const std::pair name(run.partition, run.stream);
  Outgoing& outgoing = outgoing_[name];
  outgoing.sent = std::max(outgoing.sent, run.last());
  outgoing.undelivered.insert(run.first);
  TickLater();
  return [this, name, first = run.first, bytes = run.Bytes()] {
    outgoing_[name].undelivered.erase(first);
    unreported_bytes_ += bytes;
    if (unreported_bytes_ >= kUnreportedBytesMax) ReportDeliveries();
  };
}

// A lost report does no harm. The replicas then send the messages again, and the receivers recognise them.
void MessageRelay::ReportDeliveries() {
  unreported_bytes_ = 0;
  std::map<MemberId, std::vector<DeliveryReport>> of_replicas;
  std::vector<DeliveryReport> own;
  for (const auto& [name, outgoing] : outgoing_) {
    const uint64_t delivered = outgoing.undelivered.empty() ? outgoing.sent : *outgoing.undelivered.begin() - 1;
    own.push_back({{name.first, name.second, delivered}, outgoing.sent});
    for (const MemberId replica : HoldersOf(*ring_, name.first)) {
      if (replica != self_) of_replicas[replica].push_back(own.back());
    }
  }
  std::erase_if(outgoing_, [](const auto& stream) { return stream.second.undelivered.empty(); });
  OnDelivered(own);
  for (auto& [replica, reports] : of_replicas) {
    const ChannelCall call{.op = ChannelCall::Op::kDelivered, .reports = std::move(reports)};
    env_.transport.Call(replica, call.Encode(), env_.clock.Now() + kChannelTimeout,
                        [](const absl::StatusOr<PeerReply>&) {});
  }
}

void MessageRelay::OnDelivered(const std::vector<DeliveryReport>& reports) {
  for (const DeliveryReport& report : reports) {
    kept_.NoteDelivered(report.delivered, env_.clock.Now());
    kept_.NoteSender(report);
  }
}

KeptAnswer MessageRelay::Answer(const KeptQuestion& question) const {
  KeptAnswer answer = kept_.Answer(question, env_.clock.Now());
  answer.remembers = remembers();
  return answer;
}

// A majority has applied every batch before one that is committed (T41). So the replicas of any majority together keep
// all undelivered runs before a run that this node has committed or applied.
void MessageRelay::BeginSearch(PartitionId partition, MessageRun::Position end, bool opens_term) {
  const auto search = std::make_shared<Search>(Search{partition, end, opens_term, env_.clock.Now()});
  HENGE_CHECK(partitions_[partition].search == nullptr);
  partitions_[partition].search = search;
  search->answered.push_back(self_);
  if (remembers()) search->remembering.push_back(self_);
  env_.executor.RunAt(search->began_at + kWaitForAllReplicas, [this, search] {
    search->awaits_all = false;
    if (search->asking > 0) Review(search);
  });
  AskReplicas(search);
}

void MessageRelay::AskReplicas(const SearchPtr& search) {
  if (!IsRunning(search)) return;
  // The question names this node's own streams, so that the answers say how far those are delivered.
  std::map<uint64_t, uint64_t> streams;
  for (const KeptRun& kept : kept_.Of(search->partition)) streams.emplace(kept.run.stream, 0);
  ++search->asking;
  for (const MemberId replica : HoldersOf(*ring_, search->partition)) {
    if (std::ranges::count(search->answered, replica) > 0) continue;
    ++search->asking;
    Ask(search, replica, streams);
  }
  --search->asking;
  Review(search);
}

void MessageRelay::Ask(const SearchPtr& search, MemberId replica, std::map<uint64_t, uint64_t> skipped) {
  ChannelCall call{.op = ChannelCall::Op::kFetchKept, .kept = {.partition = search->partition}};
  for (const auto& [stream, number] : skipped) call.kept.skipped.push_back({search->partition, stream, number});
  env_.transport.Call(replica, call.Encode(), env_.clock.Now() + kSearchTimeout,
                      [this, search, replica, skipped = std::move(skipped)](const absl::StatusOr<PeerReply>& reply) {
                        OnAnswer(search, replica, skipped, KeptAnswer::Decode(reply));
                      });
}

void MessageRelay::OnAnswer(const SearchPtr& search, MemberId replica, std::map<uint64_t, uint64_t> skipped,
                            absl::StatusOr<KeptAnswer> answer) {
  if (!IsRunning(search)) return;
  if (answer.ok()) {
    const MonotonicTime now = env_.clock.Now();
    for (const StreamMark& mark : answer->delivered) kept_.NoteDelivered(mark, now);
    for (auto& [run, age_ms] : answer->runs) {
      const bool is_wanted = search->Wants(run);
      // A stream's later runs have later positions, so the next question skips them all.
      skipped[run.stream] = is_wanted ? run.last() : UINT64_MAX;
      if (is_wanted) search->found.push_back({std::move(run), now - milliseconds(age_ms)});
    }
    if (answer->has_more && !answer->runs.empty()) return Ask(search, replica, std::move(skipped));
    search->answered.push_back(replica);
    if (answer->remembers) search->remembering.push_back(replica);
  }
  --search->asking;
  Review(search);
}

void MessageRelay::Review(const SearchPtr& search) {
  if (!IsRunning(search)) return;
  const bool takes_young = search->asking == 0 || !search->awaits_all;
  const std::vector<MemberId>& witnesses = takes_young ? search->answered : search->remembering;
  if (IsQuorum(*ring_, search->partition, witnesses, witnesses)) return EndSearch(search, /*is_complete=*/true);
  if (search->asking > 0) return;
  const MonotonicTime now = env_.clock.Now();
  if (now >= search->began_at + kSearchTimeout) return EndSearch(search, /*is_complete=*/false);
  env_.executor.RunAt(now + kSearchPause, [this, search] { AskReplicas(search); });
}

// An incomplete search sends nothing that it has found, because earlier runs may be missing. A replica searches again
// later. A sequencer sends its own runs all the same: they are better out of order than never.
void MessageRelay::EndSearch(const SearchPtr& search, bool is_complete) {
  std::vector<KeptRun> runs = std::exchange(search->found, {});
  std::ranges::copy_if(kept_.Of(search->partition), std::back_inserter(runs),
                       [&search](const KeptRun& kept) { return search->Wants(kept.run); });
  std::ranges::stable_sort(runs, {}, [](const KeptRun& kept) { return std::tie(kept.run.position, kept.run.first); });
  if (!is_complete) runs.clear();
  for (const KeptRun& kept : runs) Send(kept);
  Partition& partition = partitions_[search->partition];
  partition.search = nullptr;
  if (search->opens_term) partition.opened = search->end.first;
  for (KeptRun& own : std::exchange(partition.waiting, {})) PublishInTurn(std::move(own));
}

void MessageRelay::TickLater() {
  if (!std::exchange(ticking_, true)) env_.executor.RunAt(env_.clock.Now() + kRelayTick, [this] { Tick(); });
}

void MessageRelay::Tick() {
  ticking_ = false;
  ReportDeliveries();
  ForgetDeliveredHandOvers();
  // A replica that restarts while nothing is published forgets what it has kept, too.
  std::erase_if(handed_until_, [this](const auto& of) { return !env_.transport.IsConnected(of.first); });
  for (const auto& [partition, newest] : kept_.Tick(env_.clock.Now())) {
    if (partitions_[partition].search != nullptr) continue;
    BeginSearch(partition, {newest.first, newest.second + 1}, /*opens_term=*/false);
  }
  if (!kept_.empty() || !outgoing_.empty()) TickLater();
}

}  // namespace henge
