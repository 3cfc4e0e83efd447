// import: writes records from a file, standard input or a running Redis to the cluster.
#include <CLI/App.hpp>
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/quantity.h"
#include "core/base/status_macros.h"
#include "core/model/messages/command_message.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "tools/cli/common/bucket_quorums.h"
#include "tools/cli/common/cluster_version.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/libraries.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/output_file.h"
#include "tools/cli/output/progress.h"
#include "tools/cli/transfer/all_buckets.h"
#include "tools/cli/transfer/dry_run.h"
#include "tools/cli/transfer/import_run.h"
#include "tools/cli/transfer/part_order.h"
#include "tools/cli/transfer/record_source.h"
#include "tools/cli/transfer/redis_source.h"
#include "tools/cli/transfer/resume_file.h"
#include "tools/cli/transfer/rules/record_level.h"

namespace henge::cli {
namespace {

constexpr uint64_t kErrorsShownMax = 100;
constexpr uint64_t kLinesBetweenSaves = 1000;
constexpr std::chrono::milliseconds kNewDatabasePause{20};

struct ImportFlags {
  SourceFlags source;
  std::string from;  // a URL of Redis
  TlsOptions from_tls;
  bool dry_run = false;
  bool blind = false;
  bool merge = false;
  bool if_absent = false;
  size_t concurrency = 256;
  uint64_t skip = 0;
  std::string resume_file;

  ImportMode mode() const {
    if (blind) return ImportMode::kBlind;
    if (merge) return ImportMode::kMerge;
    return if_absent ? ImportMode::kIfAbsent : ImportMode::kReplace;
  }
};

// The file that is read, by name, size and time of its last change: after a change its lines are others.
ResumeScope ScopeOf(Context& context, const Client& client, const ImportFlags& flags, const ImportSource& source) {
  std::error_code unused;
  const std::string path = std::filesystem::absolute(flags.source.file, unused).lexically_normal().string();
  std::vector<uint64_t> sizes;
  std::vector<int64_t> changes;
  for (const std::string& file : source.files()) {
    sizes.push_back(std::filesystem::file_size(file, unused));
    changes.push_back(std::filesystem::last_write_time(file, unused).time_since_epoch().count());
  }
  constexpr const char* kModes[] = {"replace", "merge", "blind", "if-absent"};
  return {{"command", "import"},
          {"way to read the file", flags.source.TextOfOptions()},
          {"cluster", Hex(client.cluster_id())},
          {"bucket", context.flags().bucket},
          {"mode", kModes[static_cast<size_t>(flags.mode())]},
          {"file", sizes.empty() ? "standard input" : path},
          {"size of the file", absl::StrJoin(sizes, " ")},
          {"last change of the file", absl::StrJoin(changes, " ")}};
}

struct Start {
  uint64_t skip = 0;     // this many lines
  bool goes_on = false;  // an earlier run may have written some of the others already
};

absl::StatusOr<Start> FindStart(const ImportFlags& flags, const ResumeFile& resume) {
  HENGE_ASSIGN_OR_RETURN(const auto saved, resume.Read());
  if (!saved.has_value()) return Start{.skip = flags.skip};
  uint64_t lines = 0;
  if (absl::SimpleAtoi(saved->at, &lines)) return Start{.skip = std::max(lines, flags.skip), .goes_on = true};
  return absl::FailedPreconditionError(
      absl::StrCat("the resume file ", flags.resume_file, " holds no number of lines: remove it to start again"));
}

struct ImportEnd {
  ImportFigures figures;
  RunHealth::Trouble trouble;
  uint64_t skipped = 0;
  std::vector<std::string> notes;
  std::string trouble_place;
  bool lacks_number = false;  // a bucket of the file is no longer a Redis database
  double seconds = 0;
  absl::Status status;  // why it ended early
};

ExitCode Summarise(Context& context, const ImportEnd& end) {
  const ImportFigures& figures = end.figures;
  const bool ok = end.status.ok() && figures.failed == 0 && !end.lacks_number;
  if (context.output() == Output::kJson) {
    Json json = end.status.ok() ? Json{{"ok", ok}} : FailureJson(end.status);
    json["written"] = figures.written;
    json["failed"] = figures.failed;
    json["expired"] = figures.expired;
    json["kept"] = figures.kept;
    json["unread"] = figures.unread;
    json["skipped_lines"] = end.skipped;
    json["notes"] = end.notes;
    json["bytes"] = figures.bytes;
    json["seconds"] = end.seconds;
    context.out() << PrettyJson(json) << '\n';
  }
  if (end.status.ok() && end.trouble.lines > 0) {
    context.Say(absl::StrCat(end.trouble_place, ": ", end.trouble.status.message(),
                             end.trouble.lines == 1 ? "" : absl::StrCat(" (", end.trouble.lines, " lines failed so)")));
  }
  for (const std::string& note : end.notes) context.Say(note);
  if (figures.unread > 0) {
    context.Say(absl::StrCat(figures.unread, figures.unread == 1 ? " key" : " keys",
                             " could not be read first by a quorum, so older values may stay as siblings: import ",
                             "again when their owners are back"));
  }
  const double rate = end.seconds > 0 ? static_cast<double>(figures.written) / end.seconds : 0;
  if (end.status.ok() || figures.written > 0) {
    context.Say(absl::StrCat(
        "imported ", figures.written, figures.written == 1 ? " record, " : " records, ", HumanBytes(figures.bytes),
        ", in ", HumanDuration(end.seconds), absl::StrFormat(" (%.0f/s)", rate), "; ", figures.failed, " failed",
        figures.expired == 0 ? "" : absl::StrCat(", ", figures.expired, " had expired"),
        figures.kept == 0 ? "" : absl::StrCat(", ", figures.kept, " left out: the key holds a value")));
  }
  if (!end.status.ok()) return context.Fail(end.status);
  return ok ? ExitCode::kOk : ExitCode::kError;
}

// Reads all lines, and waits for their writes. `enter` begins a bucket that the source names. An error says why
// it ended early.
absl::Status Pump(ImportSource& source, uint64_t skip, const ResumeFile& resume, ImportRun& run, std::mutex& err_mutex,
                  Progress& progress, const std::function<absl::Status(const ImportRecord&)>& enter) {
  uint64_t saved_at = skip;
  auto save = [&](uint64_t open_line) { return resume.Write({.at = absl::StrCat(open_line - 1)}); };
  HENGE_RETURN_IF_ERROR(save(skip + 1));  // so that the next run knows of this one, however soon it ends
  bool given_up = false;
  const absl::Status read = source.Read([&](uint64_t line, absl::StatusOr<ImportRecord> record) -> absl::Status {
    if (record.ok() && record->bucket.has_value()) {
      HENGE_RETURN_IF_ERROR(run.Wait());
      return enter(*record);
    }
    if (line <= skip) return absl::OkStatus();
    if (!record.ok()) {
      run.AddBad(line, record.status());
    } else if (!run.Add(line, *std::move(record))) {
      given_up = true;
      return absl::CancelledError();
    }
    if (line >= saved_at + kLinesBetweenSaves) {
      saved_at = line;
      HENGE_RETURN_IF_ERROR(save(run.first_open_line(line)));
    }
    const ImportFigures figures = run.figures();
    std::lock_guard lock(err_mutex);
    progress.Update(source.share(), figures.written, figures.bytes);
    return absl::OkStatus();
  });
  const uint64_t last = source.position();
  if (given_up) {
    HENGE_RETURN_IF_ERROR(save(std::min(last, run.first_open_line(last))));
    return run.Wait();
  }
  // The file will be corrected, or read in another way. Then a position of 0 would only be in the way.
  if (!read.ok() && last == 0 && skip == 0) HENGE_RETURN_IF_ERROR(resume.Remove());
  HENGE_RETURN_IF_ERROR(read);
  absl::Status verdict = run.Wait();
  const uint64_t open = run.first_open_line(last);
  HENGE_RETURN_IF_ERROR(open > last ? resume.Remove() : save(open));
  return verdict;
}

absl::Status UseKnownBucket(ImportRun& run, const Bucket& bucket) {
  return run.UseBucket(
      {.name = bucket.name, .conflict = NameOf(bucket.conflict), .mode = NameOf(bucket.mode), .kind = KindOf(bucket)});
}

// Begins with the bucket of the flags. If it is missing, the first record fails.
absl::Status EnterBucket(Context& context, ImportRun& run) {
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  context.StayIn(ring.state().origin());
  const Bucket* bucket = ring.state().FindBucket(context.flags().bucket);
  return UseKnownBucket(run, bucket == nullptr ? Bucket{.name = context.flags().bucket} : *bucket);
}

absl::Status EnterBucketOfFile(Context& context, ImportRun& run, const ImportRecord& start, ImportEnd* end) {
  BucketOptions bucket = *start.bucket;
  HENGE_RETURN_IF_ERROR(LeaveOutTakenNumber(context, &bucket));
  end->lacks_number |= bucket.redis_db != start.bucket->redis_db;
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  FitImportedQuorums(context, ring.state(), &bucket);
  HENGE_RETURN_IF_ERROR(BringBucket(context, bucket));
  HENGE_RETURN_IF_ERROR(BringKeyEvents(context, start.key_events));
  return run.UseBucket(bucket);
}

// The first command makes a database, and needs no admin for it. Its node may hear of that before the endpoint does.
absl::Status EnterDatabase(Context& context, const Client& client, ImportRun& run, int number) {
  Patience patience(context.flags().timeout, /*awaits_owners=*/true);
  absl::Status used;
  do {
    used = Redis(client, {.database = number, .timeout = patience.timeout()}).Execute({"WATCH", "any"}).status;
  } while (patience.Extend(used));
  HENGE_RETURN_IF_ERROR(used);
  const auto until = std::chrono::steady_clock::now() + patience.timeout();
  do {
    HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
    if (const Bucket* bucket = FindDatabase(ring.state(), number); bucket != nullptr) {
      AwaitStateVersion(context, ring.version().value());
      return UseKnownBucket(run, *bucket);
    }
    std::this_thread::sleep_for(kNewDatabasePause);
  } while (std::chrono::steady_clock::now() < until);
  return absl::UnavailableError(absl::StrCat("the endpoint doesn't know database ", number, " yet: import again"));
}

constexpr char kDatabaseOfFile[] = "with --redis-db";

// `how`: the way to name one of them.
absl::Status CheckDatabases(Context& context, const std::set<int>& databases, const char* how) {
  if (context.flags().bucket_given && databases.size() > 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("several databases have keys, and a bucket takes one: name it ", how));
  }
  if (context.flags().bucket_given || databases.lower_bound(kRedisDatabases) == databases.end())
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("Henge has no database ", *databases.rbegin(),
                   ": import the databases one by one, and that one with --bucket. Name each ", how));
}

// For a bucket that the source names. `databases` are those so far: a long pipe has not been read beforehand.
absl::Status CheckNamedBucket(Context& context, const ImportSource& source, const BucketOptions& bucket,
                              std::set<int>* databases) {
  if (source.has_databases()) {
    databases->insert(*bucket.redis_db);
    return CheckDatabases(context, *databases, kDatabaseOfFile);
  }
  if (context.flags().bucket == CommonFlags().bucket) return absl::OkStatus();
  return absl::InvalidArgumentError("the file says into which buckets its records go: leave out --bucket");
}

absl::StatusOr<std::unique_ptr<ImportSource>> OpenRedis(Context& context, const ImportFlags& flags) {
  if (!flags.source.file.empty() || !flags.source.format.empty() || !flags.source.TextOfOptions().empty() ||
      flags.skip > 0 || !flags.resume_file.empty() || flags.merge) {
    return absl::InvalidArgumentError(
        "--from reads no file: leave out the file and its options, --skip, --resume-file and --merge");
  }
  HENGE_ASSIGN_OR_RETURN(RedisUrl url, ParseRedisUrl(flags.from));
  if (url.tls.has_value()) {
    url.tls = flags.from_tls;
  } else if (!flags.from_tls.ca.empty() || !flags.from_tls.certificate.empty()) {
    return absl::InvalidArgumentError("--from-ca and --from-cert are for TLS: begin the URL with rediss://");
  }
  if (url.password.empty()) url.password = context.terminal().environment("REDISCLI_AUTH");
  HENGE_ASSIGN_OR_RETURN(std::unique_ptr<RedisSource> source, RedisSource::Open(url, context.flags().timeout));
  std::set<int> databases;
  for (const auto& [number, keys] : source->databases()) databases.insert(number);
  HENGE_RETURN_IF_ERROR(CheckDatabases(context, databases, "at the end of the URL, such as /0"));
  return std::unique_ptr<ImportSource>(std::move(source));
}

absl::StatusOr<std::unique_ptr<ImportSource>> OpenSource(Context& context, const ImportFlags& flags) {
  if (!flags.from.empty()) return OpenRedis(context, flags);
  if (IsRedisUrl(flags.source.file)) return absl::InvalidArgumentError("the URL of a Redis goes after --from");
  HENGE_ASSIGN_OR_RETURN(RecordSource file,
                         RecordSource::Open(flags.source, context.terminal().in, /*skips_first_line=*/flags.skip > 0));
  if (file.has_databases() && flags.merge) {
    return absl::InvalidArgumentError("a file of Redis has no contexts: leave out --merge");
  }
  HENGE_RETURN_IF_ERROR(CheckDatabases(context, file.databases(), kDatabaseOfFile));
  return std::unique_ptr<ImportSource>(std::make_unique<RecordSource>(std::move(file)));
}

// At an early cluster version, reads the source once more, to refuse it before the first write. A pipe can be read only
// once, so the nodes refuse its records one by one.
absl::Status CheckImportLevel(Context& context, const ImportFlags& flags, const ImportSource& opened) {
  if (flags.from.empty() && opened.files().empty()) return absl::OkStatus();
  const ReleaseLevel level = FetchClusterLevel(context);
  if (level >= kLevelOfAllImports) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const Ring ring, FetchRing(context));
  HENGE_ASSIGN_OR_RETURN(const std::unique_ptr<ImportSource> source, OpenSource(context, flags));
  const Bucket* into = ring.state().FindBucket(context.flags().bucket);
  RecordLevelCheck check(level);
  absl::Status fits;
  const auto check_record = [&](uint64_t line, const absl::StatusOr<ImportRecord>& record) {
    if (!record.ok() || (line <= flags.skip && !record->bucket.has_value())) return absl::OkStatus();
    if (const std::optional<BucketOptions>& named = record->bucket; named.has_value()) {
      if (context.flags().bucket_given) return absl::OkStatus();
      into = source->has_databases() ? FindDatabase(ring.state(), named->redis_db.value_or(0))
                                     : ring.state().FindBucket(named->name);
    }
    fits = check.Add(*record, into != nullptr && into->cache.has_value());
    if (!fits.ok()) fits = {fits.code(), absl::StrCat(source->Place(line), ": ", fits.message())};
    return fits;
  };
  source->Read(check_record).IgnoreError();  // discarded: the import itself reports what can't be read
  if (fits.ok() && !source->libraries().empty()) fits = CheckFeature("a function", kLevelOfLargeKeys, level);
  return fits.ok() ? fits : absl::Status(fits.code(), absl::StrCat(fits.message(), ". Nothing was imported"));
}

ExitCode Import(Context& context, const ImportFlags& flags) {
  if (int{flags.blind} + int{flags.merge} + int{flags.if_absent} > 1) {
    return context.UsageError("--blind, --merge and --if-absent exclude each other");
  }
  if (flags.source.from_file() && !flags.resume_file.empty() && WouldDestroy(flags.resume_file, flags.source.file)) {
    return context.UsageError("--resume-file would overwrite the file to import: name another file");
  }
  const auto opened = OpenSource(context, flags);
  if (!opened.ok()) return context.Fail(opened.status());
  ImportSource* const source = opened->get();
  std::set<int> databases;
  const auto check_bucket = [&](const BucketOptions& named) {
    return CheckNamedBucket(context, *source, named, &databases);
  };
  if (flags.dry_run) return PreviewImport(context, *source, {flags.skip, flags.merge, check_bucket});
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  if (const absl::Status fits = CheckImportLevel(context, flags, *source); !fits.ok()) return context.Fail(fits);
  const ResumeFile resume(flags.resume_file, ScopeOf(context, *client, flags, *source));
  const absl::StatusOr<Start> start = FindStart(flags, resume);
  if (!start.ok()) return context.Fail(start.status());
  const bool again = flags.blind && start->goes_on;
  std::mutex err_mutex;  // errors come from the client's threads
  Progress progress(context.terminal(), true, "records");
  uint64_t errors = 0;
  auto on_error = [&](uint64_t line, const std::string* key, const absl::Status& why) {
    const std::string named = key == nullptr || (key->empty() && flags.from.empty()) ? "" : KeyInMessage(*key);
    std::lock_guard lock(err_mutex);
    progress.Clear();
    if (++errors <= kErrorsShownMax) context.Say(absl::StrCat(source->Place(line), ": ", named, why.message()));
    if (errors == kErrorsShownMax) context.Say("further errors are counted, not shown");
  };
  ImportRun run(*client, context.CallOptionsFor(*client), again ? ImportMode::kBlindAgain : flags.mode(),
                flags.concurrency, on_error);
  if (const absl::Status entered = EnterBucket(context, run); !entered.ok()) return context.Fail(entered);
  ImportEnd end;
  const auto enter = [&](const ImportRecord& record) -> absl::Status {
    progress.Clear();
    HENGE_RETURN_IF_ERROR(check_bucket(*record.bucket));
    if (!source->has_databases()) return EnterBucketOfFile(context, run, record, &end);
    return context.flags().bucket_given ? absl::OkStatus()
                                        : EnterDatabase(context, *client, run, *record.bucket->redis_db);
  };
  end.status = Pump(*source, start->skip, resume, run, err_mutex, progress, enter);
  const absl::Status verdict = run.Wait();
  if (end.status.ok()) end.status = verdict;
  end.figures = run.figures();
  end.trouble = run.trouble();
  end.skipped = std::min(start->skip, source->position());
  end.notes = source->notes();
  end.trouble_place = source->Place(end.trouble.line);
  end.seconds = progress.seconds();
  progress.Clear();
  if (end.status.ok()) end.status = StoreLibraries(context, *client, source->libraries(), !flags.if_absent);
  return Summarise(context, end);
}

}  // namespace

void DeclareImportCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<ImportFlags>();
  CLI::App* command = app.add_subcommand("import", "Write the records of a file, in place of what their keys hold");
  AddSourceOptions(*command, flags->source);
  CLI::Option* from = command->add_option(
      "--from", flags->from,
      "Copy a running Redis, redis[s]://[USER:PASSWORD@]HOST:PORT[/DB], into the same databases or into --bucket");
  from->type_name("URL");
  const auto add_tls_file = [&](const char* name, std::string& path, const char* text) {
    return command->add_option(name, path, text)->type_name("FILE")->needs(from);
  };
  add_tls_file("--from-ca", flags->from_tls.ca, "The authority of that Redis's certificate; by default this machine's");
  CLI::Option* cert = add_tls_file("--from-cert", flags->from_tls.certificate, "A client's certificate for that Redis");
  cert->needs(add_tls_file("--from-key", flags->from_tls.key, "The key of that certificate")->needs(cert));
  command->add_flag("--dry-run", flags->dry_run, "Check the file, show its first records, and write nothing");
  command->add_flag("--merge", flags->merge,
                    "Replace only what the export had seen: later writes stay, as siblings. Needs the contexts");
  command->add_flag("--if-absent", flags->if_absent, "Write only keys that hold no value, and leave the others alone");
  command->add_flag("--blind", flags->blind, "Don't read first: faster into an empty bucket, siblings elsewhere");
  command->add_option("--concurrency", flags->concurrency, "Records in flight at once")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CLI::Range(size_t{1}, size_t{16384}));
  command->add_option("--skip", flags->skip, "Skip this many lines, or entries of a document")
      ->type_name("LINES")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CLI::NonNegativeNumber);
  command->add_option("--resume-file", flags->resume_file, "Keep the position in this file, and continue from it")
      ->type_name("FILE");
  command->callback([&chosen, flags] { chosen = [flags](Context& context) { return Import(context, *flags); }; });
}

}  // namespace henge::cli
