// The nodes of a cluster as `henge backup` orders them about: all at once, each with a step of its own.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"
#include "henge/backups.h"
#include "storage/model/backup_manifest.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

// A part of a backup, and the nodes whose folders hold it: several if they share one.
struct SeenPart {
  BackupPartView view;
  std::vector<size_t> seen_by;  // nodes
};

class BackupNodes {
 public:
  // All members of `state` but removed ones.
  BackupNodes(Context& context, const ClusterState& state);

  struct Node {
    MemberId id;
    std::string name;
    std::string address;
  };
  const std::vector<Node>& nodes() const { return nodes_; }

  // Gives each node its step, if it has one. The status of each, in the order of the nodes.
  std::vector<absl::Status> Order(const std::vector<std::optional<BackupStep>>& steps) const;
  // The same step for the nodes in `wanted`.
  std::vector<absl::Status> OrderAll(const std::vector<size_t>& wanted, const BackupStep& step) const;

  // The parts of all backups, or of one, by name and member. Says which nodes don't answer. An error if none does.
  absl::StatusOr<std::vector<SeenPart>> Find(const std::string& name) const;

  // Returns `state` with the lines of its buckets, which the state of a client lacks. Nodes before 0.6 tell none.
  ClusterState WithBucketLines(ClusterState state) const;

  // Shows the progress of the work of `nodes` for backup `name` until all have ended. The result of each, in the order
  // of `nodes`; a node that is silent for long has failed, as has one with work for another backup.
  std::vector<BackupWorkView> Await(const std::vector<size_t>& nodes, const std::string& name) const;

 private:
  // Returns `options` for a call to `node`.
  AdminOptions To(const Node& node, AdminOptions options) const;
  AdminOptions OptionsFor(BackupStep::Action action) const;
  // Looks at the nodes that have a step. Those that have begun would else stop while another one is slow.
  void KeepGoing(const std::vector<std::optional<BackupStep>>& steps) const;

  Context& context_;
  std::vector<Node> nodes_;
};

// The manifests of usable parts. An error for a damaged part, or if there is none.
absl::StatusOr<std::vector<BackupManifest>> ManifestsOf(const std::vector<SeenPart>& parts, const std::string& name);

// One line for each range of partitions with too few copies, at most a few.
std::string TextOfThin(const ClusterState& state, const std::vector<MemberId>& without);

// Says what a backup still holds without the parts of `missing` members.
std::string TextOfRest(const ClusterState& state, size_t missing);

// Deletes the parts that `holders` see: all of the name, or those with this number. One node after the other, since
// they may share the folder.
absl::Status DeleteParts(const BackupNodes& nodes, const std::vector<size_t>& holders, const std::string& name,
                         uint64_t number = 0);

// Compares the bytes of all parts with their checksums.
absl::Status VerifyBytes(const BackupNodes& nodes, const std::vector<SeenPart>& parts, const std::string& name);

}  // namespace henge::cli
