#include "client/src/calls/call_slots.h"

#include <gtest/gtest.h>

#include <vector>

namespace henge::sdk {
namespace call_slots_test {

constexpr SteadyTime kStart = SteadyTime() + std::chrono::seconds(100);

struct Holder final : SlotHolder {
  void OnSlot() override { ++slots; }
  void OnRetired() override { ++retirements; }

  int slots = 0;
  int retirements = 0;
};

// Returns the holders of all slots, and then three that wait.
std::vector<std::shared_ptr<Holder>> Overfill(CallSlots& slots) {
  std::vector<std::shared_ptr<Holder>> holders;
  for (size_t i = 0; i < kSingleCallsMax + 3; ++i) {
    EXPECT_EQ(slots.Enter(holders.emplace_back(std::make_shared<Holder>())), i < kSingleCallsMax);
  }
  return holders;
}

TEST(CallSlotsTest, AFreeSlotGoesToTheFirstCallThatStillWaits) {
  CallSlots slots;
  const auto holders = Overfill(slots);
  slots.Leave(holders[kSingleCallsMax].get());
  EXPECT_EQ(holders[kSingleCallsMax + 1]->slots, 0) << "a call that gives up waiting frees no slot";
  slots.Leave(holders[0].get());
  EXPECT_EQ(holders[kSingleCallsMax]->slots, 0);
  EXPECT_EQ(holders[kSingleCallsMax + 1]->slots, 1);
  EXPECT_EQ(holders[kSingleCallsMax + 2]->slots, 0);
  slots.Leave(holders[kSingleCallsMax + 1].get());
  EXPECT_EQ(holders[kSingleCallsMax + 2]->slots, 1);
}

TEST(CallSlotsTest, CancellationsCountUntilAnAnswerThatComesASecondLater) {
  CallSlots slots;
  slots.NoteAnswer(kStart);
  for (int i = 0; i < kCancellationsMax; ++i) ASSERT_TRUE(slots.TakeCancellation());
  EXPECT_FALSE(slots.TakeCancellation());
  slots.NoteAnswer(kStart + std::chrono::milliseconds(999));
  EXPECT_FALSE(slots.TakeCancellation());
  slots.NoteAnswer(kStart + std::chrono::seconds(1));
  EXPECT_TRUE(slots.TakeCancellation());
}

TEST(CallSlotsTest, ARetiredChannelTellsAllItsCallsAndBeginsNoneThatWaited) {
  CallSlots slots;
  const auto holders = Overfill(slots);
  slots.Retire();
  for (const auto& holder : holders) {
    slots.Leave(holder.get());
    EXPECT_EQ(holder->retirements, 1);
    EXPECT_EQ(holder->slots, 0);
  }
}

}  // namespace call_slots_test
}  // namespace henge::sdk
