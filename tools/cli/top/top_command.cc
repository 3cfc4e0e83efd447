// top: the load of the cluster, live.
#include <CLI/App.hpp>
#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/on_interrupt.h"
#include "tools/cli/top/screen.h"
#include "tools/cli/top/top_view.h"

namespace henge::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// A member that hangs holds up the picture no longer than this.
constexpr milliseconds kAnswerTime{1000};
constexpr milliseconds kSizeInterval{100};

absl::StatusOr<TopLook> Look(Context& context) {
  const auto ring = FetchRing(context);
  if (!ring.ok()) return ring.status();
  context.StayIn(ring->state().origin());
  AdminOptions options = context.ForAdmin();
  options.timeout = std::min(options.timeout, kAnswerTime);
  options.hot_keys = true;
  const auto at = steady_clock::now();
  return LookOf(*ring, AskMembers(ring->state(), options), at);
}

ExitCode OneFrame(Context& context, milliseconds interval) {
  const auto before = Look(context);
  if (!before.ok()) return context.Fail(before.status());
  std::this_thread::sleep_for(interval);
  const auto now = Look(context);
  if (!now.ok()) return context.Fail(now.status());
  std::vector<std::string> lines = TopLines(*before, *now, TopOrder::kRequests, SIZE_MAX, SIZE_MAX);
  lines.resize(lines.size() - 2);  // the keys
  for (const std::string& line : lines) context.out() << line << '\n';
  return ExitCode::kOk;
}

ExitCode Live(Context& context, milliseconds interval) {
  Screen screen(context.out());
  const OnInterrupt restoring([&screen] { screen.Restore(); });
  auto first = Look(context);
  if (!first.ok()) return context.Fail(first.status());
  TopLook before = *first;
  TopLook now = *std::move(first);
  screen.Enter();
  TopOrder order = TopOrder::kRequests;
  std::string trouble;
  for (auto next = steady_clock::now();;) {
    if (steady_clock::now() >= next) {
      next = steady_clock::now() + interval;
      absl::StatusOr<TopLook> look = Look(context);
      trouble = look.ok() ? "" : absl::StrCat("no answer, the picture is old: ", look.status().message());
      if (look.ok()) before = std::exchange(now, *std::move(look));
    }
    const Screen::Size size = Screen::size();
    std::vector<std::string> lines = TopLines(before, now, order, size.width, size.height);
    if (!trouble.empty()) lines[0] = trouble.substr(0, size.width);
    screen.Draw(lines);
    // At least once: a look may take longer than the interval.
    do {
      const std::optional<char> key = Screen::Key(kSizeInterval);
      if (!key.has_value()) continue;
      if (*key == 'q') return ExitCode::kOk;
      order = OrderOfKey(*key).value_or(order);
      break;
    } while (steady_clock::now() < next && Screen::size() == size);
  }
}

}  // namespace

void DeclareTopCommand(CLI::App& app, Action& chosen) {
  auto interval = std::make_shared<std::string>("1s");
  CLI::App* command = app.add_subcommand("top", "Show the load of the cluster, live; as text if not on a terminal");
  command->add_option("--interval", *interval, "The refresh interval")->type_name("DURATION");
  command->footer(
      "p99: 99 % of the requests of the last interval took no longer. BUILD: partitions whose data a member is still\n"
      "getting or comparing. In a pipe, or with TERM=dumb, one snapshot is printed after one interval.\n"
      "HOT KEY: the keys that clients use most, in the buckets that you may read.");
  command->callback([&chosen, interval] {
    chosen = [interval](Context& context) {
      const auto time = ParseDuration(*interval);
      if (!time.ok()) return context.UsageError(absl::StrCat("--interval: ", time.status().message()));
      const Terminal& terminal = context.terminal();
      const std::string kind = terminal.environment("TERM");
      const bool live = terminal.in_is_terminal && terminal.out_is_terminal && !kind.empty() && kind != "dumb";
      return live ? Live(context, *time) : OneFrame(context, *time);
    };
  });
}

}  // namespace henge::cli
