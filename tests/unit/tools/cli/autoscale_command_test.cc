// henge cluster autoscale: the policy on the command line, dry runs, the state file and the scale command.
#include <sys/prctl.h>

#include <nlohmann/json.hpp>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "tests/unit/tools/cli/admin_fixture.h"
#include "tools/cli/autoscale/autoscale_cluster.h"
#include "tools/cli/autoscale/autoscale_state.h"
#include "tools/cli/autoscale/scale_command.h"

namespace henge::cli {
namespace autoscale_command_test {

using autoscale::Change;
using autoscale::Journal;
using nlohmann::json;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;

class AutoscaleCommandTest : public AdminCommandsTest {
 protected:
  AutoscaleCommandTest() {
    // The children of a killed command become those of this process, which reaps them at once. Some inits take seconds.
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    std::string pattern = (std::filesystem::temp_directory_path() / "henge-autoscale-XXXXXX").string();
    folder_ = mkdtemp(pattern.data());
    for (size_t i = 0; i < 3; ++i) {
      SetFigure(&statuses_[i], "henge_disk_free_bytes", 1 << 20);
      SetFigure(&statuses_[i], "henge_cpu_millicores", 2000);
      cluster_.node(i).SetStatus(statuses_[i]);
      v1::PlanReply plan;
      plan.set_state_version(cluster_.state().version.value());
      cluster_.node(i).SetPlan(plan);
    }
  }
  ~AutoscaleCommandTest() override { std::filesystem::remove_all(folder_); }

  CliResult Autoscale(std::vector<std::string> more) {
    std::vector<std::string> words = {"cluster", "autoscale", "--window", "20ms", "--interval", "20ms"};
    words.insert(words.end(), more.begin(), more.end());
    return Run(words);
  }
  std::string Path(const std::string& name) const { return (folder_ / name).string(); }
  std::string Read(const std::string& name) const {
    std::stringstream text;
    text << std::ifstream(Path(name)).rdbuf();
    return text.str();
  }

  std::filesystem::path folder_;
};

TEST_F(AutoscaleCommandTest, ADryRunSaysWhatItWouldDoAndWhatHoldsItBack) {
  // Of 4 MiB on each disk, the data has taken 3.
  CliResult shown = Autoscale({"--disk", "70%", "--nodes-max", "5", "--dry-run"});
  EXPECT_EQ(shown.code, ExitCode::kOk) << shown.err;
  EXPECT_THAT(shown.out, HasSubstr("wish: grow, because disk 75 % above 70 %\nwould call: the scale command add n4\n"));
  EXPECT_EQ(Autoscale({"--disk", "70%", "--nodes-max", "08", "--dry-run"}).code, ExitCode::kOk) << "no octal number";
  shown = Autoscale({"--disk", "70%", "--nodes-max", "3", "--dry-run"});
  EXPECT_THAT(shown.out, HasSubstr("blocked by nodes-max: there are 3 nodes"));
  EXPECT_THAT(shown.out, HasSubstr("would do nothing"));
  const json idle = json::parse(Autoscale({"--cpu", "60", "--nodes-max", "5", "--dry-run", "-o", "json"}).out);
  EXPECT_EQ(idle["wish"], "shrink");
  EXPECT_EQ(idle["held_by"][0]["rule"], "replicas");
  EXPECT_EQ(idle["load"]["cpu"], 0);
}

TEST_F(AutoscaleCommandTest, AMemberWithoutWhichThereIsNoPlanIsToldToStay) {
  ClusterState state = cluster_.state();
  state.version = StateVersion(2);
  state.members[2].status = MemberStatus::kLeaving;
  v1::PlanReply plan;
  plan.set_state_version(state.version.value());
  plan.set_refusal("without n3 only 2 of 3 copies of each key would be left");
  for (size_t i = 0; i < 3; ++i) {
    cluster_.node(i).SetState(state);
    cluster_.node(i).SetPlan(plan);
  }
  AutoscaleState file(Path("state"));
  ASSERT_TRUE(file.Read(state.origin().value()).ok());
  ASSERT_TRUE(file.Write(Journal{.change = Change{.stage = Change::Stage::kPlanned, .node = "n3"}}).ok());
  const CliResult shown = Autoscale({"--disk", "70%", "--nodes-max", "5", "--state-file", Path("state"), "--dry-run"});
  EXPECT_THAT(shown.out, HasSubstr("would tell n3 to stay")) << shown.err;
}

TEST_F(AutoscaleCommandTest, ADryRunNamesMembersThatNobodyAskedFor) {
  AutoscaleState file(Path("state"));
  ASSERT_TRUE(file.Read(cluster_.state().origin().value()).ok());
  const Change change{.grows = true, .stage = Change::Stage::kMoving, .node = "n2"};
  ASSERT_TRUE(file.Write(Journal{.change = change, .newest = 2}).ok());
  std::vector<std::string> words = {"--disk", "70%", "--nodes-max", "5", "--state-file", Path("state"), "--dry-run"};
  const CliResult shown = Autoscale(words);
  EXPECT_THAT(shown.out, HasSubstr("stopped: 1 node has joined that the autoscaler did not ask for: n3")) << shown.err;
  words.insert(words.end(), {"-o", "json"});
  EXPECT_EQ(json::parse(Autoscale(words).out)["unasked"], json::array({"n3"}));
}

TEST(AutoscaleCluster, AStagedWeightOrZoneIsFoundBesideANodeThatComesOrGoes) {
  for (const int count : {3, 5}) {
    SCOPED_TRACE(count);
    std::vector<InitialMember> members;
    for (int i = 1; i <= count; ++i) members.push_back({.name = absl::StrCat("n", i)});
    ClusterState state = *MakeInitialState("token", 3, members);
    state.members.push_back({.id = state.NextMemberId(), .name = "new", .is_new = true});
    state.members[2].status = MemberStatus::kLeaving;
    EXPECT_FALSE(HasStagedChange(state));
    state.members[0].weight = 300;
    EXPECT_EQ(HasStagedChange(state), count > 3) << "three members own everything with any weights";
    state.members[0].weight = 100;
    state.members[0].zone = state.members[1].zone = "a";
    EXPECT_EQ(HasStagedChange(state), count > 3) << "three members own everything in any zones";
  }
}

TEST_F(AutoscaleCommandTest, BadInputIsRefusedWithTheReason) {
  EXPECT_THAT(Autoscale({"--nodes-max", "5"}).err, HasSubstr("there is no target"));
  EXPECT_THAT(Autoscale({"--cpu", "much", "--nodes-max", "5"}).err, HasSubstr("'much' is not a percentage"));
  EXPECT_THAT(Autoscale({"--requests", "x", "--nodes-max", "5"}).err, HasSubstr("'x' is not a number"));
  EXPECT_THAT(Autoscale({"--cpu", "60%", "--nodes-min", "4", "--nodes-max", "3"}).err, HasSubstr("no number of nodes"));
  EXPECT_THAT(Autoscale({"--cpu", "60%", "--nodes-max", "5", "--name-prefix", "my node", "--dry-run"}).err,
              HasSubstr("no member can be named 'my node1'"));
  EXPECT_THAT(Autoscale({"--cpu", "60%", "--nodes-max", "2", "--dry-run"}).err,
              HasSubstr("--nodes-max 2 is below the 3 replicas"));
  EXPECT_THAT(Autoscale({"--cpu", "60%", "--nodes-max", "5"}).err, HasSubstr("--scale-command is missing"));
  EXPECT_THAT(Autoscale({"--cpu", "60%", "--nodes-max", "5", "--scale-command", "true"}).err,
              HasSubstr("--state-file is missing"));
  EXPECT_THAT(Run({"cluster", "plan", "--cpu", "60%"}).err, HasSubstr("--cpu belongs to 'cluster autoscale'"));
  EXPECT_THAT(Autoscale({"n4"}).err, HasSubstr("not expected: n4"));
}

TEST_F(AutoscaleCommandTest, TheStateFileKeepsTheJournalOfOneCluster) {
  AutoscaleState state(Path("state"));
  ASSERT_TRUE(state.Read(7).ok());
  const MonotonicTime now(std::chrono::steady_clock::now().time_since_epoch());
  Journal journal{.change = Change{.stage = Change::Stage::kMoving, .node = "n5", .address = "h:7400", .store = ~0ull},
                  .version = 12,
                  .changed = now - seconds(100),
                  .slow = autoscale::SlowLoad{3, 12.5},
                  .newest = 6};
  journal.change->others = {"n1", "n2"};
  journal.change->requests = 80.5;
  journal.change->settings = "n1@a 100";
  journal.returned = true;
  journal.settled = {{"n1", {300, "a"}}, {"n2", {}}};
  journal.claim = NewClaim();
  ASSERT_TRUE(state.Write(journal).ok());
  absl::StatusOr<Journal> read = AutoscaleState(Path("state")).Read(7);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_LT(std::chrono::abs(*read->changed - *journal.changed), seconds(1));
  read->changed = journal.changed;
  EXPECT_EQ(*read, journal);
  EXPECT_THAT(std::string(AutoscaleState(Path("state")).Read(8).status().message()), HasSubstr("belongs to cluster"));
  for (const char* text : {"", "{}", "[1]",
                           R"({"henge_autoscale":1,"cluster":"7","stopped":"","state_version":1,)"
                           R"("change":{"node":"n5","stage":"flying","others":[]}})"}) {
    std::ofstream(Path("odd")) << text;
    EXPECT_THAT(std::string(AutoscaleState(Path("odd")).Read(7).status().message()), HasSubstr("is not a state file"));
  }
  std::filesystem::create_directory(Path("folder"));
  EXPECT_THAT(std::string(AutoscaleState(Path("folder")).Read(7).status().message()), HasSubstr("is not a state file"));
}

TEST_F(AutoscaleCommandTest, OneAutoscalerHasTheStateFile) {
  AutoscaleState first(Path("state")), second(Path("state"));
  EXPECT_TRUE(first.Lock().ok());
  EXPECT_THAT(std::string(second.Lock().message()), HasSubstr("another autoscaler runs"));
}

TEST_F(AutoscaleCommandTest, AnOperatorClearsAStop) {
  const std::vector<std::string> clear = {"cluster", "autoscale", "--clear", "--state-file", Path("state")};
  EXPECT_THAT(Run(clear).err, HasSubstr("there is no state file"));
  AutoscaleState state(Path("state"));
  ASSERT_TRUE(state.Read(7).ok());
  Journal journal{.change = Change{.grows = true, .stage = Change::Stage::kCalled, .node = "n4"}};
  ASSERT_TRUE(state.Write(journal).ok());
  EXPECT_THAT(Run(clear).out, HasSubstr("nothing to clear")) << "a change under way goes on";
  journal.stopped = "n4 never came";
  ASSERT_TRUE(state.Write(journal).ok());
  EXPECT_EQ(Run(clear).out, "cleared: n4 never came\n");
  EXPECT_EQ(*state.Read(7), Journal());
  EXPECT_THAT(Run({"cluster", "autoscale", "--clear"}).err, HasSubstr("--clear needs the --state-file"));
  EXPECT_THAT(Run({"cluster", "autoscale", "--clear", "--state-file", Path("state"), "--dry-run"}).err,
              HasSubstr("leave out all options but --state-file"));
}

TEST_F(AutoscaleCommandTest, TheScaleCommandIsBoundedAndItsFailureIsTold) {
  const std::string script = absl::StrCat("f() { echo \"$*\" > ", Path("said"), "; }; f");
  EXPECT_TRUE(RunScaleCommand(script, {"add", "n4", "h:7401,i:7401"}, seconds(20)).ok());
  EXPECT_EQ(Read("said"), "add n4 h:7401,i:7401\n");
  EXPECT_EQ(RunScaleCommand("exit 3;", {}, seconds(20)).message(), "it has ended with status 3");
  const auto begun = std::chrono::steady_clock::now();
  // Its child hangs, too, and both are killed.
  const absl::Status hung =
      RunScaleCommand(absl::StrCat("sleep 600 & echo $! > ", Path("child"), "; wait;"), {}, milliseconds(300));
  EXPECT_EQ(hung.message(), "it did not end within 300 ms and was killed");
  EXPECT_LT(std::chrono::steady_clock::now() - begun, seconds(20));
  const std::string child = Read("child");
  const std::string stat = absl::StrCat("/proc/", child.substr(0, child.find('\n')), "/stat");
  std::string state = "Z";
  std::ifstream(stat) >> state >> state >> state;
  EXPECT_TRUE(state == "Z" || !std::filesystem::exists(stat)) << "the child lives: " << state;
}

TEST_F(AutoscaleCommandTest, TheChildrenOfAHungScaleCommandMayCleanUp) {
  const std::string script =
      absl::StrCat("(trap 'sleep 0.2; echo clean > ", Path("said"), "; exit' TERM; sleep 600 & wait) & wait;");
  EXPECT_FALSE(RunScaleCommand(script, {}, milliseconds(300)).ok());
  EXPECT_EQ(Read("said"), "clean\n");
}

// Else the autoscaler would take the command for a hung one, and end the node that it has started.
TEST_F(AutoscaleCommandTest, TheEndOfTheScaleCommandIsSeenWhileSigchldIsIgnored) {
  const auto before = std::signal(SIGCHLD, SIG_IGN);
  EXPECT_EQ(RunScaleCommand("true", {}, seconds(5)), absl::OkStatus());
  std::signal(SIGCHLD, before);
}

}  // namespace autoscale_command_test
}  // namespace henge::cli
