#include "tools/cli/cluster/convert_command.h"

#include <chrono>
#include <istream>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/model/tablets/tablet_choice.h"
#include "henge/conversion.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/progress.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

constexpr std::chrono::milliseconds kConversionPollInterval{200};
// The interval between progress lines when standard error is not a terminal.
constexpr double kConversionLineSeconds = 5;
// The command gives up once no node has answered for this long. The cluster continues the conversion without it.
constexpr std::chrono::seconds kConversionSilenceMax{60};
constexpr std::chrono::seconds kConversionNewsTime{3};

struct ConvertFlags {
  std::string name;
  BucketLayout goal;
  bool dry_run = false;
  bool cancel = false;
  bool no_wait = false;
  bool yes = false;
};

absl::StatusOr<ConversionView> OrderConversion(Context& context, const ConvertFlags& flags, ConversionAction action) {
  return ConvertBucketTo(context.flags().endpoints, flags.name, flags.goal, action, context.ForAdmin());
}

bool IsConverting(const ConversionView& view) { return view.phase == "copying" || view.phase == "paused"; }

bool HasLayout(const ConversionView& view, const BucketLayout& layout) {
  return view.present.placement == layout.placement && view.present.tablets == layout.tablets;
}

// Returns a text such as "spread now, with 12 tablets".
std::string LayoutInWords(const BucketLayout& layout, const char* when = "") {
  if (layout.tablets.empty()) return absl::StrCat(layout.placement, when);
  if (layout.tablets == "per-slot") return absl::StrCat(layout.placement, when, ", with a partition for each slot");
  return absl::StrCat(layout.placement, when, ", with ", layout.tablets,
                      layout.tablets == "1" ? " tablet" : " tablets");
}

ExitCode ReportConversion(Context& context, const ConvertFlags& flags, const ConversionView& view,
                          const std::string& text) {
  if (context.output() != Output::kJson) {
    context.out() << text << '\n';
    return ExitCode::kOk;
  }
  Json commands = Json::array();
  for (const ConversionView::CrossSlotCommand& command : view.cross_slot) {
    commands.push_back({{"command", command.name}, {"calls", command.calls}, {"seconds_ago", command.seconds_ago}});
  }
  context.out() << PrettyJson({{"bucket", flags.name},
                               {"phase", view.phase},
                               {"cross_slot", commands},
                               {"silent", view.silent},
                               {"placement", view.present.placement},
                               {"tablets", view.present.tablets},
                               {"goal_placement", view.goal.placement},
                               {"goal_tablets", view.goal.tablets}})
                << '\n';
  return ExitCode::kOk;
}

ExitCode ShowDryRun(Context& context, const ConvertFlags& flags, const ConversionView& view) {
  const std::string plan = absl::StrCat("bucket '", flags.name, "' would be ", LayoutInWords(view.goal));
  if (view.present.placement != "together")
    return ReportConversion(context, flags, view, plan + "; nothing was changed");
  context.Say(plan);
  context.Say("the writes of one pipeline to different slots may then overtake each other");
  if (!view.silent.empty())
    context.Say(absl::StrCat("without what these owners have seen: ", absl::StrJoin(view.silent, ", ")));
  if (view.cross_slot.empty()) {
    return ReportConversion(
        context, flags, view,
        "no command has crossed slots in the last week, or since the owners started; nothing was changed");
  }
  if (context.output() != Output::kJson) {
    Table table({{"COMMAND"}, {"CALLS", Table::Align::kRight}, {"LAST", Table::Align::kRight}});
    for (const ConversionView::CrossSlotCommand& command : view.cross_slot) {
      table.AddRow({Escape(absl::AsciiStrToUpper(command.name)), absl::StrCat(command.calls),
                    absl::StrCat(HumanDuration(static_cast<double>(command.seconds_ago)), " ago")});
    }
    table.Print(context.out());
  }
  return ReportConversion(
      context, flags, view,
      "these commands have used keys of several slots, and would fail with CROSSSLOT: give the keys "
      "of each a hash tag, as in {user:7}:cart. A script must also name one of its keys, and list none; nothing was "
      "changed");
}

std::string ConversionLine(const ConversionView& view) {
  return absl::StrFormat("%s %3.0f %%  %d records copied, %d changes behind", ProgressBar(view.share), 100 * view.share,
                         view.records, view.behind);
}

ExitCode AwaitConversion(Context& context, const ConvertFlags& flags, ConversionView view) {
  Progress progress(context.terminal(), /*wanted=*/true);
  std::string waits_for;
  double line_due = 0;
  auto heard_at = std::chrono::steady_clock::now();
  const BucketLayout goal = view.goal;
  while (!HasLayout(view, goal)) {
    if (!IsConverting(view)) return context.Fail(absl::AbortedError("the conversion was cancelled"));
    if (std::exchange(waits_for, view.waits_for) != view.waits_for && !waits_for.empty()) {
      progress.Clear();
      context.Say(absl::StrCat("the conversion waits: ", Escape(waits_for)));
    }
    progress.Show(ConversionLine(view));
    if (!context.terminal().err_is_terminal && progress.seconds() >= line_due) {
      context.Say(ConversionLine(view));
      line_due = progress.seconds() + kConversionLineSeconds;
    }
    std::this_thread::sleep_for(kConversionPollInterval);
    // The poll doesn't repeat the wanted layout, because the next node might resolve "auto" to a different number of
    // tablets.
    absl::StatusOr<ConversionView> next =
        ConvertBucket(context.flags().endpoints, flags.name, ConversionAction::kLook, context.ForAdmin());
    // A node that has restarted may not know of the conversion yet.
    const auto silence = std::chrono::steady_clock::now() - heard_at;
    if (next.ok() && !IsConverting(*next) && !HasLayout(*next, goal) && silence < kConversionNewsTime) continue;
    const bool is_unanswered = absl::IsUnavailable(next.status()) || absl::IsDeadlineExceeded(next.status());
    if (is_unanswered && silence < kConversionSilenceMax) continue;
    if (!next.ok()) {
      return context.Fail(
          {next.status().code(),
           absl::StrCat(next.status().message(), "; run this command again to see how far the conversion is")});
    }
    heard_at = std::chrono::steady_clock::now();
    view = *std::move(next);
  }
  progress.Clear();
  return ReportConversion(context, flags, view,
                          absl::StrCat("bucket '", flags.name, "' is ", LayoutInWords(goal, " now"), ", after ",
                                       HumanDuration(progress.seconds())));
}

// Asks the user to confirm the conversion. Returns true without asking in a script, which could not answer.
bool AgreesToConvert(Context& context, const ConvertFlags& flags) {
  const Terminal& terminal = context.terminal();
  if (flags.yes || !terminal.in_is_terminal || !terminal.err_is_terminal) return true;
  terminal.err << "Convert bucket '" << Escape(flags.name) << "' all the same? [y/N] " << std::flush;
  std::string answer;
  std::getline(terminal.in, answer);
  answer = absl::AsciiStrToLower(absl::StripAsciiWhitespace(answer));
  return answer == "y" || answer == "yes";
}

// Warns of other Redis databases whose slots are divided into the same tablets as those of the bucket `name`. A command
// that uses both databases, such as MOVE, will fail after the conversion. Skips a bucket with the placement "together",
// for which the cluster itself records whether clients use such commands.
void WarnOfSiblingDatabases(Context& context, const std::string& name) {
  const absl::StatusOr<Ring> ring = FetchRing(context);
  const Bucket* const bucket = ring.ok() ? ring->state().FindBucket(name) : nullptr;
  if (bucket == nullptr || !bucket->redis_db.has_value() || bucket->cache.has_value() || bucket->tablets.is_together())
    return;
  for (const Bucket& other : ring->state().buckets) {
    const bool is_database = other.typed && other.redis_db.has_value() && !other.cache.has_value();
    if (!is_database || other.id == bucket->id || !other.tablets.HasTabletsOf(bucket->tablets)) continue;
    context.Say(absl::StrCat("MOVE and other commands that also use the database '", other.name,
                             "' will fail until that has the same tablets again"));
  }
}

ExitCode RunConvert(Context& context, const ConvertFlags& flags) {
  if (flags.cancel) {
    const absl::StatusOr<ConversionView> view =
        ConvertBucket(context.flags().endpoints, flags.name, ConversionAction::kCancel, context.ForAdmin());
    if (!view.ok()) return context.Fail(view.status());
    return ReportConversion(context, flags, *view,
                            absl::StrCat("cancelled: bucket '", flags.name, "' stays ", LayoutInWords(view->present)));
  }
  if (flags.goal.placement.empty() && flags.goal.tablets.empty()) {
    return context.UsageError(
        "say what the bucket is to become: --placement together, --placement spread, or --tablets");
  }
  const absl::StatusOr<ConversionView> before = OrderConversion(context, flags, ConversionAction::kLook);
  if (!before.ok()) return context.Fail(before.status());
  if (HasLayout(*before, before->goal))
    return ReportConversion(context, flags, *before,
                            absl::StrCat("bucket '", flags.name, "' is ", LayoutInWords(before->present, " already")));
  WarnOfSiblingDatabases(context, flags.name);
  if (flags.dry_run) return ShowDryRun(context, flags, *before);
  if (before->present.placement == "together" && !before->cross_slot.empty()) {
    const auto name = [](std::string* out, const auto& command) {
      out->append(Escape(absl::AsciiStrToUpper(command.name)));
    };
    context.Say(absl::StrCat("clients have lately sent ", absl::StrJoin(before->cross_slot, ", ", name),
                             " across slots, which will fail then: see --dry-run, and stop with --cancel"));
    if (before->phase == "together" && !AgreesToConvert(context, flags)) {
      return context.Fail(absl::CancelledError("nothing was changed"));
    }
  }
  absl::StatusOr<ConversionView> begun = OrderConversion(context, flags, ConversionAction::kBegin);
  if (!begun.ok()) return context.Fail(begun.status());
  if (!flags.no_wait) return AwaitConversion(context, flags, *std::move(begun));
  return ReportConversion(context, flags, *begun,
                          absl::StrCat("bucket '", flags.name, "' is being converted: ", ConversionLine(*begun)));
}

}  // namespace

void AddTabletsOption(CLI::App& command, std::string& tablets) {
  const auto check = [](const std::string& word) {
    return std::string(ParseTabletWish(word, /*shards=*/1).status().message());
  };
  command
      .add_option("--tablets", tablets,
                  "Spread it over so many partitions: a number, auto for two on each shard of the cluster, or per-slot")
      ->type_name("N")
      ->check(CLI::Validator(check, ""));
}

void DeclareConvertCommand(CLI::App& group, Action& chosen) {
  auto flags = std::make_shared<ConvertFlags>();
  CLI::App& command =
      AddSubcommand(group, "convert", "Change the placement or the tablets of a typed bucket while clients work",
                    chosen, [flags](Context& context) { return RunConvert(context, *flags); });
  command.add_option("NAME", flags->name, "The bucket")->required();
  command.add_option("--placement", flags->goal.placement, "What it is to become")
      ->check(CLI::IsMember({"together", "spread"}));
  AddTabletsOption(command, flags->goal.tablets);
  CLI::Option* const dry_run = command.add_flag(
      "--dry-run", flags->dry_run, "Only name the result, and the commands that clients have lately sent across slots");
  command.add_flag("--cancel", flags->cancel, "Stop the conversion, and drop the copy")->excludes(dry_run);
  command.add_flag("--no-wait", flags->no_wait, "Return at once; the cluster goes on in any case");
  command.add_flag("--yes", flags->yes, "Don't ask at a terminal if commands of clients will fail afterwards");
}

}  // namespace henge::cli
