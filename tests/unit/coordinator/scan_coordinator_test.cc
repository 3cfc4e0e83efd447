#include "coordinator/scan/scan_coordinator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/coordinator/fake_replica_caller.h"

namespace henge {
namespace scan_coordinator_test {

using ::testing::HasSubstr;
using namespace coordinator_test;
using node_test::FakeReplicaCaller;

class ScanTest : public ::testing::Test {
 protected:
  void PutAll(const std::string& key, const Object& object) {
    for (uint32_t m = 1; m <= 3; ++m) replicas_.Put(MemberId(m), key, object);
  }

  absl::StatusOr<ScanResultPage> Page(ScanQuery query) {
    std::optional<absl::StatusOr<ScanResultPage>> result;
    scans_.Run(std::move(query), [&result](absl::StatusOr<ScanResultPage> page) { result = std::move(page); });
    loop_.Run();
    EXPECT_TRUE(result.has_value());
    return result.has_value() ? *std::move(result) : absl::InternalError("no answer");
  }

  // Reads all pages from the start. Returns each key with its values, and fails if a key comes twice.
  std::map<std::string, std::vector<std::string>> Everything(ScanQuery query) {
    std::map<std::string, std::vector<std::string>> all;
    for (bool done = false; !done;) {
      auto page = Page(query);
      EXPECT_TRUE(page.ok()) << page.status();
      if (!page.ok()) return all;
      for (ScanRecord& record : page->records) {
        EXPECT_TRUE(all.emplace(record.key, record.values).second) << "twice: " << record.key;
      }
      query.cursor = page->cursor;
      done = page->done;
      ++pages_;
    }
    return all;
  }

  ManualClock clock_;
  ManualLoop loop_{clock_};
  FakeReplicaCaller replicas_{loop_};
  RingPtr ring_ = MakeRing(3);
  ScanCoordinator scans_{ScanSettings{}, MemberId(1), clock_, loop_, replicas_, ring_};
  int pages_ = 0;
};

TEST_F(ScanTest, AnEmptyClusterIsOnePage) {
  EXPECT_TRUE(Everything({}).empty());
  EXPECT_EQ(pages_, 1);
}

TEST_F(ScanTest, EveryLiveRecordComesOnceInPages) {
  for (int i = 0; i < 200; ++i) PutAll("key" + std::to_string(i), MakeObject({{1, 1, "v" + std::to_string(i)}}));
  for (int i = 0; i < 20; ++i) PutAll("{one}" + std::to_string(i), MakeObject({{1, 1, "v"}}));
  ScanQuery query;
  query.bytes_max = 500;
  const auto all = Everything(query);
  EXPECT_EQ(all.size(), 220u);
  EXPECT_EQ(all.at("key7"), std::vector<std::string>{"v7"});
  EXPECT_GT(pages_, 10);
}

TEST_F(ScanTest, WhatIsDeletedExpiredOrElsewhereIsNotShown) {
  PutAll("dead", MakeObject({{1, 1, "", true}}));
  PutAll("late", MakeObject({{1, 1, "v", false, clock_.wall.time_since_epoch().count() - 1}}));
  PutAll("alive", MakeObject({{1, 1, "v", false, clock_.wall.time_since_epoch().count() + 1000}}));
  for (uint32_t m = 1; m <= 3; ++m) replicas_.Put(MemberId(m), "other", MakeObject({{1, 1, "v"}}), BucketId(2));
  PutAll("prefixed", MakeObject({{1, 1, "v"}}));
  EXPECT_EQ(Everything({}).size(), 2u);
  ScanQuery query;
  query.prefix = "pre";
  const auto all = Everything(query);
  EXPECT_EQ(all.size(), 1u);
  EXPECT_TRUE(all.contains("prefixed"));
}

TEST_F(ScanTest, APrefixWithoutKeysCostsAFewMessages) {
  for (int i = 0; i < 2000; ++i) PutAll("key" + std::to_string(i), MakeObject({{1, 1, "v"}}));
  ScanQuery query;
  query.prefix = "nothing";
  EXPECT_TRUE(Everything(query).empty());
  EXPECT_EQ(pages_, 1);
  EXPECT_LE(replicas_.calls[MemberId(1)], 2);
  query.prefix = "key77";
  EXPECT_EQ(Everything(query).size(), 11u);
}

// Reading partition by partition would be thousands of rounds.
TEST_F(ScanTest, APageThatFillsUpIsReadInFewRounds) {
  for (int i = 0; i < 5000; ++i) PutAll("key" + std::to_string(i), MakeObject({{1, 1, std::string(100, 'v')}}));
  replicas_.items_per_page = 100;
  EXPECT_EQ(Everything({}).size(), 5000u);
  EXPECT_LE(pages_, 3);
  EXPECT_LT(replicas_.rounds, 2 * kPartitionCount / ScanSettings{}.window_max);
}

// Each page would otherwise begin with a single partition, and double from there.
TEST_F(ScanTest, APageBeginsWithAsManyPartitionsAsTheLastOneNeeded) {
  for (int i = 0; i < 5000; ++i) PutAll("key" + std::to_string(i), MakeObject({{1, 1, std::string(100, 'v')}}));
  replicas_.items_per_page = 100;
  ScanQuery query;
  query.bytes_max = 8000;
  EXPECT_EQ(Everything(query).size(), 5000u);
  EXPECT_LT(replicas_.rounds, 3 * pages_);
}

// Most partitions hold so much else that only a few are read at once.
TEST_F(ScanTest, FewKeysAmongManyOthersCostFewMessages) {
  for (int i = 0; i < 10000; ++i) PutAll("key" + std::to_string(i), MakeObject({{1, 1, std::string(500, 'v')}}));
  for (int i = 0; i < 5; ++i) PutAll("few" + std::to_string(i), MakeObject({{1, 1, "v"}}));
  ScanQuery query;
  query.prefix = "few";
  query.bytes_max = 1000;
  replicas_.items_per_page = 100;
  EXPECT_EQ(Everything(query).size(), 5u);
  EXPECT_LT(replicas_.calls[MemberId(1)], 300);
}

// Only one of the three owners has it, and a majority without it says that there is nothing.
TEST_F(ScanTest, PassesOverNothingThatAQuorumWouldShow) {
  for (uint32_t m : {2u, 3u}) replicas_.Put(MemberId(m), "late", MakeObject({{1, 1, "v"}}));
  EXPECT_EQ(Everything({}).size(), 1u) << "the first owner has missed the write";
}

TEST_F(ScanTest, ScansBesideOlderNodesThatDoNotSeek) {
  PutAll("k", MakeObject({{1, 1, "v"}}));
  replicas_.seeks = false;
  EXPECT_EQ(Everything({}).size(), 1u);
}

TEST_F(ScanTest, EachValueComesWithItsExpiry) {
  const int64_t late_ms = clock_.wall.time_since_epoch().count() + 1000;
  PutAll("lasting", MakeObject({{1, 1, "v"}}));
  PutAll("both", MakeObject({{1, 1, "a"}, {2, 1, "b", false, late_ms}}));
  const auto page = Page({});
  ASSERT_TRUE(page.ok()) << page.status();
  ASSERT_EQ(page->records.size(), 2u);
  EXPECT_EQ(page->now_ms, late_ms - 1000);
  for (const ScanRecord& record : page->records) {
    EXPECT_EQ(record.expires_at_ms, record.key == "both" ? std::vector<int64_t>({0, late_ms}) : std::vector<int64_t>());
  }
}

TEST_F(ScanTest, OneOwnerIsEnoughIfTheCallerSaysSo) {
  PutAll("k", MakeObject({{1, 1, "v"}}));
  replicas_.down = {MemberId(2), MemberId(3)};
  ScanQuery query;
  query.has_quorum = true;
  query.quorum = 1;
  EXPECT_EQ(Everything(query).size(), 1u);
}

TEST_F(ScanTest, AMajorityOfOwnersIsMerged) {
  replicas_.Put(MemberId(2), "half", MakeObject({{1, 1, "left"}}));
  replicas_.Put(MemberId(3), "half", MakeObject({{2, 1, "right"}}));
  ScanQuery all;
  all.has_quorum = true;
  all.quorum = 3;
  EXPECT_EQ(Everything(all).at("half").size(), 2u);
}

TEST_F(ScanTest, ADeadOwnerIsReplacedByAnother) {
  PutAll("k", MakeObject({{1, 1, "v"}}));
  replicas_.down.insert(MemberId(2));
  EXPECT_EQ(Everything({}).size(), 1u);
  replicas_.down.insert(MemberId(3));
  const auto page = Page({});
  EXPECT_EQ(page.status().code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(page.status().message(), HasSubstr("1 of 2 needed owners"));
  EXPECT_THAT(page.status().message(), HasSubstr("down"));
}

TEST_F(ScanTest, APatientScanAsksAgainUntilItsDeadline) {
  PutAll("k", MakeObject({{1, 1, "v"}}));
  replicas_.down = {MemberId(2), MemberId(3)};
  ScanQuery query;
  query.patient = true;
  query.budget = std::chrono::seconds(2);
  std::optional<absl::StatusOr<ScanResultPage>> result;
  const auto run = [&] {
    result.reset();
    scans_.Run(query, [&result](absl::StatusOr<ScanResultPage> page) { result = std::move(page); });
    loop_.Pass(std::chrono::milliseconds(1700));
    EXPECT_FALSE(result.has_value());
  };
  run();
  EXPECT_LT(replicas_.calls[MemberId(1)], 20) << "less and less often";
  replicas_.down = {MemberId(2)};
  loop_.Pass(std::chrono::milliseconds(200));
  ASSERT_TRUE(result.has_value());
  ASSERT_TRUE(result->ok()) << result->status();
  EXPECT_EQ((*result)->records.size(), 1u);

  replicas_.down = {MemberId(2), MemberId(3)};
  run();
  loop_.Pass(std::chrono::milliseconds(300));
  ASSERT_TRUE(result.has_value());
  EXPECT_EQ(result->status().code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_THAT(result->status().message(), HasSubstr("1 of 2 needed owners"));
}

TEST_F(ScanTest, PatientScansThatPauseHoldNobodyUp) {
  replicas_.down = {MemberId(2), MemberId(3)};
  int ended = 0;
  for (int i = 0; i < 2 * ScanSettings{}.scans_max; ++i) {
    scans_.Run({.patient = true}, [&ended](const absl::StatusOr<ScanResultPage>&) { ++ended; });
  }
  loop_.Pass(std::chrono::seconds(1));
  EXPECT_TRUE(Page({.quorum = 1, .has_quorum = true}).ok()) << "this node alone can serve it";
  EXPECT_EQ(ended, 0);
}

TEST_F(ScanTest, BadQueriesAreRefused) {
  ScanQuery query;
  query.bucket = "nonsense";
  EXPECT_EQ(Page(query).status().code(), absl::StatusCode::kNotFound);
  query.bucket = "default";
  query.cursor = "nonsense";
  EXPECT_EQ(Page(query).status().code(), absl::StatusCode::kInvalidArgument);
  query.cursor = "";
  query.has_quorum = true;
  query.quorum = 0;
  EXPECT_EQ(Page(query).status().code(), absl::StatusCode::kInvalidArgument);
  query.quorum = 4;
  EXPECT_EQ(Page(query).status().code(), absl::StatusCode::kInvalidArgument);
}

TEST_F(ScanTest, ManyScansWaitForTheirTurnAndMoreThanAllowedAreRefused) {
  int answered = 0;
  const int most = ScanSettings{}.scans_max + ScanSettings{}.waiting_max;
  for (int i = 0; i < most; ++i) {
    scans_.Run({}, [&answered](absl::StatusOr<ScanResultPage>) { ++answered; });
  }
  std::optional<absl::Status> refused;
  scans_.Run({}, [&refused](absl::StatusOr<ScanResultPage> page) { refused = page.status(); });
  ASSERT_TRUE(refused.has_value());
  EXPECT_EQ(refused->code(), absl::StatusCode::kResourceExhausted);
  loop_.Run();
  EXPECT_EQ(answered, most);
  EXPECT_TRUE(Page({}).ok());
}

TEST_F(ScanTest, ScansReadFewerPartitionsAtOnceIfTheirAnswersMayFillTheMemory) {
  for (int i = 0; i < 5000; ++i) PutAll("key" + std::to_string(i), MakeObject({{1, 1, std::string(100, 'v')}}));
  replicas_.items_per_page = 100;
  constexpr int kScans = 4, kFit = 8, kOwners = 2;
  ScanCoordinator scans(ScanSettings{.read_bytes_max = kFit * kOwners * kValueBytesMax}, MemberId(1), clock_, loop_,
                        replicas_, ring_);
  int answered = 0;
  for (int i = 0; i < kScans; ++i) {
    scans.Run({.bytes_max = 20'000}, [&answered](const absl::StatusOr<ScanResultPage>& page) {
      if (page.ok() && page->records.size() > 50) ++answered;
    });
  }
  loop_.Run();
  EXPECT_EQ(answered, kScans);
  EXPECT_GE(replicas_.open_max, kFit * kOwners);
  EXPECT_LE(replicas_.open_max, (kFit + kScans) * kOwners) << "each scan may read one partition in any case";
}

TEST_F(ScanTest, DrainWaitsForTheScansUnderWay) {
  bool answered = false;
  bool idle = false;
  scans_.Run({}, [&answered](absl::StatusOr<ScanResultPage> page) { answered = page.ok(); });
  scans_.Drain([&] {
    EXPECT_TRUE(answered);
    idle = true;
  });
  EXPECT_FALSE(idle);
  loop_.Run();
  EXPECT_TRUE(idle);
  EXPECT_EQ(Page({}).status().code(), absl::StatusCode::kUnavailable);
}

// The values of one partition, and then of several, so that a page is cut within a partition and between two.
TEST_F(ScanTest, APageFitsTheDefaultMessageOfGrpcWheneverOneRecordDoes) {
  const std::string value(kValueBytesMax, 'v');
  for (int i = 0; i < 12; ++i) {
    const std::string key = (i < 6 ? "{one}" : "") + std::to_string(i);
    PutAll(key, i % 2 == 0 ? MakeObject({{1, 1, value}})
                           : MakeObject({{1, 1, value}, {2, 1, value + "2"}, {3, 1, value + "3"}}));
  }
  std::multiset<std::string> keys;
  ScanQuery query{.bytes_max = 4 << 20};
  for (bool done = false; !done;) {
    const auto page = Page(query);
    ASSERT_TRUE(page.ok()) << page.status();
    size_t bytes = page->cursor.size();
    for (const ScanRecord& record : page->records) {
      keys.insert(record.key);
      for (const std::string& one : record.values) bytes += one.size();
    }
    EXPECT_LT(bytes, size_t{4} << 20);
    query.cursor = page->cursor;
    done = page->done;
  }
  EXPECT_EQ(keys.size(), 12u);
  EXPECT_EQ(std::set(keys.begin(), keys.end()).size(), 12u);
}

}  // namespace scan_coordinator_test
}  // namespace henge
