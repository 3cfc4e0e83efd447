#include "tools/cli/transfer/resume_file.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "tools/cli/transfer/record_walk.h"

namespace henge::cli {
namespace resume_file_test {

class ResumeFileTest : public testing::Test {
 protected:
  ResumeFileTest()
      : path_(testing::TempDir() + "henge_resume_" + testing::UnitTest::GetInstance()->current_test_info()->name()) {}
  ~ResumeFileTest() override { std::filesystem::remove(path_); }
  std::string path_;
};

const ResumeScope kScope = {{"command", "export"}, {"bucket", "carts"}, {"prefix", "\xff"}};

TEST_F(ResumeFileTest, AFileThatIsNotThereHoldsNoPosition) {
  EXPECT_EQ(*ResumeFile(path_, kScope).Read(), std::nullopt);
}

TEST_F(ResumeFileTest, KeepsTheLastPositionAndLeavesNoOtherFile) {
  const ResumeFile file(path_, kScope);
  ASSERT_TRUE(file.Write({"first", 1}).ok());
  ASSERT_TRUE(file.Write({"second", uint64_t{1} << 50}).ok());
  const auto position = ResumeFile(path_, kScope).Read();
  ASSERT_TRUE(position.ok()) << position.status();
  EXPECT_EQ((*position)->at, "second");
  EXPECT_EQ((*position)->file_bytes, uint64_t{1} << 50);
  EXPECT_FALSE(std::filesystem::exists(path_ + ".partial"));
  ASSERT_TRUE(file.Remove().ok());
  EXPECT_FALSE(std::filesystem::exists(path_));
  EXPECT_TRUE(file.Remove().ok());
}

TEST_F(ResumeFileTest, OtherWorkIsRefusedWithTheDifference) {
  ASSERT_TRUE(ResumeFile(path_, kScope).Write({"x"}).ok());
  for (size_t i = 0; i < kScope.size(); ++i) {
    ResumeScope other = kScope;
    other[i].second = "else";
    const absl::Status refused = ResumeFile(path_, other).Read().status();
    EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(std::string(refused.message()), testing::HasSubstr("its " + kScope[i].first + " is '"));
  }
}

TEST_F(ResumeFileTest, AnEmptyFileHoldsNoPosition) {
  std::ofstream(path_) << "";
  const auto position = ResumeFile(path_, kScope).Read();
  ASSERT_TRUE(position.ok()) << position.status();
  EXPECT_FALSE(position->has_value());
}

TEST_F(ResumeFileTest, AnyOtherFileIsRefused) {
  for (const char* text : {"12\n", "{}", R"({"henge_resume":2,"of":{},"at":"x","file_bytes":0})", "[1]"}) {
    std::ofstream(path_) << text;
    EXPECT_THAT(std::string(ResumeFile(path_, kScope).Read().status().message()),
                testing::HasSubstr("not a resume file"));
  }
}

TEST_F(ResumeFileTest, AnUnwritablePlaceIsAClearError) {
  const absl::Status status = ResumeFile("/no/such/directory/file", kScope).Write({"x"});
  EXPECT_THAT(std::string(status.message()), testing::HasSubstr("/no/such/directory/file"));
}

TEST_F(ResumeFileTest, WithoutAPathNothingHappens) {
  const ResumeFile none("", kScope);
  EXPECT_TRUE(none.Write({"x"}).ok());
  EXPECT_EQ(*none.Read(), std::nullopt);
  EXPECT_TRUE(none.Remove().ok());
}

TEST(WalkPositionTest, GoesThroughATokenOfText) {
  for (const WalkPosition& position : {WalkPosition{}, WalkPosition{std::string("\0\xff", 2), ""},
                                       WalkPosition{"c", "k\n"}, WalkPosition{"", "only a key"}}) {
    std::string token = EncodePosition(position);
    EXPECT_EQ(token.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.="),
              std::string::npos);
    auto decoded = DecodePosition(token);
    ASSERT_TRUE(decoded.ok()) << token;
    EXPECT_EQ(decoded->cursor, position.cursor);
    EXPECT_EQ(decoded->last_key, position.last_key);
  }
  EXPECT_EQ(DecodePosition(EncodePosition({"c", "k", 7U}))->tablet, 7U);
  EXPECT_FALSE(DecodePosition("Yw.aw.x").ok());
  EXPECT_FALSE(DecodePosition("!!").ok());
  EXPECT_FALSE(DecodePosition("").ok());
}

}  // namespace resume_file_test
}  // namespace henge::cli
