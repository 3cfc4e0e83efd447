#include "tools/chaos/history/history_reader.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <span>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "tools/chaos/history/signature.h"

namespace henge::chaos {
namespace {

// Bounds the times in a history. Sums of a few such times can't overflow, and every JSON library writes them exactly.
constexpr int64_t kHistoryTimeMax = int64_t{1} << 53;

// Reads the fields of one line's JSON object, and remembers the first error. Each field is removed as it is read, so
// that Done() can report unknown fields.
class LineFields {
 public:
  explicit LineFields(nlohmann::json object) : object_(std::move(object)) {}

  bool Has(const char* name) const { return name != nullptr && object_.contains(name) && !object_[name].is_null(); }

  std::string Text(const char* name) { return AsText(name, Take(name)); }
  std::string OptionalText(const char* name) { return Has(name) ? Text(name) : ""; }

  int64_t Number(const char* name, int64_t least = INT64_MIN, int64_t most = INT64_MAX) {
    const nlohmann::json field = Take(name);
    const double real = field.is_number_float() ? field.get<double>() : 0;
    const bool whole = field.is_number_unsigned()
                           ? field.get<uint64_t>() <= INT64_MAX
                           : field.is_number() && real == std::trunc(real) && std::abs(real) < kHistoryTimeMax;
    if (whole && field.get<int64_t>() >= least && field.get<int64_t>() <= most) return field.get<int64_t>();
    Wrong(name, whole ? absl::StrCat("must be from ", least, " to ", most) : "must be a whole number, without quotes");
    return 0;
  }
  Micros Time(const char* name) { return Micros(Number(name, 0, kHistoryTimeMax)); }

  bool Flag(const char* name) {
    const nlohmann::json field = Take(name);
    if (!field.is_boolean()) Wrong(name, "must be true or false");
    return field.is_boolean() && field.get<bool>();
  }

  std::vector<std::string> Texts(const char* name) {
    const nlohmann::json field = Take(name);
    if (!field.is_array() && !field.is_null()) Wrong(name, "must be a list");  // Go writes null for an empty list.
    std::vector<std::string> texts;
    texts.reserve(field.size());
    for (const nlohmann::json& item : field) texts.push_back(AsText(name, item));
    return texts;
  }

  Settings Pairs(const char* name) {
    const nlohmann::json field = Take(name);
    if (!field.is_object()) Wrong(name, "must be an object");
    Settings pairs;
    for (const auto& item : field.items()) pairs.emplace_back(item.key(), AsText(name, item.value()));
    return pairs;
  }

  size_t Choice(const char* name, std::span<const std::string_view> known) {
    const auto found = std::ranges::find(known, Text(name));
    if (found != known.end()) return static_cast<size_t>(found - known.begin());
    Wrong(name, "must be one of " + absl::StrJoin(std::vector<std::string>(known.begin(), known.end()), ", "));
    return 0;
  }

  void Wrong(std::string_view name, const std::string& why) {
    status_.Update(absl::InvalidArgumentError(absl::StrCat(Quote(name), " ", why)));
  }

  // Returns the first error. A field that nobody has read is an error too, because a misspelt field would change the
  // verdict.
  absl::Status Done() {
    for (const auto& item : object_.items()) {
      if (!item.value().is_null()) Wrong(item.key(), "is no field of such a line");
    }
    return status_;
  }

 private:
  nlohmann::json Take(const char* name) {
    const auto found = object_.find(name);
    if (found == object_.end()) {
      Wrong(name, "is missing");
      return nullptr;
    }
    nlohmann::json field = std::move(*found);
    object_.erase(found);
    return field;
  }

  std::string AsText(const char* name, const nlohmann::json& field) {
    if (field.is_string()) return field.get<std::string>();
    if (field.is_number_integer()) return field.dump();
    Wrong(name, "takes only strings and whole numbers");
    return "";
  }

  nlohmann::json object_;
  absl::Status status_;
};

void TakeArguments(const Signature& names, LineFields& fields, Operation* out) {
  if (names.value != nullptr) out->value = fields.Text(names.value);
  const bool needs_values = out->shows_values() ? out->ok() : out->verb != Verb::kPut && names.values != nullptr;
  if (needs_values || fields.Has(names.values)) out->values = fields.Texts(names.values);
  if (out->values.size() > 1 && (out->model == Model::kRegister || out->verb == Verb::kPop)) {
    fields.Wrong(names.values, "may have one value at most here");
  }
  const bool transfers = out->verb == Verb::kTransfer;
  if (transfers && !AccountsOf(*out).has_value()) {
    fields.Wrong(names.values, absl::StrCat("must be two different numbers from 0 to ", kBankAccountsMax - 1));
  } else if (out->model == Model::kBank && out->values.size() > kBankAccountsMax) {
    fields.Wrong(names.values, absl::StrCat("may have ", kBankAccountsMax, " accounts at most"));
  }
  const bool is_numbered = transfers || (out->model == Model::kShop && !out->reads());
  const bool needs_number = out->model == Model::kCounter ? out->ok() || !out->reads() : is_numbered && out->ok();
  if (needs_number || fields.Has(names.number)) out->number = fields.Number(names.number);
  const bool needs_duration =
      (out->model == Model::kLock && out->ok()) || (out->model == Model::kSession && !out->reads());
  if (needs_duration || fields.Has(names.duration)) out->duration = fields.Time(names.duration);
}

Operation TakeOperation(LineFields& fields) {
  Operation operation{.client = fields.Number("client"),
                      .start = fields.Time("start"),
                      .end = fields.Time("end"),
                      .model = static_cast<Model>(fields.Choice("model", kModelNames)),
                      .verb = static_cast<Verb>(fields.Choice("op", kVerbNames)),
                      .ending = static_cast<Ending>(fields.Choice("outcome", kEndingNames)),
                      .key = fields.Text("key"),
                      .note = fields.OptionalText("note")};
  operation.is_final = operation.reads() && fields.Has("final") && fields.Flag("final");
  operation.retried = fields.Has("retried") && fields.Flag("retried");
  operation.shipped = !operation.reads() && fields.Has("shipped") && fields.Flag("shipped");
  if (const Signature* signature = SignatureOf(operation); signature != nullptr) {
    TakeArguments(*signature, fields, &operation);
  } else {
    fields.Wrong(NameOf(operation.verb), "is no operation of the model " + NameOf(operation.model));
  }
  return operation;
}

FaultSpan TakeFault(LineFields& fields) {
  FaultSpan fault{fields.Text("fault"), fields.Time("start"), fields.Time("end")};
  if (fault.end < fault.start) fields.Wrong("end", "lies before \"start\"");
  if (fields.Has("clock_jump")) {
    fault.clock_jump = Micros(fields.Number("clock_jump", -kHistoryTimeMax, kHistoryTimeMax));
  }
  return fault;
}

}  // namespace

absl::Status HistoryReader::Add(std::string_view line) {
  ++lines_;
  if (line.find_first_not_of(" \t\r") == std::string_view::npos) return absl::OkStatus();
  const absl::Status status = Parse(line);
  return status.ok() ? status : absl::InvalidArgumentError(absl::StrCat("line ", lines_, ": ", status.message()));
}

absl::Status HistoryReader::Parse(std::string_view line) {
  if (complete_) return absl::InvalidArgumentError(R"(it comes after {"complete": true}, which must be the last one)");
  nlohmann::json object = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (!begun_ && !object.contains("henge_history")) {
    return absl::InvalidArgumentError(R"(this is no history, which begins with the line {"henge_history": 1})");
  }
  if (!object.is_object()) {
    return absl::InvalidArgumentError("cannot parse it as a JSON object in UTF-8: is the file cut off here?");
  }
  LineFields fields(std::move(object));
  if (!std::exchange(begun_, true)) {
    if (fields.Number("henge_history") != kHistoryFormat) {
      fields.Wrong("henge_history", "names a format that this release doesn't know: use a newer henge");
    }
    history_.title = fields.OptionalText("title");
    if (fields.Has("settings")) history_.settings = fields.Pairs("settings");
  } else if (fields.Has("fault")) {
    history_.faults.push_back(TakeFault(fields));
  } else if (fields.Has("lost_site")) {
    if (history_.site_loss.has_value()) fields.Wrong("lost_site", "may stand in one line only");
    history_.site_loss = SiteLoss{fields.Text("lost_site"), fields.Time("time"), fields.Time("recovery_point")};
  } else if (fields.Has("observed")) {
    history_.observations.push_back({fields.Text("observed"), fields.Flag("holds"), fields.OptionalText("detail"),
                                     fields.Has("too_slow") && fields.Flag("too_slow")});
  } else if (fields.Has("usage")) {
    history_.usage.push_back({fields.Text("usage"), fields.Time("time"), fields.Number("memory", 0),
                              fields.Number("descriptors", 0), fields.Has("disk") ? fields.Number("disk", 0) : 0});
  } else if (fields.Has("complete")) {
    complete_ = fields.Flag("complete");
  } else {
    Operation operation = TakeOperation(fields);
    HENGE_RETURN_IF_ERROR(fields.Done());
    return Keep(std::move(operation));
  }
  return fields.Done();
}

absl::Status HistoryReader::Keep(Operation operation) {
  if (operation.end < operation.start) {
    return absl::InvalidArgumentError(
        "the times are out of order: the operation ends before it starts. Take them from a monotonic clock");
  }
  const Operation*& last = last_of_client_[operation.client];
  if (last != nullptr && operation.start < last->end) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the times are out of order: client ", operation.client, " starts this operation before that of line ",
        last->line, " has ended. Give each thread its own number, and use a monotonic clock"));
  }
  operation.line = lines_;
  if (history_.operations.empty() || operation.start < history_.origin) history_.origin = operation.start;
  last = &history_.operations.emplace_back(std::move(operation));
  return absl::OkStatus();
}

absl::StatusOr<History> HistoryReader::Finish() && {
  if (!begun_) return absl::InvalidArgumentError("the file is empty");
  if (!complete_) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the history is cut off after line ", lines_,
        R"(: {"complete": true} is missing. Any missing operation could change the verdict, so record it again)"));
  }
  if (history_.operations.empty()) return absl::InvalidArgumentError("the history has no operation to judge");
  return std::move(history_);
}

absl::StatusOr<History> ReadHistory(const std::string& path) {
  std::ifstream file(path);
  HistoryReader reader;
  for (std::string line; std::getline(file, line);) HENGE_RETURN_IF_ERROR(reader.Add(line));
  return std::move(reader).Finish();
}

}  // namespace henge::chaos
