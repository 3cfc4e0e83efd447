// The workload on three nodes that share one count. It accepts correct answers, and reports each change that is missing
// or was made twice.
#include "tests/sim/workloads/update_workload.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/sim/seams/sim_clock.h"
#include "tests/sim/world.h"

namespace henge::sim {
namespace update_workload_test {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr int kClients = 3;
constexpr int kChangesOfEach = 20;

// Of one change in seven.
enum class Fault { kNone, kNotMade, kMadeTwice, kNoAnswer };

class UpdateWorkloadTest : public ::testing::Test {
 protected:
  UpdateWorkloadTest() {
    for (const Member& member : ring_->state().members) {
      network_.StartHost(HostOf(member.id));
      nodes_.push_back(std::make_unique<SimClientServer>(
          network_, member.id, clock_,
          [this](const ClientRequest& request, SimClientServer::ReplyFn reply) { Serve(request, std::move(reply)); }));
    }
  }

  Violations Run(Fault fault) {
    fault_ = fault;
    UpdateWorkload load({.clients = kClients, .changes_of_each = kChangesOfEach}, /*seed=*/1,
                        {scheduler_, network_, [this] { return ring_; }, serious_,
                         [this](const std::string& l) { lines_.push_back(l); }});
    load.Start();
    EXPECT_TRUE(scheduler_.RunUntilTrue([&load] { return load.finished(); }, SimTime(std::chrono::seconds(100))));
    EXPECT_EQ(load.figures().applied, uint64_t{kClients * kChangesOfEach});
    Violations found;
    load.Finish(&found);
    return found;
  }

  std::vector<ClientRequest> writes_;  // that reached a node
  std::vector<std::string> lines_;

 private:
  std::string Context() const { return absl::StrCat("c", count_); }

  void Serve(const ClientRequest& request, SimClientServer::ReplyFn reply) {
    ClientReply answer;
    answer.facts.needed = 2;
    if (request.op == ClientOp::kGet) {
      answer.context = Context();
      if (count_ > 0) answer.values = {absl::StrCat(count_)};
      if (count_ == 0) answer.status = absl::NotFoundError("no value under this key");
      return reply(std::move(answer));
    }
    writes_.push_back(request);
    bool has_fault = false;
    if (!made_.contains(request.op_id)) {
      if (request.context != Context()) {
        answer.status = absl::AbortedError("the key has changed");
        answer.outcome = MutationOutcome::kNotApplied;
        return reply(std::move(answer));
      }
      made_.insert(request.op_id);
      has_fault = made_.size() % 7 == 0;
      count_ += has_fault && fault_ == Fault::kNotMade ? 0 : has_fault && fault_ == Fault::kMadeTwice ? 2 : 1;
    }
    answer.siblings = 1;
    if (!has_fault || fault_ != Fault::kNoAnswer) reply(std::move(answer));
  }

  SimScheduler scheduler_{1};
  SimNetwork network_{scheduler_, SimRandom(2), {}};
  SimClock clock_{scheduler_, {}};
  const RingPtr ring_ = std::make_shared<Ring>(WorldOptions{.nodes = 3}.FirstState());
  std::vector<SeriousEvent> serious_;
  std::vector<std::unique_ptr<SimClientServer>> nodes_;
  Fault fault_ = Fault::kNone;
  std::set<OpId> made_;
  int count_ = 0;
};

TEST_F(UpdateWorkloadTest, I10AcceptsACountOfAllChanges) { EXPECT_THAT(Run(Fault::kNone), IsEmpty()); }

TEST_F(UpdateWorkloadTest, I10ReportsAnAcknowledgedChangeThatIsMissing) {
  const Violations found = Run(Fault::kNotMade);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].invariant, "I10");
  EXPECT_THAT(found[0].what, HasSubstr("shows 52, but 60 changes were acknowledged, and 0 are in doubt"));
  EXPECT_THAT(found[0].what, HasSubstr("wrote 7 via"));
}

TEST_F(UpdateWorkloadTest, I10ReportsAChangeThatWasMadeTwice) {
  const Violations found = Run(Fault::kMadeTwice);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_THAT(found[0].what, HasSubstr("shows 68, but 60 changes were acknowledged"));
}

TEST_F(UpdateWorkloadTest, P8AWriteWithoutAnAnswerGoesToAnotherNodeWithTheSameOpId) {
  EXPECT_THAT(Run(Fault::kNoAnswer), IsEmpty());
  std::set<OpId> sent;
  int retries = 0;
  for (const ClientRequest& write : writes_) {
    EXPECT_TRUE(write.if_unchanged);
    EXPECT_TRUE(write.valid_until.has_value());
    EXPECT_EQ(write.retry, !sent.insert(write.op_id).second);
    retries += write.retry ? 1 : 0;
  }
  EXPECT_GE(retries, kClients * kChangesOfEach / 7);
  EXPECT_THAT(lines_, Contains(HasSubstr("WriteSentElsewhere")));
}

}  // namespace update_workload_test
}  // namespace henge::sim
