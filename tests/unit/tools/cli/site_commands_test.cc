#include <nlohmann/json.hpp>

#include <functional>
#include <mutex>

#include "absl/strings/str_split.h"
#include "tests/unit/tools/cli/admin_fixture.h"

namespace henge::cli {
namespace site_commands_test {

using nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr int64_t kNowMs = 1'800'000'000'000;  // 2027-01-15 08:00:00 UTC

// The fake cluster is the site east, which shares `default` with west. `newcomer_` is a node of a third cluster.
class SiteCommandsTest : public AdminCommandsTest {
 protected:
  SiteCommandsTest() {
    own_.set_site("east");
    own_.set_now_ms(kNowMs);
    AddSite(own_, "east", 1).set_is_self(true);
    AddSite(own_, "west", 2).set_recovery_point_ms(kNowMs - 2000);
    v1::SitesReply::OfBucket& shared = *own_.add_buckets();
    shared.set_name("default");
    shared.set_writers("home");
    shared.set_home("west");
    other_.set_link_address("0.0.0.0:7403");
    for (size_t i = 0; i < 3; ++i)
      cluster_.node(i).OnOrderSites([this](const v1::SitesRequest& order) { return Serve("own", own_, order); });
    newcomer_.OnOrderSites([this](const v1::SitesRequest& order) { return Serve("other", other_, order); });
  }

  static v1::SitesReply::OfSite& AddSite(v1::SitesReply& view, const std::string& name, uint64_t id) {
    v1::SitesReply::OfSite& site = *view.add_sites();
    site.set_name(name);
    site.set_id(id);
    site.set_state("member");
    site.set_connected(true);
    site.set_same_map(true);
    return site;
  }

  // Answers `order` as the site `who` would. The reply's ticket is a dummy text that names the answered order.
  v1::SitesReply Serve(const char* who, v1::SitesReply& view, const v1::SitesRequest& order) {
    const std::lock_guard lock(mutex_);
    if (order.action() == v1::SITE_ACTION_LOOK) {
      if (&view == &own_) on_look_(++looks_);
      return view;
    }
    const std::string action = v1::SiteAction_Name(order.action()).substr(std::size("SITE_ACTION"));
    std::string text = absl::StrCat(who, " ", action);
    for (const std::string& part : {order.bucket(), order.site(), order.writers(), order.ticket()})
      absl::StrAppend(&text, part.empty() ? "" : " ", part);
    for (const std::string& address : order.addresses()) absl::StrAppend(&text, " ", address);
    orders_.push_back(text + (order.force() ? " force" : ""));
    looks_ = 0;
    on_order_(order);
    v1::SitesReply reply;
    reply.set_ticket("<" + action + ">");
    return reply;
  }

  CliResult Henge(const std::string& line) { return Run(absl::StrSplit(line, ' ')); }
  v1::SitesReply::OfSite& west() { return *own_.mutable_sites(1); }
  v1::SitesReply::OfBucket& bucket() { return *own_.mutable_buckets(0); }

  std::mutex mutex_;
  v1::SitesReply own_;
  v1::SitesReply other_;
  std::vector<std::string> orders_;
  int looks_ = 0;  // How often the command has polled the local site since its last order.
  std::function<void(int)> on_look_ = [](int) {};
  std::function<void(const v1::SitesRequest&)> on_order_ = [](const auto&) {};
  FakeNode newcomer_;
};

TEST_F(SiteCommandsTest, AddPassesTheTicketsOnAndWaitsForTheCopy) {
  on_order_ = [this](const v1::SitesRequest& order) {
    if (order.action() != v1::SITE_ACTION_JOIN) return;
    AddSite(own_, "north", 3);
    other_.set_site("north");
    AddSite(other_, "north", 3).set_is_self(true);
    *other_.add_buckets() = bucket();
    other_.mutable_buckets(0)->set_loading(true);
  };
  on_look_ = [this](int looks) {
    if (own_.sites_size() < 3) return;
    own_.mutable_sites(2)->set_marked_segments(looks == 1 ? 100 : 25);
    own_.mutable_sites(2)->set_walked_records(70);
    other_.mutable_buckets(0)->set_loading(looks < 3);
  };
  on_terminal_ = true;
  const CliResult added = Henge("site add north --at " + newcomer_.address());
  EXPECT_EQ(added.out, "added the site 'north'; it serves default\n") << added.err;
  EXPECT_THAT(added.err, HasSubstr(" 75 %  70 records compared"));
  EXPECT_THAT(orders_, ElementsAre("own INVITE", "other APPLY north <INVITE>", "own ADD north <APPLY> 127.0.0.1:7403",
                                   "other JOIN north <ADD>"));
  EXPECT_EQ(Henge("site add north --at " + newcomer_.address()).code, ExitCode::kOk);
  EXPECT_EQ(orders_.size(), 4) << "a repeated command only watches";
}

TEST_F(SiteCommandsTest, AddRefusesAnUnfitClusterBeforeAnyOrder) {
  EXPECT_THAT(Henge("site add north --at " + cluster_.node(1).address()).err, HasSubstr("can't be its own peer"));
  other_.clear_link_address();
  EXPECT_THAT(Henge("site add north --at " + newcomer_.address()).err, HasSubstr("with site_listen"));
  newcomer_.OnOrderSites(nullptr);
  const CliResult older = Henge("site add north --at " + newcomer_.address());
  EXPECT_EQ(older.code, ExitCode::kError);
  EXPECT_THAT(older.err, HasSubstr(newcomer_.address() + " runs an older release"));
  EXPECT_THAT(orders_, IsEmpty());
}

TEST_F(SiteCommandsTest, StatusSaysWhatALossWouldTakeByTheOtherSitesClock) {
  west().set_clock_offset_ms(5000);
  west().set_connected(false);
  west().set_silent_ms(7000);
  west().set_link_error("refused\033[2J");
  own_.set_reaping_waits_for("west is away");
  const CliResult shown = Henge("site status");
  EXPECT_THAT(shown.out, HasSubstr("If west were lost now, east could lack the writes that west has acknowledged after "
                                   "2027-01-15 07:59:58.000 UTC (7 s ago).\n"));
  EXPECT_THAT(shown.out, HasSubstr("If east were lost now, west could lack any write of east"));
  EXPECT_THAT(shown.err, HasSubstr("west has not answered for 7 s (refused\\x1b[2J)"));
  EXPECT_THAT(shown.err, HasSubstr("stay for now: west is away"));
  const json site = json::parse(Henge("site status -o json").out)["sites"][1];
  EXPECT_EQ(site["recovery_point_age_ms"], 7000);
  EXPECT_TRUE(site["shipped_until_ms"].is_null());
}

TEST_F(SiteCommandsTest, StatusDoesNotBlameTheLinkForARefusedShipment) {
  west().set_link_error("n1: the disk is nearly full");
  EXPECT_THAT(Henge("site status").err,
              HasSubstr("west is in reach, but some calls to it fail, and are repeated: n1: the disk is nearly full"));
}

TEST_F(SiteCommandsTest, AnImportStopsIfItCannotLearnWhetherItsBucketIsShared) {
  own_.set_code(static_cast<int>(absl::StatusCode::kUnavailable));
  own_.set_message("the node is shutting down");
  const CliResult imported = Run({"import", "--format", "jsonl"},
                                 R"({"bucket":"default","conflict":"siblings","read_quorum":0,"write_quorum":0,)"
                                 R"("mode":"sloppy","durability":"fsync","ttl_ms":0})");
  EXPECT_NE(imported.code, ExitCode::kOk);
  EXPECT_THAT(imported.err, HasSubstr("the node is shutting down"));
}

TEST_F(SiteCommandsTest, WaitEndsAtTheTimeOfItsFirstLook) {
  on_look_ = [this](int looks) {
    own_.set_now_ms(kNowMs + int64_t{1000} * looks);
    west().set_shipped_until_ms(own_.now_ms() - 2000);
  };
  EXPECT_EQ(json::parse(Henge("site wait -o json").out)["shipped_until_ms"], kNowMs + 1000);
  EXPECT_GE(west().shipped_until_ms(), kNowMs + 1000);
}

TEST_F(SiteCommandsTest, AWaitThatCannotEndSaysWhy) {
  west().set_paused(true);
  const CliResult late = Henge("site wait --timeout 1s");
  EXPECT_EQ(late.code, ExitCode::kUnavailable);
  EXPECT_THAT(late.err, HasSubstr("the link to west is paused"));
  west().set_state("behind");
  EXPECT_THAT(Henge("site wait").err, HasSubstr("west runs on old disks"));
  EXPECT_EQ(Henge("site wait south").code, ExitCode::kNotFound);
  west().set_state("removed");
  EXPECT_THAT(Henge("site wait").err, HasSubstr("there is no other site"));
}

TEST_F(SiteCommandsTest, VerifyCountsOnlyWhatItsOwnCheckHasShipped) {
  west().set_shipped_until_ms(kNowMs);
  west().set_check_shipped(5);
  on_look_ = [this](int looks) {
    if (orders_.empty()) return;
    west().set_marked_segments(looks < 3 ? 9 : 0);
    west().set_check_shipped(looks < 3 ? 5 : 7);
    west().set_walked_records(40);
  };
  EXPECT_EQ(Henge("site verify").out, "west: compared 40 records; 2 differed, and were shipped\n");
  EXPECT_THAT(orders_, ElementsAre("own VERIFY"));
}

TEST_F(SiteCommandsTest, VerifyWaitsForTheOtherSitesCheckAndCountsItToo) {
  west().set_shipped_until_ms(kNowMs);
  v1::SitesReply::ReverseCheck& reverse = *west().mutable_reverse();
  reverse.set_check_shipped(5);
  on_order_ = [](const v1::SitesRequest& order) { EXPECT_TRUE(order.both_ways()); };
  on_look_ = [&](int looks) {
    if (orders_.empty()) return;
    reverse.set_marked_segments(looks == 1 ? 9 : 0);
    reverse.set_error(looks == 2 ? "it has no answer of n3" : "");
    reverse.set_check_shipped(looks < 3 ? 5 : 55);
    reverse.set_walked_records(90);
    west().set_walked_records(40);
  };
  EXPECT_EQ(Henge("site verify").out, "west: compared 90 records; 50 differed, and were shipped\n");
}

TEST_F(SiteCommandsTest, VerifyPassesWhatItHasReceivedOnToAThirdSite) {
  v1::SitesReply::OfSite& north = AddSite(own_, "north", 3);
  for (v1::SitesReply::OfSite* const site : {&west(), &north}) {
    site->set_shipped_until_ms(kNowMs);
    site->mutable_reverse();
  }
  on_order_ = [&](const v1::SitesRequest& /*order*/) {
    orders_.size() == 1 ? west().mutable_reverse()->set_check_shipped(7) : north.set_check_shipped(7);
  };
  const json sites = json::parse(Henge("site verify -o json").out)["sites"];
  EXPECT_EQ(sites[0]["received"], 7);
  EXPECT_EQ(sites[1]["sent"], 7);
}

TEST_F(SiteCommandsTest, VerifySaysWhatItCannotSeeBeforeTheUpgrade) {
  west().set_shipped_until_ms(kNowMs);
  on_order_ = [](const v1::SitesRequest& order) { EXPECT_FALSE(order.both_ways()); };
  const CliResult verified = Henge("site verify");
  EXPECT_EQ(verified.out, "west: compared 0 records; it lacked none of them\n");
  EXPECT_THAT(verified.err, HasSubstr("this site may still lack records"));
}

TEST_F(SiteCommandsTest, RemoveWaitsOrNeedsAConfirmation) {
  const CliResult asked = Henge("site remove west --force");
  EXPECT_EQ(asked.code, ExitCode::kUsage);
  EXPECT_THAT(asked.err, HasSubstr("gives up the writes that west has acknowledged after 2027-01-15 07:59:58.000"));
  EXPECT_EQ(Henge("site remove west --force --yes").code, ExitCode::kOk);
  on_look_ = [this](int looks) { west().set_state(orders_.size() == 2 && looks > 2 ? "removed" : "leaving"); };
  EXPECT_THAT(Henge("site remove west --timeout 20s").out, HasSubstr("the others have all its writes"));
  EXPECT_EQ(west().state(), "removed");
  EXPECT_THAT(orders_, ElementsAre("own REMOVE west force", "own REMOVE west"));
}

TEST_F(SiteCommandsTest, AChangeWaitsOnlyForSitesInReach) {
  on_look_ = [this](int looks) { west().set_same_map(looks > 2); };
  EXPECT_EQ(json::parse(Henge("site address west a:1,b:2 -o json").out)["sites_behind"], json::array());
  west().set_connected(false);
  EXPECT_THAT(Henge("site pause west").err, HasSubstr("not heard of it yet: west"));
  EXPECT_EQ(looks_, 1);
  EXPECT_THAT(orders_, ElementsAre("own SET_ADDRESS west a:1 b:2", "own PAUSE west"));
}

TEST_F(SiteCommandsTest, TheHomeMovesAfterTheOldOneHasShippedOrByForce) {
  EXPECT_THAT(Henge("bucket home default east --force").out,
              HasSubstr("east may lack the writes that west has acknowledged after 2027-01-15 07:59:58.000 UTC"));
  on_look_ = [this](int looks) {
    bucket().set_next_home(looks < 3 ? "east" : "");
    bucket().set_home(looks < 3 ? "west" : "east");
  };
  EXPECT_EQ(Henge("bucket home default east").out, "the home of 'default' is east now\n");
  EXPECT_EQ(bucket().home(), "east");
  EXPECT_EQ(Henge("bucket home local east").code, ExitCode::kNotFound);
  EXPECT_THAT(orders_, ElementsAre("own MOVE_HOME default east force", "own MOVE_HOME default east"));
}

TEST_F(SiteCommandsTest, SharingAgainKeepsTheWriters) {
  EXPECT_EQ(Henge("bucket share default").code, ExitCode::kOk);
  EXPECT_EQ(Henge("bucket share default --writers all").code, ExitCode::kOk);
  EXPECT_THAT(orders_, ElementsAre("own SHARE default home", "own SHARE default all"));
}

TEST_F(SiteCommandsTest, OnlyASiteIsAskedToCreateASharedBucket) {
  for (size_t i = 0; i < 3; ++i) {
    cluster_.node(i).OnChangeBucket([this](const v1::ChangeBucketRequest& request) {
      orders_.push_back(absl::StrCat(request.name(), request.shared() ? " shared " : " ", request.writers()));
      v1::ChangeBucketReply reply;
      reply.set_shared(true);
      return reply;
    });
  }
  EXPECT_THAT(Henge("bucket create web --shared --writers home").out, HasSubstr("created shared bucket 'web'"));
  EXPECT_EQ(Henge("bucket create web --writers home").code, ExitCode::kUsage);
  own_.Clear();
  EXPECT_THAT(Henge("bucket create web --shared").err, HasSubstr("this cluster is no site"));
  for (size_t i = 0; i < 3; ++i) cluster_.node(i).OnOrderSites(nullptr);
  EXPECT_THAT(Henge("bucket create web --shared").err, HasSubstr("older release"));
  EXPECT_THAT(orders_, ElementsAre("web shared home"));
}

TEST_F(SiteCommandsTest, ListAndStatusMentionSitesOnlyWhereThereAreAny) {
  EXPECT_THAT(Henge("status").out, Not(HasSubstr("site")));
  EXPECT_EQ(looks_, 0);
  SetFigure(statuses_.data(), "henge_site_journal_limit_bytes", 1);
  cluster_.node(0).SetStatus(statuses_[0]);
  EXPECT_THAT(Henge("status").out, HasSubstr("\nsite east, linked to west (lag 0 ms); shared buckets: default\n"));
  west().set_connected(false);
  EXPECT_THAT(Henge("doctor").out, HasSubstr("warning  sites: west has not answered"));
  EXPECT_THAT(Henge("bucket list").out, HasSubstr("only the home writes; home west\n"));
  EXPECT_EQ(json::parse(Henge("bucket list -o json").out)[0]["shared"]["home"], "west");
  EXPECT_THAT(Henge("bucket drop default").err, HasSubstr("forever, at all sites"));
  EXPECT_THAT(Henge("cluster join").out, HasSubstr(" --site-listen="));
  own_.Clear();
  EXPECT_THAT(Henge("bucket list").out, Not(HasSubstr("SHARED")));
  EXPECT_THAT(Henge("bucket list -o json").out, Not(HasSubstr("shared")));
}

}  // namespace site_commands_test
}  // namespace henge::cli
