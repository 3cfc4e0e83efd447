// Tests the record of a linearizable key, and how its recent writes are remembered for retries.
#include "core/model/messages/key_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "core/model/messages/ballots.h"
#include "core/model/ring/slot.h"
#include "sequencer/model/write_log.h"

namespace henge {
namespace key_state_test {

using std::chrono::seconds;
using ::testing::ElementsAre;

constexpr int64_t kWallMs = 1'700'000'000'000;

RecordKey Key() { return {PartitionOf("k"), BucketId(2), "k"}; }

// Returns a held lock with one waiter, written at 1000 ms on its sequencer's clock. At that time the lock expires in 9
// s, and the waiter's place in the queue in 4 s.
KeyState HeldLock() {
  return {.ballot = BallotOf(Term(3), 8),
          .written_ms = 1000,
          .version = BallotOf(Term(2), 5),
          .value = "holder",
          .holder = 77,
          .ends_ms = 10'000,
          .expires_at_ms = kWallMs + 9000,
          .waiters = {{.holder = 78, .ends_ms = 5000}},
          .writes = {{.id = {1, 2}, .reply = KeptReply(KeptReply::Stored{3, -4}), .chosen = true}}};
}

TEST(KeyStateTest, ARecordHoldsTheWholeStateWithAndWithoutAValue) {
  KeyState state = HeldLock();
  EXPECT_EQ(*KeyState::FromBytes(state.ToRecord(Key(), kWallMs).Encode()), state);
  state.DropValue();
  const Object record = state.ToRecord(Key(), kWallMs);
  EXPECT_TRUE(record.siblings().front().tombstone);
  EXPECT_EQ(*KeyState::FromBytes(record.Encode()), state);
}

TEST(KeyStateTest, ACutStateIsDataLoss) {
  const KeyState state = HeldLock();
  const std::string bytes = state.ToRecord(Key(), kWallMs).siblings().front().value;
  for (size_t size = 0; size < bytes.size() - state.value.size(); ++size) {
    const Object cut = RecordUnder(state.ballot, Key(), {.value = bytes.substr(0, size)});
    EXPECT_TRUE(absl::IsDataLoss(KeyState::FromRecord(cut).status())) << size;
  }
}

TEST(KeyStateTest, T24ANewSequencerCountsOnlyTheAgeThatOwnersReport) {
  KeyState state = HeldLock();
  state.Adopt({.running_ms = 500'000, .wall_ms = kWallMs + 30'000}, /*age_ms=*/2000);
  EXPECT_FALSE(state.Expire(501'999));
  EXPECT_TRUE(state.Expire(502'000));
  EXPECT_TRUE(state.waiters.empty());
  EXPECT_FALSE(state.Expire(506'999));
  EXPECT_TRUE(state.Expire(507'000));
  EXPECT_FALSE(state.has_value());
}

TEST(KeyStateTest, T24ChangesOfTheSequencerDoNotKeepAValueForEver) {
  KeyState state = HeldLock();
  state.Adopt({.running_ms = 500'000, .wall_ms = state.expires_at_ms + kExpiryLateMsMax}, /*age_ms=*/0);
  state.Expire(500'000);
  EXPECT_FALSE(state.has_value());
}

TEST(KeyStateTest, T8AWriteLeavesTheRecordOnlyAfterAQuorumHasSeenItChosen) {
  KeyState state{.writes = {{.id = {1, 1}, .chosen = true}, {.id = {1, 2}}, {.id = {1, 3}}}};
  state.SettleWrites(2);
  EXPECT_THAT(state.writes, ElementsAre(RecentWrite{.id = {1, 2}, .chosen = true}, RecentWrite{.id = {1, 3}}));
}

TEST(KeptReplyTest, T8ItKeepsIntegersAndShortRepliesOfCommands) {
  for (const char* reply : {":-9223372036854775808\r\n", ":0\r\n", "+OK\r\n", "$9\r\n123456789\r\n"}) {
    EXPECT_EQ(KeptReply(KeptReply::OfCommand(reply).stored()).AsCommand(), reply);
  }
  EXPECT_EQ(KeptReply::OfCommand("$10\r\n1234567890\r\n").AsCommand(), std::nullopt);
  EXPECT_EQ(KeptReply::OfCommand(":7\r\n").stored(), (KeptReply::Stored{16, 7})) << "as release 0.3 has stored it";
}

TEST(BallotsTest, EachPartitionHasAPromiseKeyOfItsOwn) {
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    ASSERT_EQ(PartitionOf(PromiseKey(PartitionId(p)).key), PartitionId(p));
  }
}

TEST(WriteLogTest, T8ItSaysFromWhenOnItHasForgottenNothing) {
  const MonotonicTime start(seconds(100));
  WriteLog log(start, /*writes_max=*/2);
  log.Note({.id = {1, 1}, .reply = KeptReply(KeptReply::OfOperation{11, 5})}, start + seconds(1));
  log.Note({.id = {1, 2}}, start + seconds(2));
  EXPECT_EQ(log.Find({1, 1}).value_or(RecentWrite()).reply.AsOperation().number, 5);
  EXPECT_EQ(log.CompleteSince(Key()), start);
  log.Note({.id = {1, 3}}, start + seconds(3));
  EXPECT_FALSE(log.Find({1, 1}).has_value());
  EXPECT_EQ(log.CompleteSince(Key()), start + seconds(1));
  log.NoteErasure(Key(), start + seconds(4));
  EXPECT_EQ(log.CompleteSince(Key()), start + seconds(4));
  EXPECT_EQ(log.CompleteSince({PartitionOf("j"), BucketId(2), "j"}), start + seconds(2));
}

}  // namespace key_state_test
}  // namespace henge
