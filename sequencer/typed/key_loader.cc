#include "sequencer/typed/key_loader.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/terms/ballots.h"
#include "core/model/types/stored_key.h"
#include "core/runtime/timer_await.h"
#include "sequencer/typed/alone_round.h"

namespace henge {
namespace {

// The holders store a batch at different times, so a root may equal one that this node had a moment ago.
constexpr size_t kOwnRootsKept = 4;
constexpr size_t kUnfoldedWritersMax = 8;
constexpr size_t kKeysToFoldMax = 1024;
// After a fold that has failed, or has to wait for reaping.
constexpr Duration kFoldPause = std::chrono::seconds(5);

}  // namespace

Ending KeyLoader::Load(std::span<const LoadedKeyPtr> keys) {
  const auto begin = [self = shared_from_this()] {
    if (self->waiting_.empty()) return;
    self->tenure_->tasks.Spawn(
        self->LoadWanted(self, std::exchange(self->wanted_, {}), std::exchange(self->waiting_, {})));
  };
  while (!waiting_.empty() && wanted_.size() + keys.size() > kLoadKeysMax) begin();
  if (waiting_.empty()) tenure_->core.env.executor.AtTurnEnd(TurnPhase::kRead, begin);
  wanted_.insert(wanted_.end(), keys.begin(), keys.end());
  return waiting_.emplace_back();
}

Task<void> KeyLoader::LoadWanted([[maybe_unused]] KeyLoaderPtr self, std::vector<LoadedKeyPtr> keys,
                                 std::vector<Ending> waiting) {
  Task<absl::StatusOr<Era>> loading = LoadPage(std::move(keys), {});
  const absl::StatusOr<Era> loaded = co_await loading;
  TellAll(&waiting, loaded.status());
}

Task<absl::StatusOr<Era>> KeyLoader::LoadPage(std::vector<LoadedKeyPtr> keys, Witnesses witnesses) {
  if (absl::Status holds = tenure_->Check(); !holds.ok()) co_return holds;
  SequencerCore& core = tenure_->core;
  const PartitionId partition = tenure_->partition();
  [[maybe_unused]] const RequestAges::Token age = core.reaping.requests.Begin();
  std::vector<Loading> page;
  std::vector<RecordKey> names;
  page.reserve(keys.size());
  names.reserve(keys.size());
  for (const LoadedKeyPtr& key : keys) {
    page.push_back({key, key->changes});
    names.push_back(key->key);
  }
  Completion<absl::StatusOr<std::vector<std::string>>> reading;
  core.batches.ReadAll({partition, core.ring->Epoch(partition), core.reaping.eras.Now(partition)}, std::move(names),
                       [reading](auto read) mutable { reading.Set(std::move(read)); });
  absl::StatusOr<std::vector<std::string>> own = co_await reading;
  if (!own.ok()) co_return own.status();
  for (size_t i = 0; i < page.size(); ++i) page[i].objects.push_back(std::move((*own)[i]));
  absl::StatusOr<Era> floor = Era();
  const bool asks = !caught_up_ || !witnesses.members.empty();
  (asks ? core.metrics.loads_shared : core.metrics.loads_local) += page.size();
  if (asks) floor = co_await AskHolders(&page, std::move(witnesses));
  absl::Status status = floor.ok() ? tenure_->Check() : floor.status();
  for (size_t i = 0; i < page.size() && status.ok(); ++i) {
    if (!tenure_->HasRoom()) status = co_await AwaitRoom();
    if (status.ok()) status = Install(page[i]);
  }
  tenure_->keys.Trim();
  if (!status.ok()) co_return status;
  co_return floor;
}

Task<absl::Status> KeyLoader::AwaitRoom() {
  while (tenure_->Check().ok() && !tenure_->HasRoom()) {
    const Ending committed = tenure_->Commit();
    if (absl::Status status = co_await committed; !status.ok()) co_return status;
  }
  co_return tenure_->Check();
}

Task<absl::StatusOr<Era>> KeyLoader::AskHolders(std::vector<Loading>* page, Witnesses witnesses) {
  Era floor(UINT32_MAX);
  for (std::span<Loading> rest(*page); !rest.empty();) {
    if (absl::Status holds = tenure_->Check(); !holds.ok()) co_return holds;
    LoadRequest load;
    for (const Loading& loading : rest) {
      load.keys.push_back(loading.key->key);
      load.digests.push_back(ObjectDigest(loading.objects[0]));
    }
    VoteRequest request = tenure_->Vote(VoteKind::kLoad, load.Encode());
    Votes votes;
    if (tenure_->alone()) {
      votes = co_await AskInReach(&tenure_->core, std::move(request), tenure_->rejoined);
    } else {
      const Completion<Votes> round =
          VoteRound::Start(tenure_->core, std::move(request), {.required = witnesses.members});
      votes = co_await round;
    }
    if (!votes.status.ok() && (votes.refused || witnesses.members.empty())) tenure_->End(votes.promised);
    const absl::StatusOr<size_t> taken = TakeAnswers(votes, witnesses, rest, &floor);
    if (!taken.ok()) co_return taken.status();
    rest = rest.subspan(*taken);
  }
  co_return floor;
}

absl::StatusOr<size_t> KeyLoader::TakeAnswers(const Votes& votes, const Witnesses& witnesses, std::span<Loading> page,
                                              Era* floor) {
  HENGE_RETURN_IF_ERROR(votes.status);
  const MonotonicTime now = tenure_->core.env.clock.Now();
  size_t count = page.size();
  std::vector<uint64_t> roots;
  for (const auto& [member, vote] : votes.answers) {
    if (witnesses.since.has_value() && !vote.whole && now - vote.remembers > *witnesses.since &&
        votes.ring->IsOwner(tenure_->partition(), member) && std::ranges::count(witnesses.members, member) > 0) {
      return absl::UnavailableError(absl::StrCat(votes.ring->state().NameOf(member), " may have lost its disk"));
    }
    HENGE_ASSIGN_OR_RETURN(LoadReply reply, LoadReply::Decode(vote.object));
    roots.push_back(reply.root);
    *floor = std::min(*floor, vote.whole ? reply.floor : Era());
    count = std::min(count, reply.objects.size());
    for (size_t i = 0; i < count; ++i) {
      if (reply.objects[i].has_value()) page[i].objects.push_back(*std::move(reply.objects[i]));
    }
  }
  if (!tenure_->alone()) CompareRoots(votes, roots);
  return count;
}

absl::Status KeyLoader::Install(const Loading& loading) {
  LoadedKey& key = *loading.key;
  const ShardEnvironment& env = tenure_->core.env;
  // A head that is joined from several versions is in no record yet.
  bool is_new = loading.objects.size() > 1;
  for (const std::string& bytes : loading.objects) {
    if (bytes.empty()) continue;
    const absl::StatusOr<Object> record = Object::Decode(bytes);
    if (record.ok() && !key.vv.Covers(record->vv())) is_new |= !key.vv.empty() || record->siblings().size() > 1;
    absl::Status absorbed =
        record.ok() ? key.Absorb(*record, env.clock.WallNow().time_since_epoch().count()) : record.status();
    if (absorbed.ok()) continue;
    key.ready = false;
    return absorbed;
  }
  if (key.head.DropHiddenType()) {
    ++tenure_->core.metrics.type_conflicts;
    env.tracer.Event(Severity::kDebug, "TypeConflict", {{"key", key.key.key}});
  }
  is_new ? tenure_->AddKey(loading.key, /*stores=*/false) : tenure_->keys.Recount(key);
  key.ready = key.ready || key.changes == loading.changes;
  return absl::OkStatus();
}

void KeyLoader::CompareRoots(const Votes& votes, std::span<const uint64_t> roots) {
  if (own_roots_.size() == kOwnRootsKept) own_roots_.erase(own_roots_.begin());
  own_roots_.push_back(tenure_->core.batches.Root(tenure_->partition()));
  std::vector<MemberId> equal = {tenure_->core.self};
  for (size_t i = 0; i < roots.size(); ++i) {
    const Votes::Answer& answer = votes.answers[i];
    if (answer.reply.whole && std::ranges::count(own_roots_, roots[i]) > 0) equal.push_back(answer.member);
  }
  caught_up_ = caught_up_ || IsQuorum(*votes.ring, tenure_->partition(), equal, equal);
}

void KeyLoader::DoubtOwnCopy() {
  caught_up_ = false;
  own_roots_.clear();
}

Task<absl::Status> KeyLoader::Share(std::vector<RecordKey> keys, Witnesses witnesses) {
  absl::Status status = tenure_->Check();
  if (keys.empty()) co_return status;
  while (status.ok() && !keys.empty()) {
    std::vector<LoadedKeyPtr> page;
    for (; !keys.empty() && page.size() < kLoadKeysMax; keys.pop_back()) {
      page.push_back(tenure_->keys.Of(keys.back(), tenure_->id()));
    }
    const absl::StatusOr<Era> loaded = co_await LoadPage(std::move(page), witnesses);
    status = loaded.ok() ? tenure_->Check() : loaded.status();
  }
  if (!status.ok()) co_return status;
  const Ending committed = tenure_->Commit();
  co_return co_await committed;
}

void KeyLoader::ConsiderFold(const LoadedKeyPtr& key) {
  if (key->head.CountWriters() <= kUnfoldedWritersMax || tenure_->alone() || to_fold_.size() >= kKeysToFoldMax) return;
  to_fold_.insert(key->key);
  if (!std::exchange(folding_, true)) tenure_->tasks.Spawn(FoldWanted(shared_from_this()));
}

Task<void> KeyLoader::FoldWanted([[maybe_unused]] KeyLoaderPtr self) {
  const ShardEnvironment& env = tenure_->core.env;
  for (Duration pause{0};;) {
    co_await SleepUntil(env.executor, env.clock.Now() + pause);
    if (to_fold_.empty() || !tenure_->Check().ok()) break;
    std::vector<LoadedKeyPtr> keys;
    while (!to_fold_.empty() && keys.size() < kLoadKeysMax) {
      keys.push_back(tenure_->keys.Of(to_fold_.extract(to_fold_.begin()).value(), tenure_->id()));
    }
    const BucketId bucket = keys[0]->key.bucket;
    const absl::StatusOr<bool> folded = co_await Fold(std::move(keys));
    if (folded.ok() && !*folded && tenure_->Check().ok()) AskForRound(bucket);
    pause = folded.value_or(false) ? Duration{0} : kFoldPause;
  }
  folding_ = false;
}

// No owner takes a write from before its floor (P22). So all owners together have all of them.
Task<absl::StatusOr<bool>> KeyLoader::Fold(std::vector<LoadedKeyPtr> keys) {
  SequencerCore& core = tenure_->core;
  if (core.ring->MoveOf(tenure_->partition()) != nullptr) co_return absl::UnavailableError("the partition moves");
  Witnesses all{.members = HoldersOf(*core.ring, tenure_->partition())};
  const absl::StatusOr<Era> floor = co_await LoadPage(keys, std::move(all));
  if (!floor.ok()) co_return floor.status();
  bool enough = true;
  for (const LoadedKeyPtr& key : keys) {
    if (absl::Status room = co_await AwaitRoom(); !room.ok()) co_return room;
    const Era settled = std::min(*floor, tenure_->writer().era);
    if (key->ready && key->head.CountWriters() > kUnfoldedWritersMax && settled > key->head.settled.first) {
      key->head.Fold(settled);
      tenure_->AddKey(key, /*stores=*/false);
      ++core.metrics.folds;
      core.env.tracer.Event(Severity::kDebug, "SubtotalsFolded", {});
    }
    enough = enough && key->head.CountWriters() <= kUnfoldedWritersMax;
  }
  co_return enough;
}

// A tombstone makes the partition's leader begin a round. This one is empty, so it would hide no key of that name.
void KeyLoader::AskForRound(BucketId bucket) {
  RecordKey name{tenure_->partition(), bucket, std::string(PartitionTag(tenure_->partition()))};
  absl::StrAppend(&name.key, tenure_->core.env.random.Next64());
  tenure_->AddKey(tenure_->keys.Of(name, tenure_->id()), /*stores=*/false);
}

}  // namespace henge
