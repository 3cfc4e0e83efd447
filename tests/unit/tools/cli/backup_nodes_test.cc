#include "tools/cli/backup/backup_nodes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "tests/unit/client/fake_node.h"
#include "tools/cli/backup/backup_steps.h"

namespace henge::cli {
namespace backup_nodes_test {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;

// It holds nothing, and perhaps doesn't run any more: a backup would wait for it, and miss its part.
TEST(BackupNodesTest, ARemovedMemberIsNotAsked) {
  std::istringstream in;
  std::ostringstream out, err;
  Terminal terminal{.in = in, .out = out, .err = err, .environment = [](const std::string&) { return std::string(); }};
  Context context(terminal, CommonFlags());
  ClusterState state = *MakeInitialState("token", 3, {{"a", "a:1", "a:2"}, {"b", "b:1", "b:2"}, {"c", "c:1", "c:2"}});
  state.members[1].status = MemberStatus::kRemoved;
  EXPECT_THAT(BackupNodes(context, state).nodes(),
              ElementsAre(Field(&BackupNodes::Node::name, "a"), Field(&BackupNodes::Node::name, "c")));
}

TEST(BackupNodesTest, ABackupIsSoundThoughAnEarlierReleaseCantReadItsRecords) {
  std::istringstream in;
  std::ostringstream out, err;
  Terminal terminal{.in = in, .out = out, .err = err, .environment = [](const std::string&) { return std::string(); }};
  Context context(terminal, CommonFlags());
  FakeCluster cluster(2, 2);
  for (size_t i = 0; i < cluster.size(); ++i) {
    cluster.node(i).OnBackup([](const v1::BackupRequest&) {
      v1::BackupReply reply;
      reply.set_code(static_cast<uint32_t>(absl::StatusCode::kInvalidArgument));
      reply.set_message("this node doesn't know that step of a backup: use a henge of its version");
      return reply;
    });
  }
  SeenPart part;
  part.seen_by = {0, 1};
  const absl::Status status = VerifyRecords(context, BackupNodes(context, cluster.state()), {part}, "b");
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_THAT(err.str(), HasSubstr("a node has an earlier release"));
}

}  // namespace backup_nodes_test
}  // namespace henge::cli
