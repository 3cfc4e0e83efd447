#include "platform/runtime/spdlog_tracer.h"

#include <spdlog/logger.h>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>

#include <algorithm>
#include <cstdio>
#include <future>
#include <utility>

#include "core/base/status_macros.h"
#include "platform/runtime/batch_worker_thread.h"

namespace henge {
namespace {

struct Line : WorkItem {
  Line(Severity s, std::string t) : severity(s), text(std::move(t)) {}
  Severity severity;
  std::string text;
};

struct FlushRequest : WorkItem {
  std::promise<void> done;
};

struct ReopenRequest : WorkItem {};

spdlog::level::level_enum LevelOf(Severity severity) {
  switch (severity) {
    case Severity::kDebug:
      return spdlog::level::debug;
    case Severity::kInfo:
      return spdlog::level::info;
    case Severity::kWarning:
      return spdlog::level::warn;
    case Severity::kError:
      return spdlog::level::err;
    case Severity::kAlarm:
      return spdlog::level::critical;
  }
  return spdlog::level::critical;
}

// The name of the member that an event is about; empty if it is about none. The same fields may hold an address.
std::string MemberIn(std::initializer_list<TraceField> fields, const MemberNames& members) {
  for (const TraceField& field : fields) {
    if (field.name != "peer" && field.name != "member") continue;
    const auto* text = std::get_if<std::string>(&field.value);
    const auto* id = std::get_if<uint64_t>(&field.value);
    for (const auto& [member, name] : members) {
      if ((text != nullptr && *text == name) || (id != nullptr && *id == member)) return name;
    }
  }
  return "";
}

// A sink that writes the lines as they are.
spdlog::sink_ptr Plain(spdlog::sink_ptr sink) {
  sink->set_pattern("%v");
  return sink;
}

absl::StatusOr<spdlog::sink_ptr> OpenSink(const std::string& file) {
  if (file.empty()) return Plain(std::make_shared<spdlog::sinks::stderr_sink_st>());
  try {
    return Plain(std::make_shared<spdlog::sinks::basic_file_sink_st>(file));
  } catch (const spdlog::spdlog_ex& error) {
    // spdlog creates missing folders, so this path can't be written.
    return absl::PermissionDeniedError("can't open the log file '" + file + "' for appending: " + error.what() +
                                       "; give a path that this user may write, or leave it empty to log to stderr");
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<SpdlogTracer>> SpdlogTracer::Open(LogOptions options, const Clock& clock) {
  HENGE_ASSIGN_OR_RETURN(spdlog::sink_ptr sink, OpenSink(options.file));
  auto logger = std::make_shared<spdlog::logger>("henge", std::move(sink));
  logger->set_level(spdlog::level::trace);
  return std::unique_ptr<SpdlogTracer>(new SpdlogTracer(std::move(options), clock, std::move(logger)));
}

SpdlogTracer::SpdlogTracer(LogOptions options, const Clock& clock, std::shared_ptr<spdlog::logger> logger)
    : options_(std::move(options)),
      clock_(clock),
      node_(std::make_shared<const std::string>(options_.node)),
      logger_(std::move(logger)) {
  // Failed lines are only counted. On a full disk, a complaint about each would be a flood.
  logger_->set_error_handler([this](const std::string&) { failed_ = true; });
  writer_ = std::make_unique<BatchWorkerThread>(
      "log", [this](std::vector<std::unique_ptr<WorkItem>> batch) { Write(std::move(batch)); });
}

SpdlogTracer::~SpdlogTracer() { writer_->Stop(); }

void SpdlogTracer::Event(Severity severity, std::string_view event, std::initializer_list<TraceField> fields) {
  if (severity >= Severity::kWarning) warnings_.Add(event, MemberIn(fields, *members_.load()), clock_.Now());
  if (!Enabled(severity)) return;
  if (queued_.fetch_add(1, std::memory_order_relaxed) >= options_.queued_lines_max && severity < Severity::kError) {
    queued_.fetch_sub(1, std::memory_order_relaxed);
    dropped_.fetch_add(1, std::memory_order_relaxed);
    return;
  }
  writer_->Submit(std::make_unique<Line>(severity, Format(severity, event, fields)));
}

std::string SpdlogTracer::Format(Severity severity, std::string_view event,
                                 std::initializer_list<TraceField> fields) const {
  return FormatLogLine(options_.format, clock_.WallNow(), severity, *node_.load(), event, fields, *members_.load());
}

void SpdlogTracer::Reopen() { writer_->Submit(std::make_unique<ReopenRequest>()); }

void SpdlogTracer::OpenAgain() {
  if (options_.file.empty()) return;
  absl::StatusOr<spdlog::sink_ptr> sink = OpenSink(options_.file);
  if (sink.ok()) {
    logger_->sinks().front() = *std::move(sink);
    failed_ = false;
    WriteLine(Severity::kInfo, Format(Severity::kInfo, "LogReopened", {}));
  } else {
    WriteLine(Severity::kError,
              Format(Severity::kError, "LogNotReopened", {{"why", std::string(sink.status().message())}}));
  }
}

void SpdlogTracer::Flush() {
  auto request = std::make_unique<FlushRequest>();
  std::future<void> done = request->done.get_future();
  writer_->Submit(std::move(request));
  done.wait();
}

// Each line is flushed alone, because a failed flush doesn't tell how many lines it has lost.
bool SpdlogTracer::WriteLine(Severity severity, const std::string& text) {
  // A full disk may have taken a part of the line before.
  const std::string line = std::exchange(failed_, false) ? "\n" + text : text;
  logger_->log(LevelOf(severity), spdlog::string_view_t(line.data(), line.size()));
  logger_->flush();
  // The sink for standard error reports no failure.
  if (options_.file.empty() && std::ferror(stderr) != 0) {
    std::clearerr(stderr);
    failed_ = true;
  }
  return !failed_;
}

void SpdlogTracer::ReportDropped() {
  const uint64_t dropped = dropped_.load(std::memory_order_relaxed);
  if (dropped == dropped_reported_) return;
  const uint64_t since = dropped - dropped_reported_;
  if (WriteLine(Severity::kWarning, Format(Severity::kWarning, "LogLinesDropped", {{"count", since}}))) {
    dropped_reported_ = dropped;
  }
}

void SpdlogTracer::Write(std::vector<std::unique_ptr<WorkItem>> batch) {
  std::vector<FlushRequest*> flushes;
  for (const std::unique_ptr<WorkItem>& item : batch) {
    if (const auto* line = dynamic_cast<const Line*>(item.get())) {
      if (!WriteLine(line->severity, line->text)) dropped_.fetch_add(1, std::memory_order_relaxed);
      queued_.fetch_sub(1, std::memory_order_relaxed);
      // Below that level a line may hold keys.
      if (line->severity >= Severity::kInfo) tail_.Add(line->text);
    } else if (auto* flush = dynamic_cast<FlushRequest*>(item.get())) {
      flushes.push_back(flush);
    } else {
      OpenAgain();
    }
  }
  ReportDropped();
  for (FlushRequest* request : flushes) request->done.set_value();
}

}  // namespace henge
