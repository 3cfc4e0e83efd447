#include "tools/cli/formats/dumps/aof_manifest.h"

#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/output/output_file.h"

namespace henge::cli {
namespace {

constexpr std::string_view kManifestSuffix = ".manifest";

// Removes the first word from `line`, which must not be empty, and returns it. A word with spaces or other unusual
// bytes is quoted and escaped. Returns "" if the closing quote is missing.
std::string TakeManifestWord(absl::string_view& line) {
  HENGE_CHECK(!line.empty());
  std::string word;
  size_t end = std::min(line.find_first_of(" \t"), line.size());
  if (line[0] == '"') {
    std::string escaped;
    for (end = 1; end < line.size() && line[end] != '"'; end += escaped.size()) {
      // Escapes are decoded one at a time, because \x has exactly two digits here, unlike in C.
      size_t bytes = line[end] == '\\' ? 2 : 1;
      if (line.substr(end, 2) == "\\x") bytes = 4;
      escaped = std::string(line.substr(end, bytes));
      if (std::string byte; absl::CUnescape(escaped, &byte)) word += byte;
    }
    if (end == line.size()) word.clear();
  } else {
    word = std::string(line.substr(0, end));
  }
  line = absl::StripLeadingAsciiWhitespace(absl::ClippedSubstr(line, end + 1));
  return word;
}

// Returns the paths that a manifest lists, the base first. Each line has pairs of words, such as "file
// appendonly.aof.1.base.rdb seq 1 type b".
absl::StatusOr<std::vector<std::string>> ReadAofManifest(const std::filesystem::path& path) {
  const auto damaged = [&path](const std::string& why) {
    return absl::FailedPreconditionError(absl::StrCat(path.string(), ": ", why, ": copy the directory again"));
  };
  std::ifstream file(path, std::ios::binary);
  if (!file) return FileError("read", path.string());
  TextInput input(file);
  const std::string_view text = input.Peek(kHeadBytes);
  HENGE_RETURN_IF_ERROR(input.status());
  if (!input.ended()) return damaged("it is too large for a manifest");
  std::vector<std::string> files;
  std::set<std::string> names;
  bool has_base = false;
  for (const absl::string_view whole : absl::StrSplit(AbslText(text), absl::ByAnyChar("\r\n"))) {
    absl::string_view line = absl::StripAsciiWhitespace(whole);
    if (line.empty() || line[0] == '#') continue;
    std::map<std::string, std::string> pairs;
    bool is_sound = true;
    while (is_sound && !line.empty()) {
      const std::string label = TakeManifestWord(line);
      is_sound = !line.empty() && pairs.emplace(label, TakeManifestWord(line)).second;
    }
    const std::string& name = pairs["file"];
    const std::string& type = pairs["type"];
    // Type h marks a history file, which Redis is about to delete.
    if (is_sound && type == "h") continue;
    const bool is_new_name = !name.empty() && !absl::StrContains(name, '/') && names.insert(name).second;
    const bool is_base = type == "b" && !std::exchange(has_base, true);
    if (!is_sound || !is_new_name || (!is_base && type != "i")) {
      return damaged(absl::StrCat("the line ", Cited(std::string(whole)), " names no further file of the log"));
    }
    files.insert(is_base ? files.begin() : files.end(), (path.parent_path() / name).string());
  }
  if (files.empty()) return damaged("it names no file");
  return files;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> FilesOfAofDirectory(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) {
    // Other programs have manifests too, so the suffix alone doesn't decide.
    std::string first_word;
    if (path.ends_with(kManifestSuffix) && std::filesystem::is_regular_file(path, error))
      std::ifstream(path) >> first_word;
    if (first_word == "file" || path.ends_with(".aof.manifest")) return ReadAofManifest(path);
    return std::vector<std::string>();
  }
  std::vector<std::filesystem::path> manifests;
  bool has_parts = false;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    // Redis leaves "temp-" files behind when it rewrites its log, and a copy from macOS leaves "._" files.
    if (name.starts_with("temp-") || name.starts_with("._")) continue;
    if (name.ends_with(kManifestSuffix)) manifests.push_back(at->path());
    has_parts = has_parts || IsNameOfAofPart(name) || name == "appendonlydir";
  }
  if (error) return absl::FailedPreconditionError(absl::StrCat("can't read ", path, ": ", error.message()));
  if (manifests.size() == 1) return ReadAofManifest(manifests[0]);
  if (!manifests.empty()) return absl::FailedPreconditionError(absl::StrCat(path, " has several manifests: name one"));
  if (!has_parts) return std::vector<std::string>();
  return absl::FailedPreconditionError(
      absl::StrCat(path, " has no manifest, which lists the files of the log: name a whole appendonlydir"));
}

bool IsNameOfAofPart(const std::string& path) {
  const std::string name = std::filesystem::path(path).filename().string();
  return absl::StrContains(name, ".base.rdb") || absl::StrContains(name, ".base.aof") ||
         absl::StrContains(name, ".incr.aof");
}

}  // namespace henge::cli
