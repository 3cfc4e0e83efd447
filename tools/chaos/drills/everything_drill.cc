#include "tools/chaos/drills/everything_drill.h"

#include <algorithm>
#include <thread>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "platform/os/stop_event.h"
#include "tools/chaos/drills/operator_tasks.h"

namespace henge::chaos {
namespace {

struct RepeatedTask {
  const char* name;
  const char* claim;
  absl::Status (Operator::*run)();
  std::chrono::seconds pause_max;  // The longest pause before each run of the task.
};

constexpr RepeatedTask kRepeatedTasks[] = {
    {"flush", "A flush ends, and leaves no key", &Operator::Flush, std::chrono::seconds(30)},
    {"conversion", "A conversion ends, and keeps all keys", &Operator::Convert, std::chrono::seconds(30)},
    {"backup", "A backup restores whole transactions", &Operator::BackUpAndRestore, std::chrono::seconds(30)},
    {"move", "A move ends", &Operator::Move, std::chrono::seconds(180)},
    {"large-value", "The largest value is written and read", &Operator::WriteLargeValue, std::chrono::seconds(40)},
};
constexpr std::chrono::milliseconds kLedgerPause{25};

void RepeatTask(const Stage& stage, const RepeatedTask& task, Operator worker, const std::function<bool()>& pause) {
  absl::Status status;
  int rounds = 0;
  Micros longest{0};
  for (; status.ok() && (pause() || rounds == 0); ++rounds) {
    stage.announce(task.name);
    const Micros begun = stage.recorder.Now();
    status = (worker.*task.run)();
    longest = std::max(longest, stage.recorder.Now() - begun);
  }
  const std::string times = absl::StrCat("rounds: ", rounds, ", the longest of ",
                                         std::chrono::ceil<std::chrono::seconds>(longest).count(), " s");
  stage.recorder.Add(Observation{task.claim, status.ok(), status.ok() ? times : std::string(status.message())});
}

}  // namespace

absl::Status RunTasksBeside(Stage& stage, Drill::Step faults) {
  HENGE_ASSIGN_OR_RETURN(const std::string henge, FindProgram("henge", "install the package henge-cli"));
  Operator teller(stage.local(), henge, "teller");
  HENGE_RETURN_IF_ERROR(teller.CreateLastingBuckets());
  StopEvent stop;
  std::vector<std::jthread> threads;
  threads.emplace_back([&] {
    while (!stop.WaitFor(kLedgerPause)) teller.Transfer();
  });
  for (const RepeatedTask& task : kRepeatedTasks) {
    const Micros most = std::min<Micros>(task.pause_max, stage.length);
    const auto pause = [&stop, most, random = Xoshiro(stage.random.Below(UINT64_MAX))]() mutable {
      return !stop.WaitFor(Micros(random.Below(most.count())));
    };
    threads.emplace_back(RepeatTask, std::cref(stage), task, Operator(stage.local(), henge, task.name), pause);
  }
  absl::Status status = faults(stage);
  stop.Set({});
  return status;
}

}  // namespace henge::chaos
