#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "platform/tls/tls_files.h"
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

TEST_F(PkiCommandTest, ASiteHasAThirdAuthorityWhichAnOlderFolderGetsAtFirstNeed) {
  const std::string folder = testing::TempDir() + "henge_pki_sites_" + std::to_string(getpid());
  const auto issue = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {"pki", "issue", "--dir", folder});
    return Run(words);
  };
  EXPECT_EQ(issue({"--site", "west"}).code, ExitCode::kNotFound) << "a mistyped folder gets no authority";
  EXPECT_THAT(Run({"pki", "init", "--dir", folder}).out,
              testing::HasSubstr("--tls-site-ca " + folder + "/sites-ca.crt"));
  for (const char* file : {"/sites-ca.crt", "/sites-ca.key"}) ASSERT_TRUE(std::filesystem::remove(folder + file));
  EXPECT_THAT(issue({"--site", "west"}).err, testing::HasSubstr("made the authority"));
  EXPECT_EQ(issue({"east", "--site"}).err, "");
  const TlsFiles files{folder + "/west-site.crt", folder + "/west-site.key", folder + "/sites-ca.crt"};
  EXPECT_EQ(CheckSiteTexts(ReadTlsFiles(files).value(), files), absl::OkStatus());

  EXPECT_EQ(issue({"--site", "West"}).code, ExitCode::kUsage);
  EXPECT_EQ(issue({"--site", "west", "--client"}).code, ExitCode::kUsage);
  EXPECT_EQ(issue({"west-site", "--client"}).code, ExitCode::kUsage) << "that is a file of west";
  EXPECT_EQ(issue({"sites-ca"}).code, ExitCode::kUsage);
  EXPECT_EQ(issue({"web-site", "--client"}).code, ExitCode::kOk);
  EXPECT_EQ(issue({"--site", "web"}).code, ExitCode::kConflict) << "that is a file of the client";
  EXPECT_EQ(issue({"--site", "west"}).code, ExitCode::kOk) << "a site's certificate can be renewed";
  std::filesystem::remove_all(folder);
}

}  // namespace pki_command_test
}  // namespace henge::cli
