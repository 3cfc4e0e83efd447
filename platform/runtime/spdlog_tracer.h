// The log: events as lines of text or JSON. A thread of its own writes them through spdlog, so that a slow disk or
// terminal never holds up a loop.
//
// Thread-safe; one per process, owned by main(). The queue of lines is bounded. While it is full, lines below kError
// are dropped and counted, and the log states the number as soon as it can.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/runtime/batch_worker.h"
#include "core/runtime/clock.h"
#include "core/runtime/tracer.h"
#include "platform/runtime/log_line.h"
#include "platform/runtime/log_tail.h"
#include "platform/runtime/recent_warnings.h"

namespace spdlog {
class logger;
}

namespace henge {

struct LogOptions {
  LogFormat format = LogFormat::kText;
  Severity level = Severity::kInfo;  // the least severe that is written
  std::string node;                  // this node's name, in every line
  std::string file;                  // appended to; empty = stderr
  int queued_lines_max = 16384;
};

class SpdlogTracer final : public Tracer {
 public:
  // PERMISSION_DENIED, naming the file and the reason, if it can't be opened for appending.
  static absl::StatusOr<std::unique_ptr<SpdlogTracer>> Open(LogOptions options, const Clock& clock);
  // Writes the queued lines.
  ~SpdlogTracer() override;

  bool Enabled(Severity severity) const override { return severity >= options_.level; }
  void Event(Severity severity, std::string_view event, std::initializer_list<TraceField> fields) override;

  // Events name the members by these from now on.
  void SetMembers(MemberNames members) { members_.store(std::make_shared<const MemberNames>(std::move(members))); }
  // The name in every line from now on, for a node that has just learned its own.
  void SetNode(std::string name) { node_.store(std::make_shared<const std::string>(std::move(name))); }
  // Opens the file again, after it was moved away. Later lines go to the new one, or to the old one if that fails. Any
  // thread; does not block.
  void Reopen();
  // Returns when every line so far has been handed to the system. For shutdown and fatal errors: it blocks.
  void Flush();

  // The last lines of level info and above, the oldest first, of at most `bytes_max` bytes. Any thread.
  std::vector<std::string> Tail(size_t bytes_max) const { return tail_.Last(bytes_max); }

  const RecentWarnings& warnings() const { return warnings_; }

  // Lines that were never written: the queue was full, or the sink failed.
  uint64_t dropped() const { return dropped_.load(std::memory_order_relaxed); }

 private:
  SpdlogTracer(LogOptions options, const Clock& clock, std::shared_ptr<spdlog::logger> logger);
  void Write(std::vector<std::unique_ptr<WorkItem>> batch);
  // False if the line has not reached the system whole.
  bool WriteLine(Severity severity, const std::string& text);
  void ReportDropped();
  void OpenAgain();
  std::string Format(Severity severity, std::string_view event, std::initializer_list<TraceField> fields) const;

  const LogOptions options_;
  const Clock& clock_;
  std::atomic<std::shared_ptr<const MemberNames>> members_{std::make_shared<const MemberNames>()};
  std::atomic<std::shared_ptr<const std::string>> node_;
  std::atomic<int> queued_ = 0;
  std::atomic<uint64_t> dropped_ = 0;
  LogTail tail_;
  RecentWarnings warnings_;
  std::shared_ptr<spdlog::logger> logger_;  // the writer's
  uint64_t dropped_reported_ = 0;           // the writer's
  bool failed_ = false;                     // the writer's: the last line was lost
  std::unique_ptr<BatchWorker> writer_;     // last: its thread uses all of the above
};

}  // namespace henge
