#include <gmock/gmock.h>
#include <zlib.h>

#include <array>
#include <cstdio>
#include <map>

#include "tests/unit/tools/cli/operators/examined_cluster.h"
#include "tools/cli/bundle/bundle_files.h"
#include "tools/cli/bundle/tar_gz.h"

namespace henge::cli {
namespace bundle_test {

using testing::HasSubstr;
using testing::Not;

std::string Unzip(const std::string& bytes) {
  z_stream stream{};
  EXPECT_EQ(inflateInit2(&stream, 16 + MAX_WBITS), Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  std::string text(1 << 20, '\0');
  stream.next_out = reinterpret_cast<Bytef*>(text.data());
  stream.avail_out = static_cast<uInt>(text.size());
  EXPECT_EQ(inflate(&stream, Z_FINISH), Z_STREAM_END);
  text.resize(stream.total_out);
  inflateEnd(&stream);
  return text;
}

TEST(TarGzTest, TarReadsTheArchive) {
  TarGz archive(1'700'000'000);
  archive.Add("folder/empty", "");
  archive.Add("folder/text", std::string(513, 'x'));
  const std::string path = testing::TempDir() + "henge_tar_gz_test.tar.gz";
  const std::string bytes = archive.Finish();
  FILE* file = std::fopen(path.c_str(), "wb");
  ASSERT_NE(file, nullptr);
  ASSERT_EQ(std::fwrite(bytes.data(), 1, bytes.size(), file), bytes.size());
  std::fclose(file);
  FILE* pipe = popen(("TZ=UTC tar -tvzf " + path + " 2>&1").c_str(), "r");
  std::array<char, 4096> listing{};
  const size_t read = std::fread(listing.data(), 1, listing.size() - 1, pipe);
  EXPECT_EQ(pclose(pipe), 0);
  EXPECT_THAT(std::string(listing.data(), read), AllOf(HasSubstr("-rw------- 0/0 "), HasSubstr("2023-11-14 22:13"),
                                                       HasSubstr("folder/empty\n"), HasSubstr("513 ")));
  EXPECT_EQ(Unzip(bytes).size() % 512, 0u);
  std::remove(path.c_str());
}

using BundleTest = ExaminedClusterTest;

TEST_F(BundleTest, HoldsEachMemberAndNamesTheSilentOnes) {
  answers_[1].status = absl::DeadlineExceededError("no answer within 5 s");
  diagnoses_[1] = absl::DeadlineExceededError("no answer within 5 s");
  diagnoses_[0]->log = {"first line", "last line"};
  const std::vector<BundleFile> files = MakeBundle(ring_, answers_, diagnoses_, now_);
  std::map<std::string, std::string> by_name(files.begin(), files.end());
  EXPECT_EQ(by_name["n1.log"], "first line\nlast line\n");
  EXPECT_THAT(by_name["n1.settings"], HasSubstr("replicas = \"3\"\n"));
  EXPECT_THAT(by_name["n3.status.json"], HasSubstr("\"state\": \"serving\""));
  EXPECT_FALSE(by_name.contains("n2.status.json"));
  EXPECT_THAT(by_name["README.txt"],
              AllOf(HasSubstr("n2 didn't answer: no answer within 5 s"), Not(HasSubstr("n3 didn't"))));
  EXPECT_THAT(by_name["doctor.json"], HasSubstr("doesn't answer"));
  EXPECT_THAT(by_name["cluster.json"], HasSubstr("\"client_address\": \"10.0.0.2:7400\""));
}

}  // namespace bundle_test
}  // namespace henge::cli
