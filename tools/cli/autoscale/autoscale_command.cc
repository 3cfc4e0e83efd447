#include "tools/cli/autoscale/autoscale_command.h"

#include <CLI/CLI.hpp>
#include <chrono>
#include <filesystem>
#include <limits>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/limits.h"
#include "core/base/quantity.h"
#include "core/base/status_macros.h"
#include "core/model/ring/cluster_state.h"
#include "tools/autoscale/autoscaler.h"
#include "tools/cli/autoscale/autoscale_cluster.h"
#include "tools/cli/autoscale/autoscale_state.h"
#include "tools/cli/autoscale/scale_command.h"
#include "tools/cli/common/flags.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

using autoscale::Autoscaler;
using autoscale::ClusterLook;
using autoscale::Journal;
using autoscale::Policy;
using autoscale::Step;
using StepAction = Step::Action;

MonotonicTime NowSteady() { return MonotonicTime(std::chrono::steady_clock::now().time_since_epoch()); }

absl::StatusOr<double> ParsePercent(const char* option, const std::string& text) {
  double percent = 0;
  if (absl::SimpleAtod(absl::StripSuffix(text, "%"), &percent)) return percent / 100;
  return absl::InvalidArgumentError(absl::StrCat("--", option, " '", text, "' is not a percentage: write 60% or 60"));
}

absl::Status SetShare(const char* option, const std::string& text, std::optional<double>* share) {
  if (text.empty()) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(*share, ParsePercent(option, text));
  return absl::OkStatus();
}

absl::Status SetNumber(const char* option, const std::string& text, std::optional<double>* number) {
  if (text.empty() || absl::SimpleAtod(text, &number->emplace())) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("--", option, " '", text, "' is not a number"));
}

absl::Status SetTime(const std::string& text, Duration* time) {
  if (text.empty()) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(*time, ParseDuration(text));
  return absl::OkStatus();
}

absl::StatusOr<Policy> PolicyOf(const AutoscaleFlags& flags) {
  Policy policy{.nodes_min = flags.nodes_min, .nodes_max = flags.nodes_max, .remove_last = flags.remove_last};
  HENGE_RETURN_IF_ERROR(SetShare("cpu", flags.cpu, &policy.cpu));
  HENGE_RETURN_IF_ERROR(SetShare("disk", flags.disk, &policy.disk));
  HENGE_RETURN_IF_ERROR(SetNumber("requests", flags.requests, &policy.requests));
  HENGE_RETURN_IF_ERROR(SetNumber("cores", flags.cores, &policy.cores));
  if (!flags.p99.empty()) {
    HENGE_ASSIGN_OR_RETURN(policy.p99, ParseDuration(flags.p99));
  }
  if (!flags.hysteresis.empty()) {
    HENGE_ASSIGN_OR_RETURN(policy.hysteresis, ParsePercent("hysteresis", flags.hysteresis));
  }
  HENGE_RETURN_IF_ERROR(SetTime(flags.interval, &policy.interval));
  HENGE_RETURN_IF_ERROR(SetTime(flags.window, &policy.window));
  HENGE_RETURN_IF_ERROR(SetTime(flags.cool_down, &policy.cool_down));
  HENGE_RETURN_IF_ERROR(SetTime(flags.scale_timeout, &policy.patience));
  if (!flags.name_prefix.empty()) policy.name_prefix = flags.name_prefix;
  const std::string longest = absl::StrCat(policy.name_prefix, std::numeric_limits<uint32_t>::max());
  if (!IsMemberName(longest) || longest.size() > kMemberNameBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("no member can be named '", policy.name_prefix,
                     "1': give a short --name-prefix of letters, digits, '-', '_' and '.'"));
  }
  HENGE_RETURN_IF_ERROR(autoscale::CheckPolicy(policy));
  return policy;
}

std::string HowToClear(const AutoscaleFlags& flags) {
  return absl::StrCat("'henge cluster autoscale --clear --state-file ", flags.state_file, "'");
}

ExitCode ClearStop(Context& context, const AutoscaleFlags& flags) {
  if (flags.state_file.empty()) return context.UsageError("--clear needs the --state-file of the autoscaler");
  if (flags != AutoscaleFlags{.state_file = flags.state_file, .clear = true}) {
    return context.UsageError("--clear only lets a stopped autoscaler go on: leave out all options but --state-file");
  }
  std::error_code unseen;
  if (!std::filesystem::exists(flags.state_file, unseen) && !unseen) {
    return context.Fail(absl::FailedPreconditionError(
        absl::StrCat("there is no state file ", flags.state_file, ": give the name that the autoscaler was given")));
  }
  AutoscaleState state(flags.state_file);
  absl::StatusOr<Journal> journal = state.Read(0);
  if (!journal.ok()) return context.Fail(journal.status());
  const std::string stopped = journal->stopped;
  if (!stopped.empty()) {
    journal->DropChange();
    if (absl::Status written = state.Write(*journal); !written.ok()) return context.Fail(written);
  }
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"cleared", stopped}}) << '\n';
  } else {
    context.out() << (stopped.empty() ? "nothing to clear: the autoscaler has not stopped"
                                      : absl::StrCat("cleared: ", stopped))
                  << '\n';
  }
  return ExitCode::kOk;
}

std::string TextOf(const Step& step, const AutoscaleFlags& flags) {
  const std::string command = flags.scale_command.empty() ? "the scale command" : flags.scale_command;
  if (step.action == StepAction::kAddNode) return absl::StrCat("call: ", command, " add ", step.node);
  if (step.action == StepAction::kEndNode) return absl::StrCat("call: ", command, " remove ", step.node);
  if (step.action == StepAction::kLeave) return absl::StrCat("let ", step.node, " leave, and end it then");
  if (step.action == StepAction::kCommit) return absl::StrCat("commit the plan that moves the data for ", step.node);
  if (step.action == StepAction::kStay) return absl::StrCat("tell ", step.node, " to stay");
  if (step.action == StepAction::kAbort) return absl::StrCat("turn back the moves that take the data of ", step.node);
  if (step.action == StepAction::kClaim) return absl::StrCat("claim the next change, by the bucket ", step.claim);
  if (step.action == StepAction::kRelease) return absl::StrCat("drop the bucket ", step.claim, " of its claim");
  return "do nothing";
}

Json JsonOf(const Autoscaler& scaler, const ClusterLook& look, const std::string& would) {
  Json json = {{"nodes", look.nodes.size()}, {"would", would}, {"stopped", scaler.journal().stopped}};
  if (const auto& change = scaler.journal().change; change && !scaler.verdict()) json["changing"] = change->node;
  if (!scaler.unasked().empty()) json["unasked"] = scaler.unasked();
  if (const auto& load = scaler.load()) {
    json["load"] = {{"requests_per_second", load->requests}, {"disk", load->disk}};
    if (load->cpu) json["load"]["cpu"] = *load->cpu;
    if (load->p99) json["load"]["p99_ms"] = std::chrono::duration<double, std::milli>(*load->p99).count();
  }
  if (const auto& verdict = scaler.verdict()) {
    json["wish"] = autoscale::NameOf(verdict->wish);
    json["why"] = verdict->why;
    json["held_by"] = Json::array();
    for (const autoscale::Hold& hold : verdict->holds) {
      json["held_by"].push_back({{"rule", hold.rule}, {"why", hold.text}});
    }
  }
  return json;
}

void ShowDryRun(Context& context, const AutoscaleFlags& flags, Autoscaler& scaler, const ClusterLook& look,
                const Step& step) {
  const std::string would = TextOf(step, flags);
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(JsonOf(scaler, look, would)) << '\n';
    return;
  }
  if (const auto& load = scaler.load()) context.out() << "load: " << autoscale::TextOf(*load) << '\n';
  if (const auto& verdict = scaler.verdict()) {
    context.out() << "wish: " << autoscale::NameOf(verdict->wish) << ", because " << verdict->why << '\n';
    for (const autoscale::Hold& hold : verdict->holds) {
      context.out() << "blocked by " << hold.rule << ": " << hold.text << '\n';
    }
  } else if (const std::string news = scaler.TakeNews(); !news.empty()) {
    context.out() << news << '\n';
  }
  context.out() << "would " << would << '\n';
}

// Looks at the cluster and does what the autoscaler decides, again and again.
class AutoscaleRun {
 public:
  AutoscaleRun(Context& context, const AutoscaleFlags& flags, Policy policy)
      : context_(context),
        flags_(flags),
        policy_(std::move(policy)),
        state_(flags.state_file),
        cluster_(context.flags().endpoints, context.ForAdmin()) {}

  ExitCode Run() {
    if (absl::Status begun = Begin(); !begun.ok()) return context_.Fail(begun);
    for (;;) {
      const absl::StatusOr<ClusterLook> look = cluster_.Look(scaler_->ending());
      NoteLook(look.status());
      if (look.ok() && flags_.dry_run && Rehearse(*look)) return ExitCode::kOk;
      if (look.ok() && !flags_.dry_run) {
        if (absl::Status done = Act(*look); !done.ok()) return context_.Fail(done);
      }
      Report();
      if (!std::exchange(goes_on_, false)) std::this_thread::sleep_for(policy_.interval);
    }
  }

 private:
  // The first look tells whether policy and state file fit the cluster.
  absl::Status Begin() {
    if (!flags_.dry_run) HENGE_RETURN_IF_ERROR(state_.Lock());
    absl::StatusOr<ClusterLook> look = cluster_.Look(nullptr);
    if (absl::IsAborted(look.status())) look = cluster_.Look(nullptr);
    HENGE_RETURN_IF_ERROR(look.status());
    HENGE_RETURN_IF_ERROR(autoscale::CheckPolicyFor(policy_, look->replicas));
    Journal journal;
    if (!flags_.state_file.empty()) {
      HENGE_ASSIGN_OR_RETURN(journal, state_.Read(cluster_.origin()));
    }
    written_ = journal;
    scaler_.emplace(policy_, std::move(journal), NowSteady(), flags_.dry_run ? "" : NewClaim());
    return absl::OkStatus();
  }

  // Shows what Act would do; false while the load is being measured.
  bool Rehearse(const ClusterLook& look) {
    const Step step = scaler_->Look(look, NowSteady());
    const Journal& journal = scaler_->journal();
    if (!scaler_->verdict() && !journal.change && journal.stopped.empty()) return false;
    ShowDryRun(context_, flags_, *scaler_, look, step);
    return true;
  }

  // Not OK: the journal can't be kept, so that nothing may be changed.
  absl::Status Act(const ClusterLook& look) {
    if (!scaler_->journal().stopped.empty()) {
      const absl::StatusOr<Journal> now = state_.Read(cluster_.origin());
      if (now.ok() && now->stopped.empty()) {
        scaler_->Clear(NowSteady());
        Report();
      }
    }
    const Step step = scaler_->Look(look, NowSteady());
    HENGE_RETURN_IF_ERROR(Keep());
    Report();
    if (step.action == StepAction::kNone) return absl::OkStatus();
    context_.Say(absl::StrCat("next: ", TextOf(step, flags_)));
    const absl::StatusOr<uint64_t> result = Do(step);
    scaler_->Done(step, result, NowSteady());
    goes_on_ = result.ok() && (step.action == StepAction::kClaim || step.action == StepAction::kStay);
    return Keep();
  }

  absl::StatusOr<uint64_t> Do(const Step& step) {
    if (step.action != StepAction::kAddNode && step.action != StepAction::kEndNode) return cluster_.Order(step);
    std::vector<std::string> arguments = {"remove", step.node};
    if (step.action == StepAction::kAddNode) arguments = {"add", step.node, cluster_.seeds()};
    const auto limit = std::chrono::duration_cast<std::chrono::milliseconds>(policy_.patience);
    HENGE_RETURN_IF_ERROR(RunScaleCommand(flags_.scale_command, arguments, limit));
    return uint64_t{0};
  }

  absl::Status Keep() {
    if (scaler_->journal() == written_) return absl::OkStatus();
    HENGE_RETURN_IF_ERROR(state_.Write(scaler_->journal()));
    written_ = scaler_->journal();
    return absl::OkStatus();
  }

  void Report() {
    const std::string news = scaler_->TakeNews();
    if (news.empty()) return;
    const bool stopped = !scaler_->journal().stopped.empty();
    context_.Say(stopped ? absl::StrCat(news, ". When that is fixed: ", HowToClear(flags_)) : news);
  }

  // Says once why the cluster can't be seen.
  void NoteLook(const absl::Status& status) {
    if (absl::IsAborted(status)) return;  // it has changed meanwhile
    const std::string why(status.message());
    if (std::exchange(blind_, why) != why && !why.empty()) {
      context_.Say(absl::StrCat("can't see the cluster, and changes nothing: ", why));
    }
  }

  Context& context_;
  const AutoscaleFlags& flags_;
  const Policy policy_;
  AutoscaleState state_;
  AutoscaleCluster cluster_;
  std::optional<Autoscaler> scaler_;
  Journal written_;
  bool goes_on_ = false;  // the last step has only prepared the next one, which shouldn't wait for the interval
  std::string blind_;     // the last reason
};

}  // namespace

void AddAutoscaleOptions(CLI::App& command, AutoscaleFlags* flags) {
  const auto add = [&command](const char* name, auto* value, const char* help, const char* type) {
    return command.add_option(name, *value, help)->type_name(type);
  };
  add("--cpu", &flags->cpu, "Add a node if the average one uses more of the CPU time that it may use", "PERCENT");
  add("--cores", &flags->cores, "For --cpu, count at most this many cores for each node, such as 0.5", "NUMBER");
  add("--requests", &flags->requests, "Add a node if the average one gets more requests each second", "NUMBER");
  add("--disk", &flags->disk, "Add a node if the fullest one uses more of its room for data", "PERCENT");
  add("--p99", &flags->p99, "Add a node if the p99 latency is higher", "DURATION");
  add("--nodes-min", &flags->nodes_min, "Keep at least this many nodes; by default as many as a key has replicas",
      "NUMBER")
      ->transform(CLI::Validator(ReadWholeNumber, ""));
  add("--nodes-max", &flags->nodes_max, "Have at most this many nodes; if there are more now, nodes leave", "NUMBER")
      ->transform(CLI::Validator(ReadWholeNumber, ""));
  add("--scale-command", &flags->scale_command,
      "Called as 'COMMAND add NAME SEEDS' to start a node that joins, and as 'COMMAND remove NAME' to end one",
      "COMMAND");
  add("--state-file", &flags->state_file, "Records the change in progress, so that a restart repeats nothing", "FILE");
  add("--hysteresis", &flags->hysteresis,
      "Remove a node only if the others stay this far below each target; 20% by default", "PERCENT");
  add("--window", &flags->window, "Measure the load over this time; 1m by default", "DURATION");
  add("--cool-down", &flags->cool_down, "Wait this long after a change; 5m by default", "DURATION");
  add("--interval", &flags->interval, "Poll the cluster at this interval; 10s by default", "DURATION");
  add("--scale-timeout", &flags->scale_timeout,
      "Timeout of the scale command, and again for the node to join or to exit; 5m by default", "DURATION");
  add("--name-prefix", &flags->name_prefix, "Name prefix of new nodes, followed by a number; n by default", "TEXT");
  command.add_flag("--remove-last", flags->remove_last,
                   "Remove only the node with the highest number, as a StatefulSet does");
  command.add_flag("--dry-run", flags->dry_run,
                   "Measure the load, show what would be done and why, and change nothing");
  command.add_flag("--clear", flags->clear, "Let the autoscaler go on after it has stopped");
}

ExitCode RunAutoscale(Context& context, const AutoscaleFlags& flags) {
  if (flags.clear) return ClearStop(context, flags);
  absl::StatusOr<Policy> policy = PolicyOf(flags);
  if (!policy.ok()) return context.Fail(policy.status());
  if (!flags.dry_run && flags.scale_command.empty()) {
    return context.UsageError("--scale-command is missing: how is a node started? --dry-run needs none");
  }
  if (!flags.dry_run && flags.state_file.empty()) {
    return context.UsageError("--state-file is missing: without it a restart could do a change twice");
  }
  return AutoscaleRun(context, flags, *std::move(policy)).Run();
}

}  // namespace henge::cli
