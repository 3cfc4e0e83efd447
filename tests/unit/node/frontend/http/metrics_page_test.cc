#include "node/frontend/http/metrics_page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace henge {
namespace metrics_page_test {

using std::chrono::microseconds;
using testing::HasSubstr;
using testing::Not;

struct OfPeer : FigureSet {
  explicit OfPeer(const std::string& peer)
      : calls(this, "henge_test_calls_total", "Calls.", {"peer", peer}),
        failures(this, "henge_test_failures_total", "Failures.", {"peer", peer}) {}
  Counter calls;
  Counter failures;
};

struct Timed : FigureSet {
  Histogram time{this, "henge_test_seconds", "Time."};
  CountHistogram values{this, "henge_test_values", "Values."};
};

constexpr double kNowSeconds = 1000;

std::string PageOf(const NodeFigures& figures, const std::vector<PartitionId>& moving = {},
                   MemberStatus status_of_b = MemberStatus::kMember) {
  ClusterState state = *MakeInitialState("token", 2,
                                         {{.name = "a", .client_address = "h:1", .peer_address = "h:2"},
                                          {.name = "b", .client_address = "h:3", .peer_address = "h:4"}});
  for (PartitionId partition : moving) state.moves[partition] = PartitionMove();
  state.members[1].status = status_of_b;
  return MetricsPage({figures, state, MemberId(1), true, {}, {}, kNowSeconds});
}

NodeFigures Empty() {
  NodeFigures figures;
  figures.liveness = std::make_shared<LivenessSnapshot>();
  return figures;
}

TEST(MetricsPageTest, AFamilyStandsTogetherWithOneTypeLine) {
  NodeFigures figures = Empty();
  for (const char* peer : {"a", "b"}) {
    OfPeer set(peer);
    set.calls += 3;
    figures.figures.Add(set);
  }
  const std::string page = PageOf(figures);
  EXPECT_THAT(page, HasSubstr("henge_test_calls_total{peer=\"a\"} 3\nhenge_test_calls_total{peer=\"b\"} 3\n"));
  std::set<std::string> types;
  std::istringstream lines(page);
  for (std::string line; std::getline(lines, line);) {
    const bool again = line.rfind("# TYPE", 0) == 0 && !types.insert(line).second;
    EXPECT_FALSE(again) << line;
  }
}

TEST(MetricsPageTest, BucketsOfAHistogramAddUp) {
  Timed set;
  set.time.Observe(microseconds(80));
  set.time.Observe(microseconds(200));
  set.time.Observe(std::chrono::seconds(60));
  NodeFigures figures = Empty();
  figures.figures.Add(set);
  const std::string page = PageOf(figures);
  EXPECT_THAT(page, HasSubstr("henge_test_seconds_bucket{le=\"0.0001\"} 1\n"));
  EXPECT_THAT(page, HasSubstr("henge_test_seconds_bucket{le=\"0.00025\"} 2\n"));
  EXPECT_THAT(page, HasSubstr("henge_test_seconds_bucket{le=\"+Inf\"} 3\n"));
  EXPECT_THAT(page, HasSubstr("henge_test_seconds_count 3\n"));
}

TEST(MetricsPageTest, AHistogramOfCountsShowsCounts) {
  Timed set;
  for (const uint64_t count : {1u, 3u, 100u, 101u}) set.values.Observe(count);
  NodeFigures figures = Empty();
  figures.figures.Add(set);
  const std::string page = PageOf(figures);
  EXPECT_THAT(page, HasSubstr("henge_test_values_bucket{le=\"1\"} 1\n"));
  EXPECT_THAT(page, HasSubstr("henge_test_values_bucket{le=\"5\"} 2\n"));
  EXPECT_THAT(page, HasSubstr("henge_test_values_bucket{le=\"100\"} 3\n"));
  EXPECT_THAT(page, HasSubstr("henge_test_values_sum 205\n"));
}

TEST(MetricsPageTest, TheLastComparisonWithAMemberHasItsTime) {
  NodeFigures figures = Empty();
  figures.peers.emplace_back();
  figures.peers.back().peer = MemberId(2);
  figures.peers.back().finished = std::chrono::seconds(40);
  EXPECT_THAT(PageOf(figures), HasSubstr("henge_aae_last_success_timestamp_seconds{peer=\"b\"} 960\n"));
}

TEST(MetricsPageTest, EachOtherMemberHasItsSeriesBeforeAnythingHappened) {
  const std::string page = PageOf(Empty());
  EXPECT_THAT(page, HasSubstr("henge_hints_pending{peer=\"b\"} 0\n"));
  EXPECT_THAT(page, Not(HasSubstr("henge_hints_pending{peer=\"a\"}")));
  EXPECT_THAT(page, HasSubstr("henge_aae_last_success_timestamp_seconds{peer=\"b\"} 0\n"));
  EXPECT_THAT(page, HasSubstr("henge_members{state=\"dead\"} 0\n"));
}

TEST(MetricsPageTest, ReadsAndWritesOfAMemberHaveTheirOwnLatency) {
  NodeFigures figures = Empty();
  figures.health.push_back({MemberId(2), false, std::chrono::milliseconds(250), std::chrono::milliseconds(500)});
  const std::string page = PageOf(figures);
  EXPECT_THAT(page, HasSubstr("henge_peer_latency_p95_seconds{peer=\"b\",operation=\"read\"} 0.25\n"));
  EXPECT_THAT(page, HasSubstr("henge_peer_latency_p95_seconds{peer=\"b\",operation=\"write\"} 0.5\n"));
}

TEST(MetricsPageTest, CountsThePartitionsThatMove) {
  EXPECT_THAT(PageOf(Empty()), HasSubstr("henge_partitions_moving 0\n"));
  EXPECT_THAT(PageOf(Empty(), {PartitionId(3), PartitionId(9)}), HasSubstr("henge_partitions_moving 2\n"));
}

TEST(MetricsPageTest, ARemovedMemberHasNoSeries) {
  NodeFigures figures = Empty();
  for (const char* peer : {"removed", "b"}) figures.figures.Add(OfPeer(peer));
  const std::string page = PageOf(figures);
  EXPECT_THAT(page, HasSubstr("henge_test_calls_total{peer=\"b\"} 0\n"));
  EXPECT_THAT(page, Not(HasSubstr("removed")));
}

TEST(MetricsPageTest, AMemberThatHasLeftHasNoSeriesWhileTheStateStillListsIt) {
  NodeFigures figures = Empty();
  figures.figures.Add(OfPeer("b"));
  const std::string page = PageOf(figures, {}, MemberStatus::kRemoved);
  EXPECT_THAT(page, Not(HasSubstr("peer=\"b\"")));
  EXPECT_THAT(page, HasSubstr("henge_members{state=\"alive\"} 1\n"));
}

}  // namespace metrics_page_test
}  // namespace henge
