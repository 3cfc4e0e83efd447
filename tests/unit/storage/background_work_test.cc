#include "storage/rocksdb/database/background_work.h"

#include <gtest/gtest.h>
#include <rocksdb/env.h>

#include <numeric>

namespace henge::storage_test {
namespace background_work_test {

// Its time is `micros`.
class StandingEnv : public rocksdb::EnvWrapper {
 public:
  StandingEnv() : EnvWrapper(rocksdb::Env::Default()) {}
  uint64_t NowMicros() override { return micros; }
  uint64_t micros = 1'000'000;
};

class BackgroundWorkTest : public ::testing::Test {
 protected:
  void Change(const char* family, rocksdb::WriteStallCondition to) {
    rocksdb::WriteStallInfo info;
    info.cf_name = family;
    info.condition.cur = to;
    info.condition.prev = rocksdb::WriteStallCondition::kNormal;
    work.OnStallConditionsChanged(info);
  }

  // The cells of a histogram: a count for each bucket, then the sum in microseconds.
  std::vector<uint64_t> Cells(std::string_view name) const {
    FigureList list;
    list.Add(work.figures());
    for (const FigureList::Reading& reading : list.readings()) {
      if (name == reading.info.name) return reading.values;
    }
    return {0};
  }
  uint64_t StalledMicros() const { return Cells("henge_storage_stall_duration_seconds").back(); }
  uint64_t Stalls() const {
    const std::vector<uint64_t> cells = Cells("henge_storage_stall_duration_seconds");
    return std::accumulate(cells.begin(), cells.end() - 1, uint64_t{0});
  }

  StandingEnv env;
  BackgroundWork work{env};
};

TEST_F(BackgroundWorkTest, AStallLastsUntilNoFamilyIsBehind) {
  Change("default", rocksdb::WriteStallCondition::kDelayed);
  env.micros += 1000;
  Change("leaves", rocksdb::WriteStallCondition::kStopped);
  Change("default", rocksdb::WriteStallCondition::kNormal);
  env.micros += 500;
  EXPECT_EQ(StalledMicros(), 1500u) << "it counts before its end";
  Change("leaves", rocksdb::WriteStallCondition::kNormal);
  env.micros += 7000;
  EXPECT_EQ(StalledMicros(), 1500u);
  EXPECT_EQ(Stalls(), 1u);
}

TEST_F(BackgroundWorkTest, CountsTheBytesAndTimeOfJobs) {
  rocksdb::FlushJobInfo flush;
  flush.table_properties.data_size = 100;
  flush.table_properties.index_size = 20;
  flush.table_properties.filter_size = 3;
  work.OnFlushCompleted(nullptr, flush);
  rocksdb::CompactionJobInfo compaction;
  compaction.stats.total_output_bytes = 700;
  compaction.stats.total_output_bytes_blob = 50;
  compaction.stats.elapsed_micros = 9000;
  work.OnCompactionCompleted(nullptr, compaction);
  const StoreFigures figures = work.figures();
  EXPECT_EQ(figures.flushed_bytes, 123u);
  EXPECT_EQ(figures.compacted_bytes, 750u);
  EXPECT_EQ(Cells("henge_storage_compaction_duration_seconds").back(), 9000u);
}

}  // namespace background_work_test
}  // namespace henge::storage_test
