// A real henged as a child process, for tests: started, watched, killed.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace henge::chaos {

// A temporary directory, removed by the destructor.
class TempDir {
 public:
  TempDir();
  ~TempDir();
  TempDir(const TempDir&) = delete;
  TempDir& operator=(const TempDir&) = delete;

  std::string path() const { return path_.string(); }
  std::string operator/(const std::string& name) const { return (path_ / name).string(); }

 private:
  std::filesystem::path path_;
};

struct ExitStatus {
  int code = -1;   // of exit()
  int signal = 0;  // that killed it
};

class HengedProcess {
 public:
  // Runs henged with `args`; its standard error goes to a file in `scratch`. With `files_max`, it may have no more
  // files open than that. `program`: another henged than the one that was built with this test.
  HengedProcess(const TempDir& scratch, std::vector<std::string> args, uint64_t files_max = 0,
                const std::string& program = "");
  // Kills it if it lives.
  ~HengedProcess();
  HengedProcess(const HengedProcess&) = delete;
  HengedProcess& operator=(const HengedProcess&) = delete;

  // Waits until it serves clients; false if it ended, or takes too long.
  [[nodiscard]] bool AwaitReady();
  // Waits until it listens. A node that reaches too few others for a quorum serves nobody yet.
  [[nodiscard]] bool AwaitListening();
  // Its ready file, which exists while it serves.
  const std::string& ready_path() const { return ready_path_; }
  // After AwaitReady or AwaitListening.
  const std::string& client_address() const { return client_address_; }
  const std::string& peer_address() const { return peer_address_; }

  pid_t pid() const { return pid_; }
  void Signal(int number);
  // Waits for its end; nothing if it takes too long.
  std::optional<ExitStatus> AwaitExit();
  // Sends SIGKILL, and waits for the end.
  void Kill();
  bool running();

  // What it has written to standard error so far.
  std::string Stderr() const;
  [[nodiscard]] bool AwaitStderr(const std::string& text);

 private:
  std::string stderr_path_;
  std::string ready_path_;
  pid_t pid_ = -1;
  std::optional<ExitStatus> exit_;
  std::string client_address_;
  std::string peer_address_;
};

}  // namespace henge::chaos
