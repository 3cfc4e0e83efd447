// Tests that commands of several steps refuse what a cluster in an upgrade can't take, before their first step.
#include "tools/cli/common/cluster_version.h"

#include <filesystem>
#include <fstream>

#include "core/model/ring/bucket_changes.h"
#include "tests/unit/tools/cli/admin_fixture.h"
#include "tools/cli/backup/restore_versions.h"

namespace henge::cli {
namespace cluster_version_test {

using testing::HasSubstr;

TEST(ClusterVersionTest, AReleaseHasTheLevelOfItsMinorNumber) {
  EXPECT_EQ(LevelOfRelease("0.6"), ReleaseLevel(6));
  EXPECT_EQ(LevelOfRelease("0.1.2"), kLevelFirst);
  EXPECT_EQ(LevelOfRelease("0.10.0"), std::nullopt);
  EXPECT_EQ(LevelOfRelease(""), std::nullopt);
}

TEST(ClusterVersionTest, ARestoreNeedsTheVersionOfItsBucketsAndMembersThatUndelete) {
  const ClusterState now = *MakeInitialState("token", 3, {{"n1"}, {"n2"}, {"n3"}});
  ClusterState then = now;
  then.level = kLevelOfAttempts;
  then = *CreateTypedBucket(then, "typed", BucketPlacement::kTogether, {});
  const std::vector<WantedBucket> versioned = {{then.FindBucket("default"), "default"}};
  const std::vector<WantedBucket> typed = {{then.FindBucket("typed"), "typed"}};
  EXPECT_THAT(CheckRestoreVersions({then, now, versioned}, ReleaseLevel(6), {}).message(), HasSubstr("version 0.7"));
  EXPECT_THAT(CheckRestoreVersions({then, now, typed}, ReleaseLevel(2), {}).message(), HasSubstr("version 0.3"));

  std::map<MemberId, ReleaseLevel> releases = {{MemberId(1), ReleaseLevel(6)}, {MemberId(2), ReleaseLevel(5)}};
  EXPECT_EQ(CheckRestoreVersions({then, now, typed}, ReleaseLevel(5), releases), absl::OkStatus());
  const RestoreWish undeleting{then, now, typed, /*undeletes=*/true};
  EXPECT_THAT(CheckRestoreVersions(undeleting, ReleaseLevel(5), releases).message(), HasSubstr("n2 runs 0.5"));
  releases[MemberId(2)] = ReleaseLevel(6);
  EXPECT_EQ(CheckRestoreVersions(undeleting, ReleaseLevel(5), releases), absl::OkStatus());
}

class EarlyImportTest : public AdminCommandsTest {
 protected:
  ~EarlyImportTest() override { std::filesystem::remove(file_); }

  // Imports a plain record, and then `line`.
  CliResult ImportAt(const std::string& cluster_version, const std::string& line) {
    for (size_t i = 0; i < statuses_.size(); ++i) {
      statuses_[i].mutable_upgrade()->set_release(cluster_version);
      cluster_.node(i).SetStatus(statuses_[i]);
    }
    std::ofstream(file_) << R"({"key":"first","value":"v"})" << '\n' << line << '\n';
    return Run({"import", file_});
  }

  const std::string file_ = testing::TempDir() + "henge_early_import.jsonl";
};

TEST_F(EarlyImportTest, AFileThatNeedsALaterVersionIsRefusedBeforeItsFirstRecord) {
  const CliResult bucket =
      ImportAt("0.2", R"({"bucket":"locks","conflict":"none","mode":"strict","durability":"fsync",)"
                      R"("read_quorum":0,"write_quorum":0,"ttl_ms":0})");
  EXPECT_THAT(bucket.err, HasSubstr("line 2: the bucket 'locks' needs cluster version 0.3"));
  const CliResult field = ImportAt("0.3", R"({"key":"h","type":"hash","fields":[["a","b","4000000000000"]]})");
  EXPECT_THAT(field.err, HasSubstr("line 2: a field that expires needs cluster version 0.4"));
  EXPECT_EQ(field.code, ExitCode::kError);
  EXPECT_EQ(store_.size(), 0u);
  EXPECT_EQ(ImportAt("0.2", R"({"key":"second","value":"v"})").code, ExitCode::kOk);
  EXPECT_EQ(store_.size(), 2u);
}

}  // namespace cluster_version_test
}  // namespace henge::cli
