// `henge chaos check`: checks a recorded history, and prints the verdict as text or JSON.
#include <CLI/App.hpp>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/status_macros.h"
#include "tools/chaos/check/check.h"
#include "tools/chaos/history/edn.h"
#include "tools/chaos/history/history_reader.h"
#include "tools/chaos/report/html_report.h"
#include "tools/cli/chaos/chaos_commands.h"
#include "tools/cli/formats/text_lines.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

constexpr uint64_t kHistoryLineBytesMax = uint64_t{64} << 20;

absl::StatusOr<chaos::History> ReadUsersHistory(std::istream& in) {
  TextInput input(in);
  TextLines lines(input, kHistoryLineBytesMax);
  chaos::HistoryReader reader;
  bool too_long = false;
  for (std::string line; lines.Next(&line, &too_long);) {
    if (too_long) return absl::InvalidArgumentError("a line has more than " + HumanBytes(kHistoryLineBytesMax));
    HENGE_RETURN_IF_ERROR(reader.Add(line));
  }
  HENGE_RETURN_IF_ERROR(lines.status());
  return std::move(reader).Finish();
}

void PrintVerdictTable(std::ostream& out, const chaos::History& history, const chaos::Verdict& verdict) {
  if (!history.title.empty()) out << Escape(history.title) << '\n';
  for (const auto& [name, value] : history.settings) out << "  " << Escape(name) << ": " << Escape(value) << '\n';
  if (!history.title.empty() || !history.settings.empty()) out << '\n';
  Table table({{"RESULT"}, {"PROMISE"}, {"DETAIL"}});
  const auto add = [&table](chaos::Result result, const std::string& claim, const std::string& detail) {
    table.AddRow({result == chaos::Result::kHolds ? NameOf(result) : absl::AsciiStrToUpper(NameOf(result)),
                  Escape(claim), Escape(detail)});
  };
  for (const auto& [promise, tally] : verdict.promises) add(tally.result(), ClaimOf(promise), tally.Summary());
  for (const chaos::Observation& seen : history.observations) {
    add(ResultOf(seen), seen.claim, seen.detail.empty() ? "observed" : "observed: " + seen.detail);
  }
  table.Print(out);
  for (const auto& [promise, tally] : verdict.promises) {
    for (const chaos::Evidence& evidence : tally.evidence()) {
      out << '\n'
          << NameOf(promise) << ", key " << Escape(chaos::Quote(evidence.operations[0]->key) + ": " + evidence.text)
          << '\n';
      for (const chaos::Operation* one : evidence.operations) {
        out << absl::StrFormat("  line %d, client %d, %.4f to %.4f s: %s\n", one->line, one->client,
                               chaos::InSeconds(one->start - history.origin),
                               chaos::InSeconds(one->end - history.origin), Escape(chaos::Describe(*one)));
      }
    }
  }
  out << '\n' << Conclusion(history, verdict) << '\n';
}

Json VerdictJson(const chaos::History& history, const chaos::Verdict& verdict) {
  Json json = {{"ok", verdict.result == chaos::Result::kHolds},
               {"result", NameOf(verdict.result)},
               {"operations", history.operations.size()},
               {"settings", Json::object()},
               {"promises", Json::object()},
               {"observations", Json::array()}};
  for (const auto& [name, value] : history.settings) json["settings"][name] = value;
  for (const auto& [promise, tally] : verdict.promises) {
    Json shown = Json::array();
    for (const chaos::Evidence& evidence : tally.evidence()) {
      Json lines = Json::array();
      for (const chaos::Operation* operation : evidence.operations) lines.push_back(operation->line);
      shown.push_back({{"key", evidence.operations[0]->key}, {"text", evidence.text}, {"lines", lines}});
    }
    json["promises"][NameOf(promise)] = {{"result", NameOf(tally.result())},
                                         {"checks", tally.checked()},
                                         {"violations", tally.violations()},
                                         {"evidence", shown}};
    if (!tally.remark().empty()) json["promises"][NameOf(promise)]["remark"] = tally.remark();
  }
  for (const chaos::Observation& seen : history.observations) {
    json["observations"].push_back({{"claim", seen.claim}, {"holds", seen.holds}, {"detail", seen.detail}});
  }
  return json;
}

ExitCode CheckHistoryFile(Context& context, const VerdictFiles& files) {
  if (const absl::Status usable = CheckVerdictFiles(files, /*writes_history=*/false); !usable.ok())
    return context.Fail(usable);
  const auto refuse = [&](absl::string_view why) {
    return context.UsageError(Escape(absl::StrCat(files.history, ": ", why)));
  };
  std::ifstream file;
  if (files.history != "-") {
    if (std::error_code error; std::filesystem::is_directory(files.history, error))
      return refuse(std::strerror(EISDIR));
    file.open(files.history, std::ios::binary);
    if (!file) return refuse(std::strerror(errno));
  }
  const absl::StatusOr<chaos::History> history = ReadUsersHistory(file.is_open() ? file : context.terminal().in);
  return history.ok() ? PrintVerdict(context, *history, files) : refuse(history.status().message());
}

}  // namespace

void AddVerdictOptions(CLI::App& command, VerdictFiles& files) {
  command.add_option("--report", files.report, "Write the verdict and charts as one HTML page")->type_name("FILE");
  command.add_option("--edn", files.edn, "Write the history in Jepsen's format")->type_name("FILE");
  command.footer("Exit status: 0 all promises hold, 1 one is violated, 7 undecided; 2 bad input, 4 any other failure.");
}

absl::Status CheckVerdictFiles(const VerdictFiles& files, bool writes_history) {
  const auto all = {&files.history, &files.report, &files.edn};
  for (const std::string* path : all) {
    if (path->empty() || (path == &files.history && !writes_history) || IsWrittenThrough(*path)) continue;
    for (const std::string* other : all) {
      if (other == path || other->empty() || (*other != *path && !WouldDestroy(*path, *other))) continue;
      return absl::InvalidArgumentError(Escape(*path) + " is named for two files: give each a name of its own");
    }
    absl::StatusOr<OutputFile> trial = OutputFile::Open(*path);
    if (!trial.ok()) return absl::InvalidArgumentError(trial.status().message());
    trial->Discard();
  }
  return absl::OkStatus();
}

absl::Status WriteIfWanted(const std::string& path, const std::function<void(OutputFile&)>& fill) {
  if (path.empty()) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(OutputFile file, OutputFile::Open(path));
  fill(file);
  absl::Status published = file.Publish();
  if (!published.ok()) file.Discard();
  return published;
}

ExitCode FailWithoutVerdict(Context& context, const absl::Status& status) {
  return context.Fail(status) == ExitCode::kUsage ? ExitCode::kUsage : ExitCode::kUnavailable;
}

ExitCode PrintVerdict(Context& context, const chaos::History& history, const VerdictFiles& files) {
  const absl::StatusOr<chaos::Verdict> verdict = chaos::Check(history);
  if (!verdict.ok()) return context.UsageError(Escape(std::string(verdict.status().message())));
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(VerdictJson(history, *verdict)) << '\n';
  } else {
    PrintVerdictTable(context.out(), history, *verdict);
  }
  context.out().flush();
  absl::Status written =
      WriteIfWanted(files.report, [&](OutputFile& file) { file.Append(HtmlReport(history, *verdict)); });
  written.Update(WriteIfWanted(files.edn, [&history](OutputFile& file) {
    ExportEdn(history, [&file](std::string_view line) { file.Append(line); });
  }));
  const ExitCode otherwise = written.ok() ? ExitCode::kOk : FailWithoutVerdict(context, written);
  return verdict->result == chaos::Result::kViolated    ? ExitCode::kError
         : verdict->result == chaos::Result::kUndecided ? ExitCode::kUndecided
                                                        : otherwise;
}

void DeclareCheckCommand(CLI::App& group, Action& chosen) {
  auto files = std::make_shared<VerdictFiles>();
  CLI::App& command = AddSubcommand(group, "check", "Judge a recorded history, without asking any server", chosen,
                                    [files](Context& context) { return CheckHistoryFile(context, *files); });
  command.add_option("FILE", files->history, "The history; - for standard input")->type_name("FILE")->required();
  AddVerdictOptions(command, *files);
}

}  // namespace henge::cli
