#include "tools/cli/output/output_file.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include "platform/os/file_descriptor.h"

namespace henge::cli {
namespace output_file_test {

using testing::HasSubstr;

class OutputFileTest : public testing::Test {
 protected:
  OutputFileTest()
      : dir_(testing::TempDir() + "henge_output_" + testing::UnitTest::GetInstance()->current_test_info()->name()) {
    std::filesystem::create_directories(dir_);
    path_ = dir_ + "/file";
  }
  ~OutputFileTest() override { std::filesystem::remove_all(dir_); }

  static std::string Slurp(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(path, std::ios::binary).rdbuf();
    return text.str();
  }
  static void Write(const std::string& path, const std::string& text) { std::ofstream(path) << text; }

  std::string dir_;
  std::string path_;
};

TEST_F(OutputFileTest, TheOldFileStaysUntilTheNewOneIsWhole) {
  Write(path_, "yesterday");
  {
    auto cut = OutputFile::Open(path_);
    ASSERT_TRUE(cut.ok()) << cut.status();
    cut->Append("half a li");
    ASSERT_TRUE(cut->Sync().ok());
  }
  EXPECT_EQ(Slurp(path_), "yesterday");
  auto whole = OutputFile::Open(path_);
  whole->Append("today");
  ASSERT_TRUE(whole->Publish().ok());
  EXPECT_EQ(Slurp(path_), "today");
  EXPECT_FALSE(std::filesystem::exists(path_ + ".partial"));
}

TEST_F(OutputFileTest, OnlyItsOwnerMayReadIt) {
  Write(path_ + ".partial", "by an earlier program");
  ASSERT_TRUE(WriteWholeFile(path_, "x").ok());
  struct stat file {};
  ASSERT_EQ(stat(path_.c_str(), &file), 0);
  EXPECT_EQ(file.st_mode & 0777u, 0600u);
}

TEST_F(OutputFileTest, ALaterRunGoesOnBehindWhatItKeeps) {
  Write(path_ + ".partial", "line\nhalf a li");
  auto file = OutputFile::Open(path_, 5);
  ASSERT_TRUE(file.ok()) << file.status();
  file->Append("next\n");
  EXPECT_EQ(file->bytes(), 10u);
  ASSERT_TRUE(file->Publish().ok());
  EXPECT_EQ(Slurp(path_), "line\nnext\n");
}

TEST_F(OutputFileTest, AFileThatHasLostItsEndIsRefused) {
  EXPECT_THAT(std::string(OutputFile::Open(path_, 5).status().message()),
              HasSubstr("No such file or directory; remove the resume file"));
  Write(path_ + ".partial", "li");
  EXPECT_THAT(std::string(OutputFile::Open(path_, 5).status().message()), HasSubstr("has lost its end"));
}

TEST_F(OutputFileTest, TwoProcessesDontWriteTheSameFile) {
  auto first = OutputFile::Open(path_);
  ASSERT_TRUE(first.ok());
  EXPECT_THAT(std::string(OutputFile::Open(path_).status().message()), HasSubstr("another process"));
}

// A limit of the file size stands for the full disk.
TEST_F(OutputFileTest, AFullDiskKeepsNoPartOfAWholeFile) {
  Write(path_, "old");
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &before), 0);
  const auto handler = signal(SIGXFSZ, SIG_IGN);
  const rlimit small{4096, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &small), 0);
  const absl::Status written = WriteWholeFile(path_, std::string(10'000, 'x'));
  setrlimit(RLIMIT_FSIZE, &before);
  signal(SIGXFSZ, handler);
  EXPECT_THAT(std::string(written.message()), HasSubstr("can't write"));
  EXPECT_EQ(Slurp(path_), "old");
  EXPECT_FALSE(std::filesystem::exists(path_ + ".partial"));
}

TEST_F(OutputFileTest, ALinkStaysALink) {
  const std::string link = dir_ + "/link";
  Write(path_, "old");
  std::filesystem::create_symlink(path_, link);
  ASSERT_TRUE(WriteWholeFile(link, "new").ok());
  EXPECT_EQ(Slurp(path_), "new");
  ASSERT_TRUE(RemoveFile(link).ok());
  EXPECT_FALSE(std::filesystem::exists(path_));
  EXPECT_TRUE(std::filesystem::is_symlink(link));
  EXPECT_FALSE(WriteWholeFile(dir_, "x").ok());
}

TEST_F(OutputFileTest, LinksThatLeadToNoFileAreRefusedAndStay) {
  std::filesystem::create_symlink("loop", dir_ + "/loop");
  std::filesystem::create_symlink("/proc/self/fd/987", dir_ + "/closed");
  for (const char* name : {"/loop", "/closed"}) {
    EXPECT_FALSE(WriteWholeFile(dir_ + name, "x").ok()) << name;
    EXPECT_TRUE(std::filesystem::is_symlink(dir_ + name)) << name;
  }
}

TEST_F(OutputFileTest, ALinkInThePlaceOfThePartialFileIsNotFollowed) {
  Write(dir_ + "/other", "precious");
  std::filesystem::create_symlink("other", path_ + ".partial");
  EXPECT_THAT(std::string(WriteWholeFile(path_, "x").message()), HasSubstr("not a regular file"));
  EXPECT_EQ(Slurp(dir_ + "/other"), "precious");
}

// As for 'export /dev/fd/3 3>>FILE'. The file may have lost its name meanwhile.
TEST_F(OutputFileTest, ADescriptorIsWrittenAtItsPosition) {
  Write(path_, "yesterday ");
  const FileDescriptor inherited(open(path_.c_str(), O_WRONLY | O_APPEND));  // NOLINT(android-cloexec-open)
  const std::string link = dir_ + "/link", target = "/proc/self/fd/" + std::to_string(inherited.get());
  std::filesystem::create_symlink(target, link);
  ASSERT_TRUE(WriteWholeFile(link, "today ").ok());
  std::filesystem::remove(path_);
  ASSERT_TRUE(WriteWholeFile(link, "tomorrow").ok());
  ASSERT_TRUE(RemoveFile(link).ok());
  EXPECT_EQ(Slurp(link), "yesterday today tomorrow");
  EXPECT_EQ(std::filesystem::read_symlink(link), target);
}

TEST_F(OutputFileTest, APipeIsWrittenDirectlyAndAnErrorShowsBeforeTheEnd) {
  ASSERT_EQ(mkfifo(path_.c_str(), 0600), 0);
  FileDescriptor reader(open(path_.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  ASSERT_TRUE(WriteWholeFile(path_, "x").ok());
  char byte = 0;
  EXPECT_EQ(read(reader.get(), &byte, 1), 1);
  EXPECT_EQ(byte, 'x');
  absl::StatusOr<OutputFile> broken = OutputFile::Open(path_);
  ASSERT_TRUE(broken.ok()) << broken.status();
  reader = FileDescriptor();
  const auto handler = signal(SIGPIPE, SIG_IGN);
  broken->Append(std::string(1 << 20, 'x'));
  signal(SIGPIPE, handler);
  EXPECT_FALSE(broken->error().ok());
  EXPECT_TRUE(std::filesystem::is_fifo(path_));
}

// As for a backup on another disk, before the first one is made.
TEST_F(OutputFileTest, ALinkLeadsToAFileThatIsNotThereYet) {
  std::filesystem::create_directories(dir_ + "/disk");
  std::filesystem::create_symlink("disk/today", dir_ + "/link");
  EXPECT_TRUE(WouldDestroy(dir_ + "/link", dir_ + "/disk/today"));
  ASSERT_TRUE(WriteWholeFile(dir_ + "/link", "new").ok());
  EXPECT_TRUE(std::filesystem::is_symlink(dir_ + "/link"));
  EXPECT_EQ(Slurp(dir_ + "/disk/today"), "new");
}

// The filter binds only the thread that sets it.
TEST(OutputFileOnAShareTest, IsWrittenAlthoughChmodIsRefused) {
  const std::string path = testing::TempDir() + "henge_share_" + std::to_string(getpid());
  std::ofstream(path + ".partial") << "left over";
  std::filesystem::permissions(path + ".partial", std::filesystem::perms::all);
  std::thread([&path] {
    sock_filter rules[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                           BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fchmod, 0, 1),
                           BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
                           BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    const sock_fprog filter{.len = std::size(rules), .filter = rules};
    ASSERT_EQ(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    ASSERT_EQ(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter), 0);
    absl::StatusOr<OutputFile> file = OutputFile::Open(path);
    ASSERT_TRUE(file.ok()) << file.status();
    EXPECT_FALSE(file->is_private());
    file->Append("new");
    EXPECT_TRUE(file->Publish().ok());
  }).join();
  EXPECT_EQ(std::filesystem::file_size(path), 3u);
  std::filesystem::remove(path);
}

}  // namespace output_file_test
}  // namespace henge::cli
