// The manifests of backups, and their judgement as a set.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/model/backup_set.h"
#include "storage/model/restored.h"
#include "tests/unit/core/model/model_samples.h"
#include "tests/unit/storage/backup/backup_samples.h"

namespace henge {
namespace backup_values_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(BackupManifestTest, IsReadAsItWasWritten) {
  BackupManifest manifest = ManifestOf("b1", 2);
  manifest.eras[7] = Era(9);
  manifest.behind[16383] = true;
  manifest.files = {{.path = "data/000012.sst", .bytes = 5, .hash = 6, .tail = 7, .in = "earlier"},
                    {.path = "hints/CURRENT", .bytes = 16, .hash = 1, .tail = 2}};
  const auto read = BackupManifest::Decode(manifest.Encode());
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->Encode(), manifest.Encode());
  EXPECT_EQ(read->MemberName(), "b");
  EXPECT_EQ(read->eras[7], Era(9));
  EXPECT_TRUE(read->behind[16383]);
  EXPECT_EQ(read->files, manifest.files);
  EXPECT_EQ(read->BytesOfAll(), 21u);
  EXPECT_EQ(read->BytesHere(), 16u);
}

TEST(BackupManifestTest, OnlyAPartWithPagesHasTheSecondFormat) {
  BackupManifest manifest = ManifestOf("b1", 2);
  for (const bool has_pages : {false, true}) {
    manifest.has_pages = has_pages;
    EXPECT_EQ(manifest.Encode()[0], has_pages ? 2 : 1);
    const auto read = BackupManifest::Decode(manifest.Encode());
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_EQ(read->has_pages, has_pages);
  }
}

TEST(BackupManifestTest, EveryFlippedByteIsFound) {
  BackupManifest manifest = ManifestOf("b1", 1);
  const std::string bytes = manifest.Encode();
  for (size_t i = 0; i < bytes.size(); i += 1 + i / 50) {
    std::string damaged = bytes;
    damaged[i] = static_cast<char>(damaged[i] ^ 0x10);
    EXPECT_FALSE(BackupManifest::Decode(damaged).ok()) << i;
    EXPECT_FALSE(BackupManifest::Decode(bytes.substr(0, i)).ok()) << i;
  }
}

TEST(BackupManifestTest, APathOutOfTheBackupIsRefused) {
  for (const char* path : {"data/../../etc/passwd", "/etc/passwd", "data/", "data/..", "other/x", "data/a/b"}) {
    BackupManifest manifest = ManifestOf("b1", 1);
    manifest.files = {{.path = path}};
    EXPECT_FALSE(BackupManifest::Decode(manifest.Encode()).ok()) << path;
  }
  BackupManifest manifest = ManifestOf("b1", 1);
  manifest.files = {{.path = "data/x", .in = "../other"}};
  EXPECT_FALSE(BackupManifest::Decode(manifest.Encode()).ok());
}

TEST(BackupSetTest, TwoOfThreeCopiesHoldEachWriteOfAMajority) {
  std::vector<BackupManifest> parts = {ManifestOf("b1", 1), ManifestOf("b1", 3)};
  EXPECT_THAT(MissingMembers(parts), ElementsAre(MemberId(2)));
  EXPECT_TRUE(ThinRanges(parts).empty());
  parts[0].behind[5] = parts[0].behind[6] = parts[0].behind[9] = true;
  EXPECT_THAT(ThinRanges(parts), ElementsAre(ThinRange{5, 6, 1, 2}, ThinRange{9, 9, 1, 2}));
  EXPECT_EQ(TextOfRanges(ThinRanges(parts)), "partitions 5 to 6: 1 copy, 2 needed; partition 9: 1 copy, 2 needed");
}

TEST(BackupSetTest, ABucketWhereOneAckIsEnoughNeedsAllCopies) {
  std::vector<BackupManifest> parts = {ManifestOf("b1", 1), ManifestOf("b1", 2)};
  for (BackupManifest& part : parts) part.state.buckets[0].write_quorum = 1;
  EXPECT_THAT(ThinRanges(parts), ElementsAre(ThinRange{0, kPartitionCount - 1, 2, 3}));
}

TEST(BackupSetTest, TwoMissingMembersMayHaveAcknowledgedAWriteWithAHint) {
  ClusterState three = ManifestOf("b1", 1).state;
  EXPECT_FALSE(MayLackHints(three, 2)) << "there is no fallback";
  ClusterState four = *MakeInitialState(
      "token", 3, {{"a", "a:1", "a:2"}, {"b", "b:1", "b:2"}, {"c", "c:1", "c:2"}, {"d", "d:1", "d:2"}});
  EXPECT_FALSE(MayLackHints(four, 1));
  EXPECT_TRUE(MayLackHints(four, 2));
  four.buckets[0].mode = BucketMode::kStrict;
  EXPECT_FALSE(MayLackHints(four, 2));
}

TEST(BackupSetTest, WritesMayBeMissingIfTooFewPartsCanBeRead) {
  ClusterState four = *MakeInitialState(
      "token", 3, {{"a", "a:1", "a:2"}, {"b", "b:1", "b:2"}, {"c", "c:1", "c:2"}, {"d", "d:1", "d:2"}});
  const PartitionId partition(5);
  four.owners[5] = {MemberId(1), MemberId(2), MemberId(3)};
  BackupManifest a = ManifestOf("b1", 1);
  const BackupManifest b = ManifestOf("b1", 2), d = ManifestOf("b1", 4);
  const std::vector<const BackupManifest*> two_owners = {&a, &b, &d}, one_owner = {&a, &d}, no_fallback = {&a, &b};
  EXPECT_FALSE(MayLackWrites(four, partition, two_owners));
  EXPECT_TRUE(MayLackWrites(four, partition, one_owner));
  EXPECT_TRUE(MayLackWrites(four, partition, no_fallback)) << "the others may have acknowledged a write alone";
  a.behind[5] = true;
  EXPECT_TRUE(MayLackWrites(four, partition, two_owners));
}

TEST(BackupSetTest, ARemovedMemberHasNoPart) {
  std::vector<BackupManifest> parts = {ManifestOf("b1", 1), ManifestOf("b1", 2)};
  for (BackupManifest& part : parts) part.state.members[2].status = MemberStatus::kRemoved;
  EXPECT_THAT(MissingMembers(parts), ElementsAre());
  ClusterState state = *MakeInitialState(
      "token", 3, {{"a", "a:1", "a:2"}, {"b", "b:1", "b:2"}, {"c", "c:1", "c:2"}, {"d", "d:1", "d:2"}});
  state.members[3].status = MemberStatus::kRemoved;
  EXPECT_FALSE(MayLackHints(state, 2)) << "no fallback is left";
}

TEST(BackupSetTest, PartsOfDifferentBackupsAreRefused) {
  std::vector<BackupManifest> parts = {ManifestOf("b1", 1), ManifestOf("b1", 2)};
  EXPECT_TRUE(CheckOneBackup(parts).ok());
  parts[1].number = 99;
  EXPECT_THAT(std::string(CheckOneBackup(parts).message()), HasSubstr("a and b under the name b1"));
}

TEST(RestoredTest, P42AClusterMadeAnewFromTheSameSettingsIsAnotherOne) {
  const std::vector<BackupManifest> parts = {ManifestOf("b1", 1)};
  ClusterState now = parts[0].state;
  EXPECT_TRUE(IsSameCluster(parts, now));
  for (Member& member : now.members) member.store = StoreId(member.store.value() + 100);
  EXPECT_FALSE(IsSameCluster(parts, now));
}

TEST(RestoredTest, AClusterWhoseDisksWereAllReplacedInTurnIsTheSameOne) {
  std::vector<BackupManifest> parts = {ManifestOf("b1", 1)};
  parts[0].state.changes = {11, 12};
  ClusterState now = parts[0].state;
  for (Member& member : now.members) member.store = StoreId(member.store.value() + 100);
  now.changes = {12, 13, 14};
  EXPECT_TRUE(IsSameCluster(parts, now));
  now.changes = {21, 22, 23};
  EXPECT_FALSE(IsSameCluster(parts, now));
}

TEST(RestoredTest, P42OnlyABucketWithoutAPastTakesOldRecordsAsNew) {
  EXPECT_EQ(RestoreStamp(RestoreInto::kSame, Era(3), Era(8)), Era(3));
  EXPECT_EQ(RestoreStamp(RestoreInto::kNew, Era(3), Era(8)), Era(8));
  EXPECT_EQ(RestoreStamp(RestoreInto::kEmpty, Era(3), Era(8)), Era(0));
}

TEST(RestoredTest, P7VersionsOfOtherStoresMergeAsBefore) {
  const Object old = ObjectOf({DotOf(1, 1)}, {ValueOf(DotOf(1, 2), "old")});
  const Object next = ObjectOf({DotOf(1, 2)}, {ValueOf(DotOf(2, 1), "next")});
  const Object beside = ObjectOf({DotOf(1, 1)}, {ValueOf(DotOf(3, 1), "beside")});
  const auto renamed = [](const Object& object) { return WithOtherStores(object, ClusterId(7), BucketId(2)); };
  Object merged = old;
  Object merged_after = renamed(old);
  for (const Object& one : {next, beside}) {
    merged.Merge(one);
    merged_after.Merge(renamed(one));
  }
  ASSERT_EQ(merged_after.siblings().size(), 2u);
  EXPECT_EQ(merged_after, renamed(merged));
  EXPECT_EQ(merged_after, *Object::Decode(merged_after.Encode()));
  for (const VersionVector::Entry& entry : merged_after.vv().entries()) {
    for (uint64_t store : {1, 2, 3}) EXPECT_NE(entry.actor.store, StoreId(store));
  }
  EXPECT_NE(merged_after, WithOtherStores(merged, ClusterId(7), BucketId(3)));
}

}  // namespace backup_values_test
}  // namespace henge
