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
#include "henge/conversion.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/progress.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

constexpr std::chrono::milliseconds kConversionLookPause{200};
// Without a terminal, the progress is a line so often.
constexpr double kConversionLineSeconds = 5;
// The cluster goes on without this command, so it gives up once no node has answered for so long.
constexpr std::chrono::seconds kConversionSilenceMax{60};
constexpr std::chrono::seconds kConversionNewsTime{3};

struct ConvertFlags {
  std::string name;
  std::string placement;
  bool dry_run = false;
  bool cancel = false;
  bool no_wait = false;
  bool yes = false;
};

absl::StatusOr<ConversionView> OrderConversion(Context& context, const ConvertFlags& flags, ConversionAction action) {
  return ConvertBucket(context.flags().endpoints, flags.name, action, context.ForAdmin());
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
  context.out()
      << PrettyJson({{"bucket", flags.name}, {"phase", view.phase}, {"cross_slot", commands}, {"silent", view.silent}})
      << '\n';
  return ExitCode::kOk;
}

ExitCode ShowDryRun(Context& context, const ConvertFlags& flags, const ConversionView& view) {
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
      "of each a hash tag, as in {user:7}:cart; nothing was changed");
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
  while (view.phase != "spread") {
    if (view.phase == "together") return context.Fail(absl::AbortedError("the conversion was cancelled"));
    if (std::exchange(waits_for, view.waits_for) != view.waits_for && !waits_for.empty()) {
      progress.Clear();
      context.Say(absl::StrCat("the conversion waits: ", Escape(waits_for)));
    }
    progress.Show(ConversionLine(view));
    if (!context.terminal().err_is_terminal && progress.seconds() >= line_due) {
      context.Say(ConversionLine(view));
      line_due = progress.seconds() + kConversionLineSeconds;
    }
    std::this_thread::sleep_for(kConversionLookPause);
    absl::StatusOr<ConversionView> next = OrderConversion(context, flags, ConversionAction::kLook);
    // A node that has restarted may not know of the conversion yet.
    const auto silence = std::chrono::steady_clock::now() - heard_at;
    if (next.ok() && next->phase == "together" && silence < kConversionNewsTime) continue;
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
  return ReportConversion(
      context, flags, view,
      absl::StrCat("bucket '", flags.name, "' is spread now, after ", HumanDuration(progress.seconds())));
}

// A script gets no question, since it could not answer.
bool AgreesToConvert(Context& context, const ConvertFlags& flags) {
  const Terminal& terminal = context.terminal();
  if (flags.yes || !terminal.in_is_terminal || !terminal.err_is_terminal) return true;
  terminal.err << "Convert bucket '" << Escape(flags.name) << "' all the same? [y/N] " << std::flush;
  std::string answer;
  std::getline(terminal.in, answer);
  answer = absl::AsciiStrToLower(absl::StripAsciiWhitespace(answer));
  return answer == "y" || answer == "yes";
}

ExitCode RunConvert(Context& context, const ConvertFlags& flags) {
  if (flags.cancel) {
    const absl::StatusOr<ConversionView> view = OrderConversion(context, flags, ConversionAction::kCancel);
    if (!view.ok()) return context.Fail(view.status());
    return ReportConversion(context, flags, *view, absl::StrCat("cancelled: bucket '", flags.name, "' stays together"));
  }
  if (flags.placement != "spread") {
    return context.UsageError(
        "a bucket can be converted only with --placement spread; for the way back, export and import it");
  }
  const absl::StatusOr<ConversionView> before = OrderConversion(context, flags, ConversionAction::kLook);
  if (!before.ok()) return context.Fail(before.status());
  if (before->phase == "spread")
    return ReportConversion(context, flags, *before, absl::StrCat("bucket '", flags.name, "' is spread already"));
  if (flags.dry_run) return ShowDryRun(context, flags, *before);
  if (!before->cross_slot.empty()) {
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

void DeclareConvertCommand(CLI::App& group, Action& chosen) {
  auto flags = std::make_shared<ConvertFlags>();
  CLI::App& command = AddSubcommand(group, "convert", "Spread a together bucket over all members while clients work",
                                    chosen, [flags](Context& context) { return RunConvert(context, *flags); });
  command.add_option("NAME", flags->name, "The bucket")->required();
  command.add_option("--placement", flags->placement, "What it is to become")->type_name("spread");
  CLI::Option* const dry_run = command.add_flag("--dry-run", flags->dry_run,
                                                "Only name the commands that clients have lately sent across slots");
  command.add_flag("--cancel", flags->cancel, "Stop the conversion, and drop the copy")->excludes(dry_run);
  command.add_flag("--no-wait", flags->no_wait, "Return at once; the cluster goes on in any case");
  command.add_flag("--yes", flags->yes, "Don't ask at a terminal if commands of clients will fail afterwards");
}

}  // namespace henge::cli
