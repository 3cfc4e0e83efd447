#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/unit/tools/cli/cli_fixture.h"

namespace henge::cli {
namespace access_command_test {

using testing::HasSubstr;
using testing::Not;

class AccessCommandTest : public CliTest {
 protected:
  ~AccessCommandTest() override { std::filesystem::remove(file_); }

  std::string Token() const {
    std::string token;
    std::ifstream(file_) >> token;
    return token;
  }

  const std::string file_ = testing::TempDir() + "/access_" + std::to_string(getpid()) + ".token";
};

TEST_F(AccessCommandTest, ATokenGoesIntoAFileAndItsHashIsPrinted) {
  const CliResult result = Run({"access", "token", "backup", "--file", file_});
  EXPECT_EQ(result.code, ExitCode::kOk) << result.err;
  EXPECT_THAT(result.out, HasSubstr("[backup]\ntokens = [\"sha256:"));
  EXPECT_THAT(Token(), testing::StartsWith("henge_"));
  EXPECT_THAT(result.out + result.err, Not(HasSubstr(Token())));
  EXPECT_THAT(Run({"access", "token", "backup", "--file", file_}).err, HasSubstr("exists"));
}

TEST_F(AccessCommandTest, AHostsNameStandsInQuotes) {
  EXPECT_THAT(Run({"access", "token", "app.example.org", "--file", file_}).out, HasSubstr("[\"app.example.org\"]"));
}

TEST_F(AccessCommandTest, ATokenFileThatOthersCanReadIsRefused) {
  std::ofstream(file_) << "henge_secret";
  std::filesystem::permissions(file_, std::filesystem::perms(0644));
  const CliResult result = Run({"get", "k", "--token-file", file_});
  EXPECT_NE(result.code, ExitCode::kOk);
  EXPECT_THAT(result.err, HasSubstr("chmod 600"));
  EXPECT_THAT(result.err, Not(HasSubstr("secret")));
}

}  // namespace access_command_test
}  // namespace henge::cli
