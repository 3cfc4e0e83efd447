// Support for tests that run a node in its own mount namespace, by `unshare`.
#pragma once

#include <unistd.h>

#include <cstdlib>

namespace henge {

inline constexpr char kNoOwnMounts[] = "this system forbids this user a mount namespace (unshare --mount)";

// Returns true if this user may create a mount namespace. Call this function before the test starts a thread.
inline bool MayHaveOwnMounts() {
  const char* const probe = geteuid() == 0 ? "unshare --mount true" : "unshare --mount --map-root-user true";
  return std::system(probe) == 0;  // NOLINT(bugprone-command-processor,concurrency-mt-unsafe): a fixed command
}

}  // namespace henge
