#include "node/shards/open_stores.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/test_support.h"

namespace henge {
namespace open_stores_test {

using storage_test::SimStore;

TEST(OpenStoresTest, P37AFullDiskHoldsUpTheStartAndDoesNotEndIt) {
  SimStore disk;
  disk.files->SetCapacity(0);
  int waits = 0;
  const auto wait = [&] {
    if (++waits == 3) disk.files->SetCapacity(uint64_t{1} << 40);
    return absl::OkStatus();
  };
  const absl::StatusOr<NodeStores> stores = OpenStores(disk.options, disk.workers, disk.tracer, nullptr, wait);
  ASSERT_TRUE(stores.ok()) << stores.status();
  EXPECT_EQ(waits, 3);
  EXPECT_EQ(disk.tracer.Count("StartWaitsForSpace"), 1) << "said once";
  EXPECT_TRUE(stores->engine->WriteMeta("note", "text").ok());
  EXPECT_TRUE(stores->hints->health().ok());
}

// The first store stays open meanwhile, so that its log is not read again.
TEST(OpenStoresTest, TheHintsAloneMayLackSpace) {
  SimStore disk;
  bool full = true;
  disk.plan = [&full](const sim::SimIo& io) {
    const bool hints = io.kind == sim::SimIoKind::kCreate && io.path.find("/hints/") != io.path.npos;
    return full && hints ? sim::SimFault::kNoSpace : sim::SimFault::kNone;
  };
  int waits = 0;
  const auto wait = [&] {
    full = ++waits < 3;
    return absl::OkStatus();
  };
  {
    const absl::StatusOr<NodeStores> stores = OpenStores(disk.options, disk.workers, disk.tracer, nullptr, wait);
    ASSERT_TRUE(stores.ok()) << stores.status();
    EXPECT_EQ(waits, 3);
    EXPECT_EQ(disk.Count(sim::SimIoKind::kLock, "/henge/LOCK"), 1u);
  }
  disk.plan = nullptr;
}

TEST(OpenStoresTest, TheWaitEndsWithTheProcess) {
  SimStore disk;
  disk.files->SetCapacity(0);
  const auto wait = [] { return absl::CancelledError("asked to end"); };
  const absl::Status ended = OpenStores(disk.options, disk.workers, disk.tracer, nullptr, wait).status();
  EXPECT_EQ(ended, absl::CancelledError("asked to end"));
}

TEST(OpenStoresTest, AnyOtherErrorIsReturnedAtOnce) {
  SimStore disk;
  disk.plan = [](const sim::SimIo& io) {
    return io.kind == sim::SimIoKind::kMakeDirectory ? sim::SimFault::kDenied : sim::SimFault::kNone;
  };
  const auto wait = []() -> absl::Status {
    ADD_FAILURE() << "space would not help";
    return absl::CancelledError("");
  };
  EXPECT_TRUE(absl::IsPermissionDenied(OpenStores(disk.options, disk.workers, disk.tracer, nullptr, wait).status()));
}

}  // namespace open_stores_test
}  // namespace henge
