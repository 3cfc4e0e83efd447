// Scripted scenarios with two sites.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "core/model/ring/stored_key.h"
#include "tests/sim/sites/site_rest.h"

namespace henge::sim::sites_test {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;
using ::testing::UnorderedElementsAre;
using Action = SiteOrder::Action;

constexpr int kEast = 0;
constexpr int kWest = 1;

// Refuses the last step of each round in which the sites erase tombstones together, so that the other sites never get
// the order to erase.
class LostErasures final : public SiteTap {
 public:
  std::optional<std::string> OnSend(LinkTrip* trip) override {
    const auto* const call = std::get_if<JointCall>(&trip->message.call);
    if (call == nullptr || call->step != JointStep::kErase) return std::nullopt;
    return EncodeFields(JointCall::Reply{.answer = JointCall::Reply::Answer::kRefused});
  }
};

class SitesTest : public ::testing::Test {
 protected:
  void Begin(const SceneOptions& options = SmallSite()) {
    sites_.Found("east", options);
    sites_.Found("west", options);
    ASSERT_EQ(sites_.Init(kEast), absl::OkStatus());
    ASSERT_EQ(sites_.Add(kWest, kEast), absl::OkStatus());
    ASSERT_EQ(sites_.CreateShared(kEast, {.name = "carts"}), absl::OkStatus());
    ASSERT_EQ(sites_.CreateShared(kEast, {.name = "web", .kind = "typed"}), absl::OkStatus());
    Rest();
  }

  void TearDown() override {
    for (int site = 0; site < sites_.size(); ++site) EXPECT_THAT(sites_.at(site).Troubles(planned_alarm_), IsEmpty());
  }

  void Rest() {
    const auto unrest = [this] { return UnrestOf(sites_, {kEast, kWest}, /*erased=*/true); };
    for (int look = 0; look < 100 && !unrest().empty(); ++look) sites_.Run(seconds(1));
    ASSERT_EQ(unrest(), "");
  }

  RespValue Web(int site, CommandWords words) { return sites_.Command(site, "web", std::move(words)); }
  ClientReply Get(int site, const std::string& key) { return sites_.at(site).Get(1, key, {.bucket = "carts"}); }
  void Put(int site, const std::string& key, const std::string& value) {
    ASSERT_EQ(sites_.at(site).Put(1, key, value, {.bucket = "carts"}).status, absl::OkStatus());
  }
  void Delete(int site, const std::string& key, const char* bucket = "carts") {
    const std::string context = sites_.at(site).Get(1, key, {.bucket = bucket}).context;
    ASSERT_EQ(sites_.at(site).Delete(1, key, {.context = context, .bucket = bucket}).status, absl::OkStatus());
  }

  LostErasures lost_erasures_;
  SiteScenes sites_{1, {}};
  std::string planned_alarm_;
};

TEST_F(SitesTest, I42AfterASplitOfTenMinutesBeyondTheJournalBothHaveAllAndNothingDeleted) {
  SceneOptions options = SmallSite();
  options.sites.journal_bytes_max = 4096;
  Begin(options);
  Put(kEast, "old", "value");
  Web(kEast, {"SET", "login", "yes", "EX", "30"});
  Rest();
  sites_.links().CutBoth(kEast, kWest);
  Delete(kEast, "old");
  for (const int site : {kEast, kWest}) Put(site, "cart", sites_.NameOf(site));
  for (int step = 0; step < 60; ++step) {
    for (const int site : {kEast, kWest}) Web(site, {"INCR", "hits"}), Put(site, absl::StrCat(site, "-", step), "v");
    ASSERT_EQ(Web(kEast, {"EXPIRE", "login", "30"}).integer, 1);
    Web(kWest, {"GET", "login"});
    sites_.Run(seconds(10));
  }
  const SiteReport report = *sites_.Order(kEast, {});
  EXPECT_LE(report.journal_bytes, 4096U);
  EXPECT_GT(sites_.StatusOf(kWest, kEast).marked_segments, 0U);
  EXPECT_EQ(report.reaping_waits_for, "west is away");
  Web(kEast, {"PERSIST", "login"});
  sites_.links().Heal();
  Rest();
  for (const int site : {kEast, kWest}) {
    EXPECT_EQ(Web(site, {"GET", "hits"}).text, "120");
    EXPECT_EQ(Web(site, {"GET", "login"}).text, "yes");
    EXPECT_THAT(Get(site, "cart").values, UnorderedElementsAre("east", "west"));
    EXPECT_THAT(Get(site, "0-0").values, ElementsAre("v"));
    EXPECT_TRUE(sites_.CopiesOf(site, {"carts", false, "old"}).front().empty());
  }
}

TEST_F(SitesTest, ASharedBucketHasTheSameTabletsAtBothSites) {
  Begin();
  ASSERT_TRUE(sites_.Until([this] { return sites_.RingOf(kEast)->state().sites.uses_cuts(); }, seconds(30)));
  ASSERT_EQ(sites_.CreateShared(kEast, {.name = "wide", .kind = "typed", .tablets = "4"}), absl::OkStatus());
  ASSERT_TRUE(
      sites_.Until([this] { return sites_.Serves(kEast, "wide") && sites_.Serves(kWest, "wide"); }, minutes(1)));
  const TabletMap tablets = sites_.RingOf(kWest)->state().FindBucket("wide")->tablets;
  EXPECT_TRUE(tablets.size() == 4 && tablets.HasTabletsOf(sites_.RingOf(kEast)->state().FindBucket("wide")->tablets));
  sites_.links().CutBoth(kEast, kWest);
  for (const int site : {kEast, kWest}) {
    for (int key = 0; key < 12; ++key) EXPECT_EQ(sites_.Command(site, "wide", {"INCR", absl::StrCat(key)}).integer, 1);
  }
  sites_.links().Heal();
  Rest();
  for (const int site : {kEast, kWest}) {
    for (int key = 0; key < 12; ++key) EXPECT_EQ(sites_.Command(site, "wide", {"GET", absl::StrCat(key)}).text, "2");
  }
}

TEST_F(SitesTest, I44WhileASiteIsAwayTheOtherReplacesADiskGrowsAndReapsItsLocalBuckets) {
  Begin();
  Scene& east = sites_.at(kEast);
  sites_.links().CutBoth(kEast, kWest);
  for (int i = 0; i < 40; ++i) Put(kEast, absl::StrCat(i), "v");
  Delete(kEast, "0");
  ASSERT_TRUE(east.Put(1, "0", "local").status.ok());
  Delete(kEast, "0", "default");
  EXPECT_TRUE(sites_.Until([&] { return east.Erased("0"); }, seconds(30)));
  EXPECT_FALSE(sites_.CopiesOf(kEast, {"carts", false, "0"}).front().empty());

  east.node(2).PowerLoss();
  east.node(2).Wipe();
  east.Start(2);
  sites_.Run(seconds(5));
  ASSERT_TRUE(sites_.Until([&] { return east.Settled(); }, minutes(1)));
  ASSERT_TRUE(east.Join(1).ok());
  const auto has_grown = [&] { return east.Settled() && sites_.RingOf(kEast)->IsOwner(PartitionOf("0"), MemberId(4)); };
  sites_.Until(has_grown, seconds(30));
  EXPECT_EQ(sites_.RingOf(kEast)->state().FindMember(MemberId(4))->status, MemberStatus::kMember);
  sites_.links().Heal();
  Rest();
  for (int i = 0; i < 40; ++i) EXPECT_EQ(Get(kWest, absl::StrCat(i)).values.size(), i == 0 ? 0U : 1U) << i;
}

TEST_F(SitesTest, S10AWriteCrossesOnceAndIdleSitesExchangeOnlyHeartbeats) {
  Begin();
  const LinkFigures before = sites_.links().figures();
  Put(kEast, "key", "v");
  Web(kWest, {"INCR", "hits"});
  sites_.Run(seconds(5));
  const LinkFigures written = sites_.links().figures();
  EXPECT_EQ(written.shipped_records - before.shipped_records, 2U);
  EXPECT_EQ(written.offered_records, before.offered_records);
  for (const int site : {kEast, kWest}) EXPECT_EQ(Web(site, {"GET", "hits"}).text, "1");
  sites_.Run(seconds(40));
  EXPECT_EQ(sites_.links().figures().other_calls, written.other_calls);
}

TEST_F(SitesTest, AWriteThatFollowsNoOtherLeavesWithoutAPause) {
  Begin();
  for (int i = 0; i < 5; ++i) {
    const uint64_t before = sites_.links().figures().shipped_records;
    Put(kEast, "key", "v");
    sites_.Run(SiteOptions().ship_pause / 3);
    EXPECT_EQ(sites_.links().figures().shipped_records, before + 1) << i;
    sites_.Run(seconds(1));
  }
}

TEST_F(SitesTest, S10AKeyThatIsWrittenAgainAfterOnlyOneSiteHasErasedItBecomesEqualAtBoth) {
  Begin();
  sites_.Tap(&lost_erasures_);
  Put(kEast, "key", "old");
  Delete(kEast, "key");
  const SharedName name{"carts", false, "key"};
  const auto is_erased = [&] { return std::ranges::all_of(sites_.CopiesOf(kEast, name), &Object::empty); };
  ASSERT_TRUE(sites_.Until(is_erased, seconds(30)));
  ASSERT_FALSE(sites_.CopiesOf(kWest, name).front().empty());
  Put(kEast, "key", "new");
  Rest();
  for (const int site : {kEast, kWest}) EXPECT_THAT(Get(site, "key").values, ElementsAre("new"));
}

TEST_F(SitesTest, S25WritesAtBothSitesToALargeSortedSetLoadNoPage) {
  Begin();
  for (int chunk = 0; chunk < 10; ++chunk) {
    CommandWords add = {"ZADD", "board"};
    for (int i = 0; i < 200; ++i) add.insert(add.end(), {"0", absl::StrCat(chunk * 200 + i)});
    Web(kEast, std::move(add));
  }
  sites_.Run(seconds(2));
  for (const int site : {kEast, kWest}) ASSERT_EQ(Web(site, {"ZCARD", "board"}).integer, 2000);
  const auto loads = [this] {
    uint64_t sum = 0;
    for (const int site : {kEast, kWest}) {
      for (const auto& node : sites_.at(site).nodes()) sum += node->node().shard(0).sequencer().metrics().page_loads;
    }
    return sum;
  };
  const uint64_t before = loads();
  ASSERT_GT(before, 0U);
  for (int step = 0; step < 200; ++step) {
    // The deletes make the sites run a round of tombstone erasure during the increments.
    if (step % 50 == 0) Web(kWest, {"DEL", absl::StrCat(step)});
    for (const int site : {kEast, kWest}) Web(site, {"ZINCRBY", "board", "1", absl::StrCat(step % 20 * 97)});
    sites_.Run(milliseconds(5));
  }
  sites_.Run(seconds(1));
  for (const int site : {kEast, kWest}) EXPECT_EQ(Web(site, {"ZCOUNT", "board", "20", "20"}).integer, 20);
  EXPECT_EQ(loads(), before);
}

TEST_F(SitesTest, S4OnlyTheHomePopsAlsoInScriptsAndAWaitingClientGetsTheOtherSitesPush) {
  Begin();
  for (const CommandWords& pop : std::vector<CommandWords>{{"LPOP", "queue"},
                                                           {"BLPOP", "queue", "1"},
                                                           {"XADD", "log", "*", "a", "b"},
                                                           {"XREADGROUP", "GROUP", "g", "c", "STREAMS", "log", ">"},
                                                           {"EVAL", "return redis.call('SPOP', KEYS[1])", "1", "s"}}) {
    EXPECT_THAT(Web(kWest, pop).text, StartsWith("READONLY the bucket 'web' takes pops")) << pop[0];
  }
  std::optional<CommandEnd> popped;
  SendCommands(sites_.scheduler(), sites_.at(kEast).node(2),
               {.bucket = "web", .commands = {{"BLPOP", "queue", "0"}}, .budget = seconds(3)},
               [&popped](CommandEnd end) { popped = std::move(end); });
  sites_.Run(milliseconds(100));
  EXPECT_EQ(Web(kWest, {"RPUSH", "queue", "job"}).integer, 1);
  sites_.Run(milliseconds(200));
  ASSERT_TRUE(popped.has_value());
  ASSERT_EQ(popped->value.elements.size(), 2U);
  EXPECT_EQ(popped->value.elements[1].text, "job");
}

TEST_F(SitesTest, S14APutThatNamesSitesSaysHowManyHaveIt) {
  Begin();
  Scene& east = sites_.at(kEast);
  ClientRequest put = east.RequestOf(ClientOp::kPut, "key", "v", {.bucket = "carts"});
  put.sites = 1;
  EXPECT_EQ(east.Call(1, put, seconds(3)).facts.sites, 1U);
  sites_.links().CutBoth(kEast, kWest);
  EXPECT_THAT(Get(kWest, "key").values, ElementsAre("v"));
  put.key = "late";
  const ClientReply late = east.Call(1, put, seconds(3));
  EXPECT_TRUE(late.status.ok());
  EXPECT_EQ(late.facts.sites, 0U);
}

TEST_F(SitesTest, S28AnExpiredKeyIsErasedAtBothSites) {
  Begin();
  Web(kWest, {"SET", "session", "v", "PX", "500"});
  sites_.Run(seconds(1));
  const SharedName name{"web", false, StoredKey(*sites_.RingOf(kEast)->state().FindBucket("web"), "session").key};
  EXPECT_FALSE(sites_.CopiesOf(kEast, name).front().empty());
  sites_.Run(seconds(90));
  for (const int site : {kEast, kWest}) EXPECT_TRUE(sites_.CopiesOf(site, name).front().empty());
}

TEST_F(SitesTest, S3ABucketWithDataAtTheOtherSiteIsNotReplacedAndADropHoldsAtBoth) {
  Begin();
  ASSERT_TRUE(sites_.at(kWest).Put(1, "key", "v").status.ok());
  sites_.Run(seconds(1));
  EXPECT_THAT(sites_.Order(kEast, {.action = Action::kShare, .bucket = "default"}).status().message(),
              HasSubstr("has data"));
  ASSERT_TRUE(sites_.at(kWest).Change(1, *ChangeOf({.action = BucketOrder::Action::kDrop, .name = "carts"})).ok());
  EXPECT_TRUE(
      sites_.Until([this] { return sites_.RingOf(kEast)->state().FindBucket("carts") == nullptr; }, seconds(5)));
  EXPECT_THAT(sites_.at(kWest).Get(1, "key").values, ElementsAre("v"));
}

TEST_F(SitesTest, S20ASiteThatIsAwayForTooLongIsRemovedAndReapingGoesOn) {
  SceneOptions options = SmallSite();
  options.sites.away_max = seconds(20);
  Begin(options);
  Put(kWest, "key", "v");
  for (const auto& node : sites_.at(kEast).nodes()) node->PowerLoss();
  Delete(kWest, "key");
  sites_.Run(seconds(15));
  EXPECT_EQ(sites_.StatusOf(kEast, kWest).state, "member");
  sites_.Run(seconds(30));
  EXPECT_EQ(sites_.at(kWest).Count("SiteGivenUp"), 1);
  EXPECT_TRUE(sites_.CopiesOf(kWest, {"carts", false, "key"}).front().empty());
}

TEST_F(SitesTest, S3TheDefaultBucketCanBeShared) {
  Begin();
  ASSERT_TRUE(sites_.at(kEast).Put(1, "key", "v").status.ok());
  ASSERT_TRUE(sites_.Order(kEast, {.action = Action::kShare, .bucket = "default"}).ok());
  sites_.Run(seconds(15));
  EXPECT_THAT(sites_.at(kWest).Get(1, "key").values, ElementsAre("v"));
  EXPECT_EQ(sites_.RingOf(kWest)->state().buckets.size(), sites_.RingOf(kEast)->state().buckets.size());
}

TEST_F(SitesTest, AFlushOfADatabaseEmptiesItAtBothSites) {
  Begin();
  for (int i = 0; i < 300; ++i) Web(i % 2, {"SET", absl::StrCat(i), "v"});
  Rest();
  EXPECT_EQ(Web(kWest, {"FLUSHDB"}).text, "OK");
  Rest();
  for (const int site : {kEast, kWest}) EXPECT_EQ(Web(site, {"KEYS", "*"}).elements.size(), 0U);
}

TEST_F(SitesTest, ASiteWithFullDisksSaysSoAndCatchesUpOnceItHasRoom) {
  Begin();
  for (const auto& node : sites_.at(kWest).nodes()) node->LeaveFree(kSimFreeBytesForWrites / 2);
  // A node checks its free space when it writes, so a first write makes west notice the full disks.
  Put(kEast, "first", "v");
  sites_.Run(seconds(3));
  Put(kEast, "key", "v");
  const int64_t acked_ms = sites_.WallMs();
  sites_.Run(seconds(3));
  EXPECT_THAT(sites_.StatusOf(kWest, kEast).link_error, HasSubstr("disk"));
  EXPECT_LT(sites_.StatusOf(kEast, kWest).recovery_point_ms, acked_ms);
  for (const auto& node : sites_.at(kWest).nodes()) node->LeaveFree(kSimDiskBytes);
  Rest();
  EXPECT_THAT(Get(kWest, "key").values, ElementsAre("v"));
  planned_alarm_ = "DiskClassChanged";
}

TEST_F(SitesTest, S15ARecoveryPointOfAWrongClockGivesWayOnceTheClockIsRight) {
  Begin();
  for (const int hours : {24, -24}) {
    for (const auto& node : sites_.at(kEast).nodes()) node->JumpClock(std::chrono::hours(hours));
    sites_.Run(seconds(4));
  }
  EXPECT_NEAR(sites_.StatusOf(kEast, kWest).recovery_point_ms, sites_.WallMs() - 1000, 1000);
}

TEST_F(SitesTest, S21ALoadingCopyRefusesCommandsOnAllKeysAtOnceAndSoDoesAReaderAFlush) {
  Begin();
  ASSERT_TRUE(sites_.CreateLocal(kEast, {.name = "jobs", .kind = "typed"}).ok());
  sites_.Command(kEast, "jobs", {"SET", "key", "v"});
  sites_.links().Stall(kEast, kWest);
  ASSERT_TRUE(sites_.Order(kEast, {.action = Action::kShare, .bucket = "jobs", .writers = ShareWriters::kHome}).ok());
  sites_.Run(seconds(3));
  for (const CommandWords& words : std::vector<CommandWords>{{"GET", "key"}, {"SCAN", "0"}, {"DBSIZE"}, {"FLUSHDB"}}) {
    EXPECT_THAT(sites_.Command(kWest, "jobs", words).text, StartsWith("LOADING")) << words[0];
  }
  sites_.links().Heal();
  Rest();
  EXPECT_THAT(sites_.Command(kWest, "jobs", {"FLUSHDB"}).text, StartsWith("READONLY"));
  EXPECT_EQ(sites_.Command(kWest, "jobs", {"DBSIZE"}).integer, 1);
}

TEST_F(SitesTest, S3ASharedBucketTakesNoRedisNumberThatHasDataAtAnotherSite) {
  Begin();
  ASSERT_TRUE(sites_.CreateLocal(kWest, {.name = "own", .kind = "typed", .redis_db = 3}).ok());
  sites_.Command(kWest, "own", {"SET", "key", "v"});
  sites_.Run(seconds(1));
  const auto renumber = [this](int number) {
    const StateChange change = *ChangeOf({.action = BucketOrder::Action::kSet, .name = "web", .redis_db = number});
    return sites_.Order(kEast, {.action = Action::kRenumber, .bucket = "web", .create = change}).status();
  };
  EXPECT_THAT(renumber(3).message(), HasSubstr("has data"));
  EXPECT_EQ(renumber(4), absl::OkStatus());
  Rest();
  EXPECT_EQ(sites_.RingOf(kWest)->state().FindBucket("web")->redis_db, 4);
  EXPECT_EQ(sites_.RingOf(kWest)->state().FindBucket("own")->redis_db, 3);
}

class ThreeSitesTest : public SitesTest {
 protected:
  static constexpr int kNorth = 2;

  void SetUp() override {
    SceneOptions options = SmallSite();
    options.nodes = 1;
    options.replicas = 1;
    Begin(options);
    ASSERT_EQ(sites_.Add(sites_.Found("north", options), kEast), absl::OkStatus());
    sites_.Run(seconds(6));
    ASSERT_TRUE(sites_.Serves(kNorth, "web"));
  }

  absl::Status MoveHome(int from, int to) {
    return sites_.Order(from, {.action = Action::kMoveHome, .site = sites_.NameOf(to), .bucket = "web"}).status();
  }
};

TEST_F(ThreeSitesTest, S4AHomeThatIsPassedOnTwiceHasThePopsOfTheFirst) {
  Web(kEast, {"RPUSH", "queue", "one", "two"});
  sites_.Run(seconds(1));
  sites_.links().Stall(kEast, kNorth);
  EXPECT_EQ(Web(kEast, {"LPOP", "queue"}).text, "one");
  ASSERT_EQ(MoveHome(kEast, kWest), absl::OkStatus());
  sites_.Run(seconds(5));
  ASSERT_EQ(MoveHome(kWest, kNorth), absl::OkStatus());
  sites_.Run(seconds(5));
  EXPECT_THAT(Web(kNorth, {"LPOP", "queue"}).text, StartsWith("READONLY"));
  sites_.links().Heal();
  sites_.Run(seconds(12));
  EXPECT_EQ(Web(kNorth, {"LPOP", "queue"}).text, "two");

  sites_.links().CutBoth(kNorth, kWest);
  sites_.Run(seconds(6));
  EXPECT_THAT(MoveHome(kNorth, kEast).message(), HasSubstr("its link to west is down"));
}

TEST_F(ThreeSitesTest, S13ASiteThatLeavesFirstPassesOnTheWritesOfALostOne) {
  sites_.links().CutBoth(kEast, kWest);
  Put(kEast, "key", "v");
  sites_.Run(seconds(1));
  sites_.at(kEast).node(1).PowerLoss();
  sites_.links().Stall(kNorth, kWest);
  ASSERT_TRUE(sites_.Order(kNorth, {.action = Action::kRemove, .site = "east", .force = true}).ok());
  ASSERT_TRUE(sites_.Order(kNorth, {.action = Action::kRemove, .site = "north"}).ok());
  sites_.Run(seconds(8));
  sites_.links().Heal();
  sites_.Run(seconds(15));
  EXPECT_EQ(sites_.StatusOf(kNorth, kWest).state, "removed");
  EXPECT_THAT(Get(kWest, "key").values, ElementsAre("v"));
}

// Changes one byte in some calls and replies. A call stays as it was if the changed bytes can't be decoded.
class Garbler final : public SiteTap {
 public:
  explicit Garbler(uint64_t seed) : random_(seed) {}

  void OnArrival(LinkTrip* trip) override {
    std::optional<LinkMessage> other = DecodeFields<LinkMessage>(Garbled(EncodeFields(trip->message)));
    if (other.has_value()) trip->message = *std::move(other);
  }
  void OnReply(const LinkTrip& /*trip*/, absl::StatusOr<std::string>* reply) override {
    if (reply->ok()) *reply = Garbled(**reply);
  }

 private:
  std::string Garbled(std::string bytes) {
    if (random_.OneIn(3))
      bytes[random_.Below(bytes.size())] = static_cast<char>(random_.Below(random_.OneIn(2) ? 4 : 256));
    return bytes;
  }

  SimRandom random_;
};

void RunWithGarbledLink(uint64_t seed, uint64_t* shipped_records) {
  Garbler garbler(seed);
  SiteScenes sites(seed, {.delay = milliseconds(5)});
  SceneOptions options = SmallSite();
  options.nodes = 1;
  options.replicas = 1;
  for (const char* const name : {"east", "west"}) sites.Found(name, options);
  ASSERT_TRUE(sites.Init(kEast).ok() && sites.Add(kWest, kEast).ok());
  ASSERT_TRUE(sites.CreateShared(kEast, {.name = kCartsBucket}).ok());
  ASSERT_TRUE(sites.CreateShared(kEast, {.name = kWebBucket, .kind = "typed"}).ok());
  ASSERT_TRUE(sites.at(kWest).Put(1, "own", "v").status.ok());
  SiteLedger ledger;
  SiteClients clients(sites, ledger, SimRandom(seed),
                      {SiteWork::kValues, SiteWork::kCounts, SiteWork::kMembers, SiteWork::kChurn},
                      [](CommandWords*) {});
  for (const int site : {kEast, kWest}) clients.Start(site, milliseconds(10), 0);
  sites.Tap(&garbler);
  sites.Run(seconds(15));
  *shipped_records += sites.links().figures().shipped_records;
  EXPECT_THAT(sites.at(kWest).Get(1, "own").values, ElementsAre("v"));
}

class GarbledLinkTest : public ::testing::TestWithParam<uint64_t> {};

// A garbled round number of tombstone erasure can make a site believe that it runs on old disks, which stops its links
// for good (S19). The test then repeats with new sites, until enough records have passed the Garbler.
TEST_P(GarbledLinkTest, NoCallOfAnotherSiteEndsANodeOrReachesItsLocalBuckets) {
  constexpr uint64_t kRecordsMin = 100;
  constexpr uint64_t kRunsMax = 8;
  uint64_t shipped_records = 0;
  for (uint64_t run = 0; run < kRunsMax && shipped_records <= kRecordsMin; ++run)
    RunWithGarbledLink(GetParam() + 100 * run, &shipped_records);
  EXPECT_GT(shipped_records, kRecordsMin);
}

INSTANTIATE_TEST_SUITE_P(Seeds, GarbledLinkTest, ::testing::Range<uint64_t>(1, 4));

}  // namespace henge::sim::sites_test
