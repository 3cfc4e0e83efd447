// This release reads what each release before it has written, and writes the same bytes again.
//
// Usage: golden_test [--write]     --write: write the golden files of the present release
//
// tests/golden/RELEASE has the files of kFiles, with a line for each format: its name and its bytes in
// hexadecimal digits. The folders of earlier releases never change.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "node/shards/version.h"
#include "tests/golden/golden_format.h"

namespace henge::golden {
namespace golden_test {

namespace fs = std::filesystem;

struct GoldenFile {
  const char* name;
  std::span<const GoldenFormat> (*formats)();
  int since = 1;  // the minor number of the first release that has the file
};
constexpr GoldenFile kFiles[] = {{"disk", DiskFormats},
                                 {"messages", MessageFormats},
                                 {"typed-disk", TypedDiskFormats, 3},
                                 {"typed-messages", TypedMessageFormats, 3},
                                 {"sites", SiteFormats, 4},
                                 {"notices", NoticeFormats, 5}};

// Formats that the present release reads from a release, and writes in another form: "0.1/disk/object".
const std::set<std::string> kWrittenAnew = {};

// "0.1" of "0.1.7".
std::string PresentRelease() {
  const std::string version = kHengeVersion;
  return version.substr(0, version.rfind('.'));
}

std::string TextOf(const GoldenFile& file) {
  std::string text;
  for (const GoldenFormat& format : file.formats()) {
    absl::StrAppend(&text, format.name, " ", absl::BytesToHexString(AbslText(format.sample())), "\n");
  }
  return text;
}

std::string ReadText(const fs::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

int WriteGoldenFiles() {
  const fs::path folder = fs::path(GOLDEN_FOLDER) / PresentRelease();
  fs::create_directories(folder);
  for (const GoldenFile& file : kFiles) {
    std::ofstream out(folder / file.name);
    out << TextOf(file);
    if (out.flush()) continue;
    std::fprintf(stderr, "golden_test: can't write %s\n", (folder / file.name).c_str());
    return 2;
  }
  return 0;
}

void ReadAgain(const std::string& release, const GoldenFile& file) {
  std::ifstream lines(fs::path(GOLDEN_FOLDER) / release / file.name);
  size_t read = 0;
  for (std::string name, digits; lines >> name >> digits; ++read) {
    const std::string what = absl::StrCat(release, "/", file.name, "/", name);
    const std::span<const GoldenFormat> formats = file.formats();
    const auto format = std::find_if(formats.begin(), formats.end(), [&](const auto& f) { return f.name == name; });
    ASSERT_NE(format, formats.end()) << what << " is a format that this release no longer tests";
    std::string bytes;
    for (size_t i = 0; i < digits.size(); i += 2)
      bytes += static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16));
    const absl::StatusOr<std::string> again = format->again(bytes);
    ASSERT_TRUE(again.ok()) << what << " can't be read: " << again.status();
    if (kWrittenAnew.contains(what)) {
      EXPECT_NE(*again, bytes) << what << " is written as before: take it from the list";
    } else {
      EXPECT_EQ(absl::BytesToHexString(AbslText(*again)), digits) << what << " is written in another form";
    }
  }
  EXPECT_GT(read, 0U) << release << "/" << file.name << " is empty or missing";
}

TEST(GoldenTest, EachReleaseIsReadAndWrittenAlike) {
  std::set<std::string> releases;
  for (const auto& entry : fs::directory_iterator(GOLDEN_FOLDER)) {
    if (entry.is_directory()) releases.insert(entry.path().filename());
  }
  EXPECT_THAT(releases, testing::IsSupersetOf({"0.1", "0.2", "0.3"}));
  for (const std::string& release : releases) {
    for (const GoldenFile& file : kFiles) {
      if (!release.starts_with("0.") || std::stoi(release.substr(2)) >= file.since) ReadAgain(release, file);
    }
  }
}

// A change of a format shows here first.
TEST(GoldenTest, ThePresentReleaseHasItsFiles) {
  for (const GoldenFile& file : kFiles) {
    EXPECT_EQ(ReadText(fs::path(GOLDEN_FOLDER) / PresentRelease() / file.name), TextOf(file))
        << "if the new bytes are meant, and no release had the old ones: golden_test --write";
  }
}

}  // namespace golden_test
}  // namespace henge::golden

int main(int argc, char** argv) {
  if (argc == 2 && std::string_view(argv[1]) == "--write") return henge::golden::golden_test::WriteGoldenFiles();
  testing::InitGoogleMock(&argc, argv);
  return RUN_ALL_TESTS();
}
