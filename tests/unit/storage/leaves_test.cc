// The stored Merkle leaves always agree with the records, whatever is written and wherever the machine stops (H28,
// H54).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/model/trees/merkle.h"
#include "storage/records/leaf_table.h"
#include "storage/records/replica_store.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace leaves_test {

using sim::SimFault;
using sim::SimIo;

constexpr ClusterId kCluster{77};
constexpr int kKeys = 24;

std::string NameOf(int key) { return absl::StrCat("key", key); }

// The trees, computed from the records.
std::map<PartitionId, PartitionTree> Recomputed(SimStore* sim) {
  std::map<PartitionId, PartitionTree> trees;
  for (int i = 0; i < kKeys; ++i) {
    const RecordKey key = Key(NameOf(i));
    StoreEngine::ReadResult record = sim->Read(key);
    EXPECT_TRUE(record.ok()) << record.status();
    PartitionTree& tree = trees[key.partition];
    if (!record.ok() || !record->has_value()) continue;
    tree.Apply(SegmentOf(key.bucket, key.key), RecordHash(kCluster, key.bucket, key.key, (*record)->object));
  }
  return trees;
}

int WrongTrees(SimStore* sim) {
  int wrong = 0;
  for (const auto& [partition, tree] : Recomputed(sim)) {
    if (sim->engine->ReadTree(partition) != tree || sim->engine->ReadRoot(partition) != tree.root()) ++wrong;
  }
  return wrong;
}

// Writes through a ReplicaStore, as a replica does: several writes of one key in one turn and in one commit group.
// Erases some records too, if asked.
class Writer {
 public:
  explicit Writer(SimStore* sim, uint64_t seed, bool erases = false) : sim_(sim), random_(seed), erases_(erases) {
    store_ = std::make_unique<ReplicaStore>(*sim->engine, sim->loop, size_t{2} << 10);
  }

  // Returns how many records were erased.
  int Run(int rounds) {
    for (int round = 0; round < rounds && !sim_->files->frozen(); ++round) {
      for (uint64_t turn = 0; turn <= random_.Below(3); ++turn) {
        for (uint64_t i = 0; i <= random_.Below(6); ++i) Write(NameOf(static_cast<int>(random_.Below(kKeys))));
        sim_->loop.RunTurn();
      }
      sim_->Settle();
    }
    return erased_;
  }

 private:
  void Write(const std::string& name) {
    store_->ReadBase(Key(name), [this, name](absl::StatusOr<BaseRecord> base) {
      if (!base.ok()) return;
      if (erases_ && random_.Below(6) == 0) {
        const uint64_t hash = RecordHash(kCluster, BucketId(1), name, base->object.Encode());
        store_->Erase(Key(name), hash, Sync::kNow,
                      [this](absl::StatusOr<bool> erased) { erased_ += erased.value_or(false) ? 1 : 0; });
        return;
      }
      Mutation mutation;
      mutation.version = NewValue{std::string(20 + random_.Below(800), 'v')};
      Minted minted = MintVersion(base->object, base->mark, base->object.vv(), mutation, 0, &minter_);
      std::string encoded = minted.object.Encode();
      store_->Write(Key(name), minted.object, encoded, minted.mark, 5, [](absl::Status) {});
    });
  }

  SimStore* sim_;
  sim::SimRandom random_;
  const bool erases_;
  int erased_ = 0;
  Minter minter_{.store = StoreId(1), .lifetime = Lifetime(random_.Next64())};
  std::unique_ptr<ReplicaStore> store_;
};

absl::Status OpenWithTrees(SimStore* sim) {
  absl::Status opened = sim->Open();
  return opened.ok() ? sim->engine->OpenTrees(kCluster) : opened;
}

TEST(LeafTableTest, KeepsEveryLeafWhileAPartitionFills) {
  LeafTable table;
  sim::SimRandom random(7);
  std::map<PartitionId, std::array<uint64_t, kTreeLeaves>> model;
  for (int step = 0; step < 20'000; ++step) {
    const PartitionId partition(static_cast<uint16_t>(random.Below(3) * (kPartitionCount / 2 - 1)));
    const LeafId leaf{partition, static_cast<uint8_t>(random.Below(kTreeLeaves))};
    const uint64_t hash = random.Below(8) == 0 ? 0 : random.Next64();
    EXPECT_EQ(table.Leaf(leaf), model[partition][leaf.segment]);
    table.Set(leaf, hash);
    model[partition][leaf.segment] = hash;
    EXPECT_EQ(table.Leaf(leaf), hash);
    if (step % 100 != 0) continue;
    for (const auto& [id, leaves] : model) {
      EXPECT_EQ(table.Tree(id), PartitionTree(leaves));
      EXPECT_EQ(table.Root(id), PartitionTree(leaves).root());
    }
  }
  table.Clear();
  for (const auto& [id, leaves] : model) {
    EXPECT_TRUE(table.Has(id));
    EXPECT_EQ(table.Tree(id), PartitionTree());
  }
  EXPECT_FALSE(table.Has(PartitionId(5)));
}

TEST(LeavesTest, AreThoseOfTheRecordsAfterAnyWrites) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    SimStore sim(seed);
    ASSERT_TRUE(OpenWithTrees(&sim).ok());
    EXPECT_GT(Writer(&sim, seed, true).Run(60), 20);
    EXPECT_EQ(WrongTrees(&sim), 0) << "seed " << seed;
    EXPECT_GE(sim.Count(sim::SimIoKind::kCreate, ".sst"), 2) << "the run must cause flushes";
    sim.Close();
    ASSERT_TRUE(OpenWithTrees(&sim).ok());
    EXPECT_EQ(WrongTrees(&sim), 0) << "after a clean restart, seed " << seed;
  }
}

// No crash, in a run or in the open after it, separates a record from its leaf (H54).
TEST(LeavesTest, ACrashLeavesRecordAndLeafTogether) {
  int crashed = 0;
  for (uint64_t seed = 1; seed <= 120; ++seed) {
    SimStore sim(seed);
    sim::SimRandom random(seed);
    for (int life = 0; life < 3; ++life) {
      const uint64_t crash_at = sim.files->operations() + random.Below(life == 1 ? 60 : 300);
      sim.plan = [crash_at](const SimIo& io) { return io.index == crash_at ? SimFault::kCrash : SimFault::kNone; };
      if (OpenWithTrees(&sim).ok()) Writer(&sim, random.Next64(), true).Run(24);
      sim.plan = nullptr;
      crashed += sim.files->frozen() ? 1 : 0;
      sim.Crash(random.Next64());
      ASSERT_TRUE(OpenWithTrees(&sim).ok()) << "seed " << seed;
      ASSERT_EQ(WrongTrees(&sim), 0) << "seed " << seed << " life " << life;
      sim.Close();
    }
  }
  EXPECT_GT(crashed, 200);
}

// Two writes of one key in one commit group: the first record is dropped, but its change of the leaf counts.
TEST(LeavesTest, EveryStepOfAGroupCounts) {
  SimStore sim;
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  const RecordKey key = Key("k");
  const uint64_t first = RecordHash(kCluster, key.bucket, key.key, "first");
  const uint64_t second = RecordHash(kCluster, key.bucket, key.key, "second");
  CommitItem one = Item("k", "first");
  one.leaf_delta = first;
  CommitItem two = Item("k", "second");
  two.leaf_delta = LeafDelta(first, second);
  sim.engine->Commit({one}, sim.loop, [](const absl::Status&, const auto& /*items*/) {});
  sim.engine->Commit({two}, sim.loop, [](const absl::Status&, const auto& /*items*/) {});
  sim.Settle();
  EXPECT_EQ(sim.engine->ReadRoot(key.partition), second);
}

// The record that replaces a broken one has no known base, so the same batch computes the leaf anew (P35).
TEST(LeavesTest, ARecordWithoutAKnownBaseBringsItsLeafRight) {
  SimStore sim;
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  const RecordKey key = Key("k");
  CommitItem lost = Item("k", "");  // stands for a broken record, whose hash nobody knows
  lost.leaf_delta = 0x1234;
  ASSERT_TRUE(sim.Commit({lost}).ok());
  CommitItem mended = Item("k", "mended");
  mended.leaf_delta = RecordHash(kCluster, key.bucket, key.key, "mended");
  mended.leaf_from_scan = true;
  ASSERT_TRUE(sim.Commit({mended}).ok());
  EXPECT_EQ(sim.engine->ReadRoot(key.partition), mended.leaf_delta);
}

// A flipped bit in a table breaks a whole block of records. The owners' copies restore exactly the lost records, so the
// leaves stay right (P35).
TEST(LeavesTest, RecordsMendedInARottenBlockLeaveTheLeavesRight) {
  SimStore sim;
  sim.options.block_cache_bytes = 0;
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  Writer(&sim, 5).Run(20);
  std::map<std::string, std::string> objects;
  std::map<std::string, PartitionTree> trees;
  for (int i = 0; i < kKeys; ++i) {
    objects[NameOf(i)] = sim.Get(NameOf(i));
    trees[NameOf(i)] = sim.engine->ReadTree(Key(NameOf(i)).partition);
  }
  sim.Close();
  ASSERT_TRUE(OpenWithTrees(&sim).ok());  // writes the log's records to tables
  sim.Close();
  // Records and leaves have tables of their own. The largest table holds records.
  std::string largest;
  for (const std::string& table : sim.Files(".sst")) {
    if (largest.empty() || sim.files->Bytes(table)->size() > sim.files->Bytes(largest)->size()) largest = table;
  }
  ASSERT_TRUE(sim.files->FlipBit(largest, 100, 3));
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  int broken = 0;
  ReplicaStore store(*sim.engine, sim.loop, 0);
  for (const auto& [name, bytes] : objects) {
    if (sim.Get(name) != "DATA_LOSS") continue;
    ++broken;
    store.ReadBase(Key(name), [&, name = name, bytes = bytes](absl::StatusOr<BaseRecord> base) {
      ASSERT_TRUE(absl::IsDataLoss(base.status()));
      store.Write(Key(name), *Object::Decode(bytes), bytes, std::nullopt, 5, [](absl::Status) {});
    });
    sim.Settle();
  }
  EXPECT_GT(broken, 0);
  for (const auto& [name, tree] : trees) EXPECT_EQ(sim.engine->ReadTree(Key(name).partition), tree) << name;
}

// By this code, a new owner does without a leaf that an old owner can't read (P26).
TEST(LeavesTest, ALeafOnABadSectorIsLostData) {
  SimStore sim;
  sim.options.block_cache_bytes = 0;
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  Writer(&sim, 5).Run(20);
  for (int i = 0; i < 2; ++i) {
    sim.Close();
    ASSERT_TRUE(OpenWithTrees(&sim).ok());  // writes the log's records to tables
  }
  sim.plan = [](const SimIo& io) {
    return io.kind == sim::SimIoKind::kRead && io.path.ends_with(".sst") ? SimFault::kError : SimFault::kNone;
  };
  const LeafId leaf{Key(NameOf(0)).partition, SegmentOf(BucketId(1), NameOf(0))};
  absl::Status scanned;
  sim.engine->ScanLeaf(leaf, std::nullopt, 1, sim.loop,
                       [&scanned](const absl::StatusOr<StoreEngine::LeafPage>& page) { scanned = page.status(); });
  sim.Settle();
  EXPECT_TRUE(absl::IsDataLoss(scanned)) << scanned;
}

// A flipped bit makes a leaf unreadable. It can be counted as empty, and stays so. The other leaves stay, too, even if
// they can't be read either.
TEST(LeavesTest, ALeafInARottenBlockCanBeDropped) {
  SimStore sim;
  sim.options.block_cache_bytes = 0;
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  Writer(&sim, 5).Run(20);
  sim.Close();
  ASSERT_TRUE(OpenWithTrees(&sim).ok());  // writes the log's records to tables
  sim.Close();
  std::string largest;
  for (const std::string& table : sim.Files(".sst")) {
    if (largest.empty() || sim.files->Bytes(table)->size() > sim.files->Bytes(largest)->size()) largest = table;
  }
  ASSERT_TRUE(sim.files->FlipBit(largest, 100, 3));
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  std::vector<std::string> broken;
  const auto drop = [&sim](const std::string& name, uint64_t hash_error) {
    const LeafId leaf{Key(name).partition, SegmentOf(BucketId(1), name)};
    absl::StatusOr<bool> dropped = absl::UnknownError("not answered");
    sim.engine->DropLeaf(leaf, sim.engine->ReadTree(leaf.partition).leaf(leaf.segment) ^ hash_error, sim.loop,
                         [&dropped](absl::StatusOr<bool> done) { dropped = std::move(done); });
    sim.Settle();
    return dropped.ok() && *dropped;
  };
  for (int i = 0; i < kKeys; ++i) {
    if (sim.Get(NameOf(i)) != "DATA_LOSS") continue;
    broken.push_back(NameOf(i));
    EXPECT_FALSE(drop(NameOf(i), 1)) << "something was written since";
    EXPECT_TRUE(drop(NameOf(i), 0));
  }
  ASSERT_FALSE(broken.empty());
  std::map<std::string, PartitionTree> trees;
  for (int i = 0; i < kKeys; ++i) trees[NameOf(i)] = sim.engine->ReadTree(Key(NameOf(i)).partition);
  for (const std::string& name : broken) {
    EXPECT_EQ(trees[name].leaf(SegmentOf(BucketId(1), name)), 0u) << name;
  }
  sim.Crash(1);
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  for (const auto& [name, tree] : trees) EXPECT_EQ(sim.engine->ReadTree(Key(name).partition), tree) << name;
}

// Broken leaves are computed anew from the records.
TEST(LeavesTest, BrokenLeavesAreMadeAnew) {
  SimStore sim;
  sim.options.block_cache_bytes = 0;
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  Writer(&sim, 6).Run(20);
  sim.Close();
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  sim.Close();
  std::string smallest;
  for (const std::string& table : sim.Files(".sst")) {
    if (smallest.empty() || sim.files->Bytes(table)->size() < sim.files->Bytes(smallest)->size()) smallest = table;
  }
  ASSERT_TRUE(sim.files->FlipBit(smallest, 20, 3));
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  EXPECT_EQ(sim.tracer.Count("LeavesBroken"), 1);
  EXPECT_EQ(WrongTrees(&sim), 0);
  Writer(&sim, 7).Run(5);
  sim.Crash(1);
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  EXPECT_EQ(sim.tracer.Count("LeavesBroken"), 1);
  EXPECT_EQ(WrongTrees(&sim), 0);
}

TEST(LeavesTest, AStoreWithoutTreesIsScannedOnce) {
  SimStore sim;
  ASSERT_TRUE(sim.Open().ok());
  for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(sim.Put(NameOf(i), absl::StrCat("object ", i)).ok());
  EXPECT_EQ(sim.engine->ReadRoot(Key(NameOf(0)).partition), 0u);
  ASSERT_TRUE(sim.engine->OpenTrees(kCluster).ok());
  EXPECT_EQ(WrongTrees(&sim), 0);
  sim.Crash(3);
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  EXPECT_EQ(WrongTrees(&sim), 0);
}

TEST(LeavesTest, TreesOfAnotherClusterAreRefused) {
  SimStore sim;
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  sim.Close();
  ASSERT_TRUE(sim.Open().ok());
  const absl::Status refused = sim.engine->OpenTrees(ClusterId(78));
  EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition) << refused;
}

TEST(LeavesTest, ALeafIsScannedInPagesAndRewritten) {
  SimStore sim;
  ASSERT_TRUE(OpenWithTrees(&sim).ok());
  const LeafId leaf{Key("k").partition, SegmentOf(BucketId(1), "k")};
  CommitItem right = Item("k", "object");
  right.leaf_delta = RecordHash(kCluster, BucketId(1), "k", "object");
  CommitItem wrong = Item("k", "another");  // without a delta: the leaf becomes wrong (H28)
  ASSERT_TRUE(sim.Commit({right}).ok());
  ASSERT_TRUE(sim.Commit({wrong}).ok());
  EXPECT_EQ(WrongTrees(&sim), 0) << "the other keys' leaves are right";
  absl::StatusOr<uint64_t> drift = absl::UnknownError("not answered");
  auto rewrite = [&] {
    sim.engine->RewriteLeaf(leaf, sim.loop, [&drift](absl::StatusOr<uint64_t> d) { drift = d; });
    sim.Settle();
  };
  rewrite();
  ASSERT_TRUE(drift.ok()) << drift.status();
  const uint64_t hash = RecordHash(kCluster, BucketId(1), "k", "another");
  EXPECT_EQ(*drift, LeafDelta(right.leaf_delta, hash));
  rewrite();
  EXPECT_EQ(*drift, 0u);
  std::vector<LeafRecord> seen;
  std::optional<RecordKey> after;
  for (bool done = false; !done;) {
    sim.engine->ScanLeaf(leaf, after, 1, sim.loop, [&](absl::StatusOr<StoreEngine::LeafPage> page) {
      ASSERT_TRUE(page.ok());
      done = page->done;
      for (LeafRecord& record : page->records) seen.push_back(record);
    });
    sim.Settle();
    if (!seen.empty()) after = Key(seen.back().key);
  }
  EXPECT_THAT(seen, ::testing::ElementsAre(LeafRecord{BucketId(1), "k", hash}));
}

}  // namespace leaves_test
}  // namespace henge::storage_test
