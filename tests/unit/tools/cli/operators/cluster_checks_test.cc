#include <gmock/gmock.h>

#include "tests/unit/tools/cli/operators/examined_cluster.h"

namespace henge::cli {
namespace cluster_checks_test {

using std::chrono::hours;
using std::chrono::milliseconds;
using testing::AllOf;
using testing::Contains;
using testing::Each;
using testing::ElementsAre;
using testing::Field;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

using ClusterChecksTest = ExaminedClusterTest;

auto Finds(Urgency urgency, const std::string& subject, const std::string& problem, const std::string& fix) {
  return AllOf(Field(&Finding::urgency, urgency), Field(&Finding::subject, subject),
               Field(&Finding::problem, HasSubstr(problem)), Field(&Finding::fix, HasSubstr(fix)));
}

TEST_F(ClusterChecksTest, AHealthyClusterHasNoFindings) { EXPECT_THAT(Check(), IsEmpty()); }

TEST_F(ClusterChecksTest, AMemberThatIsDownIsAWarningWhileTheOthersServe) {
  answers_[2].status = absl::UnavailableError("connection refused");
  diagnoses_[2] = absl::UnavailableError("connection refused");
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kWarning, "n3", "doesn't answer at 10.0.0.3:7400",
                                         "henge -e 10.0.0.1:7400 cluster remove n3 --force")));
}

TEST_F(ClusterChecksTest, MembersThatAnswerHereAndDontReachEachOtherAreFound) {
  answers_[0].status->peers = {{.member = 2, .connected = true}, {.member = 3}};
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kWarning, "n1", "no connection to n3", "reach 10.0.0.3:7401")));
  answers_[2].status->cluster = 1;
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kCritical, "n3", "answers n3 of cluster", "initial_cluster")))
      << "the cause is enough";
  answers_[2].status = absl::UnavailableError("connection refused");
  diagnoses_[2] = absl::UnavailableError("connection refused");
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kWarning, "n3", "doesn't answer", "restart")));
}

TEST_F(ClusterChecksTest, AMemberThatHasLeftIsNotMissed) {
  ClusterState state = ring_.state();
  state.members[2].status = MemberStatus::kRemoved;
  const auto is_gone = [gone = state.members[2].id](MemberId member) { return member == gone; };
  for (PreferenceList& owners : state.owners) EraseIf(&owners, is_gone);
  const Ring ring(std::move(state));
  for (size_t i = 0; i < answers_.size(); ++i) answers_[i].member = &ring.state().members[i];
  answers_[2].status = absl::UnavailableError("connection refused");
  diagnoses_[2] = absl::UnavailableError("connection refused");
  EXPECT_THAT(CheckCluster({ring, answers_, diagnoses_, now_}), IsEmpty());
  // Its process may still run, and knows nothing of later changes.
  NodeStatus status = *answers_[0].status;
  status.name = "n3";
  status.state = "left";
  status.serves_nobody = "it has left the cluster";
  status.state_version = 0;
  status.version = "0.0.9";
  answers_[2].status = status;
  EXPECT_THAT(CheckCluster({ring, answers_, diagnoses_, now_}), IsEmpty());
}

TEST_F(ClusterChecksTest, ARollingUpgradeIsOnlyAdvisedWhereTheReleasesWorkTogether) {
  answers_[0].status->version = "0.6.0";
  answers_[1].status->version = "0.6.0";
  answers_[2].status->version = "0.5.0";
  const auto check_at = [this](const std::string& cluster_version) {
    for (MemberAnswer& answer : answers_) answer.status->upgrade.release = cluster_version;
    return Check();
  };
  EXPECT_THAT(check_at("0.3"),
              ElementsAre(Finds(Urgency::kCritical, "n3", "can't work together at cluster version 0.3", "stop all")));
  EXPECT_THAT(check_at("0.4"), ElementsAre(Finds(Urgency::kWarning, "n3", "some features wait", "on n3")));
}

TEST_F(ClusterChecksTest, TheFirstUpgradedMemberIsNotTheOneToUpgrade) {
  answers_[0].status->version = "0.9.0";
  answers_[1].status->version = "0.9.0";
  answers_[2].status->version = "0.10.0";
  EXPECT_THAT(Check(),
              ElementsAre(Finds(Urgency::kWarning, "n1", "0.9.0, and others run 0.10.0", "henge-server 0.10.0"),
                          Finds(Urgency::kWarning, "n2", "0.9.0, and others run 0.10.0", "on n2")));
}

TEST_F(ClusterChecksTest, WithoutAQuorumItIsCritical) {
  for (size_t i : {0, 1}) {
    answers_[i].status = absl::UnavailableError("gone");
    diagnoses_[i] = absl::UnavailableError("gone");
  }
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kCritical, "cluster", "no quorum", "cluster recover"),
                                   Finds(Urgency::kCritical, "n1", "doesn't answer", "systemctl restart henged"),
                                   Finds(Urgency::kCritical, "n2", "doesn't answer", "systemctl restart henged")));
}

// Without a majority no member can be removed. With one, nobody needs a recovery.
TEST_F(ClusterChecksTest, OnlyWhatCanBeDoneIsAdvised) {
  for (size_t i : {0, 1}) {
    answers_[i].status = absl::UnavailableError("gone");
    diagnoses_[i] = absl::UnavailableError("gone");
  }
  EXPECT_THAT(Check(), Each(Field(&Finding::fix, Not(HasSubstr("cluster remove")))));
  answers_[0] = answers_[2];
  answers_[0].member = &ring_.state().members[0];
  answers_[0].status->name = "n1";
  answers_[0].status->disk = "control-only";
  diagnoses_[0] = diagnoses_[2];
  EXPECT_THAT(Check(), AllOf(Contains(Finds(Urgency::kCritical, "cluster", "be written", "start the members")),
                             Contains(Finds(Urgency::kCritical, "n2", "doesn't answer", "cluster remove n2 --force")),
                             Each(Field(&Finding::fix, Not(HasSubstr("cluster recover"))))));
}

TEST_F(ClusterChecksTest, MembersThatOnlyThisMachineMissesNeedNoRecovery) {
  for (size_t i : {0, 1}) {
    answers_[i].status = absl::UnavailableError("no route");
    diagnoses_[i] = absl::UnavailableError("no route");
    answers_[2].status->peers.push_back(
        {.member = answers_[i].member->id.value(), .connected = true, .liveness = "alive"});
  }
  EXPECT_THAT(Check(), Each(Field(&Finding::fix, Not(HasSubstr("cluster recover")))));
  answers_[2].status = absl::UnavailableError("no route");
  diagnoses_[2] = absl::UnavailableError("no route");
  EXPECT_THAT(Check(), Each(Field(&Finding::fix, Not(HasSubstr("cluster recover")))));
}

TEST_F(ClusterChecksTest, WhatMembersReportOfEachOtherIsFound) {
  answers_[0].status->second_processes = {"n3"};
  SetGauge(*answers_[1].status, "henge_dot_collisions_total", 2);
  SetGauge(*answers_[2].status, "henge_hints_unreadable", 11);
  EXPECT_THAT(Check(),
              ElementsAre(Finds(Urgency::kCritical, "n2", "reused identity", "empty data directory"),
                          Finds(Urgency::kWarning, "n1", "it refuses a second live process of n3", "log of n1"),
                          Finds(Urgency::kWarning, "n3", "it can't read 11 hints", "check it")));
}

TEST_F(ClusterChecksTest, MissingCopiesAreFound) {
  ClusterState state = ring_.state();
  for (size_t p = 0; p < 7; ++p) state.owners[p].pop_back();
  const Ring ring(std::move(state));
  for (size_t i = 0; i < answers_.size(); ++i) answers_[i].member = &ring.state().members[i];
  EXPECT_THAT(CheckCluster({ring, answers_, diagnoses_, now_}),
              ElementsAre(Finds(Urgency::kWarning, "cluster", "too few copies of 7 partitions", "cluster commit 1")));
}

TEST_F(ClusterChecksTest, WrongClocksAreFound) {
  answers_[0].status->clock_ahead_ms = -5'000;
  answers_[1].status->clock_ahead_ms = 90'000;
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kCritical, "n2", "1 min 30 s ahead of", "timedatectl set-ntp true"),
                                   Finds(Urgency::kWarning, "n1", "5 s behind", "timedatectl set-ntp true")));
}

TEST_F(ClusterChecksTest, TheClockOfThisMachineIsWrongIfMostMembersSaySo) {
  for (auto& diagnosis : diagnoses_) diagnosis->clock_ahead = milliseconds(7000);
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kWarning, "this machine", "7 s behind", "timedatectl")));
  for (auto& diagnosis : diagnoses_) diagnosis->round_trip = milliseconds(8000);
  EXPECT_THAT(Check(), IsEmpty()) << "the answers took too long to tell";
}

TEST_F(ClusterChecksTest, LimitsAreFoundBeforeTheyAreReached) {
  SetGauge(*answers_[0].status, "process_open_fds", 900);
  SetGauge(*answers_[0].status, "process_max_fds", 1024);
  answers_[1].status->resident_bytes = uint64_t{39} << 27;
  diagnoses_[2]->disk_free_bytes = uint64_t{5} << 30;
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kCritical, "n2", "of memory", "store.block_cache"),
                                   Finds(Urgency::kWarning, "n1", "900 files", "LimitNOFILE"),
                                   Finds(Urgency::kWarning, "n3", "only 5.0 GiB of 100.0 GiB", "cluster weight n3")));
}

TEST_F(ClusterChecksTest, ADiskThatRefusesWritesOrIsSlowIsFound) {
  answers_[0].status->disk = "control-only";
  diagnoses_[1]->disk_sync = milliseconds(70);
  diagnoses_[2]->disk_sync = milliseconds(900);
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kCritical, "n1", "refuses puts", "df -h /data"),
                                   Finds(Urgency::kCritical, "n3", "900 ms", "vmstat"),
                                   Finds(Urgency::kWarning, "n2", "70 ms", "vmstat")));
}

TEST_F(ClusterChecksTest, CertificatesNearTheirEndAreFound) {
  diagnoses_[0]->certificates[0].expires_at_s = SecondsOf(now_ + hours(24 * 10));
  diagnoses_[1]->certificates[0].expires_at_s = SecondsOf(now_ - hours(1));
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kCritical, "n2", "has expired", "henge pki issue n2"),
                                   Finds(Urgency::kWarning, "n1", "expires in 10 d", "henge pki issue n1")));
}

TEST_F(ClusterChecksTest, VersionsAndStatesThatDifferAreFound) {
  answers_[0].status->version = "0.0.9";
  answers_[1].status->state_version += 2;
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kWarning, "n1", "runs henged 0.0.9, and others run 0.1.0", "upgrade"),
                                   Finds(Urgency::kWarning, "n1", "version 1 of the cluster state, and the newest is 3",
                                         "minute"),
                                   Finds(Urgency::kWarning, "n3", "version 1 of the cluster state", "minute")));
}

TEST_F(ClusterChecksTest, HintsThatPileUpAreFound) {
  const auto since = std::chrono::duration_cast<milliseconds>((now_ - hours(2)).time_since_epoch()).count();
  answers_[0].status->hints = {{.target = 3, .hints = 12, .bytes = 95, .since_ms = static_cast<uint64_t>(since)}};
  SetGauge(*answers_[0].status, "henge_hints_bytes_max", 100);
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kCritical, "n1", "95.0 % of their bound", "start n3"),
                                   Finds(Urgency::kWarning, "n1", "12 hints for n3 for 2 h 0 min", "journalctl")));
  answers_[0].status->hints[0].awaited = 2;
  EXPECT_THAT(Check(), Contains(Finds(Urgency::kWarning, "n1", "because n2 needs them, too", "start n2")));
}

TEST_F(ClusterChecksTest, SettingsThatShouldBeEqualAreCompared) {
  diagnoses_[2]->settings = {{.name = "data_dir", .value = "/other", .own = true}, {.name = "replicas", .value = "5"}};
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kWarning, "cluster", "differ in replicas: 3 on n1, n2; 5 on n3",
                                         "replicas = \"3\"")));
}

TEST_F(ClusterChecksTest, WhatCantBeAskedIsNamed) {
  diagnoses_[1] = absl::PermissionDeniedError("you may not");
  EXPECT_THAT(Check(), ElementsAre(Finds(Urgency::kWarning, "n2", "stay unchecked: you may not", "--token-file")));
}

}  // namespace cluster_checks_test
}  // namespace henge::cli
