#include "core/model/messages/access_rules.h"

#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

// In the order of Role.
constexpr std::string_view kRoles[] = {"none", "read", "write", "admin"};

}  // namespace

std::string_view NameOf(Role role) { return kRoles[static_cast<size_t>(role)]; }

std::optional<Role> ParseRole(std::string_view name) {
  for (size_t i = 0; i < std::size(kRoles); ++i) {
    if (kRoles[i] == name) return static_cast<Role>(i);
  }
  return std::nullopt;
}

Role Principal::RoleIn(std::string_view bucket) const {
  auto found = buckets.find(bucket);
  if (found == buckets.end()) found = buckets.find(kAllBuckets);
  return found == buckets.end() ? Role::kNone : found->second;
}

absl::StatusOr<AccessRulesPtr> AccessRules::Make(std::vector<Principal> principals) {
  std::shared_ptr<AccessRules> rules(new AccessRules);
  for (Principal& principal : principals) {
    const std::string name = principal.name;
    if (name.empty()) return absl::InvalidArgumentError("a principal has no name: clients without one would match it");
    const auto [at, is_new] = rules->principals_.emplace(name, std::move(principal));
    if (!is_new) return absl::InvalidArgumentError(absl::StrCat("there are two principals named ", name));
    for (const std::string& token : at->second.tokens) {
      const auto [other, is_own] = rules->by_token_.emplace(token, &at->second);
      if (is_own) continue;
      return absl::InvalidArgumentError(absl::StrCat("one token stands twice, under ", other->second->name, " and ",
                                                     name, ": give each principal tokens of its own"));
    }
  }
  return rules;
}

const Principal* AccessRules::Named(std::string_view name) const {
  const auto found = principals_.find(name);
  return found == principals_.end() ? nullptr : &found->second;
}

// The time that this takes may tell something about the hashes, but nobody can find a token by its hash.
const Principal* AccessRules::WithToken(std::string_view hash) const {
  const auto found = by_token_.find(hash);
  return found == by_token_.end() ? nullptr : found->second;
}

}  // namespace henge
