// P15: a replica that may have lost data counts again only after a comparison with the other owners.
#include "core/model/trees/recovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/model/trees/recovery_record.h"

namespace henge {
namespace recovery_test {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

constexpr PartitionId kPartition(7);
constexpr MemberId kA(2);
constexpr MemberId kB(3);

// Whether the partition has stopped recovering.
bool Settle(Recovery& recovery, std::vector<MemberId> live, std::vector<MemberId> absent = {},
            PartitionId partition = kPartition) {
  recovery.Settle(partition, {.live = std::move(live), .absent = std::move(absent)});
  return !recovery.IsRecovering(partition);
}

TEST(RecoveryTest, P15EndsOnceEveryOtherOwnerWasHeard) {
  Recovery recovery;
  EXPECT_TRUE(Settle(recovery, {kA, kB})) << "nothing was lost";
  recovery.Lost(kPartition);
  EXPECT_TRUE(recovery.IsRecovering(kPartition));
  EXPECT_FALSE(recovery.IsRecovering(PartitionId(8)));
  EXPECT_FALSE(Settle(recovery, {kA, kB}));
  recovery.Ended(kPartition, kA, recovery.Begin());
  EXPECT_FALSE(Settle(recovery, {kA, kB}));
  recovery.Ended(PartitionId(8), kB, recovery.Begin());
  EXPECT_FALSE(Settle(recovery, {kA, kB})) << "another partition's exchange";
  recovery.Ended(kPartition, kB, recovery.Begin());
  EXPECT_TRUE(Settle(recovery, {kA, kB}));
  EXPECT_TRUE(recovery.empty());
  const RecoveryNews news = recovery.TakeNews();
  EXPECT_THAT(news.whole, ElementsAre(kPartition));
  EXPECT_THAT(news.lost, IsEmpty());
}

TEST(RecoveryTest, P15AnExchangeThatBeganBeforeTheLossProvesNothing) {
  Recovery recovery;
  const Recovery::Ticket before = recovery.Begin();
  recovery.Lost(kPartition);
  recovery.Ended(kPartition, kA, before);
  EXPECT_FALSE(Settle(recovery, {kA}));
  const Recovery::Ticket between = recovery.Begin();
  recovery.Lost(kPartition);
  recovery.Ended(kPartition, kA, between);
  EXPECT_FALSE(Settle(recovery, {kA})) << "more was lost since";
  recovery.Ended(kPartition, kA, recovery.Begin());
  EXPECT_TRUE(Settle(recovery, {kA}));
}

TEST(RecoveryTest, P24AnExchangeThatCountedDiscardedRecordsProvesNothing) {
  Recovery recovery;
  recovery.Lost(kPartition);
  recovery.BeginDiscard(kPartition);
  const Recovery::Ticket during = recovery.Begin();
  recovery.Ended(kPartition, kA, during);
  EXPECT_FALSE(Settle(recovery, {kA}));
  recovery.EndDiscard(kPartition);
  recovery.Ended(kPartition, kA, during);
  EXPECT_FALSE(Settle(recovery, {kA}));
  recovery.Ended(kPartition, kA, recovery.Begin());
  EXPECT_TRUE(Settle(recovery, {kA}));
}

TEST(RecoveryTest, P15ALossOfAnotherPartitionDoesNotVoidAnExchange) {
  Recovery recovery;
  recovery.Lost(kPartition);
  const Recovery::Ticket ticket = recovery.Begin();
  recovery.Lost(PartitionId(8));
  recovery.Ended(kPartition, kA, ticket);
  recovery.Ended(PartitionId(8), kA, ticket);
  EXPECT_THAT(recovery.Partitions(), ElementsAre(kPartition, PartitionId(8)));
  EXPECT_TRUE(Settle(recovery, {kA}));
  EXPECT_FALSE(Settle(recovery, {kA}, {}, PartitionId(8)));
}

TEST(RecoveryTest, P15WithoutAnAbsentOwnerTheCopyIsUnconfirmed) {
  Recovery recovery;
  recovery.Lost(kPartition);
  EXPECT_FALSE(Settle(recovery, {}, {kA, kB})) << "with all others down, nobody knows what was lost";
  recovery.Ended(kPartition, kA, recovery.Begin());
  EXPECT_FALSE(Settle(recovery, {kA, kB}));
  EXPECT_TRUE(Settle(recovery, {kA}, {kB})) << "the other owner went down";
  EXPECT_TRUE(recovery.Awaits(kPartition, kB));
  EXPECT_FALSE(recovery.Awaits(kPartition, kA));
  EXPECT_THAT(recovery.TakeNews().unconfirmed, ElementsAre(Pair(kPartition, ElementsAre(kA))));
  Settle(recovery, {kA, kB});
  EXPECT_TRUE(recovery.IsUnconfirmed(kPartition)) << "it is back, but was not compared";
  recovery.Ended(kPartition, kB, recovery.Begin());
  Settle(recovery, {kB}, {kA});
  EXPECT_THAT(recovery.TakeNews().whole, ElementsAre(kPartition));
}

TEST(RecoveryTest, APartitionIsLostIfTwoPassesFindNoWholeCopy) {
  for (const PeerCopy second : {PeerCopy::kPartial, PeerCopy::kWhole, PeerCopy::kAfterLoss}) {
    Recovery recovery;
    recovery.Lost(kPartition);
    recovery.Ended(kPartition, kA, recovery.Begin(), PeerCopy::kPartial);
    EXPECT_FALSE(Settle(recovery, {kA}));
    recovery.Ended(kPartition, kA, recovery.Begin(), second);
    EXPECT_TRUE(Settle(recovery, {kA}));
    EXPECT_EQ(recovery.TakeNews().lost.size(), second == PeerCopy::kWhole ? 0u : 1u);
  }
}

TEST(RecoveryTest, AFirstStartAndAPartitionThatMovedAwayAreNoLoss) {
  Recovery recovery;
  recovery.Lost(kPartition, RecoveryCause::kFirstStart);
  recovery.Ended(kPartition, kA, recovery.Begin(), PeerCopy::kPartial);
  EXPECT_TRUE(Settle(recovery, {kA}));
  recovery.Lost(kPartition);
  recovery.Drop(kPartition);
  EXPECT_THAT(recovery.TakeNews().lost, IsEmpty());
  recovery.Lost(kPartition);
  EXPECT_TRUE(Settle(recovery, {})) << "a single owner has no other to ask";
  EXPECT_THAT(recovery.TakeNews().lost, ElementsAre(kPartition));
}

TEST(RecoveryTest, ACopyCountsBeforeItsPartitionIsWhole) {
  Recovery recovery;
  recovery.Copied(kPartition);
  EXPECT_THAT(recovery.CopiedPartitions(), IsEmpty()) << "nothing was lost";
  recovery.Lost(kPartition);
  recovery.Lost(PartitionId(8));
  EXPECT_THAT(recovery.CopiedPartitions(), IsEmpty());
  recovery.Copied(kPartition);
  EXPECT_THAT(recovery.CopiedPartitions(), ElementsAre(kPartition));
  EXPECT_FALSE(Settle(recovery, {kA})) << "it proves nothing";
}

TEST(RecoveryRecordTest, SurvivesItsEncodingAndRefusesBrokenBytes) {
  const RecoveryRecord record{.recovering = {},
                              .unconfirmed = {{kPartition, {kA, kB}}, {PartitionId(16'383), {kB}}},
                              .unsourced = {kPartition},
                              .lost = {PartitionId(0)}};
  const std::string bytes = record.EncodeDetails();
  EXPECT_EQ(*RecoveryRecord::DecodeDetails(bytes), record);
  for (const std::string& broken : {std::string(), bytes.substr(0, bytes.size() - 1), bytes + "x"}) {
    EXPECT_TRUE(absl::IsDataLoss(RecoveryRecord::DecodeDetails(broken).status()));
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(RecoveryRecord::DecodeDetails("\x02").status()));
}

TEST(RecoveryRecordTest, MessagesSurviveTheirEncodingAndRefuseBrokenBytes) {
  LossReport report;
  report.whole.set(7).set(8);
  report.lost.set(8);
  const std::string bytes = report.Encode();
  EXPECT_EQ(*LossReport::Decode(bytes), report);
  EXPECT_EQ(report.Of(PartitionId(6)), PeerCopy::kPartial);
  EXPECT_EQ(report.Of(PartitionId(7)), PeerCopy::kWhole);
  EXPECT_EQ(report.Of(PartitionId(8)), PeerCopy::kAfterLoss);
  EXPECT_FALSE(LossReport::Decode(bytes.substr(1)).ok());
  EXPECT_EQ(*DecodeLossCall(EncodeLossCall(LossCall::kAcknowledge)), LossCall::kAcknowledge);
  for (const char* broken : {"", "\x01", "\x01\x03", "\x01\x01x"}) EXPECT_FALSE(DecodeLossCall(broken).ok());
}

}  // namespace recovery_test
}  // namespace henge
