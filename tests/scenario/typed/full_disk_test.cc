// Queues drain while all disks are nearly full (P37).
#include <chrono>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "redis/disk_need.h"
#include "tests/scenario/typed/dispatcher_scene.h"

namespace henge::sim {
namespace full_disk_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class FullDiskScenario : public DispatcherScene {
 protected:
  void SetUp() override {
    DispatcherScene::SetUp();
    planned_alarm_ = "DiskClassChanged";
    Run({"RPUSH q a b c d e f", "SADD set a", "ZADD delayed 1 a", "XADD s 1 f v", "XADD s 2 f v", "XADD s 3 f v",
         "RPUSH large " + large_});
    for (const int owner : owners_) scene_.node(owner).LeaveFree(kSimFreeBytesForWrites * 3 / 4);
    scene_.Run(std::chrono::seconds(15));
  }

  std::vector<std::string> Run(const std::vector<std::string>& lines, bool transaction = false) {
    CommandRequest request{.transaction = transaction};
    for (const std::string& line : lines) request.commands.push_back(absl::StrSplit(line, ' '));
    turn_ = turn_ % scene_.size() + 1;
    return Call(turn_, request).replies;
  }

  const std::string large_ = std::string(2 * kConsumerNoteBytesMax, 'x');
  int turn_ = 0;
};

TEST_F(FullDiskScenario, ConsumersGoOnAndProducersAreRefused) {
  for (const char* line : {"RPUSH q x", "XADD s * f v", "COPY q r", "SET k "}) {
    EXPECT_THAT(Run({line}), ElementsAre(HasSubstr("disk"))) << line;
  }
  for (const char* line :
       {"XGROUP CREATE s g 0", "XREADGROUP GROUP g ada COUNT 1 STREAMS s >",
        "XREADGROUP GROUP g ada BLOCK 9 STREAMS s >", "XREADGROUP GROUP g ada STREAMS s 0", "XAUTOCLAIM s g grace 0 0",
        "XCLAIM s g ada 0 1", "XACK s g 1", "XDEL s 1", "XGROUP DELCONSUMER s g grace", "XTRIM s MAXLEN 0",
        "LMOVE large work LEFT LEFT", "BLMOVE q work LEFT LEFT 1", "RPOPLPUSH q work", "BRPOPLPUSH q work 1",
        "LREM work 1 a", "SMOVE set taken a", "RENAME q batch"}) {
    EXPECT_THAT(Run({line}), ElementsAre(Not(StartsWith("-")))) << line;
  }
  EXPECT_THAT(Run({"XLEN s", "LLEN work", "LLEN batch"}), ElementsAre(":0\r\n", ":3\r\n", ":3\r\n"));
}

TEST_F(FullDiskScenario, ATransactionOrScriptThatConsumesMayStoreWhatItTakesAndANote) {
  EXPECT_THAT(Run({"SET lock me", "ZREM delayed a", "RPUSH q a"}, true), ElementsAre("*3\r\n+OK\r\n:1\r\n:7\r\n"));
  EXPECT_THAT(Run({"EVAL return(redis.call('hset','work','job',redis.call('lpop','large'))) 0"}),
              ElementsAre(":1\r\n"));
  EXPECT_THAT(Run({"LPOP q", "SET k " + large_}, true), ElementsAre(HasSubstr("disk")));
  EXPECT_THAT(Run({"LPOP none", "SET k v"}, true), ElementsAre(HasSubstr("disk")));
  EXPECT_THAT(Run({"LLEN q"}), ElementsAre(":7\r\n"));
}

TEST_F(FullDiskScenario, APipelineLosesOnlyTheCommandsThatStore) {
  EXPECT_THAT(Run({"LPOP q", "SET k v", "RPUSH q x", "LMOVE q work LEFT LEFT", "LLEN q"}),
              ElementsAre("$1\r\na\r\n", HasSubstr("disk"), HasSubstr("disk"), "$1\r\nb\r\n", ":4\r\n"));
}

}  // namespace full_disk_test
}  // namespace henge::sim
