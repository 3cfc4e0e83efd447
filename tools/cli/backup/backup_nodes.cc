#include "tools/cli/backup/backup_nodes.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "storage/model/backup_set.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/progress.h"

namespace henge::cli {
namespace {

constexpr std::chrono::seconds kStepTimeMin{60};  // a node may first have to write its memory to disk
// The members hold reaping for 30 s. One that keeps silent must leave the others the time for their next step.
constexpr std::chrono::seconds kHoldTime{15};
constexpr std::chrono::seconds kLookInterval{5};  // the nodes stop after 30 s in which nobody looked
constexpr std::chrono::seconds kSilenceMax{20};
constexpr std::chrono::seconds kReachingTime{25};
constexpr std::chrono::seconds kListingTime{90};  // a node asks an object store for each manifest, and outlasts outages
constexpr std::chrono::milliseconds kLookPause{200};

// A wait for a silent member ends sooner if --timeout says so.
std::chrono::milliseconds Bounded(std::chrono::milliseconds wait, const CommonFlags& flags) {
  return flags.timeout_given ? std::min(wait, flags.timeout) : wait;
}

}  // namespace

BackupNodes::BackupNodes(Context& context, const ClusterState& state) : context_(context) {
  context_.StayIn(state.origin());
  for (const Member& member : state.members) {
    if (HasPart(member)) nodes_.push_back({member.id, member.name, member.client_address});
  }
}

AdminOptions BackupNodes::To(const Node& node, AdminOptions options) const {
  return ForMember(std::move(options), ClusterId(context_.cluster()), node.id);
}

AdminOptions BackupNodes::OptionsFor(BackupStep::Action action) const {
  AdminOptions options = context_.ForAdmin();
  options.timeout = action == BackupStep::Action::kHold
                        ? Bounded(kHoldTime, context_.flags())
                        : std::max(options.timeout, Bounded(kStepTimeMin, context_.flags()));
  return options;
}

void BackupNodes::KeepGoing(const std::vector<std::optional<BackupStep>>& steps) const {
  AdminOptions options = context_.ForAdmin();
  options.timeout = std::min<std::chrono::milliseconds>(options.timeout, kLookInterval);
  std::vector<std::future<absl::StatusOr<BackupsView>>> looks;  // their end waits for the answers
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (!steps[i].has_value()) continue;
    looks.push_back(
        std::async(std::launch::async, GetBackups, nodes_[i].address, std::nullopt, To(nodes_[i], options)));
  }
}

std::vector<absl::Status> BackupNodes::Order(const std::vector<std::optional<BackupStep>>& steps) const {
  std::vector<std::future<absl::Status>> pending;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (steps[i].has_value()) {
      pending.push_back(std::async(std::launch::async, OrderBackup, nodes_[i].address, *steps[i],
                                   To(nodes_[i], OptionsFor(steps[i]->action))));
    } else {
      pending.push_back(std::async(std::launch::deferred, [] { return absl::OkStatus(); }));
    }
  }
  std::vector<absl::Status> answers;
  for (std::future<absl::Status>& answer : pending) {
    while (answer.wait_for(kLookInterval) == std::future_status::timeout) KeepGoing(steps);
    answers.push_back(answer.get());
  }
  return answers;
}

std::vector<absl::Status> BackupNodes::OrderAll(const std::vector<size_t>& wanted, const BackupStep& step) const {
  std::vector<std::optional<BackupStep>> steps(nodes_.size());
  for (size_t node : wanted) steps[node] = step;
  return Order(steps);
}

ClusterState BackupNodes::WithBucketLines(ClusterState state) const {
  for (const Node& node : nodes_) {
    const absl::StatusOr<BackupsView> view = GetBackups(node.address, std::nullopt, To(node, context_.ForAdmin()));
    if (!view.ok()) continue;
    for (const SuccessorView& successor : view->successors) {
      const auto bucket = std::ranges::find(state.buckets, BucketId(successor.id), &Bucket::id);
      if (bucket == state.buckets.end()) continue;
      bucket->first_id = BucketId(successor.first_id);
      bucket->conversions = successor.conversions;
    }
  }
  return state;
}

absl::StatusOr<std::vector<SeenPart>> BackupNodes::Find(const std::string& name) const {
  std::vector<std::future<absl::StatusOr<BackupsView>>> pending;
  pending.reserve(nodes_.size());
  AdminOptions reaching = context_.ForAdmin();
  AdminOptions listing = reaching;
  reaching.timeout = std::max(reaching.timeout, Bounded(kReachingTime, context_.flags()));
  listing.timeout = std::max(listing.timeout, Bounded(kListingTime, context_.flags()));
  // Only a node that responds is worth the longer wait.
  const auto find = [=, this](const Node& node) -> absl::StatusOr<BackupsView> {
    absl::Status reached = FetchClusterState(node.address, To(node, reaching)).status();
    if (absl::IsUnavailable(reached) || absl::IsDeadlineExceeded(reached)) return reached;
    return GetBackups(node.address, name, To(node, listing));
  };
  for (const Node& node : nodes_) pending.push_back(std::async(std::launch::async, find, node));
  std::map<std::pair<std::string, std::string>, SeenPart> found;
  absl::Status last;
  std::set<std::string> reasons;
  std::vector<std::string> silent;
  size_t answered = 0;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    absl::StatusOr<BackupsView> view = pending[i].get();
    if (!view.ok()) {
      last = view.status();
      reasons.insert(std::string(last.message()));
      silent.push_back(absl::StrCat(nodes_[i].name, " can't tell of its backups: ", last.message()));
      continue;
    }
    ++answered;
    for (BackupPartView& part : view->parts) {
      SeenPart& seen = found[{part.name, part.member}];
      // A whole part counts more than a damaged copy of it in another folder.
      if (seen.seen_by.empty() || (!seen.view.status.ok() && part.status.ok())) {
        seen = {.view = std::move(part), .seen_by = {i}};
      } else if (part.status.ok() == seen.view.status.ok() && part.number == seen.view.number) {
        seen.seen_by.push_back(i);
      }
    }
  }
  if (answered == 0 && silent.size() > 1 && reasons.size() == 1) {
    return absl::Status(last.code(), absl::StrCat("all nodes say: ", last.message()));
  }
  if (answered > 0 || reasons.size() > 1) {
    for (const std::string& one : silent) context_.Say(one);
  }
  if (answered == 0) return last;
  std::vector<SeenPart> parts;
  parts.reserve(found.size());
  for (auto& [key, part] : found) parts.push_back(std::move(part));
  return parts;
}

std::vector<BackupWorkView> BackupNodes::Await(const std::vector<size_t>& nodes, const std::string& name) const {
  Progress progress(context_.terminal(), true, "records");
  std::vector<BackupWorkView> works(nodes.size());
  std::vector<std::chrono::steady_clock::time_point> heard(nodes.size(), std::chrono::steady_clock::now());
  for (BackupWorkView& work : works) work.running = true;
  for (bool running = true; running;) {
    running = false;
    std::vector<std::future<absl::StatusOr<BackupsView>>> pending(nodes.size());
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (!works[i].running) continue;
      const Node& node = nodes_[nodes[i]];
      pending[i] =
          std::async(std::launch::async, GetBackups, node.address, std::nullopt, To(node, context_.ForAdmin()));
    }
    double share = 0;
    uint64_t records = 0, bytes = 0;
    for (size_t i = 0; i < nodes.size(); ++i) {
      const auto now = std::chrono::steady_clock::now();
      if (works[i].running) {
        const absl::StatusOr<BackupsView> view = pending[i].get();
        if (view.ok() && view->work.has_value() && view->work->name == name) {
          works[i] = *view->work;
          heard[i] = now;
        } else if (view.ok() || now - heard[i] > Bounded(kSilenceMax, context_.flags())) {
          works[i].running = false;
          works[i].status =
              view.ok() ? absl::AbortedError("the node has started again, or has other work") : view.status();
        }
      }
      running = running || works[i].running;
      share += works[i].total == 0 ? 0 : static_cast<double>(works[i].done) / static_cast<double>(works[i].total);
      records += works[i].records;
      const bool counts_partitions =
          works[i].action == BackupStep::Action::kRestore || works[i].action == BackupStep::Action::kRead;
      bytes += works[i].bytes + (counts_partitions ? 0 : works[i].done);
    }
    progress.Update(share / static_cast<double>(std::max<size_t>(nodes.size(), 1)), records, bytes);
    if (running) std::this_thread::sleep_for(kLookPause);
  }
  return works;
}

absl::StatusOr<std::vector<BackupManifest>> ManifestsOf(const std::vector<SeenPart>& parts, const std::string& name) {
  std::vector<BackupManifest> manifests;
  for (const SeenPart& part : parts) {
    if (absl::IsUnavailable(part.view.status)) continue;  // never finished
    if (!part.view.status.ok()) {
      const char* advice =
          absl::IsDataLoss(part.view.status)
              ? ". The other parts may hold all of it: move the directory of this one out of the backup"
              : "";
      return absl::Status(part.view.status.code(),
                          absl::StrCat("the part of ", part.view.member, " in backup ", name,
                                       " can't be used: ", part.view.status.message(), advice));
    }
    HENGE_ASSIGN_OR_RETURN(BackupManifest manifest, BackupManifest::Decode(part.view.manifest));
    manifests.push_back(std::move(manifest));
  }
  if (manifests.empty()) {
    return absl::NotFoundError(absl::StrCat("no node has a finished part of a backup ", name,
                                            " in its backup_dir: 'henge backup list' shows what there is"));
  }
  HENGE_RETURN_IF_ERROR(CheckOneBackup(manifests));
  return manifests;
}

std::string TextOfThin(const ClusterState& state, const std::vector<MemberId>& without) {
  const std::vector<ThinRange> thin = FindThin(state, [&without](PartitionId, MemberId owner) {
    return std::find(without.begin(), without.end(), owner) == without.end();
  });
  return TextOfRanges(thin);
}

std::string TextOfRest(const ClusterState& state, size_t missing) {
  if (!MayLackHints(state, missing)) return "the others hold each acknowledged write";
  return "the others hold each write that its owners have acknowledged. A write is lacking if only members without a "
         "part have it, in place of owners that were away";
}

absl::Status DeleteParts(const BackupNodes& nodes, const std::vector<size_t>& holders, const std::string& name,
                         uint64_t number) {
  const BackupStep step{.action = BackupStep::Action::kDelete, .name = name, .number = number};
  absl::Status status;
  for (size_t node : holders) {
    status.Update(nodes.OrderAll({node}, step)[node]);
  }
  return status;
}

absl::Status VerifyBytes(const BackupNodes& nodes, const std::vector<SeenPart>& parts, const std::string& name) {
  std::vector<std::optional<BackupStep>> steps(nodes.nodes().size());
  for (const SeenPart& part : parts) {
    if (!part.view.status.ok()) continue;
    // Of the nodes that see the part, its own if possible, else the one with the least to do.
    const auto better = [&](size_t a, size_t b) {
      const auto cost = [&](size_t i) {
        return std::pair(nodes.nodes()[i].name != part.view.member,
                         steps[i].has_value() ? steps[i]->members.size() : 0);
      };
      return cost(a) < cost(b);
    };
    const size_t node = *std::min_element(part.seen_by.begin(), part.seen_by.end(), better);
    if (!steps[node].has_value()) steps[node] = BackupStep{.action = BackupStep::Action::kVerify, .name = name};
    steps[node]->members.push_back(part.view.member);
  }
  const std::vector<absl::Status> begun = nodes.Order(steps);
  std::vector<size_t> working;
  absl::Status status;
  for (size_t i = 0; i < steps.size(); ++i) {
    if (!begun[i].ok()) status.Update(begun[i]);
    if (begun[i].ok() && steps[i].has_value()) working.push_back(i);
  }
  for (const BackupWorkView& work : nodes.Await(working, name)) status.Update(work.status);
  return status;
}

}  // namespace henge::cli
