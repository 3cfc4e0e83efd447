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

// Owned and used by one thread, beside the one that drives the cluster. A task that fails has found a violation.
class Operator {
 public:
  // `henge` is the path of that program. The operator's names of files and buckets contain `name`.
  Operator(LocalCluster& cluster, std::string henge, std::string name)
      : cluster_(cluster), henge_(std::move(henge)), name_(std::move(name)) {}

  // Once, before all others.
  absl::Status CreateLastingBuckets();
  // One transfer in the bank that BackUp() takes. It may fail.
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
  // Repeats `attempt` until it succeeds, or for longer than any fault explains.
  absl::Status Insist(const std::function<absl::Status()>& attempt);
  absl::Status RunHenge(const Words& arguments);
  // A strict and together one. Afterwards each node knows it.
  absl::Status CreateDatabase(const std::string& bucket, int database);
  absl::Status DropDatabase(const std::string& bucket);
  absl::StatusOr<RespConnection> Connect(int database);
  // On a new connection to the next node, which it closes after the `timeout`.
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
