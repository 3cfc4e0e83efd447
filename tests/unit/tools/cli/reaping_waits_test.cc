// The words of `henge status` and `henge explain` for deleted records that can't be erased yet.
#include <nlohmann/json.hpp>

#include <string>
#include <utility>

#include "replica/model/reap_wait.h"
#include "tests/unit/tools/cli/admin_fixture.h"

namespace henge::cli {
namespace reaping_waits_test {

using nlohmann::json;
using testing::HasSubstr;

class ReapingWaitsTest : public AdminCommandsTest {
 protected:
  // As a node tells it.
  v1::ReapingWait Told(const ReapWait& wait, uint64_t partitions = 0) const {
    v1::ReapingWait told;
    told.set_why(std::string(WordOf(wait.why)));
    told.set_member(wait.member.value());
    told.set_target(wait.target.value());
    told.set_text(TextOf(wait, cluster_.state()));
    told.set_partitions(partitions);
    told.set_next_round_ms(12'000);
    return told;
  }

  CliResult Explain(const ReapWait& wait, const std::string& output) {
    v1::ExplainReply found;
    *found.mutable_reaping() = Told(wait);
    for (size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).SetExplanation(found);
    return Run({"explain", "k", "-o", output});
  }
};

TEST_F(ReapingWaitsTest, StatusAddsUpThePartitionsThatWaitForTheSame) {
  *statuses_[0].add_reaping_waits() = Told({.why = ReapHold::kMove}, 3);
  *statuses_[1].add_reaping_waits() = Told({.why = ReapHold::kMove}, 4);
  *statuses_[1].add_reaping_waits() = Told({.why = ReapHold::kHint, .member = MemberId(2), .target = MemberId(3)}, 1);
  for (size_t i = 0; i < 2; ++i) cluster_.node(i).SetStatus(statuses_[i]);
  EXPECT_EQ(Run({"status"}).err,
            "henge: deleted records stay for now in 1 partition: n2 keeps a hint for n3\n"
            "henge: deleted records stay for now in 7 partitions: the partition is moving\n");
  const json wait = json::parse(Run({"status", "-o", "json"}).out)["members"][0]["status"]["reaping_waits"][0];
  EXPECT_EQ(wait["why"], "move");
  EXPECT_EQ(wait["partitions"], 3);
}

// Its own partitions have nobody else who reports on them.
TEST_F(ReapingWaitsTest, StatusNamesADeadMemberOnceIfThereAreDeletedRecords) {
  const auto said = [this] {
    cluster_.node(0).SetStatus(statuses_[0]);
    return Run({"status"}).err;
  };
  statuses_[0].mutable_peers(1)->set_liveness("dead");
  EXPECT_EQ(said(), "henge: deleted records stay for now: n3 is down or does not answer\n");
  *statuses_[0].add_reaping_waits() = Told({.why = ReapHold::kDown, .member = MemberId(3)}, 2);
  EXPECT_EQ(said(), "henge: deleted records stay for now in 2 partitions: n3 is down or does not answer\n");
  statuses_[0].clear_reaping_waits();
  statuses_[0].mutable_keys(0)->set_records(statuses_[0].keys(0).live());
  EXPECT_EQ(said(), "");
}

TEST_F(ReapingWaitsTest, ExplainSaysWhatTheRecordOfADeletedKeyWaitsFor) {
  const std::pair<ReapHold, const char*> reasons[] = {
      {ReapHold::kDown, "n2 is down or does not answer"},
      {ReapHold::kMove, "the partition is moving"},
      {ReapHold::kFormer, "n2 still has records of a partition that it gave up"},
      {ReapHold::kRecovering, "n2 compares its copy with the other owners first"},
      {ReapHold::kOldDisk, "n2 has a new disk or an old copy of one, and catches up first"},
      {ReapHold::kOtherState, "n2 knows another version of the cluster state"},
      {ReapHold::kHint, "n2 keeps a hint for n3"},
      {ReapHold::kMark, "n2 keeps a dirty mark until all owners hold the same"},
      {ReapHold::kRequest, "n2 has not ended a request that began before the round"},
      {ReapHold::kDifference, "the owners hold different records"},
      {ReapHold::kClocks, "the value expired less than a minute ago"},
  };
  for (const auto& [why, text] : reasons) {
    EXPECT_THAT(Explain({.why = why, .member = MemberId(2), .target = MemberId(3)}, "table").out,
                HasSubstr(absl::StrCat("the key has no value, and its record stays for now: ", text)));
  }
  EXPECT_THAT(Explain({.why = ReapHold::kNothing}, "table").out,
              HasSubstr("the next round of reaping erases its record: it begins in 12 s\n"));
  const json waits = json::parse(Explain({.why = ReapHold::kMove}, "json").out)["reaping"];
  EXPECT_EQ(waits["why"], "move");
  EXPECT_EQ(waits["next_round_ms"], 12'000);
}

}  // namespace reaping_waits_test
}  // namespace henge::cli
