// export: writes the records of a bucket as JSON lines, CSV or RDB, which import reads.
#include <CLI/App.hpp>
#include <chrono>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/output_file.h"
#include "tools/cli/transfer/all_buckets.h"
#include "tools/cli/transfer/export_writer.h"
#include "tools/cli/transfer/record_walk.h"
#include "tools/cli/transfer/resume_file.h"

namespace henge::cli {
namespace {

// Between two positions in the resume file: each costs a sync.
constexpr std::chrono::seconds kSaveInterval{1};

struct ExportFlags {
  WalkFlags walk;
  std::string file;
  std::string resume_file;
  std::string format;
  bool gzip = false;
  bool with_context = false;
  bool all_buckets = false;

  bool to_standard_output() const { return file.empty() || file == "-" || IsStandardOutput(file); }
  ExportForm form() const {
    return {.csv = format == "csv",
            .gzip = gzip || absl::EndsWithIgnoreCase(file, ".gz"),
            .with_context = with_context,
            .rdb = format == "rdb"};
  }
};

// A usage error, or empty.
std::string Misuse(const ExportFlags& flags) {
  if (flags.form().csv && (flags.all_buckets || flags.with_context)) {
    return "CSV has no place for buckets and contexts: leave out --format csv, or --all-buckets and --with-context";
  }
  const bool in_parts = !flags.resume_file.empty() || !flags.walk.cursor.empty() || flags.walk.limit > 0;
  if (flags.form().rdb && (in_parts || flags.with_context || flags.all_buckets)) {
    return "an RDB file has all Redis databases, or --bucket, in one piece: leave out --all-buckets, --with-context, "
           "--resume-file, --cursor and --limit";
  }
  if ((flags.walk.part > 0 || flags.walk.parts > 1) && (flags.form().rdb || flags.all_buckets)) {
    return "--part divides the JSON lines or the CSV of one bucket: leave it out, or --all-buckets and --format rdb";
  }
  if (flags.resume_file.empty()) return "";
  if (flags.to_standard_output()) {
    return "--resume-file needs a FILE to export to: what went to standard output can't be continued";
  }
  if (!flags.walk.cursor.empty()) return "--resume-file and --cursor both say where to begin: leave one out";
  const bool collides = WouldDestroy(flags.resume_file, flags.file) || WouldDestroy(flags.file, flags.resume_file);
  if (!collides) return "";
  return absl::StrCat("--resume-file would overwrite the export, which is first written to ", flags.file,
                      ".partial: name another file");
}

ResumeScope ScopeOf(Context& context, const Client& client, const ExportFlags& flags) {
  std::error_code unused;
  return {{"command", "export"},
          {"cluster", Hex(client.cluster_id())},
          {"bucket", context.flags().bucket},
          {"prefix", flags.walk.prefix},
          {"part", flags.walk.parts == 1 ? "" : absl::StrCat(flags.walk.part, " of ", flags.walk.parts)},
          {"format", absl::StrCat(flags.form().csv ? "csv" : "", flags.form().gzip ? ".gz" : "")},
          {"contexts", flags.with_context ? "yes" : "no"},
          {"file", std::filesystem::absolute(flags.file, unused).lexically_normal().string()}};
}

ExitCode ToStandardOutput(Context& context, Client& client, const ExportFlags& flags, WalkPosition position) {
  ExportWriter writer(flags.form(), [&context](std::string_view bytes) { context.out() << bytes; });
  auto handle = [&writer](const ScanItem& item) { writer.Add(item); };
  auto on_page = [&](const WalkResult&) { return FlushStandardOutput(context); };
  Progress progress(context.terminal(), !context.terminal().out_is_terminal, "keys");
  const WalkResult result =
      WalkRecords(context, client, flags.walk, std::move(position), progress, handle, on_page, &writer);
  const double seconds = progress.seconds();
  progress.Clear();
  if (result.status.ok()) {
    writer.Seal();
    SayExported(context, result, seconds);
  } else {
    writer.EndWithFailure(result.status, result.next);
  }
  return EndWalk(context, result, /*json_lines=*/false);
}

ExitCode Summarise(Context& context, const ExportFlags& flags, const WalkResult& result, bool published,
                   double seconds) {
  ReportExport(context, flags.file, result, seconds);
  if (!published) {
    context.Say(absl::StrCat(flags.file, " is not there yet: repeat the command to go on"));
  } else if (!result.done) {
    context.Say(absl::StrCat("there is more; export it to another file with --cursor ", result.next));
  }
  return ExitCode::kOk;
}

ExitCode ToFile(Context& context, Client& client, const ExportFlags& flags, WalkPosition position) {
  const ResumeFile resume(flags.resume_file, ScopeOf(context, client, flags));
  const auto earlier = resume.Read();
  if (!earlier.ok()) return context.Fail(earlier.status());
  if (earlier->has_value()) {
    auto at = DecodePosition((*earlier)->at);
    if (!at.ok()) return context.Fail(at.status());
    position = *std::move(at);
  }
  auto file = OutputFile::Open(flags.file, earlier->has_value() ? (*earlier)->file_bytes : 0);
  if (!file.ok()) return context.Fail(file.status());
  if (!file->is_private()) context.Say(absl::StrCat("others may read ", flags.file, ": its file system refuses chmod"));
  ExportWriter writer(
      flags.form(), [&file](std::string_view bytes) { file->Append(bytes); }, /*continues=*/file->bytes() > 0);
  auto save = [&](const WalkResult& so_far) {
    writer.Seal();
    HENGE_RETURN_IF_ERROR(file->Sync());
    return resume.Write({so_far.next, file->bytes()});
  };
  auto saved_at = std::chrono::steady_clock::now();
  auto on_page = [&](const WalkResult& so_far) {
    if (!resume.enabled() || std::chrono::steady_clock::now() - saved_at < kSaveInterval) return file->error();
    saved_at = std::chrono::steady_clock::now();
    return save(so_far);
  };
  auto handle = [&writer](const ScanItem& item) { writer.Add(item); };
  Progress progress(context.terminal(), true, "keys");
  WalkResult result = WalkRecords(context, client, flags.walk, std::move(position), progress, handle, on_page, &writer);
  const double seconds = progress.seconds();
  progress.Clear();
  writer.Seal();
  const bool goes_on = resume.enabled() && !result.done;
  // After half of a collection the position saved before holds, and the next run cuts the file back to it.
  absl::Status kept = goes_on && !result.within_key ? save(result) : absl::OkStatus();
  if (result.status.ok()) result.status = std::move(kept);
  if (result.status.ok() && !goes_on) result.status = file->Publish();
  if (result.status.ok() && !goes_on) {
    if (absl::Status removed = resume.Remove(); !removed.ok()) context.Say(std::string(removed.message()));
  }
  if (result.status.ok()) return Summarise(context, flags, result, !goes_on, seconds);
  if (!goes_on) file->Discard();
  const std::string old = file->replaces() ? absl::StrCat("; ", flags.file, " is as it was before") : "";
  const char* next = goes_on ? "; repeat the command to go on from here" : "";
  return context.Fail(absl::Status(result.status.code(), absl::StrCat(result.status.message(), old, next)));
}

ExitCode Export(Context& context, const ExportFlags& flags) {
  if (std::string misuse = Misuse(flags); !misuse.empty()) return context.UsageError(misuse);
  if (flags.form().gzip && flags.to_standard_output() && context.terminal().out_is_terminal) {
    return context.UsageError("a terminal can't show gzip: name a file, or redirect the output");
  }
  const std::string name = absl::AsciiStrToLower(flags.file);
  if (flags.format.empty() && (absl::StrContains(name + ".", ".csv.") || absl::StrContains(name + ".", ".tsv."))) {
    context.Say("the file gets JSON lines, whatever its name. For spreadsheets, say --format csv");
  }
  if (flags.format.empty() && absl::StrContains(name + ".", ".rdb.")) {
    context.Say("the file gets JSON lines, whatever its name. For Redis, say --format rdb");
  }
  if (flags.form().rdb && flags.to_standard_output() && context.terminal().out_is_terminal) {
    return context.UsageError("a terminal can't show an RDB file: name a file, or redirect the output");
  }
  if (flags.all_buckets || flags.form().rdb) {
    if (!flags.resume_file.empty()) return context.UsageError("--resume-file means nothing with --all-buckets");
    return ExportAllBuckets(context, flags.to_standard_output() ? "" : flags.file, flags.walk, flags.form());
  }
  auto position = StartOf(flags.walk);
  if (!position.ok()) return context.Fail(position.status());
  std::error_code unused;
  const bool replaces = !flags.to_standard_output() && !IsWrittenThrough(flags.file);
  if (replaces && !flags.walk.cursor.empty() && std::filesystem::exists(flags.file, unused)) {
    return context.UsageError(
        absl::StrCat("from --cursor on there is only a part, which would replace ", flags.file, ": name another file"));
  }
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  return flags.to_standard_output() ? ToStandardOutput(context, *client, flags, *std::move(position))
                                    : ToFile(context, *client, flags, *std::move(position));
}

}  // namespace

void DeclareExportCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<ExportFlags>();
  CLI::App* command = app.add_subcommand("export", "Write all records as JSON lines, CSV or RDB, which import reads");
  command->add_option("FILE", flags->file, "Where to; without it, or for '-', standard output")->type_name("FILE");
  command
      ->add_option("--format", flags->format,
                   "JSON lines, the default; CSV for spreadsheets; or all Redis databases as a file that Redis loads")
      ->check(CLI::IsMember({"jsonl", "csv", "rdb"}));
  command->add_flag("--gzip", flags->gzip, "Compress it; the default for a FILE that ends with .gz");
  AddWalkOptions(*command, flags->walk);
  command
      ->add_option("--resume-file", flags->resume_file,
                   "Keep the position in this file; repeated, the command continues from there")
      ->type_name("FILE");
  command->add_flag("--with-context", flags->with_context, "Add the causal contexts, for 'import --merge'");
  command->add_flag("--all-buckets", flags->all_buckets, "Write the records and the settings of all buckets");
  command->add_flag("--incomplete", flags->walk.incomplete, "Name and leave out collections that can't be read");
  command->callback([&chosen, flags] {
    flags->walk.to_csv = flags->form().csv;
    chosen = [flags](Context& context) { return Export(context, *flags); };
  });
}

}  // namespace henge::cli
