// Scripted scenarios with two sites: the replication of consistent snapshots, merges, and links with little bandwidth.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "redis/command_table.h"
#include "sites/model/staged_cuts.h"
#include "tests/sim/sites/site_merges.h"
#include "tests/sim/sites/site_operators.h"
#include "tests/sim/sites/site_rest.h"

namespace henge::sim::standby_test {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr int kEast = 0;
constexpr int kWest = 1;
constexpr uint64_t kMegabit = 125'000;
constexpr int kKeys = 200;

class StandbyTest : public ::testing::Test {
 protected:
  void Begin(const SceneOptions& options = SmallSite()) {
    sites_.Found("east", options);
    sites_.Found("west", options);
    ASSERT_EQ(sites_.Init(kEast), absl::OkStatus());
    ASSERT_EQ(sites_.Add(kWest, kEast), absl::OkStatus());
    ASSERT_EQ(sites_.CreateShared(kEast, {.name = "carts"}), absl::OkStatus());
    ASSERT_EQ(sites_.CreateShared(kEast, {.name = "web", .kind = "typed"}), absl::OkStatus());
    ASSERT_EQ(sites_.CreateShared(kEast, {.name = "jobs", .kind = "typed"}, ShareWriters::kHome), absl::OkStatus());
    ASSERT_TRUE(sites_.Until([this] { return sites_.Serves(kWest, "jobs"); }, minutes(1)));
    Flush();
  }

  void TearDown() override {
    for (int site = 0; site < sites_.size(); ++site) EXPECT_THAT(sites_.at(site).Troubles(), IsEmpty());
  }

  void Flush() {
    const int64_t now_ms = sites_.WallMs();
    ASSERT_TRUE(sites_.Until([&] { return sites_.StatusOf(kEast, kWest).recovery_point_ms >= now_ms; }, minutes(2)));
  }

  RespValue Jobs(int site, CommandWords words) { return sites_.Command(site, "jobs", std::move(words)); }
  RespValue Web(int site, CommandWords words) { return sites_.Command(site, "web", std::move(words)); }
  PartitionId PartitionOfJobs() { return StoredKey(*sites_.RingOf(kWest)->state().FindBucket("jobs"), "").partition; }
  int OwnerAt(int site, size_t place) {
    return static_cast<int>(sites_.RingOf(site)->Owners(PartitionOfJobs())[place].value());
  }

  StagedCut Staged() {
    const Object list = sites_.at(kWest).node(OwnerAt(kWest, 1)).ReadRecord(StagedListKey(PartitionOfJobs()));
    const std::vector<StagedCut> cuts = StagedCutsIn(list);
    return cuts.empty() ? StagedCut() : cuts.front();
  }

  // Lets a site catch up over a slow link, and runs `disturb` once half of the data has crossed. Returns the ratio of
  // the bytes sent to the bytes of the values.
  double CrossingsBeside(const std::function<void()>& disturb) {
    Begin();
    sites_.links().Narrow(kMegabit);
    sites_.links().CutBoth(kEast, kWest);
    constexpr uint64_t kValueBytes = 20'000;
    for (int i = 1; i <= kKeys; ++i) Jobs(kEast, {"SET", absl::StrCat(i), std::string(kValueBytes, 'v')});
    sites_.Run(seconds(10));
    const uint64_t sent = sites_.links().figures().bytes;
    sites_.links().Heal();
    EXPECT_TRUE(
        sites_.Until([&] { return sites_.links().figures().bytes > sent + kKeys / 2 * kValueBytes; }, minutes(1)));
    disturb();
    Flush();
    EXPECT_EQ(KeysAtWest(), kKeys);
    return static_cast<double>(sites_.links().figures().bytes - sent) / (kKeys * kValueBytes);
  }

  // Has one script write more keys than the journal holds, while the link is down.
  void BeginLargeCatchUp() {
    SceneOptions options = SmallSite();
    options.sites = {.journal_bytes_max = 4096, .cut_part_bytes = 2048};
    options.backups = &folder_;
    Begin(options);
    sites_.links().CutBoth(kEast, kWest);
    Jobs(kEast, {"EVAL", "for i = 1, ARGV[1] do redis.call('SET', i, ARGV[2]) end", "0", absl::StrCat(kKeys),
                 std::string(1000, 'v')});
    sites_.Run(seconds(5));
    sites_.links().Heal();
  }

  void RunUntil(const std::function<bool()>& holds) {
    for (int step = 0; step < 10'000 && !holds(); ++step) sites_.Run(milliseconds(2));
    ASSERT_TRUE(holds());
  }

  int64_t KeysAtWest() {
    const CommandWords count = {"EVAL",
                                "local n = 0 for i = 1, ARGV[1] do n = n + redis.call('EXISTS', i) end return n", "0",
                                absl::StrCat(kKeys)};
    RespValue keys;
    EXPECT_TRUE(
        sites_.Until([&] { return (keys = Jobs(kWest, count)).kind == RespValue::Kind::kInteger; }, minutes(1)));
    return keys.integer;
  }

  void FailOver() {
    for (const auto& node : sites_.at(kEast).nodes()) node->TakeAway();
    const SiteOrder order{.action = SiteOrder::Action::kMoveHome, .site = "west", .force = true, .bucket = "jobs"};
    ASSERT_EQ(sites_.Order(kWest, order).status(), absl::OkStatus());
  }

  bool BackUpWest(uint64_t number) {
    std::optional<bool> is_kept;
    TakeSiteBackup(sites_.at(kWest), folder_, number, [&is_kept](bool kept) { is_kept = kept; });
    RunUntil([&is_kept] { return is_kept.has_value(); });
    return is_kept.value_or(false);
  }

  SimBackupFolder folder_;  // only west takes backups
  SiteScenes sites_{1, {.delay = milliseconds(20)}};
};

TEST_F(StandbyTest, S32ACompleteCutIsFinishedAfterTheHomeAndTheSequencerHaveDied) {
  BeginLargeCatchUp();
  RunUntil([this] { return Staged().applied > 3; });
  ASSERT_TRUE(Staged().is_due());
  sites_.at(kWest).node(OwnerAt(kWest, 0)).PowerLoss();
  FailOver();
  EXPECT_EQ(KeysAtWest(), kKeys);
}

TEST_F(StandbyTest, S32AListingWaitsForTheRestOfACut) {
  BeginLargeCatchUp();
  RunUntil([this] { return Staged().applied > 0; });
  EXPECT_EQ(Jobs(kWest, {"KEYS", "*"}).elements.size(), size_t{kKeys});
}

TEST_F(StandbyTest, S32NoBackupHasHalfACut) {
  BeginLargeCatchUp();
  RunUntil([this] { return Staged().applied > 0; });
  EXPECT_FALSE(BackUpWest(1));
  Flush();
  ASSERT_TRUE(BackUpWest(2));
  const absl::StatusOr<std::string> copy = RestoreJobs(sites_, kWest, 2);
  ASSERT_EQ(copy.status(), absl::OkStatus());
  EXPECT_EQ(sites_.Command(kWest, *copy, {"KEYS", "*"}).elements.size(), size_t{kKeys});
}

TEST_F(StandbyTest, S32AnIncompleteCutNeverShowsAndIsFreed) {
  BeginLargeCatchUp();
  RunUntil([this] { return Staged().parts > 3; });
  const RecordKey part = StagedPartKey(PartitionOfJobs(), Staged(), 0);
  FailOver();
  EXPECT_EQ(KeysAtWest(), 0);
  sites_.Run(seconds(5));  // the last parts are still on the link
  sites_.AdvanceClocks(kWest, std::chrono::hours(2));
  sites_.Run(seconds(70));
  EXPECT_EQ(sites_.at(kWest).node(1).ReadRecord(part).siblings()[0].value, "");
  EXPECT_EQ(KeysAtWest(), 0);
}

TEST_F(StandbyTest, S32ALargeCutGoesOnWhereAnOutageHasStoppedIt) {
  BeginLargeCatchUp();
  RunUntil([this] { return Staged().parts > kKeys / 3; });
  sites_.links().CutBoth(kEast, kWest);
  sites_.Run(seconds(20));
  sites_.links().Heal();
  Flush();
  EXPECT_EQ(KeysAtWest(), kKeys);
  EXPECT_LT(sites_.StatusOf(kWest, kEast).shipped_records, kKeys * 12 / 10);
}

TEST_F(StandbyTest, S30TheRecoveryPointAdvancesWhileTheJournalKeepsOverflowing) {
  BeginLargeCatchUp();
  const int64_t healed_ms = sites_.WallMs();
  const auto writes_and_looks = [&] {
    Jobs(kEast, {"EVAL", "for i = 1, 40 do redis.call('INCR', 'hot' .. i) end", "0"});
    return sites_.StatusOf(kEast, kWest).recovery_point_ms >= healed_ms;
  };
  EXPECT_TRUE(sites_.Until(writes_and_looks, seconds(40)));
}

TEST_F(StandbyTest, S30AnOwnerThatHasMissedABatchShipsNoLaterOneWithoutIt) {
  Begin();
  sites_.links().CutBoth(kEast, kWest);
  Scene& east = sites_.at(kEast);
  east.node(OwnerAt(kEast, 0)).Kill();
  ASSERT_EQ(Jobs(kEast, {"MSET", "a", "1", "b", "1"}).text, "OK");
  for (int i = 0; i < 3; ++i) Jobs(kEast, {"INCR", "other"});
  sites_.Run(seconds(1));
  // The second owner is the sequencer. Killing it keeps its hints from reaching the first owner.
  const int third = OwnerAt(kEast, 2);
  east.node(OwnerAt(kEast, 1)).Kill();
  east.Start(OwnerAt(kEast, 0));
  ASSERT_TRUE(sites_.Until([this] { return Jobs(kEast, {"INCR", "a"}).integer > 1; }, seconds(5)));
  sites_.Run(milliseconds(50));
  east.node(third).Kill();
  sites_.links().Heal();
  sites_.Run(seconds(10));
  EXPECT_NE(Jobs(kWest, {"EXISTS", "a", "b"}).integer, 1);
  east.Start(third);
  Flush();
  EXPECT_EQ(Jobs(kWest, {"EXISTS", "a", "b"}).integer, 2);
}

TEST_F(StandbyTest, S35LargeValuesFillANarrowLinkAndCrossItOnce) {
  Begin();
  sites_.links().Narrow(kMegabit);
  const uint64_t sent = sites_.links().figures().bytes;
  const SimTime begun = sites_.scheduler().now();
  constexpr uint64_t kBytes = 4'000'000;
  ASSERT_EQ(Web(kEast, {"SET", "large", std::string(kBytes / 2, 'v')}).text, "OK");
  for (const char* const key : {"one", "other"}) {
    ASSERT_EQ(sites_.at(kEast).Put(1, key, std::string(kBytes / 4, 'v'), {.bucket = "carts"}).status, absl::OkStatus());
  }
  Flush();
  EXPECT_LT(sites_.scheduler().now() - begun, seconds(kBytes / kMegabit * 10 / 8));
  EXPECT_LT(sites_.links().figures().bytes - sent, kBytes * 105 / 100);
  EXPECT_EQ(sites_.at(kEast).Count("SiteAway"), 0);
}

TEST_F(StandbyTest, S36SmallChangesOfALargeValueShipFewBytesFromEitherSite) {
  Begin();
  sites_.links().Narrow(kMegabit);
  const uint64_t sent = sites_.links().figures().bytes;
  std::string value;
  for (int i = 0; value.size() < 900'000; ++i) absl::StrAppend(&value, i);
  Web(kEast, {"SET", "large", value});
  for (const int site : {kEast, kWest}) {
    sites_.Run(milliseconds(200));
    EXPECT_EQ(Web(site, {"EXPIRE", "large", "600"}).integer, 1);
    sites_.Run(milliseconds(30));
    Web(site, {"APPEND", "large", "!"});
    Flush();
  }
  EXPECT_TRUE(sites_.Until([&] { return Web(kEast, {"GET", "large"}).text == value + "!!"; }, seconds(30)));
  EXPECT_LT(sites_.links().figures().bytes - sent, value.size() * 12 / 10);
}

TEST_F(StandbyTest, S37AnotherOwnerGoesOnWhereADeadOneHasStopped) {
  EXPECT_LT(CrossingsBeside([this] { sites_.at(kEast).node(OwnerAt(kEast, 0)).Kill(); }), 1.15);
}

TEST_F(StandbyTest, S37ARestartedOwnerUsesItsOwnParts) {
  const auto restart = [this] {
    sites_.at(kEast).node(OwnerAt(kEast, 0)).Kill();
    sites_.at(kEast).Start(OwnerAt(kEast, 0));
  };
  EXPECT_LT(CrossingsBeside(restart), 1.15);
}

TEST_F(StandbyTest, S37AReturningOwnerWaitsForTheOneThatHasTakenOver) {
  const auto restart_late = [this] {
    sites_.at(kEast).node(OwnerAt(kEast, 0)).Kill();
    sites_.Run(seconds(7));
    sites_.at(kEast).Start(OwnerAt(kEast, 0));
  };
  EXPECT_LT(CrossingsBeside(restart_late), 1.15);
}

TEST_F(StandbyTest, S35SendersLeaveANodeThatReachesNoneOfItsMembers) {
  Begin();
  for (const int node : {1, 2}) sites_.at(kWest).node(node).Kill();
  sites_.Run(seconds(4));
  sites_.at(kWest).Isolate(3);
  for (const int node : {1, 2}) sites_.at(kWest).Start(node);
  ASSERT_EQ(Jobs(kEast, {"SET", "key", "value"}).text, "OK");
  ASSERT_TRUE(sites_.Until([this] { return Jobs(kWest, {"GET", "key"}).text == "value"; }, seconds(20)));
  EXPECT_THAT(sites_.StatusOf(kWest, kEast).link_error, HasSubstr(LinkAddressOf({kWest, 3})));
}

TEST_F(StandbyTest, S34ALeaderboardThatExpiresOftenStaysSmallWhileANodeIsDown) {
  Begin();
  sites_.at(kWest).node(3).Kill();
  constexpr char kScore[] =
      "for i = 1, 20 do redis.call('ZINCRBY', 'board', 1, i) end redis.call('PEXPIRE', 'board', 300, 'NX')";
  for (int step = 0; step < 500; ++step) {
    for (const int site : {kEast, kWest}) Web(site, {"EVAL", kScore, "0"});
    sites_.Run(milliseconds(100));
  }
  for (const auto& [name, bytes] : sites_.written()) EXPECT_LT(bytes, 8000U) << name.key;
}

TEST_F(StandbyTest, S33OneWriterGetsTheDigitsOfALocalBucket) {
  Begin();
  ASSERT_EQ(sites_.CreateLocal(kEast, {.name = "own", .kind = "typed"}), absl::OkStatus());
  for (const char* const step :
       {"0.1", "0.2", "-0.3", "1e-17", "3", "1.5e20", "0.7", "-1.5e20", "1e300", "-1e300", "1e-200", "2.5"}) {
    for (const CommandWords& words : std::vector<CommandWords>{{"INCRBYFLOAT", "s", step},
                                                               {"GET", "s"},
                                                               {"INCR", "s"},
                                                               {"HINCRBYFLOAT", "h", "f", step},
                                                               {"HGET", "h", "f"},
                                                               {"ZINCRBY", "z", step, "m"},
                                                               {"ZSCORE", "z", "m"}}) {
      EXPECT_EQ(Web(kEast, words).text, sites_.Command(kEast, "own", words).text) << words[0] << " after " << step;
    }
  }
}

TEST_F(StandbyTest, S6NoOlderSiteJoinsOnceAllAreUpgraded) {
  Begin();
  SceneOptions old = SmallSite();
  old.upgrade.levels.newest = kLevelOfSites;
  EXPECT_THAT(sites_.Add(sites_.Found("north", old), kEast).message(), HasSubstr("upgrade the new cluster"));
}

TEST_F(StandbyTest, P62ASharedBucketListsRetriedWritesOnceAllSitesCanReadThem) {
  SceneOptions old = SmallSite();
  old.upgrade.levels.newest = kLevelOfReplacingWrites;
  old.upgrade.delay = Duration{0};
  sites_.Found("east", SmallSite());
  sites_.Found("west", old);
  ASSERT_EQ(sites_.Init(kEast), absl::OkStatus());
  ASSERT_EQ(sites_.Add(kWest, kEast), absl::OkStatus());
  ASSERT_EQ(sites_.CreateShared(kEast, {.name = "carts"}), absl::OkStatus());
  const auto retries_at_west = [this](const std::string& key) {
    ClientRequest request = sites_.at(kEast).RequestOf(ClientOp::kPut, key, "v", {.bucket = "carts"});
    request.retry = true;
    EXPECT_EQ(sites_.at(kEast).Call(1, request, seconds(3)).status, absl::OkStatus());
    sites_.Run(seconds(10));
    const Object copy = sites_.CopiesOf(kWest, {.bucket = "carts", .key = key}).front();
    EXPECT_EQ(copy.siblings().size(), 1U);
    return copy.retried().size();
  };
  sites_.Run(seconds(20));
  EXPECT_EQ(retries_at_west("before"), 0U);
  const SiteOrder share{.action = SiteOrder::Action::kShare, .bucket = "default"};
  EXPECT_THAT(sites_.Order(kEast, share).status().message(), HasSubstr("may have records of release 0.7"));
  for (int number = 1; number <= sites_.at(kWest).size(); ++number) {
    sites_.at(kWest).node(number).Install(kKnownLevels);
    sites_.at(kWest).node(number).Kill();
    sites_.at(kWest).Start(number);
  }
  ASSERT_TRUE(
      sites_.Until([this] { return sites_.RingOf(kEast)->state().sites.level == kKnownLevels.newest; }, minutes(2)));
  EXPECT_EQ(retries_at_west("after"), 1U);
  EXPECT_EQ(sites_.Order(kEast, share).status(), absl::OkStatus());
}

TEST_F(StandbyTest, S40AStartBeforeTheUpgradeIsNotedAfterIt) {
  SceneOptions old = SmallSite();
  old.upgrade.levels.newest = kLevelOfSiteCuts;
  old.upgrade.delay = Duration{0};
  Begin(old);
  const auto begun_ms = static_cast<uint64_t>(sites_.WallMs());
  for (const int site : {kEast, kWest}) {
    for (int number = 1; number <= sites_.at(site).size(); ++number) {
      sites_.at(site).node(number).Install(kKnownLevels);
      sites_.at(site).node(number).Kill();
      sites_.at(site).Start(number);
    }
  }
  EXPECT_TRUE(
      sites_.Until([&] { return sites_.RingOf(kWest)->state().sites.own().cold_start_ms >= begun_ms; }, minutes(2)));
}

TEST_F(StandbyTest, I52EachCaseOfTheTableMergesAsItSays) {
  SceneOptions options = SmallSite();
  options.nodes = 1;
  options.replicas = 1;
  Begin(options);
  SiteLedger ledger;
  CheckMerges(sites_, "web", kEast, kWest, AllMergeCases(), &ledger);
  for (const Violation& found : ledger.violations()) ADD_FAILURE() << found.what;
}

TEST(MergeCasesTest, EachWritingCommandHasOne) {
  // Three commands are exempt. MOVE and SWAPDB need two databases, and amount to COPY and DEL. RESTORE-ASKING equals
  // RESTORE.
  std::string used = " move swapdb restore-asking ";
  for (const MergeCase& one : AllMergeCases()) absl::StrAppend(&used, " ", absl::AsciiStrToLower(one.first), " ");
  for (const auto rows :
       {StringRows(), BitmapRows(), SetRows(), SortedSetRows(), SortedRangeRows(), GeoRows(), HyperLogLogRows(),
        HashRows(), FieldExpiryRows(), ListEndRows(), ListRows(), StreamRows(), StreamReadRows(), GroupRows(),
        PendingRows(), KeyRows(), ExpiryRows(), SortRows(), DumpRows()}) {
    for (const CommandRow& row : rows) {
      if (row.spec.flags.find("write") == std::string_view::npos) continue;
      const std::string name(row.spec.name.substr(0, row.spec.name.find('|')));
      EXPECT_TRUE(absl::StrContains(used, " " + name + " ")) << name;
    }
  }
}

}  // namespace henge::sim::standby_test
