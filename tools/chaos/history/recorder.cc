#include "tools/chaos/history/recorder.h"

#include <nlohmann/json.hpp>

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "tools/chaos/history/signature.h"

namespace henge::chaos {
namespace {

// Encodes `value`, and replaces invalid UTF-8, because a broken server may send any bytes.
std::string AsJson(const nlohmann::json& value) {
  return value.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
}

}  // namespace

Recorder::Recorder(std::string path, const std::string& title, const Settings& settings)
    : path_(std::move(path)), file_(path_) {
  nlohmann::json object = nlohmann::json::object();
  for (const auto& [name, value] : settings) object[name] = value;
  Write(absl::StrFormat(R"({"henge_history":%d,"title":%s,"settings":%s})", kHistoryFormat, AsJson(title),
                        AsJson(object)));
}

void Recorder::Add(const Operation& operation) {
  std::string line = absl::StrFormat(R"({"client":%d,"start":%d,"end":%d,"model":"%s","key":%s,"op":"%s")",
                                     operation.client, operation.start.count(), operation.end.count(),
                                     NameOf(operation.model), AsJson(operation.key), NameOf(operation.verb));
  const auto add = [&line](const char* name, const auto& value) {
    if (name != nullptr) absl::StrAppend(&line, ",\"", name, "\":", AsJson(value));
  };
  const Signature& names = *SignatureOf(operation);
  add(names.value, operation.value);
  if (operation.ok() || !operation.shows_values()) add(names.values, operation.values);
  if (operation.number.has_value()) add(names.number, *operation.number);
  if (operation.duration > Micros(0) || operation.model == Model::kLock)
    add(names.duration, operation.duration.count());
  add("outcome", NameOf(operation.ending));
  if (operation.is_final) add("final", true);
  if (operation.retried) add("retried", true);
  if (operation.shipped) add("shipped", true);
  if (!operation.note.empty()) add("note", operation.note);
  const std::lock_guard lock(mutex_);
  file_ << line << "}\n";
  recent_.Add(operation);
}

void Recorder::Add(const FaultSpan& fault) {
  const int64_t jump = fault.clock_jump.count();
  Write(absl::StrFormat(R"({"fault":%s,"start":%d,"end":%d%s})", AsJson(fault.text), fault.start.count(),
                        fault.end.count(), jump == 0 ? "" : absl::StrCat(R"(,"clock_jump":)", jump)));
}

void Recorder::Add(const SiteLoss& loss) {
  Write(absl::StrFormat(R"({"lost_site":%s,"time":%d,"recovery_point":%d})", AsJson(loss.site), loss.time.count(),
                        loss.recovery_point.count()));
}

void Recorder::Add(const Observation& observation) {
  Write(absl::StrFormat(R"({"observed":%s,"holds":%s,"detail":%s%s})", AsJson(observation.claim),
                        AsJson(observation.holds), AsJson(observation.detail),
                        observation.too_slow ? R"(,"too_slow":true)" : ""));
}

void Recorder::Add(const UsageSample& sample) {
  Write(absl::StrFormat(R"({"usage":%s,"time":%d,"memory":%d,"descriptors":%d,"disk":%d})", AsJson(sample.node),
                        sample.time.count(), sample.memory_bytes, sample.descriptors, sample.disk_bytes));
}

SecondRow Recorder::TakeRow() {
  std::unique_lock lock(mutex_);
  RowBuilder taken = std::exchange(recent_, {});
  lock.unlock();
  return std::move(taken).Finish();
}

absl::Status Recorder::Finish() {
  const std::lock_guard lock(mutex_);
  file_ << "{\"complete\":true}\n";
  file_.close();
  if (file_) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("can't write ", path_, ": set TMPDIR to a disk with more room"));
}

void Recorder::Write(const std::string& line) {
  const std::lock_guard lock(mutex_);
  file_ << line << '\n';
}

}  // namespace henge::chaos
