#include "tests/sim/workloads/sequenced_workload.h"

#include <chrono>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"

namespace henge::sim {
namespace {

constexpr int kFinalReader = 199;
constexpr Duration kBucketCreationTime = std::chrono::seconds(60);
// The time within which all waiting clients must get their locks once the faults are over.
constexpr Duration kClientsEndTime = std::chrono::seconds(60);
constexpr Duration kFinalReadTimeout = std::chrono::seconds(10);
// The time within which the watchers must catch up. A lost poll is repeated after six seconds, and the repetition may
// be lost too.
constexpr Duration kWatchersCatchUpTime = std::chrono::seconds(30);

}  // namespace

SequencedWorkload::SequencedWorkload(SequencedOptions options, uint64_t seed, const TopologyPlace& world,
                                     KeysFn versioned_keys)
    : options_(options),
      versioned_keys_(std::move(versioned_keys)),
      tracer_(world.scheduler, "world", world.serious),
      place_{world.scheduler, world.network, world.nodes, world.watch, tracer_, counts_},
      keys_(options_, SimRandom(seed).Split("linearizable keys"), place_),
      locks_(options_, SimRandom(seed).Split("locks"), place_),
      reader_(place_.ForClients(), ClientHost(kFinalReader), SimRandom(seed).Split("final reader"), /*elsewhere=*/0.5) {
  tracer_.ShowLines(world.show);
  const WatchQuery queries[] = {{kLinearizableBucket, "key/", /*prefix=*/true},
                                {"default", "", /*prefix=*/true},
                                {kLinearizableBucket, keys_.Keys().front()},
                                {"default", versioned_keys_().front()}};
  for (int i = 0; i < options.watchers; ++i) {
    SimRandom own = SimRandom(seed).Split("watcher", static_cast<uint64_t>(i));
    watchers_.push_back(std::make_unique<SimWatcher>(queries[own.Below(std::size(queries))], own, place_));
  }
}

void SequencedWorkload::Start(Duration duration, Violations* violations) {
  const auto exists = [this] {
    return place_.watch.At(place_.watch.newest())->state().FindBucket(kLinearizableBucket) != nullptr;
  };
  const auto create = [](const ClusterState& state) {
    return CreateBucket(state, kLinearizableBucket, ConflictPolicy::kNone, {});
  };
  const SimTime limit = place_.scheduler.now() + kBucketCreationTime;
  while (!exists() && place_.scheduler.now() < limit) {
    place_.nodes.front()->ChangeState(create, std::chrono::seconds(1), [](const absl::StatusOr<StateVersion>&) {});
    place_.scheduler.RunFor(std::chrono::milliseconds(200));
  }
  if (!exists()) violations->push_back({"I17", "no linearizable bucket can be created"});
  keys_.Start(place_.scheduler.now() + duration);
  locks_.Start(place_.scheduler.now() + duration);
  for (const std::unique_ptr<SimWatcher>& watcher : watchers_) watcher->Start();
}

std::optional<ClientReply> SequencedWorkload::Read(const std::string& bucket, const std::string& key,
                                                   Violations* violations) {
  const SimTime begun = place_.scheduler.now();
  std::optional<RetryingClient::Result> read;
  reader_.Start({.bucket = bucket, .key = key, .consistency = {.mode = QuorumMode::kStrict}}, begun + kFinalReadTimeout,
                [&read](RetryingClient::Result result) { read = std::move(result); });
  place_.scheduler.RunUntilTrue([&read] { return read.has_value(); }, begun + 2 * kFinalReadTimeout);
  if (!read.has_value() || !read->answered) {
    violations->push_back({"I17", absl::StrCat(key, " can't be read after the heal: ",
                                               read.has_value() ? read->reply.status.ToString() : "no end")});
    return std::nullopt;
  }
  if (bucket == kLinearizableBucket) keys_.NoteRead(key, begun, read->reply);
  return std::move(read->reply);
}

void SequencedWorkload::AwaitClients(Violations* violations) {
  if (!place_.scheduler.RunUntilTrue([this] { return keys_.finished() && locks_.finished(); },
                                     place_.scheduler.now() + kClientsEndTime)) {
    violations->push_back({"I28", "a client still waits for its lock, long after the heal"});
  }
  // A new sequencer may restart a value's TTL when it first reads the key. So read all keys before waiting for them to
  // expire.
  for (const std::string& key : keys_.Keys()) Read(kLinearizableBucket, key, violations);
  place_.scheduler.RunFor(KeyWorkload::kTtlMax);
}

void SequencedWorkload::Finish(Violations* violations) {
  CheckWatchers(violations);
  keys_.Check(violations);
  locks_.Check(violations);
}

void SequencedWorkload::CheckWatchers(Violations* violations) {
  std::map<std::string, std::map<std::string, WatchedValue>> buckets;
  for (const auto& [bucket, keys] : {std::pair{kLinearizableBucket, keys_.Keys()}, {"default", versioned_keys_()}}) {
    for (const std::string& key : keys) {
      const std::optional<ClientReply> read = Read(bucket, key, violations);
      if (!read.has_value() || read->values.empty()) continue;
      buckets[bucket][key] = {read->values, read->version};
      if (read->version != 0 && !read->expires_at_ms.empty()) violations->push_back({"I27", key + " outlives its TTL"});
    }
  }
  for (const std::unique_ptr<SimWatcher>& watcher : watchers_) {
    const WatchQuery& query = watcher->query();
    std::map<std::string, WatchedValue> wanted = buckets[query.bucket];
    std::erase_if(wanted, [&query](const auto& one) { return !query.prefix && one.first != query.key; });
    watcher->Hurry();
    const auto has_all = [&] { return watcher->current() && watcher->keys() == wanted; };
    if (!place_.scheduler.RunUntilTrue(has_all, place_.scheduler.now() + kWatchersCatchUpTime)) {
      violations->push_back({"I29", absl::StrCat("the watcher of '", query.key, "' in ", query.bucket,
                                                 watcher->current() ? " ends with another state than the keys have"
                                                                    : " gets no snapshot")});
    }
    violations->insert(violations->end(), watcher->violations().begin(), watcher->violations().end());
  }
}

}  // namespace henge::sim
