// What would keep a node from its next start: the running node says it, `--check-config` says it, and so does the
// start.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "henge/diagnosis.h"
#include "tests/integration/harness/henge_command.h"
#include "tests/integration/harness/henged_cluster.h"
#include "tests/support/free_address.h"

namespace henge::chaos {
namespace henged_restart_check_test {

using ::testing::HasSubstr;

class HengedRestartCheck : public ::testing::Test {
 protected:
  void SetUp() override {
    Configure("");
    // The second start writes the log of the first one into a table.
    for (int start = 0; start < 2; ++start) {
      node_.reset();
      node_ = std::make_unique<HengedProcess>(scratch_, Flags());
      ASSERT_TRUE(node_->AwaitReady()) << node_->Stderr();
      ASSERT_TRUE(RawClient(address_).Put("key" + std::to_string(start), "v").ok());
    }
    ASSERT_EQ(Problems(), "");
  }

  std::vector<std::string> Flags() const { return {"--config=" + scratch_ / "henge.toml"}; }
  void Configure(const std::string& more) const {
    std::ofstream(scratch_ / "henge.toml")
        << "data_dir = '" << scratch_ / "data"
        << "'\nclient_listen = '" << address_ << "'\npeer_listen = '" << peer_address_ << "'\n"
        << more << "\n";
  }
  std::string Problems() const {
    const auto diagnosis = DiagnoseNode(address_, {}, std::chrono::seconds(20));
    return diagnosis.ok() ? absl::StrJoin(diagnosis->restart_problems, "\n") : diagnosis.status().ToString();
  }
  bool AwaitProblem(const std::string& why) const {
    return HengedCluster::AwaitTrue([&] { return Problems().find(why) != std::string::npos; });
  }
  // What henged says with the settings and `flag`; empty if it ends with status 0.
  std::string RefusalOf(const std::string& flag) const {
    std::vector<std::string> flags = Flags();
    flags.push_back(flag);
    HengedProcess henged(scratch_, flags);
    const auto exit = henged.AwaitExit();
    return !exit.has_value() ? "it runs" : exit->code == 0 ? "" : henged.Stderr();
  }
  // The store's files of this extension.
  std::vector<std::filesystem::path> FilesOf(const std::string& extension) const {
    std::vector<std::filesystem::path> files;
    for (const auto& file : std::filesystem::directory_iterator(scratch_ / "data/data")) {
      if (file.path().extension() == extension) files.push_back(file.path());
    }
    EXPECT_FALSE(files.empty());
    return files;
  }
  void ExpectAllSay(const std::string& why) {
    EXPECT_TRUE(AwaitProblem(why)) << Problems();
    node_->Kill();
    for (const char* flag : {"--check-config", "--log-level=info"})
      EXPECT_THAT(RefusalOf(flag), HasSubstr(why)) << flag;
  }

  TempDir scratch_;
  const std::string address_ = FreeAddress();
  const std::string peer_address_ = FreeAddress();
  std::unique_ptr<HengedProcess> node_;
};

TEST_F(HengedRestartCheck, EditedSettingsAreToldWhileTheNodeRuns) {
  const std::pair<std::string, std::string> edits[] = {
      {"shard = 2", "shard"},
      {"name = 'other'", "the members are other, and n1 in the data"},
      {"zone = 'b'", "henge cluster zone"},
      {"join = '" + FreeAddress() + "'", "a cluster of this node alone"},
      {"access_file = '" + scratch_ / "absent.toml" + "'", "absent.toml"},
      {"admin_listen = '" + address_ + "'", "give each a port of its own"},
      {"log.file = '" + scratch_ / "henge.toml/log" + "'", "can't open the log file"}};
  for (const auto& [line, why] : edits) {
    Configure(line);
    EXPECT_TRUE(AwaitProblem(why)) << line << ": " << Problems();
    EXPECT_THAT(RefusalOf("--check-config"), HasSubstr(why)) << line;
  }
  EXPECT_EQ(RawClient(address_).Figure("henge_restart_problems"), 1u);
  EXPECT_THAT(Henge(address_, {"doctor"}).out, HasSubstr("it could not restart: can't open the log file"));
  EXPECT_TRUE(node_->AwaitStderr("RestartWouldFail"));
  Configure("");
  EXPECT_TRUE(HengedCluster::AwaitTrue([this] { return Problems().empty(); }));
  EXPECT_EQ(RawClient(address_).Figure("henge_restart_problems"), 0u);
  EXPECT_EQ(RefusalOf("--check-config"), "");
  const std::vector<std::string> elsewhere = {"--client-listen=127.0.0.1:0", "--peer-listen=127.0.0.1:0", Flags()[0]};
  EXPECT_TRUE(HengedProcess(scratch_, elsewhere).AwaitStderr("in use by another process")) << "it has kept its lock";
}

TEST_F(HengedRestartCheck, ADeletedTableIsTold) {
  for (const auto& table : FilesOf(".sst")) std::filesystem::remove(table);
  ExpectAllSay("can't open the store");
}

TEST_F(HengedRestartCheck, ALostLogIsTold) {
  for (const auto& log : FilesOf(".log")) std::filesystem::remove(log);
  ExpectAllSay("has lost the end of its log");
}

TEST_F(HengedRestartCheck, AStoreOfALaterReleaseIsTold) {
  std::ofstream(scratch_ / "data/FORMAT") << "henge-store 99\n";
  ExpectAllSay("the data directory " + scratch_ / "data");
}

TEST_F(HengedRestartCheck, ADataDirectoryThatHasGoneIsTold) {
  std::filesystem::rename(scratch_ / "data", scratch_ / "elsewhere");
  EXPECT_TRUE(AwaitProblem("would start without its data")) << Problems();
}

TEST_F(HengedRestartCheck, ACheckChangesNoFileAndFindsAPortThatAnotherProcessHas) {
  node_->Kill();
  const auto files = [this] {
    std::map<std::filesystem::path, std::filesystem::file_time_type> all;
    for (const auto& file : std::filesystem::recursive_directory_iterator(scratch_ / "data")) {
      all[file.path()] = file.last_write_time();
    }
    return all;
  };
  const auto before = files();
  EXPECT_EQ(RefusalOf("--check-config"), "");
  EXPECT_TRUE(files() == before);
  HengedProcess other(scratch_, {"--data-dir=" + scratch_ / "other", Flags()[0]});
  ASSERT_TRUE(other.AwaitReady());
  EXPECT_THAT(RefusalOf("--check-config"), HasSubstr("Another process listens there"));
}

}  // namespace henged_restart_check_test
}  // namespace henge::chaos
