#include "tests/sim/workloads/typed_workload.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/stored_key.h"
#include "sequencer/cache/cache_holder.h"
#include "tests/sim/cluster/drawn_tablets.h"

namespace henge::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr size_t kLoggedBytes = 140;
constexpr uint32_t kPagesLookedFor = 200;

std::string TagOfLedger(int ledger) { return absl::StrCat("{ledger", ledger, "}"); }
std::string NameOfCachedHash(int hash, int ledgers) { return absl::StrCat(TagOfLedger(hash % ledgers), "hash", hash); }

// Reports a violation if two replicas keep different pages for the same version of the cached hash `name` (T64).
// Clients alone would rarely notice: the replica with the wrong page would have to become the sequencer before the page
// is written again.
void CompareCachedPages(const TopologyPlace& world, const std::string& name, Violations* violations) {
  std::map<std::pair<RecordKey, uint64_t>, std::string> copies;
  for (const auto& machine : world.nodes) {
    if (!machine->running()) continue;
    Node& node = machine->node();
    const RingPtr ring = node.ring();
    const Bucket* const bucket = ring->state().FindBucket(kTypedBucket);
    if (bucket == nullptr) continue;
    const RecordKey key = StoredKey(*bucket, name);
    HeldCache* const cache = node.shard(node.ShardOfPartition(key.partition)).caches().Of(key.bucket);
    const CacheEntry* const entry = cache == nullptr ? nullptr : cache->table.Find(key.partition, key.key);
    if (entry == nullptr || entry->pages() == nullptr) continue;
    uint32_t next = 0;
    const std::string pages = entry->pages()->Read(/*since=*/0, &next, SIZE_MAX).Encode();
    if (copies.try_emplace({key, entry->ballot}, pages).first->second != pages)
      violations->push_back({"I35", "two holders have different pages under one ballot of " + name});
  }
}

}  // namespace

TypedWorkload::TypedWorkload(TypedOptions options, uint64_t seed, TopologyPlace world, TypedCounts* counts,
                             Violations* violations)
    : options_(options),
      world_(std::move(world)),
      random_(SimRandom(seed).Split("typed")),
      tracer_(world_.scheduler, "world", world_.serious),
      counts_(counts),
      violations_(violations),
      bank_(
          TagOfLedger(0), [this] { return options_.strict || counts_->lone_tenures == 0; }, violations),
      fields_(TagOfLedger(0), violations),
      bits_(TagOfLedger(0), violations),
      flushes_(violations),
      blackouts_left_(options.blackouts) {
  tracer_.ShowLines(world_.show);
  for (int i = 0; i < options.ledgers; ++i) ledgers_.emplace_back(TagOfLedger(i), violations);
  for (int i = 0; options.cache_bytes > 0 && i < options.ledgers; ++i)
    caches_.emplace_back(TagOfLedger(i), /*in_hash=*/false, &counts->hits, violations);
  for (int i = 0; i < options.cached_hashes; ++i)
    caches_.emplace_back(NameOfCachedHash(i, options.ledgers), /*in_hash=*/true, &counts->hits, violations);
  for (uint64_t i = 0; options.collections && i < 3; ++i) {
    const auto kind = static_cast<CollectionLedger::Kind>((seed + 2 * i) % CollectionLedger::kKinds);
    collections_.emplace_back(TagOfLedger(0), kind, violations);
  }
  for (size_t i = 0; std::cmp_less(i, options.clients); ++i) users_.push_back({random_.Split("user", i), i});
}

void TypedWorkload::Start(Duration duration) {
  const auto create = [options = options_](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    const size_t count = options.spread || options.swaps ? options.tablets : 0;
    HENGE_ASSIGN_OR_RETURN(const TabletMap tablets, DrawnTablets(state, count));
    if (options.swaps && state.FindBucket(FlushLedger::kBucket) == nullptr) {
      return CreateTypedBucket(state, FlushLedger::kBucket, BucketPlacement::kSpread, {.tablets = tablets});
    }
    const BucketPlacement placement = options.spread ? BucketPlacement::kSpread : BucketPlacement::kTogether;
    if (options.cache_bytes > 0)
      return CreateCache(state, kTypedBucket, placement, {.bytes_max = kCacheBoundMin, .tablets = tablets});
    return CreateTypedBucket(state, kTypedBucket, placement,
                             {.write_quorum = options.write_quorum,
                              .mode = options.strict ? BucketMode::kStrict : BucketMode::kSloppy,
                              .tablets = tablets});
  };
  const SimTime limit = world_.scheduler.now() + seconds(60);
  while (world_.Newest()->state().FindBucket(kTypedBucket) == nullptr) {
    if (world_.scheduler.now() >= limit) return violations_->push_back({"I17", "no typed bucket can be created"});
    world_.nodes.front()->ChangeState(create, seconds(1), [](const absl::StatusOr<StateVersion>&) {});
    world_.scheduler.RunFor(milliseconds(200));
  }
  until_ = world_.scheduler.now() + duration;
  for (User& user : users_) Act(user);
  if (options_.splits) SplitLater();
  if (options_.upgrades) UpgradeLater(duration / 2);
  std::vector<PartitionId> partitions;
  partitions.reserve(options_.ledgers);
  for (int ledger = 0; ledger < options_.ledgers; ++ledger) partitions.push_back(PartitionOfLedger(ledger));
  if (options_.swaps) {
    // Also add the partitions that the keys will have once the bucket is spread. That conversion will choose the same
    // tablets as the FlushLedger's bucket has.
    const TabletMap later = world_.Newest()->state().FindBucket(FlushLedger::kBucket)->tablets;
    for (int ledger = 0; ledger < options_.ledgers; ++ledger)
      partitions.push_back(later.PartitionOfKey(TagOfLedger(ledger)));
    ConvertLater();
    CountSwapsLater();
  }
  alone_.Start(std::move(partitions), until_ + options_.timeout);
}

bool TypedWorkload::IsSpread() const {
  return !world_.Newest()->state().FindBucket(kTypedBucket)->tablets.is_together();
}

void TypedWorkload::OrderConversion(ConversionOrder::Action action) {
  SimNode& node = *world_.nodes[random_.Below(world_.nodes.size())];
  const ConversionOrder order{.action = action, .bucket = kTypedBucket, .tablets = WordForTablets(options_.tablets)};
  if (node.running()) node.node().OrderConversion(order, [](const absl::StatusOr<ConversionReport>&) {});
}

void TypedWorkload::ConvertLater() {
  world_.scheduler.After(random_.Between(Duration{0}, seconds(2)), [this] {
    if (world_.scheduler.now() >= until_ || IsSpread()) return;
    OrderConversion(ConversionOrder::Action::kBegin);
    if (random_.OneIn(4)) {
      world_.scheduler.After(random_.Exponential(milliseconds(20)),
                             [this] { OrderConversion(ConversionOrder::Action::kCancel); });
    }
    ConvertLater();
  });
}

void TypedWorkload::CountSwapsLater() {
  const RingPtr ring = world_.Newest();
  for (const Bucket& bucket : ring->state().buckets) {
    BucketId& known = bucket_ids_.try_emplace(bucket.name, bucket.id).first->second;
    counts_->swaps += std::exchange(known, bucket.id) != bucket.id ? 1 : 0;
  }
  if (world_.scheduler.now() < until_) world_.scheduler.After(milliseconds(100), [this] { CountSwapsLater(); });
}

TypedStep TypedWorkload::UseNewerKeys(User& user) {
  const bool reads = &user == &users_.front() || user.random.OneIn(4);
  const uint64_t dice = user.random.Below(10);
  if (dice < 4) return reads ? fields_.Read(/*at_rest=*/false) : fields_.Change(user.random);
  if (dice < 7) return reads ? bits_.Read(/*at_rest=*/false) : bits_.Set(user.random);
  if (reads || long_jobs_left_ == 0 || !user.random.OneIn(8))
    return reads ? flushes_.Read() : flushes_.Change(user.random);
  --long_jobs_left_;
  return bank_.Transfer(user.random, /*is_long=*/true);
}

void TypedWorkload::UpgradeLater(Duration within) {
  for (size_t i = 0; i < world_.nodes.size(); ++i) {
    world_.scheduler.After(random_.Between(Duration{0}, within), [this, i] {
      SimNode& node = *world_.nodes[i];
      node.Install(kKnownLevels);
      if (!node.running()) return;
      node.Kill();
      world_.start_later(i);
    });
  }
}

// Crashes all nodes after a short delay. Two times out of three, it first arranges that only the last owner gets the
// next batch, and that the next term begins without that owner.
void TypedWorkload::BeginBlackout() {
  Duration delay = random_.Exponential(milliseconds(2));
  MemberId late;
  if (!random_.OneIn(3)) {
    const RingPtr ring = world_.Newest();
    const std::span<const MemberId> owners = ring->Owners(PartitionOfLedger(0));
    late = owners.back();
    delay = milliseconds(30);
    const SimTime until = world_.scheduler.now() + 2 * delay;
    world_.network.Clog(HostOf(late), HostOf(owners.front()), until);
    for (const MemberId owner : owners) {
      if (owner != late) world_.network.Clog(HostOf(owners.front()), HostOf(owner), until);
    }
  }
  world_.scheduler.After(delay, [this, late] { CrashAll(late); });
}

void TypedWorkload::CrashAll(MemberId late) {
  if (world_.scheduler.now() >= until_) return;
  for (size_t i = 0; i < world_.nodes.size(); ++i) {
    SimNode& node = *world_.nodes[i];
    if (!node.running()) continue;
    // A killed process keeps its unsynced writes and a power loss doesn't, so mixing both makes the replicas differ
    // more often.
    if (random_.OneIn(2)) {
      node.Kill();
    } else {
      node.PowerLoss();
    }
    const Duration absence = node.member() == late ? seconds(2) : seconds(0);
    world_.scheduler.After(std::min<Duration>(absence, until_ - world_.scheduler.now()),
                           [this, i] { world_.start_later(i); });
  }
}

TypedStep TypedWorkload::UseBank(User& user) {
  if (&user == &users_.front() || user.random.OneIn(3)) return bank_.Audit();
  const bool all_run = std::ranges::all_of(world_.nodes, &SimNode::running);
  if (blackouts_left_ > 0 && all_run && random_.OneIn(8)) {
    --blackouts_left_;
    BeginBlackout();
  }
  return bank_.Transfer(user.random);
}

PartitionId TypedWorkload::PartitionOfLedger(int ledger) const {
  return StoredKey(*world_.Newest()->state().FindBucket(kTypedBucket), TagOfLedger(ledger)).partition;
}

// Schedules a network partition that separates one owner and all non-owners from the other owners.
void TypedWorkload::SplitLater() {
  world_.scheduler.After(random_.Between(milliseconds(100), milliseconds(1500)), [this] {
    const Duration length = random_.Between(milliseconds(500), milliseconds(4000));
    if (world_.scheduler.now() + length >= until_) return;
    const RingPtr ring = world_.Newest();
    const std::span<const MemberId> owners = ring->Owners(PartitionOfLedger(0));
    const MemberId lone = owners[random_.OneIn(2) ? 0 : random_.Below(owners.size())];
    std::vector<std::pair<HostId, HostId>> links;
    for (const Member& member : ring->state().members) {
      if (member.id != lone && std::ranges::count(owners, member.id) > 0) continue;
      for (const MemberId owner : owners) {
        if (owner != lone) links.emplace_back(member.id.value(), owner.value());
        if (owner != lone) links.emplace_back(owner.value(), member.id.value());
      }
    }
    for (const auto& [from, to] : links) world_.network.Cut(from, to);
    world_.scheduler.After(length, [this, links] {
      for (const auto& [from, to] : links) world_.network.Mend(from, to);
      SplitLater();
    });
  });
}

void TypedWorkload::Act(User& user) {
  if (world_.scheduler.now() >= until_) return;
  if (user.key.empty()) user = {user.random, user.node, absl::StrCat(TagOfLedger(0), "own", ++names_)};
  TypedStep step = NextStep(user);
  Run(std::move(step), *world_.nodes[user.node % world_.nodes.size()], [this, &user](const CommandEnd& end) {
    if (user.random.OneIn(end.kind == CommandEnd::Kind::kAnswered ? 10 : 3)) user.node = user.random.Next64();
    world_.scheduler.After(user.random.Exponential(options_.think_time_mean), [this, &user] { Act(user); });
  });
}

TypedStep TypedWorkload::NextStep(User& user) {
  TypedLedger& ledger = ledgers_[user.random.Below(ledgers_.size())];
  // The first user only reads. No write holds it up, so its reads reach sequencers that were replaced.
  const uint64_t dice = &user == &users_.front() ? 0 : user.random.Below(10);
  if (!caches_.empty()) {
    for (int i = 0; i < options_.cached_hashes; ++i)
      CompareCachedPages(world_, NameOfCachedHash(i, options_.ledgers), violations_);
    CacheLedger& cache = caches_[user.random.Below(caches_.size())];
    if (dice < 6) return cache.Read(user.random.Below(CacheLedger::kKeys));
    // Flush only a cache with few partitions. With a partition for each slot, a flush needs thousands of elections
    // while a member is unresponsive.
    return (!options_.spread || options_.tablets > 0) && user.random.OneIn(30) ? cache.Flush()
                                                                               : cache.Change(user.random);
  }
  if (options_.collections && !user.random.OneIn(options_.swaps ? 2 : 8)) {
    CollectionLedger& collection = collections_[user.random.Below(collections_.size())];
    return dice == 0 ? collection.Read(/*at_rest=*/false) : collection.Change(user.random);
  }
  if (options_.swaps && user.random.OneIn(2)) return UseNewerKeys(user);
  // Release 0.3 may apply half of a transfer between accounts, so transfers begin only once all nodes apply batches
  // atomically.
  const auto keeps_entries = [](const std::unique_ptr<SimNode>& node) {
    return node->running() && node->node().ring()->state().level >= kLevelOfWholeBatches;
  };
  bank_is_open_ = bank_is_open_ || std::ranges::all_of(world_.nodes, keeps_entries);
  if (bank_is_open_ && user.random.OneIn(3)) return UseBank(user);
  return dice < 2   ? ledger.Read(/*at_rest=*/false)
           : dice < 5 ? ledger.Enter(/*by_script=*/dice == 2)
           : dice < 7 ? ledger.AddOrRemove(user.random)
         : dice < 9 ? WriteOwnKey(user)
                    : ReadOwnKey(user);
}

TypedStep TypedWorkload::WriteOwnKey(User& user) {
  const uint64_t dice = user.random.Below(user.expires ? 4 : 6);
  const int64_t number = dice < 4 ? 1000 * ++names_ : user.value.value_or(0) + 1;
  CommandWords words = {dice < 2 ? "DEL" : dice < 4 ? "SET" : "INCR", user.key};
  if (words[0] == "SET") words.push_back(absl::StrCat(number));
  if (dice == 3) words.insert(words.end(), {"PX", absl::StrCat(1 + user.random.Below(300))});
  return {{.commands = {words}}, [&user, dice, number](const CommandEnd& end) {
            if (end.kind == CommandEnd::Kind::kRefused) return;
            if (!end.exclusive) user.key.clear();
            user.value = dice < 2 ? std::nullopt : std::optional(number);
            user.expires = dice == 3;
          }};
}

TypedStep TypedWorkload::ReadOwnKey(User& user) {
  return {{.commands = {{"GET", user.key}}}, [this, &user](const CommandEnd& end) {
            if (!end.exclusive) return;
            if (user.expires && end.value.kind == RespValue::Kind::kNull) user.value.reset();
            const std::string wanted = user.value.has_value() ? absl::StrCat(*user.value) : "";
            if (end.value.text == wanted) return;
            violations_->push_back({"I31", absl::StrCat(user.key, " is '", end.value.text, "', not '", wanted, "'")});
          }};
}

void TypedWorkload::Run(TypedStep step, SimNode& node, std::function<void(const CommandEnd&)> next) {
  // The options and the AloneCheck apply only to kTypedBucket, which a request without a bucket goes to.
  const bool is_of_first = step.request.bucket.empty();
  if (is_of_first) step.request.bucket = kTypedBucket;
  step.request.budget = options_.timeout;
  const std::string what =
      absl::StrCat(node.name(), " ", absl::StrJoin(step.request.commands.back(), " ")).substr(0, kLoggedBytes);
  tracer_.Event(Severity::kDebug, "CommandSent", {{"command", what}});
  auto ended = [this, what, is_of_first, sent = world_.scheduler.now(), judge = std::move(step.ended),
                next = std::move(next)](const CommandEnd& end) {
    const bool answered = end.kind == CommandEnd::Kind::kAnswered;
    uint64_t& failures = end.kind == CommandEnd::Kind::kRefused ? counts_->refused : counts_->unknown;
    ++(end.exclusive ? counts_->exclusive : answered ? counts_->alone : failures);
    const RespValue& first = end.value.elements.empty() ? end.value : end.value.elements[0];
    tracer_.Event(
        Severity::kDebug,
        end.exclusive ? "CommandExclusive"
        : answered    ? "CommandAlone"
                      : "CommandFailed",
        {{"command", what}, {"reply", absl::StrCat(first.integer, " ", first.text.substr(0, 2 * kLoggedBytes))}});
    const bool is_alone = answered && !end.exclusive && caches_.empty() && is_of_first;
    if ((answered && first.kind == RespValue::Kind::kError) || (options_.strict && is_alone)) {
      violations_->push_back({"I31", absl::StrCat(what, " got an error, or no majority: ", first.text)});
    } else {
      judge(end);
    }
    if (is_alone && !alone_.Allows(sent)) {
      violations_->push_back({"I37", absl::StrCat(what, " was served alone, although each owner reached a majority")});
    }
    next(end);
  };
  SendCommands(world_.scheduler, node, std::move(step.request), std::move(ended));
}

bool TypedWorkload::AreOwnersEqual() const {
  const RingPtr ring = world_.Newest();
  for (int ledger = 0; ledger < options_.ledgers; ++ledger) {
    std::set<uint64_t> roots;
    for (const MemberId owner : ring->Owners(PartitionOfLedger(ledger))) {
      const SimNode& node = *world_.nodes[owner.value() - 1];
      if (node.running()) roots.insert(node.ReadRoot(PartitionOfLedger(ledger)));
    }
    if (roots.size() != 1) return false;
  }
  return true;
}

// Runs `step` after the faults have ended. It tries three times, because the network may still lose messages.
void TypedWorkload::RunAtRest(const TypedStep& step) {
  const RingPtr ring = world_.Newest();
  const std::vector<Member>& members = ring->state().members;
  CommandRequest request = step.request;
  if (request.bucket.empty()) request.bucket = kTypedBucket;
  request.budget = seconds(5);
  CommandEnd end;
  for (int attempt = 0; attempt < 3; ++attempt) {
    end =
        AwaitCommands(world_.scheduler, *world_.nodes[members[random_.Below(members.size())].id.value() - 1], request);
    if (end.exclusive) return step.ended(end);
  }
  violations_->push_back({"I17", "no exclusive reply after the heal: " + end.value.text});
}

void TypedWorkload::Finish() {
  if (until_ == SimTime{}) return;
  for (int waited = 0; options_.swaps && !IsSpread(); ++waited) {
    if (waited == 120) return violations_->push_back({"I17", "the conversion doesn't end"});
    OrderConversion(ConversionOrder::Action::kBegin);
    world_.scheduler.RunFor(seconds(1));
  }
  for (int waited = 0; !AreOwnersEqual(); ++waited) {
    if (waited == 120) return violations_->push_back({"I17", "the owners of typed keys stay different"});
    world_.scheduler.RunFor(seconds(1));
  }
  for (CacheLedger& cache : caches_) {
    for (size_t key = 0; key < CacheLedger::kKeys; ++key) RunAtRest(cache.Read(key));
  }
  for (TypedLedger& ledger : ledgers_) RunAtRest(ledger.Read(/*at_rest=*/true));
  if (caches_.empty()) RunAtRest(bank_.Audit());
  for (User& user : users_) {
    if (!user.key.empty()) RunAtRest(ReadOwnKey(user));
  }
  for (CollectionLedger& collection : collections_) RunAtRest(collection.Read(/*at_rest=*/true));
  if (options_.swaps) {
    for (const TypedStep& read : {fields_.Read(/*at_rest=*/true), bits_.Read(/*at_rest=*/true), flushes_.Read()})
      RunAtRest(read);
  }
  if (options_.collections && violations_->empty()) DeleteCollections();
}

std::string TypedWorkload::FindRecordOfCollections() const {
  const RingPtr ring = world_.Newest();
  for (const CollectionLedger& collection : collections_) {
    const RecordKey head = StoredKey(*ring->state().FindBucket(kTypedBucket), collection.key());
    for (const MemberId owner : ring->Owners(head.partition)) {
      SimNode& node = *world_.nodes[owner.value() - 1];
      for (uint32_t page = 0; node.running() && page < kPagesLookedFor; ++page) {
        if (node.ReadRecord(PageKey(head, page)).empty()) continue;
        return absl::StrCat(node.name(), " keeps page ", page, " of ", collection.key());
      }
    }
  }
  return "";
}

void TypedWorkload::DeleteCollections() {
  for (const CollectionLedger& collection : collections_) {
    RunAtRest({{.commands = {{"DEL", collection.key()}}}, [](const CommandEnd&) {}});
  }
  for (int waited = 0; !FindRecordOfCollections().empty(); ++waited) {
    if (waited == 100) return violations_->push_back({"I34", FindRecordOfCollections()});
    world_.scheduler.RunFor(seconds(3));
  }
}

}  // namespace henge::sim
