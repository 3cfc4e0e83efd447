#include "tests/sim/workloads/update_workload.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/src/calls/update_plan.h"
#include "core/base/release_level.h"
#include "core/model/ring/slot.h"

namespace henge::sim {
namespace {

constexpr int kFirstUpdater = 110;  // clients of this workload have the hosts from here on
// A violation shows some changes before the one that went wrong, and some after it.
constexpr size_t kChangesBefore = 6, kChangesAfter = 6;

// As the next change would read it.
uint64_t CountIn(const std::vector<std::string>& values) {
  uint64_t count = 0;
  return !values.empty() && absl::SimpleAtoi(values.front(), &count) ? count : 0;
}

Outcome ToSdk(MutationOutcome outcome) {
  switch (outcome) {
    case MutationOutcome::kApplied:
      return Outcome::kApplied;
    case MutationOutcome::kNotApplied:
      return Outcome::kNotApplied;
    case MutationOutcome::kUnknown:
      break;
  }
  return Outcome::kUnknown;
}

}  // namespace

// One client. Carries out its changes as client/src/update.cc does.
class UpdateWorkload::Writer {
 public:
  Writer(UpdateWorkload& load, int number)
      : load_(load),
        number_(number),
        random_(load.random_.Split("writer", static_cast<uint64_t>(number))),
        client_({load.place_.scheduler, load.place_.network, load.place_.ring, load.tracer_},
                ClientHost(kFirstUpdater + 1 + number), random_.Split("client"), load.options_.elsewhere),
        changes_left_(load.options_.changes_of_each) {}

  void Think() {
    scheduler().After(random_.Exponential(load_.options_.think_time_mean), [this] { Begin(); });
  }

 private:
  using Next = sdk::UpdatePlan::Next;

  SimScheduler& scheduler() { return load_.place_.scheduler; }
  sdk::SteadyTime Now() { return sdk::SteadyTime(scheduler().now().time_since_epoch()); }

  void Begin() {
    if (changes_left_ == 0) {
      --load_.running_;
      return;
    }
    --changes_left_;
    tally_ = &load_.tallies_[random_.Below(load_.tallies_.size())];
    change_ = {.client = number_, .begun = scheduler().now()};
    deadline_ = scheduler().now() + load_.options_.timeout;
    const auto count_up = [](const ReadResult& now) {
      return henge::Change::Write(absl::StrCat(CountIn(now.values) + 1));
    };
    const RingPtr ring = load_.place_.ring();
    const bool strict = ring->state().FindBucket(load_.options_.bucket)->mode == BucketMode::kStrict;
    const bool leased = ring->state().level >= (strict ? kLevelOfLeases : kLevelOfReplacingWrites);
    plan_.emplace(count_up, nullptr, strict, CallOptions(), leased);
    Read();
  }

  void Go(Next next) {
    if (next != Next::kEnd && scheduler().now() >= deadline_) {
      plan_->OnTimeout();
      next = Next::kEnd;
    }
    if (next == Next::kEnd) return End(plan_->TakeResult());
    if (next == Next::kWrite) return Write();
    const auto pause_max = static_cast<uint64_t>(plan_->pause_max().count());
    if (pause_max == 0) return Read();
    scheduler().After(Duration(static_cast<Duration::rep>(random_.Below(pause_max))), [this] { Read(); });
  }

  void Read() {
    ClientRequest request{.op = ClientOp::kGet, .bucket = load_.options_.bucket, .key = tally_->key};
    request.op_id = plan_->sought();
    client_.Start(std::move(request), deadline_, [this](RetryingClient::Result result) {
      ClientReply& reply = result.reply;
      if (!result.answered) return Go(plan_->OnRead(std::move(reply.status), /*own=*/0, Now()));
      ReadResult read;
      read.values = std::move(reply.values);
      read.context = std::move(reply.context);
      const uint32_t own = reply.own <= read.values.size() ? reply.own : 0;
      Go(plan_->OnRead(std::move(read), own, Now()));
    });
  }

  void Write() {
    ClientRequest request{.op = ClientOp::kPut, .bucket = load_.options_.bucket, .key = tally_->key};
    request.value = plan_->change().value;
    request.context = plan_->context();
    const OpId op = request.op_id = load_.NextOpId();
    request.if_unchanged = true;
    request.supersedes = plan_->superseded();
    if (plan_->ttl().has_value()) request.ttl_ms = static_cast<uint64_t>(plan_->ttl()->count());
    change_.number = CountIn({request.value});
    client_.Start(std::move(request), deadline_, [this, op](RetryingClient::Result result) {
      change_.via = std::move(result.via);
      WriteResult write;
      write.status = std::move(result.reply.status);
      write.outcome = ToSdk(result.reply.outcome);
      write.context = std::move(result.reply.context);
      write.siblings = result.reply.siblings;
      write.facts.attempts = result.attempts;
      write.facts.leased = result.reply.facts.leased;
      Go(plan_->OnWritten(op, std::move(write), Now(), result.reply.may_redo));
    });
  }

  void End(const WriteResult& result) {
    change_.ended = scheduler().now();
    UpdateFigures& changes = tally_->changes;
    if (result.ok()) {
      change_.outcome = MutationOutcome::kApplied;
      ++changes.applied;
    } else if (result.outcome == Outcome::kUnknown) {
      change_.outcome = MutationOutcome::kUnknown;
      ++changes.in_doubt;
    } else {
      change_.outcome = MutationOutcome::kNotApplied;
      ++changes.not_applied;
    }
    tally_->ended.push_back(std::move(change_));
    Think();
  }

  UpdateWorkload& load_;
  const int number_;
  SimRandom random_;
  RetryingClient client_;
  int changes_left_;
  // The present change.
  Tally* tally_ = nullptr;
  Change change_;
  SimTime deadline_{};
  std::optional<sdk::UpdatePlan> plan_;
};

UpdateWorkload::UpdateWorkload(UpdateWorkloadOptions options, uint64_t seed, Place place)
    : options_(std::move(options)),
      seed_(seed),
      place_(std::move(place)),
      random_(SimRandom(seed).Split("updates")),
      tracer_(place_.scheduler, "world", place_.serious),
      reader_({place_.scheduler, place_.network, place_.ring, tracer_}, ClientHost(kFirstUpdater),
              random_.Split("reader"), /*elsewhere=*/0) {
  tracer_.ShowLines(place_.show);
  const int keys = options_.clients > 0 ? options_.keys : 0;
  for (int k = 0; k < keys; ++k) tallies_.push_back({.key = absl::StrCat("count-", seed % 97, "-", k)});
  for (int c = 0; c < options_.clients; ++c) writers_.push_back(std::make_unique<Writer>(*this, c));
}

UpdateWorkload::~UpdateWorkload() = default;

void UpdateWorkload::Start() {
  running_ = options_.clients;
  for (const auto& writer : writers_) writer->Think();
}

std::vector<RecordKey> UpdateWorkload::Keys() const {
  std::vector<RecordKey> keys;
  for (const Tally& tally : tallies_) {
    keys.push_back({PartitionOf(tally.key), place_.ring()->state().FindBucket(options_.bucket)->id, tally.key});
  }
  return keys;
}

void UpdateWorkload::NoteLine(const std::string& line) {
  if (line.find(" WriteWithoutLease ") == std::string::npos) return;
  for (const Tally& tally : tallies_) {
    const PartitionId partition = PartitionOf(tally.key);
    if (absl::EndsWith(line, absl::StrCat("=", partition.value()))) unleased_.insert(partition);
  }
}

UpdateFigures UpdateWorkload::figures() const {
  UpdateFigures sum;
  for (const Tally& tally : tallies_) {
    sum.applied += tally.changes.applied;
    sum.in_doubt += tally.changes.in_doubt;
    sum.not_applied += tally.changes.not_applied;
  }
  return sum;
}

void UpdateWorkload::Finish(Violations* violations) {
  for (const Tally& tally : tallies_) {
    const std::optional<ClientReply> last = reader_.ReadFromAll(options_.bucket, tally.key);
    if (!last.has_value()) {
      violations->push_back({"I17", absl::StrCat("no owner can read ", tally.key, " from all others")});
      continue;
    }
    const uint64_t count = CountIn(last->values);
    const UpdateFigures& changes = tally.changes;
    // P55: a write without a lease may stand beside others, and these clients go on with the newest value only.
    const bool may_lack = unleased_.contains(PartitionOf(tally.key));
    if ((changes.applied <= count || may_lack) && count <= changes.applied + changes.in_doubt) continue;
    violations->push_back({"I10", Explain(tally, last->values)});
  }
}

std::string UpdateWorkload::Explain(const Tally& tally, const std::vector<std::string>& values) {
  std::string text =
      absl::StrCat(tally.key, " shows ", values.empty() ? "no value" : absl::StrJoin(values, " beside "), ", but ",
                   tally.changes.applied, " changes were acknowledged, and ", tally.changes.in_doubt, " are in doubt");
  // A change that writes the number of an earlier one has not seen that one.
  const std::vector<Change>& ended = tally.ended;
  std::set<uint64_t> numbers;
  size_t wrong = 0;
  while (wrong < ended.size() &&
         (ended[wrong].outcome != MutationOutcome::kApplied || numbers.insert(ended[wrong].number).second)) {
    ++wrong;
  }
  const size_t begin = wrong - std::min(wrong, kChangesBefore);
  for (size_t i = begin; i < std::min(wrong + kChangesAfter, ended.size()); ++i) {
    const Change& change = ended[i];
    constexpr auto kMillisecond = std::chrono::milliseconds(1);
    const char* const outcome = change.outcome == MutationOutcome::kApplied      ? "applied"
                                : change.outcome == MutationOutcome::kNotApplied ? "not applied"
                                                                                 : "in doubt";
    absl::StrAppend(&text, "\n    client ", change.client, " wrote ", change.number, " via ", change.via, " from ",
                    change.begun.time_since_epoch() / kMillisecond, " to ",
                    change.ended.time_since_epoch() / kMillisecond, " ms: ", outcome);
  }
  return text;
}

}  // namespace henge::sim
