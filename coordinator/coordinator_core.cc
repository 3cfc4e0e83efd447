#include "coordinator/coordinator_core.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/probe.h"

namespace henge {
namespace {

// How many hedges or retries may come at once before the share decides.
constexpr int kExtraAttemptsBurst = 20;

// Read repairs under way at once; more are left to the next read.
constexpr int kRepairsMax = 1024;
constexpr size_t kRepairBytesMax = size_t{16} << 20;

// The limit for all rounds that ask again at the same time.
constexpr size_t kPersistingBytesMax = size_t{16} << 20;

// Acked writes that wait for their last owner at once; those beyond leave it to anti-entropy.
constexpr int kLingeringMax = 8192;
constexpr size_t kLingeringBytesMax = size_t{64} << 20;

}  // namespace

CoordinatorCore::CoordinatorCore(CoordinatorOptions options_in, ShardEnvironment environment, LocalReplica& local_in,
                                 RingPtr ring_in, LocalHints* hints_in)
    : options(options_in),
      env(environment),
      started_at(env.clock.Now()),
      local(local_in),
      hints(hints_in),
      ring(std::move(ring_in)),
      admission(options.in_flight_max, options.in_flight_bytes_max),
      reading(env.clock, env.executor, options.in_flight_bytes_max),
      forwarding(env.clock, env.executor, options.in_flight_bytes_max),
      repairs(kRepairsMax, kRepairBytesMax),
      persisting(options.persisting_max, kPersistingBytesMax),
      lingering(kLingeringMax, kLingeringBytesMax),
      health({.hedge_delay_initial = options.hedge_delay_initial,
              .hedge_delay_min = options.hedge_delay_min,
              .strikes_to_disqualify = options.strikes_to_disqualify,
              .probe_interval = options.probe_interval}),
      hedge_budget(options.hedge_share, kExtraAttemptsBurst),
      retry_budget(options.retry_share, kExtraAttemptsBurst) {}

std::string CoordinatorCore::NameOf(MemberId member) const { return ring->state().NameOf(member); }

bool CoordinatorCore::MayGoAround(MemberId late, MemberId next, ShareBudget& budget) const {
  const Standing standing = StandingOf(late);
  if (standing >= Standing::kSilent) return true;
  return (standing == Standing::kDisqualified && StandingOf(next) != standing) || budget.TryTake();
}

void CoordinatorCore::OnFirstAnswer(MemberId member, MonotonicTime sent_at, Work work) {
  const Duration latency = env.clock.Now() - sent_at;
  (work == Work::kWrite ? figures.replica_writes : figures.replica_reads).Observe(latency);
  if (!health.OnAnswer(member, latency, work)) return;
  LogVerdict(Severity::kInfo, "PeerQualified", member);
  if (tell_verdict) tell_verdict(member, /*disqualified=*/false);
}

void CoordinatorCore::LogVerdict(Severity severity, const char* event, MemberId member) {
  const std::string thing = absl::StrCat(event, "/", member.value());
  if (!verdicts_said.MaySay(thing, env.clock.Now())) {
    ++verdicts_unsaid[thing];
    return;
  }
  env.tracer.Event(severity, event,
                   {{"peer", uint64_t{member.value()}}, {"unsaid", std::exchange(verdicts_unsaid[thing], 0)}});
}

// These codes are the transport's own, or may be: nobody has answered.
void CoordinatorCore::OnReply(MemberId member, const absl::Status& status) {
  if (!health.AnyAvoided()) return;
  if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) || absl::IsResourceExhausted(status)) return;
  health.OnHeard(member, env.clock.Now());
}

void CoordinatorCore::OnStrike(const RecordKey& key, MemberId member, MonotonicTime sent_at, Work work) {
  if (!health.OnStrike(member, sent_at, env.clock.Now(), work)) return;
  LogVerdict(Severity::kWarning, "PeerDisqualified", member);
  if (tell_verdict) tell_verdict(member, /*disqualified=*/true);
  KeepProbing(shared_from_this(), member, key);
}

}  // namespace henge
