// An erased record (P23) leaves the store together with its hash in the Merkle leaf, and only if nothing has changed
// it.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "core/model/trees/merkle.h"
#include "storage/records/replica_store.h"
#include "tests/unit/storage/test_support.h"

namespace henge::storage_test {
namespace erase_test {

constexpr ClusterId kCluster{77};

// Runs with and without a record cache: the results must be equal.
class EraseTest : public ::testing::TestWithParam<size_t> {
 protected:
  void SetUp() override { Open(); }
  void TearDown() override { store.reset(); }

  void Open() {
    ASSERT_TRUE(sim.Open().ok());
    ASSERT_TRUE(sim.engine->OpenTrees(kCluster).ok());
    store = std::make_unique<ReplicaStore>(*sim.engine, sim.loop, GetParam());
  }

  // Mints `value` over the record of "k". `bases` and `hashes` get what each mint found and made.
  void Mint(const std::string& value) {
    store->ReadBase(Key("k"), [this, value](absl::StatusOr<BaseRecord> base) {
      ASSERT_TRUE(base.ok()) << base.status();
      bases.push_back(Values(base->object));
      Minted minted =
          MintVersion(base->object, base->mark, base->object.vv(), Mutation{.version = NewValue{value}}, 0, &minter);
      dots.push_back(minted.dot);
      const std::string encoded = minted.object.Encode();
      hashes.push_back(RecordHash(kCluster, BucketId(1), "k", encoded));
      store->Write(Key("k"), minted.object, encoded, minted.mark, 5, [](absl::Status) {});
    });
  }

  void MintDurably(const std::string& value) {
    Mint(value);
    sim.loop.RunTurn();
    sim.Settle();
  }

  void Erase(uint64_t hash, Sync sync = Sync::kNow) {
    store->Erase(Key("k"), hash, sync, [this](absl::StatusOr<bool> result) {
      answer = result.ok() ? (*result ? "erased" : "changed") : absl::StatusCodeToString(result.status().code());
    });
  }

  static std::string Values(const Object& object) {
    std::string out;
    for (const Sibling& sibling : object.siblings()) absl::StrAppend(&out, out.empty() ? "" : ",", sibling.value);
    return out.empty() ? "(none)" : out;
  }

  std::string Durable() {
    std::string result = "not answered";
    store->Read(Key("k"), [&result](absl::StatusOr<std::optional<StoredRecord>> record) {
      ASSERT_TRUE(record.ok()) << record.status();
      result = record->has_value() ? Values(*Object::Decode((*record)->object)) : "(absent)";
    });
    sim.loop.RunTurn();
    sim.Settle();
    return result;
  }

  // By how much the leaf differs from a scan of its records.
  uint64_t Drift() {
    absl::StatusOr<uint64_t> drift = absl::UnknownError("not answered");
    sim.engine->RewriteLeaf({Key("k").partition, SegmentOf(BucketId(1), "k")}, sim.loop,
                            [&drift](absl::StatusOr<uint64_t> answered) { drift = answered; });
    sim.Settle();
    EXPECT_TRUE(drift.ok()) << drift.status();
    return drift.value_or(1);
  }

  uint64_t Root() { return sim.engine->ReadRoot(Key("k").partition); }

  SimStore sim;
  std::unique_ptr<ReplicaStore> store;
  Minter minter{StoreId(1), Lifetime(2), 0};
  std::vector<std::string> bases;
  std::vector<uint64_t> hashes;
  std::vector<Dot> dots;
  std::string answer = "none";
};

TEST_P(EraseTest, TheRecordIsGoneForWritersAtOnceAndForReadersOnceThatIsDurable) {
  MintDurably("v");
  EXPECT_EQ(Durable(), "v");
  Erase(hashes[0]);
  std::string base;
  store->ReadBase(Key("k"), [&](absl::StatusOr<BaseRecord> found) {
    base = absl::StrCat(Values(found->object), found->durable ? "" : " (not durable)");
  });
  std::string read;
  store->Read(Key("k"), [&](auto record) { read = Values(*Object::Decode((*record)->object)); });
  sim.loop.RunTurn();
  EXPECT_EQ(base, "(none) (not durable)");
  EXPECT_EQ(read, "v");
  EXPECT_EQ(answer, "none");
  sim.Settle();
  EXPECT_EQ(answer, "erased");
  EXPECT_EQ(store->overlay_size(), 0);
  EXPECT_EQ(Durable(), "(absent)");
  EXPECT_EQ(Root(), 0u);
  EXPECT_EQ(Drift(), 0u);
}

TEST_P(EraseTest, AListedRecordGoesOnlyIfNothingWasWrittenSince) {
  const auto erase_listed = [this](uint64_t hash) {
    store->EraseListed({{Key("k"), hash, KeyKind::Lasting(), 1}}, /*root=*/hash,
                       [this](absl::StatusOr<bool> erased) { answer = *erased ? "erased" : "changed"; });
    sim.loop.RunTurn();
    sim.Settle();
    return answer + ", " + Durable();
  };
  MintDurably("old");
  Mint("new");
  sim.loop.RunTurn();
  ASSERT_EQ(Root(), hashes[0]);
  EXPECT_EQ(erase_listed(hashes[0]), "changed, new") << "before the write is durable";
  EXPECT_EQ(erase_listed(hashes[0]), "changed, new") << "afterwards";
  EXPECT_EQ(erase_listed(hashes[1]), "erased, (absent)");
  EXPECT_EQ(store->overlay_size(), 0);
  EXPECT_EQ(Root(), 0u);
  EXPECT_EQ(Drift(), 0u);
}

TEST_P(EraseTest, AChangedRecordStays) {
  MintDurably("old");
  MintDurably("new");
  const uint64_t commits = sim.engine->figures().commits;
  Erase(hashes[0]);
  sim.loop.RunTurn();
  EXPECT_EQ(answer, "changed");
  sim.Settle();
  EXPECT_EQ(sim.engine->figures().commits, commits);
  EXPECT_EQ(Durable(), "new");
  EXPECT_EQ(Drift(), 0u);
}

TEST_P(EraseTest, AWriteOfTheSameTurnBeforeItKeepsTheRecord) {
  MintDurably("old");
  Mint("new");
  Erase(hashes[0]);
  sim.loop.RunTurn();
  EXPECT_EQ(answer, "changed");
  sim.Settle();
  EXPECT_EQ(Durable(), "new");
  EXPECT_EQ(Drift(), 0u);
}

TEST_P(EraseTest, AWriteOfTheSameTurnAfterItStartsFromNothing) {
  MintDurably("old");
  Erase(hashes[0]);
  Mint("new");
  sim.loop.RunTurn();
  sim.Settle();
  EXPECT_EQ(answer, "erased");
  EXPECT_EQ(bases.back(), "(none)");
  EXPECT_NE(dots[1].actor, dots[0].actor) << "a new epoch: no dot of the erased record is used again";
  EXPECT_EQ(Durable(), "new");
  EXPECT_EQ(Root(), hashes[1]);
  EXPECT_EQ(Drift(), 0u);
}

TEST_P(EraseTest, ARecordThatIsNotDurableYetIsErasedInOrder) {
  MintDurably("old");
  Mint("new");
  store->ReadBase(Key("k"), [this](const auto&) { Erase(hashes[1]); });
  sim.loop.RunTurn();
  Mint("last");
  store->ReadBase(Key("k"), [this](const auto&) { Erase(hashes[2]); });
  sim.loop.RunTurn();
  sim.Settle();
  EXPECT_EQ(bases.back(), "(none)");
  EXPECT_EQ(answer, "erased");
  EXPECT_EQ(Durable(), "(absent)");
  EXPECT_EQ(Root(), 0u);
  EXPECT_EQ(Drift(), 0u);
}

TEST_P(EraseTest, AnErasureWithoutASyncIsDurableWithTheNextSyncedWrite) {
  for (const bool synced_write : {false, true}) {
    for (uint64_t seed = 0; seed < 8; ++seed) {
      MintDurably("v");
      const uint64_t syncs = sim.Count(sim::SimIoKind::kSync, ".log");
      Erase(hashes.back(), Sync::kLater);
      sim.loop.RunTurn();
      sim.Settle();
      ASSERT_EQ(answer, "erased");
      EXPECT_EQ(Durable(), "(absent)");
      EXPECT_EQ(sim.Count(sim::SimIoKind::kSync, ".log"), syncs);
      if (synced_write) {
        ASSERT_TRUE(sim.Put("other", "x").ok());
      }
      store.reset();
      sim.Crash(seed);
      Open();
      const std::string found = Durable();
      EXPECT_TRUE(found == "(absent)" || (!synced_write && found == "v")) << found << ", seed " << seed;
      EXPECT_EQ(Drift(), 0u) << "seed " << seed;
    }
  }
}

// The engine deletes the records of a dropped leaf without a look at the cache.
TEST_P(EraseTest, ARecordOfADroppedLeafIsGoneForReadersAndWriters) {
  MintDurably("old");
  EXPECT_EQ(Durable(), "old");
  store->DropLeaf({Key("k").partition, SegmentOf(BucketId(1), "k")}, hashes[0],
                  [this](absl::StatusOr<bool> dropped) { answer = dropped.value_or(false) ? "dropped" : "refused"; });
  sim.Settle();
  EXPECT_EQ(answer, "dropped");
  EXPECT_EQ(Durable(), "(absent)");
  MintDurably("new");
  EXPECT_EQ(bases.back(), "(none)");
  EXPECT_EQ(Durable(), "new");
  EXPECT_EQ(Root(), hashes[1]);
  EXPECT_EQ(Drift(), 0u);
}

// A power loss at each operation of the erase: an answered one lasts, and the leaf always agrees with the records.
TEST_P(EraseTest, ACrashLeavesRecordAndLeafTogether) {
  int kept = 0;
  int erased = 0;
  for (uint64_t seed = 0; seed < 40; ++seed) {
    MintDurably("v");
    const uint64_t crash_at = sim.files->operations() + seed % 8;
    sim.plan = [crash_at](const sim::SimIo& io) {
      return io.index == crash_at ? sim::SimFault::kCrash : sim::SimFault::kNone;
    };
    answer = "none";
    Erase(hashes.back());
    sim.loop.RunTurn();
    sim.Settle();
    sim.plan = nullptr;
    store.reset();
    sim.Crash(seed);
    Open();
    const std::string found = Durable();
    if (answer == "erased") {
      EXPECT_EQ(found, "(absent)") << "seed " << seed;
    }
    ++(found == "(absent)" ? erased : kept);
    EXPECT_EQ(Root() == 0, found == "(absent)") << "seed " << seed;
    EXPECT_EQ(Drift(), 0u) << "seed " << seed;
  }
  EXPECT_GT(kept, 0);
  EXPECT_GT(erased, 0);
}

INSTANTIATE_TEST_SUITE_P(Cache, EraseTest, ::testing::Values(0, 64 << 10),
                         [](const auto& info) { return info.param == 0 ? "Without" : "With"; });

}  // namespace erase_test
}  // namespace henge::storage_test
