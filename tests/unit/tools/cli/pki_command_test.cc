#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/unit/tools/cli/cli_fixture.h"

namespace henge::cli {
namespace pki_command_test {

using PkiCommandTest = CliTest;

std::string BytesOf(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

TEST_F(PkiCommandTest, AClientDoesNotTakeTheCertificateOfAMember) {
  const std::string folder = testing::TempDir() + "henge_pki_" + std::to_string(getpid());
  ASSERT_EQ(Run({"pki", "init", "--dir", folder}).code, ExitCode::kOk);
  ASSERT_EQ(Run({"pki", "issue", "n1", "--dir", folder}).code, ExitCode::kOk);
  const std::string of_member = BytesOf(folder + "/n1.crt");
  ASSERT_NE(of_member, "");
  const CliResult refused = Run({"pki", "issue", "n1", "--client", "--dir", folder});
  EXPECT_EQ(refused.code, ExitCode::kConflict);
  EXPECT_THAT(refused.err, testing::HasSubstr("n1 is a member"));
  EXPECT_EQ(BytesOf(folder + "/n1.crt"), of_member);
  EXPECT_EQ(Run({"pki", "issue", "alice", "--client", "--dir", folder}).code, ExitCode::kOk);
  EXPECT_EQ(Run({"pki", "issue", "n1", "--dir", folder}).code, ExitCode::kOk)
      << "a member's certificate can be renewed";
  EXPECT_EQ(Run({"pki", "issue", "n1-peer", "--dir", folder}).code, ExitCode::kUsage) << "that is a file of n1";
  EXPECT_EQ(Run({"pki", "issue", "cache-peer", "--dir", folder}).code, ExitCode::kOk);
  std::filesystem::remove_all(folder);
}

}  // namespace pki_command_test
}  // namespace henge::cli
