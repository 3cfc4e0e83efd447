// henge-request-cost: the processor time of the access check and the figures of one put, in nanoseconds as JSON.
// scripts/measure/overhead compares it with the time of a whole put.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>

#include "core/base/check.h"
#include "core/base/figures.h"
#include "core/model/messages/access_rules.h"
#include "node/shards/door.h"
#include "platform/runtime/system_clock.h"

namespace henge {
namespace {

constexpr int kRuns = 7;
constexpr uint64_t kPutsPerRun = 1'000'000;
constexpr int kClients = 100;

class SilentTracer final : public Tracer {
 public:
  bool Enabled(Severity) const override { return false; }
  void Event(Severity, std::string_view, std::initializer_list<TraceField>) override {}
};

// As many as a put with three replicas changes on its nodes: of the coordinator, two calls to peers, three merges. The
// bytes of clients are counted once for each frame, which may hold many puts.
struct PutFigures : FigureSet {
  Histogram durations{this, "durations", "Like henge_request_duration_seconds."};
  Counter puts{this, "puts", "Requests."};
  Counter mints{this, "mints", "New versions."};
  Counter calls{this, "calls", "To peers."};
  Histogram answers{this, "answers", "Like henge_replica_request_duration_seconds."};
  Counter merges{this, "merges", "On replicas."};
  SharedCounter received{this, "received", "Bytes of the request."};
  SharedCounter sent{this, "sent", "Bytes of the reply."};
};

// The least of several runs: others can only make a run longer.
template <typename Put>
double LeastNanoseconds(const SystemClock& clock, Put put) {
  double least = 1e18;
  for (int run = 0; run < kRuns; ++run) {
    const MonotonicTime begun = clock.Now();
    for (uint64_t i = 0; i < kPutsPerRun; ++i) put();
    const auto nanoseconds = std::chrono::duration<double, std::nano>(clock.Now() - begun).count();
    least = std::min(least, nanoseconds / kPutsPerRun);
  }
  return least;
}

AccessRulesPtr MakeRules() {
  std::vector<Principal> principals;
  for (int i = 0; i < kClients; ++i) {
    principals.push_back({.name = "client" + std::to_string(i),
                          .tokens = {},
                          .buckets = {{"carts", Role::kWrite}, {"orders", Role::kRead}, {"*", Role::kNone}}});
  }
  absl::StatusOr<AccessRulesPtr> rules = AccessRules::Make(std::move(principals));
  HENGE_CHECK(rules.ok());
  return *std::move(rules);
}

int Main() {
  SystemClock clock;
  SilentTracer tracer;
  std::atomic<AccessRulesPtr> rules(MakeRules());
  const Door door(clock, tracer, nullptr, {.rules = [&rules] { return rules.load(); }, .audit = nullptr});
  const AccessRulesPtr known = door.rules();
  const Caller caller{"stream", "10.0.0.1:50000", "client7", known->Named("client7")};
  // A frame with a single request, so that each one pays for the look at the newest rules.
  const double access = LeastNanoseconds(clock, [&] {
    HENGE_CHECK(door.rules() == known);
    HENGE_CHECK(door.CheckRight(caller, {"put", Role::kWrite, "carts"}).ok());
  });
  PutFigures figures;
  const double counting = LeastNanoseconds(clock, [&] {
    const MonotonicTime begun = clock.Now();
    ++figures.puts;
    ++figures.mints;
    for (int call = 0; call < 2; ++call) {
      ++figures.calls;
      figures.answers.Observe(clock.Now() - begun);
    }
    for (int merge = 0; merge < 3; ++merge) ++figures.merges;
    figures.received += 100;
    figures.sent += 100;
    figures.durations.Observe(clock.Now() - begun);
  });
  std::printf("{\"access_ns\": %.1f, \"figures_ns\": %.1f}\n", access, counting);
  return 0;
}

}  // namespace
}  // namespace henge

int main() { return henge::Main(); }
