#include "tests/sim/cluster/sim_node.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/ring/slot.h"
#include "membership/state/state_store.h"
#include "membership/topology/move_steps.h"
#include "node/shards/node_figures.h"
#include "tests/sim/checkers/monitored_hints.h"
#include "tests/sim/cluster/planted_terms.h"

namespace henge::sim {
namespace {

constexpr char kDataDir[] = "/data";
// So small that records are evicted.
constexpr size_t kRecordCacheBytes = 8 << 10;

StoreOptions EngineOptions(rocksdb::Env* env) {
  StoreOptions options;
  options.data_dir = kDataDir;
  options.env = env;
  options.deterministic = true;
  // Flushes go by the count of commits. They and compactions then happen within a run, at the same commit in each run
  // of a seed. The block cache must never evict, because its choice depends on ids that RocksDB draws for itself.
  options.flush_every_commits = 40;
  options.block_cache_bytes = size_t{256} << 20;
  options.free_bytes_for_writes = kSimFreeBytesForWrites;
  options.free_bytes_for_control = kSimFreeBytesForWrites / 4;
  return options;
}

StoreOptions HintOptions(rocksdb::Env* env) {
  StoreOptions options = HintStoreOptions(EngineOptions(env));
  options.flush_every_commits = 20;
  return options;
}

// Runs closures at once, to read a store outside of virtual time.
class InlineExecutor final : public Executor {
 public:
  void Post(Closure closure) override { closure(); }
  TimerId RunAt(MonotonicTime, Closure) override { return TimerId(1); }
  void Cancel(TimerId) override {}
  void AtTurnEnd(TurnPhase, Closure closure) override { closure(); }
};

class InlineWorkers final : public WorkerFactory {
 public:
  std::unique_ptr<BatchWorker> MakeWorker(const char*, BatchWorker::Handler handler) override {
    return std::make_unique<Worker>(std::move(handler));
  }

 private:
  class Worker final : public BatchWorker {
   public:
    explicit Worker(Handler handler) : handler_(std::move(handler)) {}
    void Submit(std::unique_ptr<WorkItem> item) override {
      std::vector<std::unique_ptr<WorkItem>> batch;
      batch.push_back(std::move(item));
      handler_(std::move(batch));
    }
    void Stop() override {}

   private:
    Handler handler_;
  };
};

class SilentTracer final : public Tracer {
 public:
  bool Enabled(Severity) const override { return false; }
  void Event(Severity, std::string_view, std::initializer_list<TraceField>) override {}
};

HintBug HintBugOf(PlantedBug bug) {
  if (bug == PlantedBug::kOverwritingHints) return HintBug::kOverwrite;
  if (bug == PlantedBug::kPassHintsOver) return HintBug::kPassOver;
  return bug == PlantedBug::kForgetHints ? HintBug::kForget : HintBug::kNone;
}

absl::StatusOr<Object> ObjectOf(const StoreEngine::ReadResult& result) {
  if (!result.ok()) return result.status();
  if (!result->has_value()) return Object();
  return Object::Decode((*result)->object);
}

}  // namespace

BlankDisk MakeBlankDisk(const SimRandom& random, uint64_t name) {
  const SimRandom own = random.Split("blank disk", name);
  BlankDisk disk{.files = std::make_shared<SimFileSystem>(own.Split("files").seed()), .store = {}};
  SimEnv env(disk.files, own.seed(), [] { return uint64_t{1}; });
  InlineWorkers workers;
  SilentTracer tracer;
  auto engine = OpenStoreEngine(EngineOptions(&env), workers, tracer, [](const absl::Status&) {});
  HENGE_CHECK(engine.ok());
  disk.store = (*engine)->store_id();
  HENGE_CHECK((*engine)->Close().ok());
  return disk;
}

SimNode::SimNode(SimScheduler& scheduler, SimNetwork& network, const SimRandom& random, Monitor& monitor,
                 std::vector<SeriousEvent>& serious, SimNodeOptions options, std::function<void()> on_failed)
    : scheduler_(scheduler),
      network_(network),
      random_(random.Split("node", options.member.value())),
      monitor_(monitor),
      serious_(serious),
      options_(std::move(options)),
      levels_(options_.upgrade.levels),
      on_failed_(std::move(on_failed)),
      files_(options_.disk != nullptr ? options_.disk
                                      : std::make_shared<SimFileSystem>(random_.Split("files").seed())) {
  files_->SetFaultPlan([this](const SimIo& io) { return PlanFault(io); });
  if (options_.disk != nullptr) monitor_.OnJoin(static_cast<int>(options_.member.value()));
  monitor_.LookAtDisk(static_cast<int>(options_.member.value()), [this](const RecordKey& key) {
    const absl::StatusOr<Object> image = ReadDurableImage(key);
    return image.ok() ? image->vv() : VersionVector();
  });
  monitor_.LookAtClock(static_cast<int>(options_.member.value()),
                       [this] { return wall_log_.Between(SimTime(), scheduler_.now()).highest_ms; });
  env_ = std::make_unique<SimEnv>(files_, random_.Split("env").seed(), [this] {
    return static_cast<uint64_t>(scheduler_.now().time_since_epoch().count() / 1000);
  });
}

SimNode::~SimNode() {
  if (running()) StopProcess(SimNetwork::StopKind::kProcess);
}

void SimNode::LosePowerAt(uint64_t change, std::function<void()> stopped) {
  power_lost_at_ = change;
  on_power_lost_ = std::move(stopped);
}

SimFault SimNode::PlanFault(const SimIo& io) {
  if (io.change.has_value() && io.change == power_lost_at_) {
    crashes_ += *std::exchange(power_lost_at_, std::nullopt);
    // The process is in the middle of a turn. Its files fail until the turn has ended.
    AfterInThisLife(Duration(0), [this] {
      PowerLoss();
      std::exchange(on_power_lost_, nullptr)();
    });
    return SimFault::kCrash;
  }
  const bool log_sync = io.kind == SimIoKind::kSync && io.path.ends_with(".log");
  if (!log_sync) return SimFault::kNone;
  if (options_.lying_syncs) return SimFault::kLie;
  return std::exchange(fail_next_sync_, false) ? SimFault::kError : SimFault::kNone;
}

absl::Status SimNode::Start() {
  HENGE_CHECK(!running());
  ++incarnation_;
  SimProcessOptions p{.member = options_.member,
                      .incarnation = options_.reuse_lifetime ? 1 : incarnation_,
                      .shards = options_.shards,
                      .name = name()};
  p.clock.monotonic_origin = std::chrono::hours(1 + 7 * options_.member.value() + incarnation_);
  p.clock.wall_offset = wall_offset_;
  p.loop.bytes_per_second = options_.speeds.of_loop;
  p.worker.disk_bytes_per_second = options_.speeds.of_disk;
  p.transport.heeds_progress = options_.planted != PlantedBug::kFixedTimeouts;
  const int shards = options_.shards;
  p.transport.shard_of = [shards](MemberId, PartitionId partition) { return ShardOf(partition, shards); };
  process_ = std::make_shared<SimProcess>(scheduler_, network_, random_, serious_, std::move(p));
  if (show_) process_->tracer().ShowLines(show_);

  auto on_fatal = [this](const absl::Status&) {
    AfterInThisLife(Duration(1), [this] {
      Kill();
      on_failed_();
    });
  };
  StoreOptions engine_options = EngineOptions(env_.get());
  engine_options.levels = levels_;
  engine_options.open_files_max = options_.open_files_max;
  auto engine = OpenStoreEngine(engine_options, process_->workers(), process_->tracer(), on_fatal);
  if (!engine.ok()) {
    process_.reset();
    return engine.status();
  }
  engine_ = std::make_unique<MonitoredEngine>(*std::move(engine), static_cast<int>(options_.member.value()), monitor_,
                                              options_.bug, [this] { return node_->ring(); });
  auto hints = OpenHintStore(HintOptions(env_.get()), process_->workers(), process_->tracer(), on_fatal);
  if (!hints.ok()) {
    engine_.reset();
    process_.reset();
    return hints.status();
  }
  hints_ = std::make_unique<MonitoredHintStore>(*std::move(hints), static_cast<int>(options_.member.value()), monitor_,
                                                HintBugOf(options_.planted), [this] { return node_->ring(); });
  NodeEnvironment environment{{}, *engine_, hints_.get()};
  for (int s = 0; s < shards; ++s) environment.shards.push_back(process_->environment(s));
  PlantTransports(&environment);
  AddExtras(&environment);
  node_ = std::make_unique<Node>(OptionsOfNode(), std::move(environment));
  if (absl::Status started = node_->Start(); !started.ok()) {
    StopProcess(SimNetwork::StopKind::kProcess);
    return started;
  }
  for (int s = 0; s < shards; ++s) process_->transport(s).Serve(HandlerOf(s));
  clients_ = std::make_unique<SimClientServer>(network_, options_.member, process_->clock(),
                                               [this](ClientRequest request, SimClientServer::ReplyFn reply) {
                                                 OnClientRequest(std::move(request), std::move(reply));
                                               });
  CheckInvariantsAfterEachTurn();
  if (options_.backups != nullptr) ServeBackups();
  if (options_.extras != nullptr) options_.extras->OnStart(*this);
  PumpBackground();
  return absl::OkStatus();
}

NodeOptions SimNode::OptionsOfNode() {
  NodeOptions o{.self = options_.member,
                .state = options_.state,
                .coordinator = options_.coordinator,
                .gossip = options_.gossip,
                .record_cache_bytes = kRecordCacheBytes,
                .cache_bytes_max = options_.cache_bytes_max,
                .hint_bytes_max = options_.hint_bytes_max,
                .background = options_.background,
                .anti_entropy = options_.anti_entropy,
                .scrub = options_.scrub,
                .reaping = options_.reaping,
                .moves = options_.moves,
                .exceed_future_stamps = options_.exceed_future_stamps,
                .auto_commit_joins = options_.auto_commit_joins,
                .upgrade = options_.upgrade};
  o.upgrade.levels = levels_;
  o.splits = options_.splits;
  o.sites = options_.sites;
  if (options_.planted == PlantedBug::kHastyRefusals) o.coordinator.persisting_max = 0;
  o.on_state = [this](const RingPtr& ring) {
    monitor_.OnState(ring);
    if (options_.watch != nullptr) options_.watch->OnState(static_cast<int>(options_.member.value()), ring);
  };
  o.on_recovered = [this] { AfterInThisLife(Duration(1), [this] { StartAgain(); }); };
  return o;
}

void SimNode::PumpBackground() {
  env_->RunOneBackgroundJob();
  AfterInThisLife(options_.background_interval, [this] { PumpBackground(); });
}

void SimNode::AfterInThisLife(Duration delay, std::function<void()> step) {
  const std::weak_ptr<SimProcess> life = process_;
  scheduler_.After(delay, [life, step = std::move(step)] {
    if (!life.expired()) step();
  });
}

void SimNode::StopProcess(SimNetwork::StopKind kind) {
  process_->Crash(kind);
  clients_.reset();
  handlers_.clear();
  backups_.reset();
  node_.reset();
  hints_.reset();
  transports_.clear();
  engine_.reset();
  process_.reset();
  paused_ = false;
  monitor_.OnCrash(static_cast<int>(options_.member.value()));
}

// Logs what a crash at this instant interrupts.
void SimNode::NoteSituation() {
  if (const uint64_t hints = hint_figures().hints; hints > 0) {
    process_->tracer().Event(Severity::kInfo, "PowerLostWithHints", {{"hints", hints}});
  }
  if (const uint64_t copies = CopiesUnderWay(node_->ring()->state(), options_.member).size(); copies > 0) {
    process_->tracer().Event(Severity::kInfo, "PowerLostWhileCopying", {{"partitions", copies}});
  }
}

void SimNode::PowerLoss() {
  NoteSituation();
  files_->Freeze();
  StopProcess(SimNetwork::StopKind::kMachine);
  files_->Crash(++crashes_);
}

void SimNode::Kill() {
  files_->Freeze();
  StopProcess(SimNetwork::StopKind::kProcess);
  files_->Kill();
}

void SimNode::StartAgain() {
  ShutDown([this] {
    if (absl::Status started = Start(); !started.ok()) {
      serious_.push_back({scheduler_.now(), "", Severity::kAlarm, "StartFailed", started.ToString()});
    }
  });
}

void SimNode::ShutDown(std::function<void()> stopped) {
  if (backups_ != nullptr) backups_->Close();
  node_->Drain([this, stopped = std::move(stopped)] {
    AfterInThisLife(Duration(1), [this, stopped] {
      absl::Status closed = hints_->Close();
      closed.Update(engine_->Close());
      if (!closed.ok()) serious_.push_back({scheduler_.now(), "", Severity::kError, "CloseFailed", closed.ToString()});
      StopProcess(SimNetwork::StopKind::kProcess);
      files_->Kill();
      stopped();
    });
  });
}

std::optional<ReleaseLevel> SimNode::DurableLevel() const {
  const std::string* text = files_->DurableCopy()->Bytes(absl::StrCat(kDataDir, "/FORMAT"));
  uint32_t level = 0;
  const bool found = text != nullptr && absl::SimpleAtoi(text->substr(text->find(' ') + 1), &level);
  return found ? std::optional(ReleaseLevel(level)) : std::nullopt;
}

void SimNode::Wipe() {
  HENGE_CHECK(!running());
  files_->Wipe();
  monitor_.OnWipe(static_cast<int>(options_.member.value()));
  if (options_.watch != nullptr) options_.watch->OnWipe(static_cast<int>(options_.member.value()));
}

void SimNode::GoBackToCopy() {
  HENGE_CHECK(!running());
  files_->ReplaceDisk(copied_.DurableCopy());
  monitor_.OnWipe(static_cast<int>(options_.member.value()));
  if (options_.watch != nullptr) options_.watch->OnWipe(static_cast<int>(options_.member.value()));
}

bool SimNode::VoteIsOpen() {
  const absl::StatusOr<StoredState> stored = LoadState(*engine_, options_.state, options_.member);
  return !stored.ok() || !(stored->acceptor == PaxosAcceptor());
}

void SimNode::TakeAway() {
  if (running()) PowerLoss();
  taken_away_ = true;
}

void SimNode::JumpClock(Duration by) {
  wall_offset_ += by;
  wall_log_.Jump(scheduler_.now(), by);
  if (running()) process_->clock().JumpWall(by);
}

void SimNode::HandlePeer(MemberId from, PeerRequest request, Duration left, PeerHandler::ReplyFn reply) {
  node_->HandlePeer(from, std::move(request), process_->clock().Now() + left, std::move(reply));
}

void SimNode::OnEachShard(std::function<void(Shard&)> step) {
  for (int i = 0; i < options_.shards; ++i) {
    node_->executor(i).Post([this, i, step] { step(node_->shard(i)); });
  }
}

Object SimNode::ReadRecord(const RecordKey& key) {
  const RecordKey* keys[] = {&key};
  absl::StatusOr<Object> object = ObjectOf(engine_->ReadCached(keys)[0]);
  if (object.ok()) return *std::move(object);
  InlineExecutor loop;
  bool done = false;
  engine_->ReadBlocking({key}, loop, [&](std::vector<StoreEngine::ReadResult> results) {
    object = ObjectOf(results[0]);
    done = true;
  });
  scheduler_.RunUntilTrue([&] { return done; }, scheduler_.now() + std::chrono::seconds(1));
  return object.value_or(Object());
}

absl::StatusOr<PartitionTree> SimNode::RecomputeTree(PartitionId partition) {
  InlineExecutor loop;
  PartitionTree tree;
  std::string cursor;
  for (bool whole = false; !whole;) {
    absl::StatusOr<StoreEngine::Page> page = absl::UnavailableError("no answer");
    bool done = false;
    engine_->Scan(partition, cursor, size_t{1} << 20, loop, [&](absl::StatusOr<StoreEngine::Page> scanned) {
      page = std::move(scanned);
      done = true;
    });
    scheduler_.RunUntilTrue([&] { return done; }, scheduler_.now() + std::chrono::seconds(1));
    if (!page.ok()) return page.status();
    for (const auto& [key, record] : page->items) {
      tree.Apply(SegmentOf(key.bucket, key.key), RecordHash(engine_->tree_key(), key.bucket, key.key, record.object));
    }
    cursor = page->cursor;
    whole = page->done;
  }
  return tree;
}

void SimNode::Load(std::vector<CommitItem> items) {
  InlineExecutor loop;
  bool done = false;
  engine_->Commit(std::move(items), loop, [&done](const absl::Status&, const auto& /*items*/) { done = true; });
  scheduler_.RunUntilTrue([&] { return done; }, scheduler_.now() + std::chrono::seconds(1));
}

bool SimNode::FlipBitInTable() {
  const std::string dir = absl::StrCat(kDataDir, "/data");
  std::string largest;
  uint64_t size = 0;
  for (const std::string& name : files_->Children(dir)) {
    const std::string path = absl::StrCat(dir, "/", name);
    const std::string* bytes = name.ends_with(".sst") ? files_->Bytes(path) : nullptr;
    if (bytes == nullptr || bytes->size() <= size) continue;
    largest = path;
    size = bytes->size();
  }
  // Tables begin with their records.
  return size > 0 && files_->FlipBit(largest, size / 3, 3);
}

void SimNode::Plant(CommitItem item) {
  std::vector<CommitItem> items;
  items.push_back(std::move(item));
  engine_->Commit(std::move(items), process_->loop(0), [](const absl::Status&, const auto& /*items*/) {});
}

HintFigures SimNode::HintStatus() {
  if (!running()) return {};
  HintFigures sum = node_->shard(0).hint_figures();
  for (int s = 1; s < options_.shards; ++s) {
    const HintFigures shard = node_->shard(s).hint_figures();
    sum.Add(shard);
    AddTo(&sum.pending, shard.pending);
  }
  return sum;
}

ScrubFigures SimNode::scrub_figures() {
  ScrubFigures sum;
  for (int s = 0; s < options_.shards; ++s) sum.Add(node_->shard(s).scrub().figures());
  return sum;
}

AntiEntropyFigures SimNode::EntropyFigures() {
  AntiEntropyFigures sum;
  for (int s = 0; s < options_.shards; ++s) sum.Add(node_->shard(s).anti_entropy().figures());
  return sum;
}

absl::StatusOr<Object> SimNode::ReadDurableImage(const RecordKey& key) {
  SimEnv env(files_->DurableCopy(), 1, [] { return uint64_t{1}; });
  InlineWorkers workers;
  SilentTracer tracer;
  auto engine = OpenStoreEngine(EngineOptions(&env), workers, tracer, [](const absl::Status&) {});
  if (!engine.ok()) return engine.status();
  absl::StatusOr<Object> object = absl::UnavailableError("no answer");
  InlineExecutor loop;
  (*engine)->ReadBlocking({key}, loop,
                          [&](std::vector<StoreEngine::ReadResult> results) { object = ObjectOf(results[0]); });
  if (absl::Status closed = (*engine)->Close(); !closed.ok()) return closed;
  return object;
}

absl::StatusOr<Object> SimNode::ReadDurableHints(const RecordKey& key, size_t members) {
  SimEnv env(files_->DurableCopy(), 1, [] { return uint64_t{1}; });
  InlineWorkers workers;
  SilentTracer tracer;
  auto hints = OpenHintStore(HintOptions(&env), workers, tracer, [](const absl::Status&) {});
  if (!hints.ok()) return hints.status();
  std::vector<HintKey> keys;
  members = std::max(members, options_.state.members.size());
  for (size_t id = 1; id <= members; ++id) keys.push_back({MemberId(static_cast<uint32_t>(id)), key});
  Object merged;
  InlineExecutor loop;
  (*hints)->Read(std::move(keys), loop, [&merged](std::vector<HintStore::ReadResult> results) {
    for (const HintStore::ReadResult& result : results) {
      if (!result.ok() || !result->has_value()) continue;
      if (absl::StatusOr<Object> object = Object::Decode((*result)->object); object.ok()) merged.Merge(*object);
    }
  });
  if (absl::Status closed = (*hints)->Close(); !closed.ok()) return closed;
  return merged;
}

bool SimNode::HasFormerTablets(const ClusterState& state) const {
  return std::ranges::any_of(state.buckets, [this](const Bucket& bucket) {
    return std::ranges::any_of(bucket.tablets.former(), [&](const Tablet& tablet) {
      return engine_->CountKeysIn(bucket.id, tablet.partition, /*now_ms=*/0).records > 0 ||
             engine_->CountKeysIn(PageBucketOf(bucket.id), tablet.partition, /*now_ms=*/0).records > 0;
    });
  });
}

}  // namespace henge::sim
