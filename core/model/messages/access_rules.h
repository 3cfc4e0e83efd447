// The rights of clients on a node: the content of its access file, as an immutable value.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace henge {

// The rights of a client in a bucket. Each role includes those before it: who replaces a value has to read it first.
enum class Role : uint8_t { kNone, kRead, kWrite, kAdmin };

// none, read, write, admin.
std::string_view NameOf(Role role);
std::optional<Role> ParseRole(std::string_view name);

// In a principal's roles: all buckets without a role of their own, and the cluster itself.
inline constexpr std::string_view kAllBuckets = "*";

// The bucket that a request means by the name that it gives.
inline std::string_view BucketMeant(std::string_view named) { return named.empty() ? "default" : named; }

// A client that the rules know: by the common name of its certificate, or by a token.
struct Principal {
  std::string name;
  std::vector<std::string> tokens;  // their hashes, as HashToken() writes them
  std::map<std::string, Role, std::less<>> buckets;

  Role RoleIn(std::string_view bucket) const;
};

// The right that a request needs.
struct Need {
  std::string_view request;  // such as "put", for people
  Role role = Role::kNone;   // kNone: that the rules know the client
  std::string_view bucket = kAllBuckets;
  std::string about = {};  // what else the request names, such as a member
};

class AccessRules {
 public:
  // INVALID_ARGUMENT if a principal has no name, or two share a name or a token.
  static absl::StatusOr<std::shared_ptr<const AccessRules>> Make(std::vector<Principal> principals);

  // Null if there is none.
  const Principal* Named(std::string_view name) const;
  const Principal* WithToken(std::string_view hash) const;

 private:
  AccessRules() = default;

  std::map<std::string, Principal, std::less<>> principals_;
  std::map<std::string, const Principal*, std::less<>> by_token_;
};

using AccessRulesPtr = std::shared_ptr<const AccessRules>;

}  // namespace henge
