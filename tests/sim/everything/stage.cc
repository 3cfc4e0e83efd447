#include "tests/sim/everything/stage.h"

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/runtime/client_presence.h"
#include "core/runtime/client_wait.h"

namespace henge::sim {
namespace {

constexpr size_t kShownCommandBytes = 90;

// Returns the result of a pipeline. Its value is an array of all replies, or the first error.
CommandEnd EndOfPipeline(const CommandReply& reply) {
  CommandEnd end = EndOfCommands(reply);
  end.value = RespValue();
  end.value.kind = RespValue::Kind::kArray;
  for (const std::string& bytes : reply.replies) {
    const RespValue value = *ParseRespValue(bytes);
    if (value.kind == RespValue::Kind::kError) return {end.kind, end.exclusive, value};
    end.value.elements.push_back(value);
  }
  return end;
}

}  // namespace

Stage::Stage(const EverythingPlan& run_plan, std::function<void(const std::string&)> show)
    : plan(run_plan),
      random(SimRandom(plan.seed).Split("stage")),
      scene(OptionsOfScene(show)),
      tracer(scene.scheduler(), "world", serious) {
  tracer.ShowLines(std::move(show));
  watch.OnNewVersion([this](const Ring& before, const Ring& now) { moves.OnVersion(before, now); });
}

std::vector<RecordKey> Stage::VersionedKeys() const {
  std::vector<RecordKey> keys;
  keys.reserve(versioned_keys.size());
  for (const std::string& key : versioned_keys) keys.push_back(scene.At(key));
  return keys;
}

SceneOptions Stage::OptionsOfScene(std::function<void(const std::string&)> show) {
  using std::chrono::milliseconds;
  SceneOptions options{.seed = plan.seed, .nodes = plan.nodes, .shards = plan.shards, .planted = plan.bug};
  options.replicas = plan.replicas;
  options.link = {.delay_min = std::chrono::microseconds(300), .bytes_per_second = plan.link_bytes_per_second};
  options.reaping.enabled = true;
  options.reaping.interval = milliseconds(1000);
  options.background_interval = milliseconds(20);
  options.moves.pause = options.moves.gather_time = milliseconds(150);
  // Moving all partitions at once saves time, because every node scans all partitions for each new version of the
  // cluster state. A plan with an abort keeps the default pace, so that only some moves are done at the abort.
  const auto aborts = [](const EverythingPlan::ReplicaChange& change) { return change.aborts_after > Duration{0}; };
  if (!plan.replica_changes.empty() && std::ranges::none_of(plan.replica_changes, aborts))
    options.moves.under_way_max = options.moves.under_way_small_max = kPartitionCount;
  options.watch = &watch;
  options.backups = &folder;
  options.speeds = plan.speeds;
  options.coordinator.flush_deletes_max = plan.flush_deletes_max;
  options.show = [this, show = std::move(show)](const std::string& line) {
    if (show) show(line);
    if (absl::StrContains(line, " TabletSplit ")) ++result.tablets_split;
    if (absl::StrContains(line, " ServingAlone")) has_served_alone = true;
    result.shops.CountEvent(line);
    CheckTerm(line);
  };
  return options;
}

// Reports a violation if a partition's sequencer begins a second term in a run without faults or moves. `line` is a log
// line such as "1.5s n2 debug TermBegun partition=7 term=3".
void Stage::CheckTerm(const std::string& line) {
  if (!absl::StrContains(line, " TermBegun ") || has_moved || plan.has_faults()) return;
  const std::vector<std::string> words = absl::StrSplit(line, ' ');
  const auto [first, is_new] = sequencers.try_emplace(words[4], words[1]);
  // A second term is legitimate if an owner has missed records that bypass the sequencer. The sender of the records
  // then forces a new term (a fence), and the same sequencer continues (T49). An owner may refuse such records before
  // it has heard of a conversion, or during a restore while a backup begins. A tablet split fences its target
  // partitions in the same way.
  const bool may_miss = split_targets.contains(words[4]) || plan.Has(Happening::kConversion) ||
                        (plan.Has(Happening::kBackup) && plan.Has(Happening::kRestore));
  uint32_t term = 0;
  HENGE_CHECK(absl::SimpleAtoi(words[5].substr(words[5].find('=') + 1), &term));
  // A fence uses up a term number in which nobody serves, so the logged numbers then have a gap.
  const bool skips_term = term > std::exchange(terms[words[4]], term) + 1;
  const bool is_fenced = may_miss && skips_term && first->second == words[1];
  if (!is_new && !is_fenced) Report("I47", "a second term without a fault: " + line);
}

void Stage::Report(const char* invariant, const std::string& what) {
  Log("Violation", what);
  result.violations.push_back({invariant, what});
}

Task<void> Stage::Act(std::string name, Task<void> actor) {
  const auto place = acting_.insert(std::move(name));
  co_await actor;
  acting_.erase(place);
}

bool Stage::AwaitActors(Duration limit) {
  if (scene.Until([this] { return acting_.empty() || !result.violations.empty(); }, limit)) return acting_.empty();
  Report("I47", "these don't end: " + absl::StrJoin(acting_, ", "));
  return false;
}

Task<void> Stage::Sleep(Duration time) {
  Completion<bool> over;
  scene.scheduler().After(time, [over]() mutable { over.Set(true); });
  co_await over;
}

Task<Stage::Reply> Stage::Call(PortClient* client, std::string commands, std::vector<KeyVersion> watched) {
  CommandRequest request{.bucket = client->bucket, .watched = std::move(watched)};
  for (const absl::string_view command : absl::StrSplit(commands, ';'))
    request.commands.push_back(absl::StrSplit(command, ' '));
  request.transaction = request.commands.size() > 1 && !client->pipelines;
  const auto end_of = client->pipelines ? &EndOfPipeline : &EndOfCommands;
  commands = absl::StrCat(client->bucket, " at n", client->node, ": ", commands.substr(0, kShownCommandBytes));
  const auto closed = std::make_shared<bool>(false);
  const auto has_closed = [closed] { return *closed; };
  Closure blocked = [closed, tell = client->blocked] {
    if (!*closed && tell) tell();
  };
  request.wait = std::make_shared<ClientWait>(std::move(blocked), ClientWait::Connection{2 * kCalmTimeout, has_closed});
  if (plan.bug != PlantedBug::kIgnoredDepartures) request.client = std::make_shared<ClientPresence>(has_closed);
  const Duration timeout = client->extra_time + (plan.has_faults() ? plan.client_timeout : kCalmTimeout);
  const auto asking = AskNode<CommandEnd>(client->node, timeout, [&request, end_of](SimNode& node, auto answer) {
    absl::StatusOr<Pass<CommandRequest>> pass = node.node().door().Admit({"simulated", ""}, std::move(request));
    if (!pass.ok()) return answer({CommandEnd::Kind::kRefused});
    node.node().Serve(*std::move(pass), [answer, end_of](const CommandReply& reply) { answer(end_of(reply)); });
  });
  std::optional<CommandEnd> end = co_await asking;
  *closed = true;
  ++result.mutations;
  absl::StrAppend(&commands, " -> ", end.has_value() ? end->value.text.substr(0, 3 * kShownCommandBytes) : "timeout");
  Log("Command", commands);
  if (end.has_value() && end->kind == CommandEnd::Kind::kAnswered && end->value.kind != RespValue::Kind::kError) {
    ++result.acked;
    co_return std::move(end->value);
  }
  if (!plan.has_faults()) Report("I47", "a command has failed without a fault: " + commands);
  client->node = NodeAfter(client->node);
  co_return std::nullopt;
}

Task<RespValue> Stage::Insist(PortClient* client, std::string commands) {
  for (;;) {
    Reply reply = co_await Call(client, commands);
    if (reply.has_value()) co_return *std::move(reply);
    co_await Sleep(std::chrono::milliseconds(100));
  }
}

}  // namespace henge::sim
