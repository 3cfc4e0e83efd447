// The key counts: exact over overwrites, deletes, erasures, crashes and restarts, and close while values expire.
#include "storage/records/key_counts.h"

#include <gtest/gtest.h>

#include <limits>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/model/versions/hlc.h"
#include "core/model/versions/mint.h"
#include "core/model/versions/object_builder.h"
#include "storage/records/replica_store.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace key_counts_test {

constexpr ClusterId kCluster{77};
constexpr BucketId kBucket{1};
constexpr int64_t kNow = 1'700'000'000'000;
constexpr int kKeys = 24;

KeyKind ExpiringAt(int64_t expires_at_ms, int64_t stamped_ms = kNow) {
  return KeyKind::Expiring(stamped_ms, expires_at_ms);
}

BucketKeys Only(const std::vector<BucketKeys>& all) {
  EXPECT_EQ(all.size(), 1u);
  return all.empty() ? BucketKeys() : all[0];
}

TEST(KeyCountsTest, TellsLiveKeysFromRecordsThatAreKept) {
  KeyCounts counts;
  counts.Apply(kBucket, {KeyKind(), KeyKind::Lasting()}, kNow);
  counts.Apply(kBucket, {KeyKind(), KeyKind::Lasting()}, kNow);
  counts.Apply(kBucket, {KeyKind::Lasting(), KeyKind::Lasting()}, kNow);
  counts.Apply(kBucket, {KeyKind::Lasting(), KeyKind::Dead()}, kNow);
  BucketKeys keys = Only(counts.At(kNow));
  EXPECT_EQ(keys.live, 1u);
  EXPECT_EQ(keys.records, 2u);
  EXPECT_FALSE(keys.estimated);
  counts.Apply(kBucket, {KeyKind::Dead(), KeyKind()}, kNow);
  EXPECT_EQ(Only(counts.At(kNow)).records, 1u);
  EXPECT_EQ(Only(counts.At(kNow)).cleared, 1u);
}

// A rate limiter uses its keys again before they may be erased. They are no backlog of the reaping.
TEST(KeyCountsTest, ADeadRecordThatIsWrittenAgainIsClearedAndALiveOneIsNot) {
  const KeyKind first = ExpiringAt(kNow + 2000);
  const KeyKind second = ExpiringAt(kNow + 4000, kNow + 1000);
  KeyCounts counts;
  counts.Apply(kBucket, {KeyKind(), first}, kNow);
  counts.Apply(kBucket, {first, second}, kNow + 1000);
  EXPECT_EQ(Only(counts.At(kNow)).cleared, 0u);
  counts.Apply(kBucket, {second, KeyKind::Dead()}, kNow + 30'000);
  counts.Apply(kBucket, {KeyKind::Dead(), KeyKind::Dead()}, kNow + 31'000);
  EXPECT_EQ(Only(counts.At(kNow)).cleared, 2u);
  EXPECT_EQ(Only(counts.At(kNow)).records, 1u);
}

TEST(KeyCountsTest, TellsTheKeysThatItOnlyEstimatesToBeExpired) {
  const KeyKind kind = ExpiringAt(kNow + 86'400'000);
  KeyCounts counts;
  for (int i = 0; i < 100; ++i) counts.Apply(kBucket, {KeyKind(), kind}, kNow);
  const BucketKeys passing = Only(counts.At(kind.slot_end_ms() - kind.slot_width_ms() / 4));
  EXPECT_EQ(passing.live, 25u);
  EXPECT_EQ(passing.undecided, 75u);
  EXPECT_EQ(Only(counts.At(kind.slot_end_ms())).undecided, 0u);
}

// A steady stream of keys with one time to live: the true number of live ones is known at each instant.
TEST(KeyCountsTest, StaysWithinFivePercentWhileKeysExpire) {
  for (const int64_t ttl_ms : {int64_t{30'000}, int64_t{3'600'000}, int64_t{30} * 86'400'000}) {
    KeyCounts counts;
    const int64_t step = ttl_ms / 1000;
    for (int64_t now = kNow; now < kNow + 3 * ttl_ms; now += step) {
      counts.Apply(kBucket, {KeyKind(), ExpiringAt(now + ttl_ms, now)}, now);
      if (now < kNow + ttl_ms) continue;
      const auto live = static_cast<double>(Only(counts.At(now)).live);
      ASSERT_NEAR(live, 1000, 50) << "time to live " << ttl_ms << ", after " << now - kNow;
    }
    EXPECT_EQ(Only(counts.At(kNow + 5 * ttl_ms)).live, 0u);
    EXPECT_LT(counts.Encode(kBucket).size(), 700u) << "passed slots must go";
  }
}

TEST(KeyCountsTest, AnOverwriteTakesAnExpiringKeyBack) {
  KeyCounts counts;
  const KeyKind soon = ExpiringAt(kNow + 60'000);
  counts.Apply(kBucket, {KeyKind(), soon}, kNow);
  counts.Apply(kBucket, {soon, KeyKind::Lasting()}, kNow + 1000);
  EXPECT_EQ(Only(counts.At(kNow + 3'600'000)).live, 1u);
  EXPECT_EQ(Only(counts.At(kNow + 3'600'000)).records, 1u);
}

TEST(KeyCountsTest, SurvivesAnyExpiryThatAClientCanName) {
  KeyCounts counts;
  for (const int64_t expiry : {int64_t{1}, kNow, std::numeric_limits<int64_t>::max()}) {
    for (const int64_t stamped : {int64_t{0}, kNow, std::numeric_limits<int64_t>::max() >> 16}) {
      const KeyKind kind = ExpiringAt(expiry, stamped);
      EXPECT_TRUE(kind.expiring());
      counts.Apply(kBucket, {KeyKind(), kind}, kNow);
      EXPECT_EQ(Only(counts.At(kNow)).records, 1u);
      counts.Apply(kBucket, {kind, KeyKind()}, kNow);
      EXPECT_EQ(Only(counts.At(0)).live, 0u);
    }
  }
}

TEST(KeyCountsTest, ComesBackAsItWasStored) {
  KeyCounts counts;
  counts.Apply(kBucket, {KeyKind(), KeyKind::Lasting()}, kNow);
  counts.Apply(kBucket, {KeyKind(), ExpiringAt(kNow + 5000)}, kNow);
  const std::string bytes = counts.Encode(kBucket);
  KeyCounts again;
  ASSERT_TRUE(again.Decode(kBucket, bytes).ok());
  EXPECT_EQ(again.Encode(kBucket), bytes);
  EXPECT_EQ(Only(again.At(kNow)).live, 2u);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_TRUE(absl::IsDataLoss(KeyCounts().Decode(kBucket, bytes.substr(0, size)))) << size;
  }
}

// Writes, deletes and erases keys through a ReplicaStore, several times in one turn and one commit.
class CountedWriter {
 public:
  CountedWriter(SimStore* sim, uint64_t seed)
      : sim_(sim), random_(seed), store_(std::make_unique<ReplicaStore>(*sim->engine, sim->loop)) {}

  void Run(int rounds) {
    for (int round = 0; round < rounds && !sim_->files->frozen(); ++round) {
      for (uint64_t i = 0; i <= random_.Below(8); ++i) Write(absl::StrCat("key", random_.Below(kKeys)));
      sim_->loop.RunTurn();
      if (random_.Below(2) == 0) sim_->Settle();
    }
    if (!sim_->files->frozen()) sim_->Settle();
  }

 private:
  void Write(const std::string& name) {
    store_->ReadBase(Key(name), [this, name](absl::StatusOr<BaseRecord> base) {
      if (!base.ok()) return;
      const uint64_t hash = RecordHash(kCluster, kBucket, name, base->object.Encode());
      if (random_.Below(6) == 0 && !base->object.empty()) {
        store_->Erase(Key(name), hash, Sync::kNow, [](const absl::StatusOr<bool>&) {});
        return;
      }
      Mutation mutation;
      if (random_.Below(3) == 0) {
        mutation.version = Deletion{};
      } else {
        mutation.version = NewValue{"value", random_.Below(3) == 0 ? kNow + 1'000'000 : 0};
      }
      Minted minted =
          MintVersion(base->object, base->mark, base->object.vv(), mutation, HybridClock::FromWall(kNow), &minter_);
      std::string encoded = minted.object.Encode();
      store_->Write(Key(name), std::move(minted.object), std::move(encoded), minted.mark, kNow,
                    [](const absl::Status&) {});
    });
  }

  SimStore* sim_;
  sim::SimRandom random_;
  Minter minter_{.store = StoreId(1), .lifetime = Lifetime(1)};
  std::unique_ptr<ReplicaStore> store_;
};

// What a look at every record shows.
BucketKeys Recount(SimStore* sim, int64_t now_ms) {
  BucketKeys keys{.bucket = kBucket};
  for (int i = 0; i < kKeys; ++i) {
    const StoreEngine::ReadResult record = sim->Read(Key(absl::StrCat("key", i)));
    EXPECT_TRUE(record.ok()) << record.status();
    if (!record.ok() || !record->has_value()) continue;
    ++keys.records;
    keys.live += Object::Decode((*record)->object)->HasLiveValue(now_ms) ? 1 : 0;
  }
  return keys;
}

void ExpectTrueCounts(SimStore* sim, const std::string& when) {
  for (const int64_t now_ms : {kNow, kNow + 2'000'000}) {
    const BucketKeys truth = Recount(sim, now_ms);
    const std::vector<BucketKeys> counted = sim->engine->CountKeys(now_ms);
    const BucketKeys shown = counted.empty() ? BucketKeys() : Only(counted);
    EXPECT_EQ(shown.records, truth.records) << when;
    EXPECT_EQ(shown.live, truth.live) << when;
  }
}

absl::Status OpenCounted(SimStore* sim) {
  absl::Status opened = sim->Open();
  return opened.ok() ? sim->engine->OpenTrees(kCluster) : opened;
}

TEST(KeyCountsTest, AreThoseOfTheRecordsAfterWritesCrashesAndRestarts) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SimStore sim(seed);
    ASSERT_TRUE(OpenCounted(&sim).ok());
    CountedWriter(&sim, seed).Run(60);
    ExpectTrueCounts(&sim, absl::StrCat("seed ", seed));
    const uint64_t crash_at = sim.files->operations() + 3 * seed;
    sim.plan = [crash_at](const sim::SimIo& io) {
      return io.index == crash_at ? sim::SimFault::kCrash : sim::SimFault::kNone;
    };
    CountedWriter(&sim, seed + 100).Run(60);
    EXPECT_TRUE(sim.files->frozen());
    sim.plan = nullptr;
    sim.Crash(seed);
    ASSERT_TRUE(OpenCounted(&sim).ok());
    ExpectTrueCounts(&sim, absl::StrCat("after a crash, seed ", seed));
    sim.Close();
    ASSERT_TRUE(OpenCounted(&sim).ok());
    ExpectTrueCounts(&sim, absl::StrCat("after a clean restart, seed ", seed));
  }
}

// A store that was written before there were counts gets them from a scan.
TEST(KeyCountsTest, AnOlderStoreIsCountedWhenItOpens) {
  SimStore sim(5);
  ASSERT_TRUE(OpenCounted(&sim).ok());
  CountedWriter(&sim, 5).Run(60);
  const std::string older = std::string("\x01", 1) + std::string("\x4d\0\0\0\0\0\0\0", 8);
  ASSERT_TRUE(sim.engine->WriteMeta("trees", older).ok());
  ASSERT_TRUE(sim.engine->WriteMeta("keys-1", "").ok());
  sim.Close();
  ASSERT_TRUE(OpenCounted(&sim).ok());
  ExpectTrueCounts(&sim, "after the scan");
}

}  // namespace key_counts_test
}  // namespace henge::storage_test
