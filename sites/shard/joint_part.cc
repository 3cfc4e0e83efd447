#include "sites/shard/joint_part.h"

#include <utility>

#include "core/base/check.h"
#include "core/model/trees/merkle.h"
#include "core/runtime/timer_await.h"
#include "replica/reaping/reaper.h"

namespace henge {
namespace {

using JointAnswer = JointCall::Reply::Answer;

constexpr Duration kJointAnswerTime = std::chrono::seconds(1);
// How long a round of tombstone collection keeps its partition locked without a call from the leading site. The leader
// may be waiting for a slow step at another site.
constexpr Duration kJointHoldTime = std::chrono::seconds(30);
constexpr size_t kProofReadsMax = 256;

constexpr ReapPhase kFencePhases[] = {ReapPhase::kRaise, ReapPhase::kDrain, ReapPhase::kClose, ReapPhase::kFloor,
                                      ReapPhase::kFlush};
// kJointFloor, in which all members store the new age limit for arriving records, runs twice. A member that loses its
// disk after the second run learns the limit again from any other member. A member that loses its disk earlier makes
// the round fail.
constexpr ReapPhase kErasePhases[] = {ReapPhase::kJointFloor, ReapPhase::kJointFloor, ReapPhase::kErase,
                                      ReapPhase::kForget};

JointCall::Reply JointRefusal(std::string why) { return {.answer = JointAnswer::kRefused, .why = std::move(why)}; }

}  // namespace

Task<void> JointPart::Serve(JointCall call, SiteShard::Done<Reply> done) {
  const JointStep step = call.step;
  std::variant<RoundPtr, Reply> begun = Begin(std::move(call));
  if (auto* const answer = std::get_if<Reply>(&begun)) co_return done(std::move(*answer));
  const RoundPtr round = std::get<RoundPtr>(begun);
  round->held_until = core_.now() + kJointHoldTime;
  if (!round->result.has_value()) {
    const Completion<bool> ended = round->waiting.emplace_back();
    const CompleteAt<bool> late(core_.env.executor, ended, core_.now() + kJointAnswerTime, false);
    co_await ended;
  }
  if (round->step != step) co_return done(JointRefusal("the round has gone on"));
  done(round->result.value_or(Reply{.answer = JointAnswer::kWorking}));
}

absl::Status JointPart::CheckCall(const JointCall& call) const {
  const SiteState& sites = core_.sites();
  if (core_.stopped) return absl::UnavailableError("a member is shutting down");
  if (!sites.is_site() || sites.map.Digest() != call.map)
    return absl::UnavailableError("the sites have different maps");
  if (core_.ring->Owners(call.partition).front() != core_.self) return absl::UnavailableError("a partition has moved");
  if (core_.StampOf(call.partition) >= call.floor) return absl::OkStatus();
  // This member has forgotten an earlier round of tombstone collection, so it has an outdated disk. Taking part in a
  // new round would make its old values look current, and deleted keys could come back.
  core_.behind({call.partition, call.floor});
  return absl::UnavailableError("a member has started from an old disk");
}

std::variant<JointPart::RoundPtr, JointPart::Reply> JointPart::Begin(JointCall call) {
  const PartitionId partition = call.partition;
  const auto found = rounds_.find(partition);
  RoundPtr round = found == rounds_.end() ? nullptr : found->second;
  const bool is_same = round != nullptr && round->request.call.round == call.round && round->list == call.list;
  if (is_same && round->step == call.step) return round;
  if (call.step == JointStep::kRelease) {
    if (is_same && round->result.has_value()) Release(round);
    return Reply{.answer = JointAnswer::kDone};
  }
  if (const absl::Status fits = CheckCall(call); !fits.ok()) return JointRefusal(std::string(fits.message()));
  const Era known = core_.reaper.phases().NewestRound(partition);
  if (call.step == JointStep::kProve) {
    if (round != nullptr && round->result.has_value() && round->request.call.round <= call.round) Release(round);
    if (!core_.reaper.phases().Enter(partition)) {
      const Era taken = round == nullptr ? known : std::max(known, round->request.call.round);
      return Reply{.answer = JointAnswer::kAgain, .known = taken, .why = "another round is under way"};
    }
    const ReapCall first{ReapPhase::kProve, call.round, core_.books.eras.Now(partition),
                         core_.sites().map.generation()};
    round = rounds_[partition] = std::make_shared<Round>(Round{{partition, core_.ring->version(), first, {}}});
    round->list = call.list;
    round->held_until = core_.now() + kJointHoldTime;
    tasks_.Spawn(ReleaseWhenSilent(round));
  } else {
    const bool follows = is_same && round->result.has_value() && round->result->answer == JointAnswer::kDone &&
                         static_cast<int>(round->step) + 1 == static_cast<int>(call.step);
    if (!follows) return JointRefusal("a member has restarted, or has given the round up");
    round->step = call.step;
    round->result.reset();
  }
  tasks_.Spawn(RunStep(round, std::move(call)));
  return round;
}

Task<void> JointPart::RunStep(RoundPtr round, JointCall call) {
  HENGE_CHECK(round->step == call.step && !round->result.has_value());  // A round runs one step at a time (S16).
  std::vector<ReapRecord> erased;
  for (size_t i = 0; call.step == JointStep::kErase && i < call.chosen.size(); ++i) {
    if (auto proved = round->records.extract(call.chosen[i])) erased.push_back(std::move(proved.mapped()));
  }
  Task<Reply> running = call.step == JointStep::kProve   ? Prove(round.get(), &call)
                        : call.step == JointStep::kFence ? RunPhases(round.get(), kFencePhases, {})
                                                         : RunPhases(round.get(), kErasePhases, std::move(erased));
  round->result = co_await running;
  round->held_until = core_.now() + kJointHoldTime;
  if (call.step == JointStep::kErase && round->result->answer == JointAnswer::kDone)
    core_.reaper.phases().NoteEnded(call.partition);
  for (Completion<bool>& waiter : std::exchange(round->waiting, {})) waiter.Set(true);
}

Task<JointPart::Reply> JointPart::Prove(Round* round, const JointCall* call) {
  const PartitionId partition = call->partition;
  RoundPhases& phases = core_.reaper.phases();
  if (call->round <= phases.NewestRound(partition))
    co_return Reply{.answer = JointAnswer::kAgain, .known = phases.NewestRound(partition)};
  for (size_t next = 0; next < call->records.size();) {
    std::vector<RecordKey> names;
    std::vector<uint32_t> places;
    for (; next < call->records.size() && names.size() < kProofReadsMax; ++next) {
      std::optional<RecordKey> name = LocalName(core_.ring->state(), partition, call->records[next]);
      if (name.has_value()) places.push_back(static_cast<uint32_t>(next));
      if (name.has_value()) names.push_back(*std::move(name));
    }
    const auto reading = ReadRecords(core_, partition, names);
    const absl::StatusOr<std::vector<std::string>> objects = co_await reading;
    if (!objects.ok()) co_return JointRefusal(std::string(objects.status().message()));
    for (size_t i = 0; i < names.size(); ++i) {
      const std::string& object = (*objects)[i];
      if (object.empty() || ObjectDigest(object) != call->records[places[i]].digest) continue;
      const uint64_t hash = RecordHash(core_.engine.tree_key(), names[i].bucket, names[i].key, object);
      round->records[places[i]] = {names[i].bucket, std::move(names[i].key), hash,
                                   std::ranges::binary_search(call->chosen, places[i])};
    }
  }
  ReapRequest request = round->request;
  for (const auto& [place, record] : round->records) request.records.push_back(record);
  const PhaseEnd end = co_await phases.Run(std::move(request));
  if (!core_.sites().is_site()) co_return JointRefusal("the site was removed");
  Reply reply{.answer = JointAnswer::kDone, .known = phases.NewestRound(partition), .floor = core_.FloorOf(partition)};
  if (!end.done) {
    // kAgain makes the leader restart with a higher round number. It is sent if another member of this site knows a
    // later round than this member did.
    reply.answer =
        reply.known >= call->round && end.wait.why == ReapHold::kNothing ? JointAnswer::kAgain : JointAnswer::kRefused;
    reply.why = TextOf(end.wait, core_.ring->state());
    co_return reply;
  }
  // The phase reports for each record whether all owners hold it (S16).
  HENGE_CHECK(end.votes.size() == round->records.size());
  size_t index = 0;
  std::erase_if(round->records,
                [&](const auto&) { return end.votes[index++] != core_.ring->Owners(partition).size(); });
  for (const auto& [place, record] : round->records) reply.proved.push_back(place);
  co_return reply;
}

Task<JointPart::Reply> JointPart::RunPhases(Round* round, std::span<const ReapPhase> phases,
                                            std::vector<ReapRecord> erased) {
  for (const ReapPhase phase : phases) {
    ReapRequest request = round->request;
    request.call.phase = phase;
    if (phase == ReapPhase::kErase) request.records = erased;
    const PhaseEnd end = co_await core_.reaper.phases().Run(std::move(request));
    if (end.done) continue;
    co_return JointRefusal(end.wait.why == ReapHold::kSite ? "it has records that another site has yet to get"
                                                           : TextOf(end.wait, core_.ring->state()));
  }
  co_return Reply{.answer = JointAnswer::kDone};
}

Task<void> JointPart::ReleaseWhenSilent(RoundPtr round) {
  const std::weak_ptr<Round> held = std::exchange(round, nullptr);
  for (;;) {
    round = held.lock();
    if (round == nullptr) co_return;
    if (round->result.has_value() && core_.now() >= round->held_until) co_return Release(round);
    const MonotonicTime until = std::max(std::exchange(round, nullptr)->held_until, core_.now() + kJointAnswerTime);
    co_await SleepUntil(core_.env.executor, until);
  }
}

void JointPart::Release(const RoundPtr& round) {
  const auto found = rounds_.find(round->request.partition);
  if (found == rounds_.end() || found->second != round) return;
  core_.reaper.phases().Leave(found->first);
  rounds_.erase(found);
}

}  // namespace henge
