// Gives one node of a scene the orders of `henge backup`, and lets time pass until it has answered.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "node/backup/backup_service.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {

class BackupCommand {
 public:
  BackupCommand(Scene& scene, int node) : scene_(scene), node_(node) {}

  absl::Status Order(BackupOrder order) {
    std::optional<absl::Status> answer;
    scene_.node(node_).backups().Serve(std::move(order), [&answer](const absl::Status& status) { answer = status; });
    scene_.Until([&answer] { return answer.has_value(); }, std::chrono::seconds(20));
    return answer.value_or(absl::DeadlineExceededError("the order got no answer"));
  }

  // Returns the state of the node's last backup or restore. With a name, the call acts like `henge backup list` or a
  // second `henge backup create`. Without a name, it acts like the command that waits for the result, and only such
  // polls keep the work going.
  std::optional<BackupWork> Look(const std::optional<std::string>& name) {
    std::optional<BackupWork> work;
    bool done = false;
    scene_.node(node_).backups().Look(name, [&work, &done](const absl::StatusOr<BackupService::View>& view) {
      if (view.ok()) work = view->work;
      done = true;
    });
    scene_.Until([&done] { return done; }, std::chrono::seconds(20));
    return work;
  }

  // Polls every few seconds until the current work has ended, and returns its status.
  absl::Status EndOfWork(const std::optional<std::string>& name) {
    for (int looks = 0; looks < 100; ++looks) {
      const std::optional<BackupWork> work = Look(name);
      if (work.has_value() && !work->running) return work->status;
      scene_.Run(std::chrono::seconds(5));
    }
    return absl::DeadlineExceededError("the work does not end");
  }

 private:
  Scene& scene_;
  const int node_;
};

}  // namespace henge::sim
