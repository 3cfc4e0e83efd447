#include "tools/cli/transfer/resume_file.h"

#include <cerrno>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/output_file.h"

namespace henge::cli {
namespace {

constexpr int kFormat = 1;
constexpr std::streamsize kBytesMax = 64 << 10;

Json JsonOf(const ResumeScope& scope) {
  Json json = Json::object();
  for (const auto& [name, value] : scope) json[name] = Escape(value);
  return json;
}

// The text of a field, or "nothing".
std::string Shown(const Json& scope, const std::string& name) {
  const auto field = scope.find(name);
  const bool given = field != scope.end() && field->is_string() && *field != "";
  return given ? absl::StrCat("'", field->get<std::string>(), "'") : "nothing";
}

}  // namespace

absl::StatusOr<std::optional<ResumePosition>> ResumeFile::Read() const {
  if (!enabled()) return std::optional<ResumePosition>();
  if (IsWrittenThrough(path_)) {
    return absl::FailedPreconditionError(
        absl::StrCat(path_, " is not a regular file, so it can't keep a position: name another resume file"));
  }
  errno = 0;
  std::ifstream file(path_, std::ios::binary);
  if (!file && errno == ENOENT) return std::optional<ResumePosition>();
  if (!file) return FileError("read the resume file", path_);
  std::string text(kBytesMax, '\0');
  file.read(text.data(), kBytesMax);
  text.resize(static_cast<size_t>(file.gcount()));
  if (text.empty()) return std::optional<ResumePosition>();  // a file that is mounted is always there
  const Json json = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  const bool good = json.is_object() && json.value("henge_resume", Json()) == kFormat &&
                    json.value("of", Json()).is_object() && json.value("at", Json()).is_string() &&
                    json.value("file_bytes", Json()).is_number_unsigned();
  if (!good) {
    return absl::FailedPreconditionError(
        absl::StrCat(path_, " is not a resume file of this version: remove it to start again, or name another"));
  }
  const Json ours = JsonOf(scope_);
  const Json& theirs = json["of"];
  for (const auto& [name, value] : ours.items()) {
    if (theirs.value(name, Json("")) == value) continue;  // an earlier release may not know a name
    return absl::FailedPreconditionError(absl::StrCat("the resume file ", path_, " belongs to other work: its ", name,
                                                      " is ", Shown(theirs, name), ", here it is ", Shown(ours, name),
                                                      "; name another, or remove it to start again"));
  }
  return std::optional<ResumePosition>({json["at"].get<std::string>(), json["file_bytes"].get<uint64_t>()});
}

absl::Status ResumeFile::Write(const ResumePosition& position) const {
  if (!enabled()) return absl::OkStatus();
  const Json json = {
      {"henge_resume", kFormat}, {"of", JsonOf(scope_)}, {"at", position.at}, {"file_bytes", position.file_bytes}};
  return WriteWholeFile(path_, OneLineJson(json) + '\n');
}

absl::Status ResumeFile::Remove() const { return enabled() ? RemoveFile(path_) : absl::OkStatus(); }

}  // namespace henge::cli
