#include "sequencer/model/batch_pipeline.h"

#include <gtest/gtest.h>

#include <random>
#include <set>
#include <utility>

namespace henge::batch_pipeline_test {

using Backlog = BatchPipeline::Backlog;
using Choice = BatchPipeline::Choice;
using State = BatchPipeline::State;

constexpr Backlog kKeys{.open_batch = true, .open_keys = true};
constexpr Backlog kWaiters{.open_batch = true};
constexpr Backlog kArrivals{.arrivals = true};
constexpr Backlog kBoth{.open_batch = true, .open_keys = true, .arrivals = true};

Choice Next(BatchPipeline& pipeline, const Backlog& backlog) {
  EXPECT_TRUE(pipeline.Schedule(backlog));
  return pipeline.Choose(backlog);
}

TEST(BatchPipelineTest, T5ABatchLeavesOnlyOnceTheOneBeforeIsCommitted) {
  BatchPipeline pipeline;
  EXPECT_FALSE(pipeline.Schedule({}));
  EXPECT_TRUE(pipeline.Schedule(kKeys));
  EXPECT_FALSE(pipeline.Schedule(kKeys));
  ASSERT_EQ(pipeline.Choose(kKeys), Choice::kOpenBatch);
  EXPECT_EQ(pipeline.SendOpenBatch(), 1U);
  EXPECT_FALSE(pipeline.Schedule(kBoth));
  EXPECT_FALSE(pipeline.IsCommitted(1));
  pipeline.OnCommit(1);
  EXPECT_TRUE(pipeline.IsCommitted(1));
  EXPECT_TRUE(pipeline.is_idle());
  ASSERT_EQ(Next(pipeline, kKeys), Choice::kOpenBatch);
  EXPECT_EQ(pipeline.SendOpenBatch(), 2U);
}

TEST(BatchPipelineTest, ArrivalsAndJobsTakeTurns) {
  BatchPipeline pipeline;
  for (uint64_t batch = 1; batch <= 3; ++batch) {
    ASSERT_EQ(Next(pipeline, kBoth), Choice::kArrivals);
    pipeline.OnCommit(0);
    EXPECT_FALSE(pipeline.IsCommitted(batch));
    ASSERT_EQ(Next(pipeline, kBoth), Choice::kOpenBatch);
    pipeline.OnCommit(pipeline.SendOpenBatch());
  }
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(Next(pipeline, kArrivals), Choice::kArrivals);
    pipeline.OnCommit(0);
  }
}

TEST(BatchPipelineTest, T50NoArrivalsOvertakeAnAnnouncedBatch) {
  BatchPipeline pipeline;
  ASSERT_EQ(Next(pipeline, kKeys), Choice::kOpenBatch);
  EXPECT_FALSE(pipeline.sends_large_batch());
  pipeline.Announce();
  EXPECT_FALSE(pipeline.Schedule(kBoth));
  ASSERT_EQ(pipeline.Choose(kBoth), Choice::kOpenBatch);
  const uint64_t batch = pipeline.SendOpenBatch();
  EXPECT_FALSE(pipeline.is_open_batch_announced());
  EXPECT_TRUE(pipeline.sends_large_batch());
  pipeline.OnCommit(batch);
  EXPECT_FALSE(pipeline.sends_large_batch());
}

TEST(BatchPipelineTest, T46ALongJobHoldsBackKeysButNoEmptyBatch) {
  BatchPipeline pipeline;
  pipeline.Reserve();
  EXPECT_FALSE(pipeline.is_idle());
  ASSERT_EQ(Next(pipeline, kKeys), Choice::kOpenBatch);
  pipeline.OnCommit(pipeline.SendOpenBatch());
  pipeline.Hold();
  ASSERT_EQ(Next(pipeline, kWaiters), Choice::kOpenBatch);
  pipeline.OnCommit(pipeline.SendOpenBatch());
  EXPECT_EQ(Next(pipeline, kKeys), Choice::kNothing);
  EXPECT_TRUE(pipeline.Release());
  EXPECT_EQ(Next(pipeline, kKeys), Choice::kOpenBatch);
}

TEST(BatchPipelineTest, ASlowOwnDiskStopsThePipelineAtItsBound) {
  BatchPipeline pipeline;
  for (int i = 0; i < BatchPipeline::kOwnWritesMax; ++i) {
    ASSERT_EQ(Next(pipeline, kKeys), Choice::kOpenBatch);
    const uint64_t batch = pipeline.SendOpenBatch();
    pipeline.OnOwnWriteBegun();
    pipeline.OnCommit(batch);
  }
  EXPECT_FALSE(pipeline.Schedule(kBoth));
  EXPECT_TRUE(pipeline.CheckInvariants(kBoth).ok());
  pipeline.OnOwnWriteDone();
  EXPECT_TRUE(pipeline.Schedule(kBoth));
}

TEST(BatchPipelineTest, ABatchInFlightMayBeCommittedAfterTheEnd) {
  BatchPipeline pipeline;
  ASSERT_EQ(Next(pipeline, kKeys), Choice::kOpenBatch);
  const uint64_t batch = pipeline.SendOpenBatch();
  EXPECT_TRUE(pipeline.End());
  EXPECT_FALSE(pipeline.End());
  pipeline.OnCommit(batch);
  EXPECT_TRUE(pipeline.IsCommitted(batch));
  EXPECT_EQ(pipeline.state(), State::kEnded);
  EXPECT_FALSE(pipeline.Schedule(kKeys));
}

TEST(BatchPipelineTest, TheInvariantsShowWorkThatNobodyWillSend) {
  BatchPipeline pipeline;
  EXPECT_FALSE(pipeline.CheckInvariants(kKeys).ok());
  EXPECT_TRUE(pipeline.Schedule(kKeys));
  EXPECT_TRUE(pipeline.CheckInvariants(kKeys).ok());
  EXPECT_FALSE(pipeline.CheckInvariants({}).ok());
  pipeline.End();
  EXPECT_FALSE(pipeline.CheckInvariants(kArrivals).ok());
}

TEST(BatchPipelineDeathTest, ASecondBatchInFlightEndsTheProcess) {
  BatchPipeline pipeline;
  ASSERT_EQ(Next(pipeline, kKeys), Choice::kOpenBatch);
  pipeline.SendOpenBatch();
  EXPECT_DEATH(pipeline.SendOpenBatch(), "IsChoosing");
}

// Drives a pipeline as its real user, the class Tenure, does. Counters stand in for the batches of writes.
class Driver {
 public:
  explicit Driver(uint64_t seed) : random_(seed) {}

  // Adds work for the next batch, or begins or advances a job that runs in several steps.
  void AddWork() {
    const uint64_t draw = random_() % 8;
    if (draw == 0 && !pipeline_.is_reserved()) pipeline_.Reserve();
    if (draw == 1 && pipeline_.is_reserved()) pipeline_.Hold();
    if (draw == 2) ++arrivals_;
    if (draw == 3) has_waiters_ = true;
    if (draw > 3) has_keys_ = true;
    pipeline_.Schedule(backlog());
  }

  // Triggers one random event that the pipeline may be waiting for. A write to the local disk completes least often.
  void Advance() {
    const uint64_t draw = random_() % 16;
    if (draw == 0 && own_writes_ > 0) {
      --own_writes_;
      pipeline_.OnOwnWriteDone();
      pipeline_.Schedule(backlog());
    } else if (draw == 1 && pipeline_.is_reserved()) {
      if (pipeline_.Release()) pipeline_.Schedule(backlog());
    } else if (pipeline_.state() == State::kScheduled || pipeline_.state() == State::kAnnouncing) {
      Send();
    } else if (pipeline_.state() != State::kIdle) {
      pipeline_.OnCommit(std::exchange(in_flight_, 0));
      pipeline_.Schedule(backlog());
    }
  }

  Backlog backlog() const { return {has_keys_ || has_waiters_, has_keys_, arrivals_ > 0}; }
  const BatchPipeline& pipeline() const { return pipeline_; }

 private:
  void Send() {
    const Choice choice = pipeline_.Choose(backlog());
    if (choice == Choice::kNothing) return;
    if (choice == Choice::kArrivals) {
      --arrivals_;
    } else if (!pipeline_.is_open_batch_announced() && random_() % 4 == 0) {
      return pipeline_.Announce();
    } else {
      in_flight_ = pipeline_.SendOpenBatch();
      has_keys_ = has_waiters_ = false;
    }
    ++own_writes_;
    pipeline_.OnOwnWriteBegun();
  }

  std::mt19937_64 random_;
  BatchPipeline pipeline_;
  bool has_keys_ = false;
  bool has_waiters_ = false;
  int arrivals_ = 0;
  int own_writes_ = 0;
  uint64_t in_flight_ = 0;
};

TEST(BatchPipelineTest, AnyOrderOfEventsKeepsTheInvariantsAndSendsAllWork) {
  constexpr int kBusySteps = 300;
  constexpr int kSteps = 3000;
  std::set<State> seen;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Driver driver(seed);
    for (int step = 0; step < kSteps; ++step) {
      if (step < kBusySteps && step % 3 == 0) {
        driver.AddWork();
      } else {
        driver.Advance();
      }
      seen.insert(driver.pipeline().state());
      ASSERT_EQ(driver.pipeline().CheckInvariants(driver.backlog()), absl::OkStatus()) << seed << " " << step;
    }
    EXPECT_TRUE(driver.pipeline().is_idle()) << seed;
    EXPECT_FALSE(driver.backlog().open_batch || driver.backlog().arrivals) << seed;
  }
  EXPECT_EQ(seen.size(), 5U) << "each state but kEnded occurs";
}

}  // namespace henge::batch_pipeline_test
