// verify: compares the cluster with a file, key by key.
#include <CLI/App.hpp>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/quantity.h"
#include "core/base/status_macros.h"
#include "core/model/ring/databases.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/libraries.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/progress.h"
#include "tools/cli/transfer/record_source.h"
#include "tools/cli/transfer/verify_run.h"

namespace henge::cli {
namespace {

constexpr uint64_t kComplaintsShownMax = 20;

struct VerifyFlags {
  SourceFlags source;
  size_t concurrency = 256;
};

void PrintJson(Context& context, const VerifyFigures& figures, const absl::Status& status, double seconds) {
  Json json = status.ok() ? Json{{"ok", figures.ok()}} : FailureJson(status);
  json["equal"] = figures.equal;
  json["different"] = figures.different;
  json["missing"] = figures.missing;
  json["expired"] = figures.expired;
  json["failed"] = figures.failed;
  json["replicas_answered_min"] = figures.answered_min;
  json["replicas_behind"] = figures.behind;
  json["bytes"] = figures.bytes;
  json["seconds"] = seconds;
  context.out() << PrettyJson(json) << '\n';
}

ExitCode Summarise(Context& context, const RecordSource& source, const VerifyRun& run, const absl::Status& status,
                   double seconds) {
  const VerifyFigures figures = run.figures();
  if (context.output() == Output::kJson) PrintJson(context, figures, status, seconds);
  if (!status.ok()) return context.Fail(status);
  if (const RunHealth::Trouble trouble = run.trouble(); trouble.lines > 0) {
    context.Say(absl::StrCat(source.Place(trouble.line), ": ", trouble.status.message(),
                             trouble.lines == 1 ? "" : absl::StrCat(" (", trouble.lines, " lines were not read so)")));
  }
  for (const std::string& note : source.notes()) context.Say(note);
  // The replies about hashes tell nothing of replicas.
  const bool only_hashes = figures.answered_min == 0 && figures.equal + figures.different + figures.expired > 0;
  const std::string replicas =
      only_hashes
          ? ""
          : absl::StrCat("; at least ", figures.answered_min, figures.answered_min == 1 ? " replica" : " replicas",
                         " answered each read, ", figures.behind, " answers were behind");
  context.Say(absl::StrCat("verified ", figures.total(), " records in ", HumanDuration(seconds), ": ", figures.equal,
                           " equal (", HumanBytes(figures.bytes), "), ", figures.different, " different, ",
                           figures.missing, " missing, ", figures.failed, " not read",
                           figures.expired == 0 ? "" : absl::StrCat(", ", figures.expired, " had expired"), replicas));
  return figures.ok() ? ExitCode::kOk : ExitCode::kError;
}

absl::Status UseDatabase(Context& context, int number, VerifyRun& run) {
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  return run.UseBucket(DatabaseName(ring.state(), number));
}

ExitCode Verify(Context& context, const VerifyFlags& flags) {
  auto source = RecordSource::Open(flags.source, context.terminal().in);
  if (!source.ok()) return context.Fail(source.status());
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  std::mutex err_mutex;  // complaints come from the client's threads
  Progress progress(context.terminal(), true, "records");
  uint64_t complaints = 0;
  auto on_complaint = [&](uint64_t line, const std::string& what) {
    std::lock_guard lock(err_mutex);
    progress.Clear();
    if (++complaints <= kComplaintsShownMax) context.Say(absl::StrCat(source->Place(line), ": ", what));
    if (complaints == kComplaintsShownMax) context.Say("further differences are counted, not shown");
  };
  VerifyRun run(*client, context.CallOptionsFor(*client), flags.concurrency, on_complaint);
  const absl::Status read = source->Read([&](uint64_t line, absl::StatusOr<ImportRecord> record) -> absl::Status {
    if (!record.ok()) {
      run.AddBad(line, record.status());
    } else if (record->bucket.has_value() && source->has_databases()) {
      if (!context.flags().bucket_given) HENGE_RETURN_IF_ERROR(UseDatabase(context, *record->bucket->redis_db, run));
    } else if (record->bucket.has_value()) {
      if (context.flags().bucket != CommonFlags().bucket) {
        return absl::InvalidArgumentError("the file says in which buckets its records lie: leave out --bucket");
      }
      HENGE_RETURN_IF_ERROR(run.UseBucket(record->bucket->name));
    } else if (!run.Add(line, *std::move(record))) {
      return run.Wait();
    }
    VerifyFigures figures = run.figures();
    std::lock_guard lock(err_mutex);
    progress.Update(source->share(), figures.total(), figures.bytes);
    return absl::OkStatus();
  });
  absl::Status verdict = run.Wait();
  verdict.Update(read);
  const double seconds = progress.seconds();
  progress.Clear();
  if (verdict.ok() && !source->libraries().empty()) {
    const absl::StatusOr<std::vector<std::string>> held = FetchLibraries(context, *client);
    verdict = held.status();
    if (held.ok())
      run.AddLibraries(source->libraries(), *held, [&context](const std::string& what) { context.Say(what); });
  }
  return Summarise(context, *source, run, verdict, seconds);
}

}  // namespace

void DeclareVerifyCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<VerifyFlags>();
  CLI::App* command =
      app.add_subcommand("verify", "Read the keys of a file, and compare their values and expiries with the file's");
  AddSourceOptions(*command, flags->source);
  command->add_option("--concurrency", flags->concurrency, "Reads in flight at once")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CLI::Range(size_t{1}, size_t{16384}));
  command->callback([&chosen, flags] { chosen = [flags](Context& context) { return Verify(context, *flags); }; });
}

}  // namespace henge::cli
