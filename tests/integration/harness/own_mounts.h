// For tests that give a node mounts of its own, by `unshare`.
#pragma once

#include <unistd.h>

#include <cstdlib>

namespace henge {

inline constexpr char kNoOwnMounts[] = "this system forbids this user a mount namespace (unshare --mount)";

// Call it before the test starts a thread.
inline bool MayHaveOwnMounts() {
  const char* const probe = geteuid() == 0 ? "unshare --mount true" : "unshare --mount --map-root-user true";
  return std::system(probe) == 0;  // NOLINT(bugprone-command-processor,concurrency-mt-unsafe): a fixed command
}

}  // namespace henge
