#include "tests/unit/tools/autoscale/model_cluster.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::autoscale {
namespace {

constexpr Duration kTick = std::chrono::seconds(1);

}  // namespace

ModelCluster::ModelCluster(uint32_t nodes) {
  for (uint32_t i = 1; i <= nodes; ++i) {
    List(absl::StrCat("n", i));
    listed_.back().owns = true;
  }
}

void ModelCluster::List(const std::string& name) {
  ++version_;
  const uint32_t id = next_id_++;
  listed_.push_back({.name = name, .id = id, .address = name, .store = id});
  processes_.push_back({.name = name, .store = id});
}

NodeLook* ModelCluster::FindListed(const std::string& name) {
  const auto at = std::find_if(listed_.begin(), listed_.end(), [&](const NodeLook& node) { return node.name == name; });
  return at == listed_.end() ? nullptr : &*at;
}

ModelCluster::Process* ModelCluster::FindProcess(const std::string& name) {
  const auto at = std::find_if(processes_.rbegin(), processes_.rend(),
                               [&](const Process& process) { return process.name == name; });
  return at == processes_.rend() ? nullptr : &*at;
}

void ModelCluster::Advance(Duration time) {
  const MonotonicTime end = now_ + time;
  while (now_ < end) {
    now_ += kTick;
    const auto owners = static_cast<double>(
        std::count_if(listed_.begin(), listed_.end(), [](const NodeLook& node) { return node.owns; }));
    for (const NodeLook& node : listed_) {
      if (!node.owns) continue;
      random_ = random_ * 6364136223846793005u + 1442695040888963407u;
      const double factor = 1 + noise * (static_cast<double>(random_ >> 33) / static_cast<double>(1u << 30) - 1);
      const double busy = load(now_.time_since_epoch()) / owners * factor;
      FindProcess(node.name)->cpu_seconds += std::min(1.0, busy + (moving_ ? move_load : 0));
      FindProcess(node.name)->requests += busy * 1000;
    }
    for (size_t i = 0; i < due_.size(); ++i) {
      if (due_[i].time > now_) continue;
      const std::function<void()> event = std::exchange(due_[i].event, nullptr);
      if (event) event();
    }
    std::erase_if(due_, [](const Due& due) { return due.event == nullptr; });
  }
}

ClusterLook ModelCluster::Look(const Change* ending) const {
  ClusterLook look{
      .version = version_, .replicas = 3, .nodes = listed_, .moving = moving_ ? 100u : 0u, .claims = claims_};
  for (NodeLook& node : look.nodes) {
    node.owns_later = moving_ && (others_moves_ || turning_back_) ? node.owns
                      : moving_                                   ? takers_.contains(node.name)
                                                                  : node.status == NodeLook::Status::kMember;
    const auto process =
        std::find_if(processes_.rbegin(), processes_.rend(), [&](const Process& one) { return one.name == node.name; });
    if (!process->runs) {
      look.unconverged = absl::StrCat(node.name, " is unreachable");
      continue;
    }
    node.totals = NodeTotals{.uptime_s = static_cast<uint64_t>(now_.time_since_epoch() / kTick),
                             .cpu_seconds = process->cpu_seconds,
                             .cores = 1,
                             .requests = static_cast<uint64_t>(process->requests)};
  }
  const auto owners = std::count_if(listed_.begin(), listed_.end(), [](const NodeLook& node) { return node.owns; });
  if (!moving_ && (NeedsMoves() || uneven_)) look.copies_planned = 100;
  look.staged = !moving_ && ((staged_ && owners > look.replicas) || uneven_);
  look.ending_answers =
      ending != nullptr && std::any_of(processes_.begin(), processes_.end(), [ending](const Process& process) {
        return process.runs && process.store == ending->store;
      });
  return look;
}

bool ModelCluster::NeedsMoves() const {
  return std::any_of(listed_.begin(), listed_.end(),
                     [](const NodeLook& node) { return node.owns != (node.status == NodeLook::Status::kMember); });
}

absl::StatusOr<uint64_t> ModelCluster::Do(const Step& step) {
  using Action = Step::Action;
  const bool called = step.action == Action::kAddNode || step.action == Action::kEndNode;
  if (called && !also_joins.empty()) After(also_join_time, [this] { List(also_joins); });
  switch (step.action) {
    case Action::kAddNode:
      calls_.push_back(absl::StrCat("add ", step.node));
      if (!never_joins) After(join_time, [this, name = joins_as.empty() ? step.node : joins_as] { List(name); });
      return uint64_t{0};
    case Action::kEndNode: {
      calls_.push_back(absl::StrCat("remove ", step.node));
      const std::string victim = ends_instead.empty() ? step.node : ends_instead;
      if (!never_ends) After(end_time, [this, victim] { FindProcess(victim)->runs = false; });
      return uint64_t{0};
    }
    case Action::kLeave:
      if (FindListed(step.node)->status == NodeLook::Status::kLeaving) {
        return absl::FailedPreconditionError(absl::StrCat(step.node, " is leaving already"));
      }
      Let(step.node, NodeLook::Status::kLeaving);
      break;
    case Action::kStay:
      Let(step.node, NodeLook::Status::kMember);
      break;
    case Action::kCommit:
      if (step.plan != version_) return absl::AbortedError("the state has moved on");
      StartMoves();
      break;
    case Action::kAbort:
      ++version_;
      ++moves_;
      turning_back_ = true;
      After(end_time, [this] {
        TurnMovesBack();
        uneven_ = turns_back_partly;
      });
      break;
    case Action::kClaim:
      ++version_;
      claims_.push_back(step.claim);
      break;
    case Action::kRelease:
      ++version_;
      std::erase(claims_, step.claim);
      break;
    case Action::kNone:
      break;
  }
  return version_;
}

void ModelCluster::Let(const std::string& node, NodeLook::Status status) {
  ++version_;
  FindListed(node)->status = status;
}

void ModelCluster::Stage(const std::string& node, uint32_t weight) {
  ++version_;
  FindListed(node)->weight = weight;
  staged_ = true;
}

void ModelCluster::Fail(const std::string& node, bool fails) { FindProcess(node)->runs = !fails; }

void ModelCluster::StartOthersMoves() {
  StartMoves();
  others_moves_ = true;
}

void ModelCluster::StartMoves() {
  ++version_;
  moving_ = true;
  others_moves_ = turning_back_ = uneven_ = staged_ = false;
  takers_.clear();
  for (const NodeLook& node : listed_) {
    if (node.status == NodeLook::Status::kMember) takers_.insert(node.name);
  }
  After(move_time, [this, number = ++moves_] {
    if (moving_ && number == moves_) EndMoves();
  });
}

void ModelCluster::EndMoves() {
  ++version_;
  moving_ = false;
  if (others_moves_) return;
  for (NodeLook& node : listed_) node.owns = takers_.contains(node.name);
  std::erase_if(listed_, [](const NodeLook& node) { return node.status == NodeLook::Status::kLeaving && !node.owns; });
}

void ModelCluster::TurnMovesBack() {
  ++version_;
  moving_ = false;
}

}  // namespace henge::autoscale
