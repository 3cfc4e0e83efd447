#include "node/config/access_file.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/toml_library.h"
#include "core/base/toml_text.h"
#include "core/model/ring/bucket.h"

namespace henge {
namespace {

constexpr std::string_view kHashPrefix = "sha256:";
constexpr size_t kHashDigits = 64;
constexpr size_t kNamePartsMax = 64;

// Never quotes a value: somebody may have written a token where its hash belongs.
absl::Status WrongAt(const toml::node& node, const std::string& path, const std::string& what) {
  return absl::InvalidArgumentError(absl::StrCat(path, ", line ", node.source().begin.line, ": ", what));
}

bool IsHash(std::string_view text) {
  if (!text.starts_with(kHashPrefix) || text.size() != kHashPrefix.size() + kHashDigits) return false;
  return std::all_of(text.begin() + kHashPrefix.size(), text.end(), [](char c) {
    return absl::ascii_isdigit(static_cast<unsigned char>(c)) || (c >= 'a' && c <= 'f');
  });
}

absl::Status TakeTokens(const toml::node& node, const std::string& path, Principal* principal) {
  const toml::array* list = node.as_array();
  if (list == nullptr) return WrongAt(node, path, "tokens must be a list: tokens = [\"sha256:...\"]");
  for (const toml::node& entry : *list) {
    const auto* hash = entry.as_string();
    if (hash == nullptr || !IsHash(hash->get())) {
      return WrongAt(
          entry, path,
          absl::StrCat("a token of ", principal->name,
                       " is no \"sha256:\" with 64 small hexadecimal digits: `henge access token` prints it"));
    }
    principal->tokens.push_back(hash->get());
  }
  return absl::OkStatus();
}

absl::Status TakeBuckets(const toml::node& node, const std::string& path, Principal* principal) {
  const toml::table* roles = node.as_table();
  if (roles == nullptr) return WrongAt(node, path, "buckets must be a table: buckets = { default = \"read\" }");
  for (const auto& [key, value] : *roles) {
    const std::string bucket(key.str());
    const absl::Status named = bucket == kAllBuckets ? absl::OkStatus() : CheckBucketName(bucket);
    if (!named.ok()) return WrongAt(value, path, std::string(named.message()));
    const auto* name = value.as_string();
    const std::optional<Role> role = name == nullptr ? std::nullopt : ParseRole(name->get());
    if (!role.has_value()) {
      return WrongAt(value, path,
                     absl::StrCat("the role of ", principal->name, " in ", bucket,
                                  " must be \"none\", \"read\", \"write\" or \"admin\""));
    }
    principal->buckets[bucket] = *role;
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<AccessRulesPtr> ParseAccessFile(const std::string& text, const std::string& path) {
  if (const uint64_t line = LineOfDeepTomlKey(text, kNamePartsMax); line != 0) {
    return absl::InvalidArgumentError(absl::StrCat(path, ", line ", line, ": put a name with dots in quotes"));
  }
  const AsciiToml ascii = ToAsciiToml(text);
  if (ascii.wrong_line != 0) {
    return absl::InvalidArgumentError(absl::StrCat(path, ", line ", ascii.wrong_line, ": ", kNoAsciiToml));
  }
  const toml::parse_result result = toml::parse(ascii.text, path);
  if (!result) {
    return absl::InvalidArgumentError(absl::StrCat(path, ", line ", result.error().source().begin.line, ": ",
                                                   std::string(result.error().description())));
  }
  std::vector<Principal> principals;
  for (const auto& [name, node] : result.table()) {
    Principal principal{.name = std::string(name.str())};
    const toml::table* entries = node.as_table();
    if (entries == nullptr) {
      return WrongAt(node, path, absl::StrCat(principal.name, " stands outside of a section: begin with [NAME]"));
    }
    for (const auto& [key, value] : *entries) {
      if (key.str() == "tokens") {
        HENGE_RETURN_IF_ERROR(TakeTokens(value, path, &principal));
      } else if (key.str() == "buckets") {
        HENGE_RETURN_IF_ERROR(TakeBuckets(value, path, &principal));
      } else {
        return WrongAt(value, path,
                       absl::StrCat("[", principal.name, "] has \"", std::string(key.str()),
                                    "\": it may only have tokens and buckets"));
      }
    }
    principals.push_back(std::move(principal));
  }
  if (principals.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(path, " names nobody, so no client would be served: add a [NAME]"));
  }
  absl::StatusOr<AccessRulesPtr> rules = AccessRules::Make(std::move(principals));
  if (rules.ok()) return rules;
  return absl::InvalidArgumentError(absl::StrCat(path, ": ", rules.status().message()));
}

}  // namespace henge
