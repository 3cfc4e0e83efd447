// A cluster in virtual time for the tests of the autoscaler: its load, its nodes, and a scale command with faults.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "tools/autoscale/autoscaler.h"

namespace henge::autoscale {

class ModelCluster {
 public:
  explicit ModelCluster(uint32_t nodes);

  // Work for all nodes together, in nodes that it keeps busy all the time.
  std::function<double(Duration since_begin)> load = [](Duration) { return 1.0; };
  double noise = 0;      // of a node's share of the load, at most, to both sides
  double move_load = 0;  // that moves put on each node, without a request
  Duration join_time = std::chrono::seconds(20);
  Duration move_time = std::chrono::seconds(60);
  Duration end_time = std::chrono::seconds(5);
  // Faults of the scale command. Its exit status is 0 all the same.
  bool never_joins = false;
  std::string joins_as;  // another name
  bool never_ends = false;
  std::string ends_instead;  // another node
  std::string also_joins;    // a second node, whatever the command was to do
  Duration also_join_time = std::chrono::seconds(20);

  void Advance(Duration time);
  MonotonicTime now() const { return now_; }
  ClusterLook Look(const Change* ending) const;
  absl::StatusOr<uint64_t> Do(const Step& step);

  // What an operator does.
  void TurnMovesBack();
  // Commits a plan that changes nothing about who owns data, for example because of a weight.
  void StartOthersMoves();
  void Let(const std::string& node, NodeLook::Status status);
  // Changes a weight, and commits nothing.
  void Stage(const std::string& node, uint32_t weight);
  // The moves that are turned back leave the data unevenly spread, because some had ended.
  bool turns_back_partly = false;
  void Fail(const std::string& node, bool fails);

  size_t node_count() const { return listed_.size(); }
  bool staged() const { return staged_; }
  // "add n4", "remove n4": each call of the scale command.
  const std::vector<std::string>& calls() const { return calls_; }

 private:
  struct Process {
    std::string name;
    uint64_t store = 0;
    double cpu_seconds = 0;
    double requests = 0;
    bool runs = true;
  };
  struct Due {
    MonotonicTime time;
    std::function<void()> event;
  };

  NodeLook* FindListed(const std::string& name);
  Process* FindProcess(const std::string& name);
  void List(const std::string& name);
  void StartMoves();
  void EndMoves();
  void After(Duration time, std::function<void()> event) { due_.push_back({now_ + time, std::move(event)}); }
  bool NeedsMoves() const;

  MonotonicTime now_{};
  uint64_t version_ = 1;
  uint32_t next_id_ = 1;
  uint64_t random_ = 1;
  bool moving_ = false;
  bool turning_back_ = false;
  bool uneven_ = false;
  bool staged_ = false;
  std::set<std::string> takers_;  // own data at the end of the present moves
  std::vector<std::string> claims_;
  bool others_moves_ = false;  // the present ones are an operator's
  uint64_t moves_ = 0;         // of which number the present ones are
  std::vector<NodeLook> listed_;
  std::vector<Process> processes_;
  std::vector<Due> due_;
  std::vector<std::string> calls_;
};

}  // namespace henge::autoscale
