#include "platform/os/path_advice.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace henge {
namespace {

bool IsNameLetter(char c) { return absl::ascii_isalpha(static_cast<unsigned char>(c)) || c == '_'; }

bool HasShellNotation(std::string_view part, bool first) {
  if (first && !part.empty() && (part[0] == '~' || part[0] == '"' || part[0] == '\'')) return true;
  for (size_t i = 0; i + 1 < part.size(); ++i) {
    const std::string_view rest = part.substr(i + 1);
    if (part[i] == '$' && (IsNameLetter(rest[0]) || rest[0] == '{' || rest[0] == '(')) return true;
    if (part[i] == '`' && rest.find('`') != std::string_view::npos) return true;
    const auto* const end = std::ranges::find_if_not(rest, IsNameLetter);
    if (part[i] == '%' && end != rest.begin() && end != rest.end() && *end == '%') return true;
  }
  return false;
}

// Returns an empty string if the user has no name.
std::string UserName(uid_t user) {
  passwd entry{};
  passwd* found = nullptr;
  char texts[4096];
  return getpwuid_r(user, &entry, texts, sizeof texts, &found) == 0 && found != nullptr ? entry.pw_name : "";
}

}  // namespace

std::optional<ShellNotation> FindShellNotation(const std::string& path) {
  for (size_t begin = 0; begin < path.size();) {
    const size_t end = std::min(path.find('/', begin), path.size());
    std::string part = path.substr(begin, end - begin);
    struct stat there {};
    if (HasShellNotation(part, begin == 0)) {
      return ShellNotation{std::move(part), lstat(path.substr(0, end).c_str(), &there) == 0};
    }
    begin = end + 1;
  }
  return std::nullopt;
}

std::string ShellWord(std::string_view text) {
  const auto plain = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           std::string_view("/._-:").find(c) != std::string_view::npos;
  };
  std::string word(text);
  if (!word.empty() && std::ranges::all_of(word, plain)) return word;
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

std::string ChownCommand(const std::string& path, bool recursive) {
  const std::string name = UserName(geteuid());
  const std::string owner = name.empty() ? absl::StrCat(geteuid(), ":", getegid()) : name + ":";
  return absl::StrCat("chown ", recursive ? "-R " : "", ShellWord(owner), " ", path.starts_with('-') ? "./" : "",
                      ShellWord(path));
}

std::string ForeignOwnerOf(const std::string& path) {
  struct stat there {};
  if (stat(path.c_str(), &there) != 0 || there.st_uid == geteuid()) return "";
  const std::string name = UserName(there.st_uid);
  return name.empty() ? absl::StrCat("user ", there.st_uid) : name;
}

std::string OwnerAdvice(const std::string& path) {
  const std::string owner = ForeignOwnerOf(path);
  return owner.empty() ? ""
                       : absl::StrCat(". ", path, " belongs to ", owner, ": run `", ChownCommand(path, false), "`");
}

}  // namespace henge
