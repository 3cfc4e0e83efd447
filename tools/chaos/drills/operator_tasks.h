// The tasks of the drill `everything`. Each repeats its steps until they succeed, and then checks what clients see.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/chaos/cluster/local_cluster.h"

namespace henge::chaos {

// Runs an operator's tasks, such as backups and flushes. One thread, other than the one that drives the cluster, owns
// and uses the object. If a task fails, the cluster has violated a guarantee.
class Operator {
 public:
  // `henge` is the path of the henge program. The names of the operator's files and buckets contain `name`.
  Operator(LocalCluster& cluster, std::string henge, std::string name)
      : cluster_(cluster), henge_(std::move(henge)), name_(std::move(name)) {}

  // Creates the buckets that the tasks share. Call it once, before any task runs.
  absl::Status CreateLastingBuckets();
  // Attempts one transfer in the bank that BackUpAndRestore() backs up. A failure is ignored.
  void Transfer();

  absl::Status Flush();
  absl::Status Convert();
  absl::Status BackUpAndRestore();
  absl::Status Move();
  absl::Status WriteLargeValue();

 private:
  using Words = std::vector<std::string>;

  std::string NewName();
  int NextNode();
  // Repeats `attempt` until it succeeds, or until it has failed for longer than any fault can explain.
  absl::Status Insist(const std::function<absl::Status()>& attempt);
  absl::Status RunHenge(const Words& arguments);
  // Creates a Redis database in strict mode, with all its keys in one partition, and waits until each node knows it.
  absl::Status CreateDatabase(const std::string& bucket, int database);
  absl::Status DropDatabase(const std::string& bucket);
  absl::StatusOr<RespConnection> Connect(int database);
  // Sends a command on a new connection to the next node. Closes the connection after the reply or the `timeout`.
  absl::StatusOr<RespValue> Call(int database, const Words& words, std::chrono::seconds timeout);
  absl::StatusOr<RespValue> CallUntilAnswered(int database, const Words& words);
  absl::Status CheckAccounts(int database, const std::string& after);

  LocalCluster& cluster_;
  const std::string henge_;
  const std::string name_;
  int names_ = 0;
  size_t calls_ = 0;
};

}  // namespace henge::chaos
