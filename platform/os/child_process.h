// Starts a program that, by default, does not outlive this one.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace henge {

struct ChildOrder {
  std::vector<std::string> arguments;  // the first one is the path of the program
  std::vector<std::string> environment;
  std::string output;         // a file that gets what it writes to standard output and standard error
  std::vector<int> kept_fds;  // stay open in the child, under the same numbers
  int input = -1;             // its standard input; -1: /dev/null
  bool outlives = false;      // it goes on after the end of this process
};

// The child has a process group of its own, so that Ctrl-C on the terminal reaches this process only. The system kills
// it when the calling thread ends. The caller must wait for it (waitpid).
absl::StatusOr<pid_t> StartChild(const ChildOrder& order);

// For exec: pointers into `texts`, and a null after them.
std::vector<char*> PointersTo(const std::vector<std::string>& texts);

// The environment of this process without the variables that begin with `prefix`.
std::vector<std::string> EnvironmentWithout(const std::string& prefix);

// The path of this program, and of another one beside it or in PATH; NOT_FOUND with `advice` if there is none.
std::string OwnPath();
absl::StatusOr<std::string> FindProgram(const std::string& name, const std::string& advice);
// Whether this user may start it.
bool IsProgram(const std::filesystem::path& path);

}  // namespace henge
