// entropy, wait-converged and explain: how equal the replicas are.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "tests/unit/tools/cli/admin_fixture.h"

namespace henge::cli {
namespace entropy_command_test {

using nlohmann::json;
using testing::HasSubstr;
using testing::Not;

class EntropyCommandTest : public AdminCommandsTest {};

TEST_F(EntropyCommandTest, EntropyHasALineForEachPair) {
  SetFigure(&statuses_[0], "henge_aae_keys_repaired_total", 77, "here");
  v1::EntropyPeer* peer = statuses_[0].add_entropy();
  peer->set_member(2);
  peer->set_segments_differing(5);
  peer->set_oldest_ms(3000);
  peer->set_oldest_max_ms(7000);
  peer->set_convergence_ms(12000);
  peer->set_partitions_differing(2);
  peer->add_partitions()->set_partition(4711);
  peer->mutable_partitions(0)->set_segments(5);
  cluster_.node(0).SetStatus(statuses_[0]);
  const CliResult table = Run({"entropy"});
  EXPECT_EQ(table.code, ExitCode::kOk) << table.err;
  EXPECT_THAT(table.out, HasSubstr("SEGMENTS DIFFERING"));
  EXPECT_THAT(table.out, HasSubstr("77"));
  EXPECT_THAT(table.out, HasSubstr("never")) << "no comparison has ended yet";
  EXPECT_THAT(table.out, HasSubstr("NOT CONVERGED: n1 and n2 differ in 5 segments"));
  EXPECT_THAT(table.out, HasSubstr("3 s to 7 s"));
  EXPECT_THAT(table.out, HasSubstr("12 s"));
  EXPECT_THAT(table.out, Not(HasSubstr("4711")));
  EXPECT_THAT(Run({"entropy", "--partitions"}).out,
              AllOf(HasSubstr("4711"), HasSubstr("and 1 more that differ in fewer segments")));
  const json parsed = json::parse(Run({"entropy", "-o", "json"}).out);
  EXPECT_EQ(parsed[0]["entropy"]["figures"].size(), 2u) << "only those of anti-entropy and the scrub";
  EXPECT_EQ(parsed[0]["entropy"]["figures"]["henge_aae_keys_repaired_total{kind=\"here\"}"], 77);
  EXPECT_EQ(parsed[0]["entropy"]["peers"][0]["segments_differing"], 5);
  EXPECT_EQ(parsed[0]["entropy"]["peers"][0]["name"], "n2");
  EXPECT_EQ(parsed[0]["entropy"]["peers"][0]["convergence_ms"], 12000);
  EXPECT_EQ(parsed[0]["entropy"]["peers"][0]["partitions"][0]["partition"], 4711);
  EXPECT_FALSE(parsed[0]["entropy"]["peers"][0].contains("last_round_ms"));
}

// Pairs of nodes that report equal records.
void SetEqualPairs(std::vector<v1::NodeStatusReply>* statuses) {
  for (v1::NodeStatusReply& status : *statuses) {
    status.clear_entropy();
    status.set_state_version(2);
    for (uint32_t member = 1; member <= statuses->size(); ++member) {
      if (member == status.member()) continue;
      v1::EntropyPeer* peer = status.add_entropy();
      peer->set_member(member);
      peer->set_finished_ms(1000);
      peer->set_hash(uint64_t{member} * status.member());
    }
  }
}

TEST_F(EntropyCommandTest, EntropySaysConvergedOnlyOfEqualRecordsEverywhere) {
  const auto verdict = [this] {
    for (size_t i = 0; i < 3; ++i) cluster_.node(i).SetStatus(statuses_[i]);
    const std::string out = Run({"entropy"}).out;
    const size_t at = std::min(out.find("CONVERGED"), out.find("NOT CONVERGED"));
    return at == std::string::npos ? out : out.substr(at);
  };
  SetEqualPairs(&statuses_);
  EXPECT_THAT(verdict(), testing::StartsWith("CONVERGED"));
  statuses_[1].mutable_entropy(0)->set_hash(99);
  EXPECT_THAT(verdict(), HasSubstr("NOT CONVERGED: n1 and n2 hold different records"));
  statuses_[1].mutable_entropy(0)->clear_finished_ms();
  statuses_[0].mutable_entropy(0)->clear_finished_ms();
  EXPECT_THAT(verdict(), HasSubstr("n1 and n2 were never compared"));
  SetEqualPairs(&statuses_);
  v1::PendingHints* hints = statuses_[2].add_hints();
  hints->set_target(1);
  hints->set_hints(840);
  EXPECT_THAT(verdict(), HasSubstr("NOT CONVERGED: n3 keeps 840 hints for n1"));
  statuses_[2].clear_hints();
  cluster_.node(2).Stop();
  const CliResult away = Run({"entropy"});
  EXPECT_THAT(away.out, AllOf(HasSubstr("not reachable"), HasSubstr("NOT CONVERGED: n3 is unreachable")));
}

// A comparison counts only if it began after the wait. Every node must have answered.
TEST_F(EntropyCommandTest, WaitConvergedSaysWhatIsMissing) {
  SetEqualPairs(&statuses_);
  for (size_t i = 0; i < 3; ++i) cluster_.node(i).SetStatus(statuses_[i]);
  EXPECT_EQ(Run({"wait-converged", "--timeout", "5s"}).code, ExitCode::kOk);
  EXPECT_EQ(cluster_.node(0).comparisons(), 1u) << "asked for even if the records are equal: not everybody may ask";
  const auto with_peer = [this](uint64_t differing, uint64_t settled_ms, uint64_t recovering) {
    SetEqualPairs(&statuses_);
    statuses_[1].set_recovering_partitions(recovering);
    for (const auto& [member, peer] : {std::pair(1, 1), std::pair(2, 1)}) {
      v1::EntropyPeer* entry = statuses_[static_cast<size_t>(member)].mutable_entropy(peer);
      entry->set_hash(uint64_t{100} + static_cast<uint64_t>(member));
      entry->set_segments_differing(differing);
      entry->set_settled_ms(settled_ms);
    }
    for (size_t i = 0; i < 3; ++i) cluster_.node(i).SetStatus(statuses_[i]);
  };
  const auto missing = [this] {
    const CliResult result = Run({"wait-converged", "--timeout", "100ms"});
    EXPECT_EQ(result.code, ExitCode::kUnavailable);
    return result.err;
  };
  with_peer(4, 3'600'000, 0);
  EXPECT_THAT(missing(), HasSubstr("n2 and n3 differ in 4 segments"));
  EXPECT_GT(cluster_.node(0).comparisons(), 0u) << "the nodes must be asked to compare at once";
  with_peer(0, 3'600'000, 0);
  EXPECT_THAT(missing(), HasSubstr("n2 and n3 hold different records"));
  with_peer(0, 0, 7);
  EXPECT_THAT(missing(), HasSubstr("n2 is recovering 7 partitions"));
  const json failed = json::parse(Run({"wait-converged", "--timeout", "100ms", "-o", "json"}).out);
  EXPECT_EQ(failed["converged"], false);
  EXPECT_EQ(failed["missing"], "n2 is recovering 7 partitions");
  with_peer(0, 0, 0);
  statuses_[2].set_state_version(1);
  cluster_.node(2).SetStatus(statuses_[2]);
  EXPECT_THAT(missing(), HasSubstr("n3 is still founding the cluster"));
  with_peer(0, 0, 0);
  const CliResult settled = Run({"wait-converged", "--timeout", "5s", "-o", "json"});
  EXPECT_EQ(settled.code, ExitCode::kOk) << "they differ only in writes that are younger than the wait";
  EXPECT_EQ(json::parse(settled.out)["converged"], true);
}

v1::ExplainReply Explained() {
  v1::ExplainReply reply;
  reply.set_partition(12);
  reply.set_segment(34);
  for (uint32_t id : {2, 1, 3}) reply.add_owners(id);
  reply.set_answered_by(2);
  auto* good = reply.add_replicas();
  good->set_member(2);
  good->set_name("n2");
  good->set_found(true);
  good->set_digest(0xabc);
  auto* version = good->add_siblings();
  version->set_dot_store(0x1122334455667788);
  version->set_dot_epoch(1);
  version->set_dot_counter(9);
  version->set_coordinator("n2");
  version->set_value_bytes(5);
  auto* deleted = good->add_siblings();
  deleted->set_tombstone(true);
  good->add_context()->set_counter(9);
  auto* silent = reply.add_replicas();
  silent->set_member(1);
  silent->set_name("n1");
  silent->set_code(14);
  silent->set_message("no answer in 50 ms");
  auto* empty = reply.add_replicas();
  empty->set_member(3);
  empty->set_name("n3");
  return reply;
}

TEST_F(EntropyCommandTest, ExplainShowsEachReplicasDotsSiblingsContextAndAge) {
  for (size_t i = 0; i < 3; ++i) cluster_.node(i).SetExplanation(Explained());
  CliResult result = Run({"explain", "k"});
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_THAT(result.out, HasSubstr("partition        12, segment 34"));
  EXPECT_THAT(result.out, HasSubstr("preference list  n2, n1, n3"));
  EXPECT_THAT(result.out, HasSubstr("dot 11223344/00000000/1:9 by n2, value of 5 bytes"));
  EXPECT_THAT(result.out, HasSubstr("deleted"));
  EXPECT_THAT(result.out, HasSubstr("replica n1: no answer: no answer in 50 ms"));
  EXPECT_THAT(result.out, HasSubstr("replica n3: no record"));
  EXPECT_THAT(result.out, HasSubstr("the replicas differ"));
}

// A replica without an answer is no difference.
TEST_F(EntropyCommandTest, ExplainTellsASilentReplicaFromAnotherRecord) {
  v1::ExplainReply reply = Explained();
  *reply.mutable_replicas(2) = reply.replicas(0);
  reply.mutable_replicas(2)->set_name("n3");
  for (size_t i = 0; i < 3; ++i) cluster_.node(i).SetExplanation(reply);
  EXPECT_THAT(Run({"explain", "k"}).out, HasSubstr("the replicas that answered are equal; 1 did not answer"));
  const json unknown = json::parse(Run({"explain", "k", "-o", "json"}).out);
  EXPECT_TRUE(unknown["replicas_equal"].is_null());
  EXPECT_EQ(unknown["replicas_answered"], 2);
}

TEST_F(EntropyCommandTest, ExplainAsJsonHasAllOfIt) {
  for (size_t i = 0; i < 3; ++i) cluster_.node(i).SetExplanation(Explained());
  json document = json::parse(Run({"explain", "k", "-o", "json"}).out);
  EXPECT_EQ(document["owners"], json::parse(R"(["n2","n1","n3"])"));
  EXPECT_EQ(document["replicas_equal"], false);
  EXPECT_EQ(document["replicas"][0]["siblings"][0]["dot"]["store"], "1122334455667788");
  EXPECT_EQ(document["replicas"][0]["siblings"][0]["dot"]["counter"], 9);
  EXPECT_EQ(document["replicas"][0]["siblings"][1]["tombstone"], true);
  EXPECT_EQ(document["replicas"][1]["reachable"], false);
  EXPECT_EQ(document["replicas"][2]["found"], false);
}

TEST_F(EntropyCommandTest, ExplainRefusesWhatTheNodeRefuses) {
  v1::ExplainReply refused;
  refused.set_code(5);
  refused.set_message("no bucket is named 'x'");
  for (size_t i = 0; i < 3; ++i) cluster_.node(i).SetExplanation(refused);
  CliResult result = Run({"explain", "k", "-b", "x"});
  EXPECT_EQ(result.code, ExitCode::kNotFound);
  EXPECT_THAT(result.err, HasSubstr("no bucket is named 'x'"));
}

}  // namespace entropy_command_test
}  // namespace henge::cli
