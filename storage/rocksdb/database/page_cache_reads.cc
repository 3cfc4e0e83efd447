#include "storage/rocksdb/database/page_cache_reads.h"

#include <fcntl.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "storage/rocksdb/database/read_runs.h"

namespace henge {
namespace {

// The largest read that an event loop makes on its own thread. A larger read would hold the loop up for too long.
constexpr size_t kPageCacheReadBytesMax = size_t{64} << 10;

thread_local OnlyPageCache* only_page_cache = nullptr;  // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

rocksdb::IOStatus MissPageCache() {
  HENGE_CHECK(only_page_cache != nullptr);
  only_page_cache->NoteMiss();
  return rocksdb::IOStatus::IOError("needs the disk");
}

// Returns the error for a failed system call, in the same wording as RocksDB's own file system, because rocks_status.h
// classifies errors by their text.
rocksdb::IOStatus FailedFileCall(const char* call, const std::string& path) {
  const int error = errno;
  const std::string text = absl::StrCat("While ", call, ": ", path, ": ", std::strerror(error));
  return error == ENOENT ? rocksdb::IOStatus::PathNotFound(text) : rocksdb::IOStatus::IOError(text);
}

class PageCacheFile final : public rocksdb::FSRandomAccessFile {
 public:
  PageCacheFile(int fd, std::string path) : fd_(fd), path_(std::move(path)), has_blobs_(path_.ends_with(".blob")) {}
  ~PageCacheFile() override { close(fd_); }
  PageCacheFile(const PageCacheFile&) = delete;
  PageCacheFile& operator=(const PageCacheFile&) = delete;

  rocksdb::IOStatus Read(uint64_t offset, size_t size, const rocksdb::IOOptions& /*options*/, rocksdb::Slice* result,
                         char* scratch, rocksdb::IODebugContext* /*debug*/) const override {
    *result = rocksdb::Slice(scratch, 0);
    size_t got = 0;
    if (only_page_cache != nullptr) {
      const iovec into{scratch, size};
      if (size > kPageCacheReadBytesMax) return MissPageCache();
      if (std::cmp_not_equal(preadv2(fd_, &into, 1, static_cast<off_t>(offset), RWF_NOWAIT), size))
        return MissPageCache();
      got = size;
    } else if (has_blobs_) {
      const ReadRuns::Ahead ahead = runs_.NoteRead(offset, size);
      if (ahead.bytes > 0) readahead(fd_, static_cast<off_t>(ahead.offset), ahead.bytes);  // The read reports errors.
    }
    while (got < size) {
      const ssize_t more = pread(fd_, scratch + got, size - got, static_cast<off_t>(offset + got));
      if (more < 0 && errno == EINTR) continue;
      if (more < 0) return FailedFileCall("pread", path_);
      if (more == 0) break;
      got += static_cast<size_t>(more);
    }
    *result = rocksdb::Slice(scratch, got);
    return rocksdb::IOStatus::OK();
  }

  rocksdb::IOStatus Prefetch(uint64_t offset, size_t size, const rocksdb::IOOptions& /*options*/,
                             rocksdb::IODebugContext* /*debug*/) override {
    if (readahead(fd_, static_cast<off_t>(offset), size) == 0) return rocksdb::IOStatus::OK();
    return FailedFileCall("prefetching", path_);
  }

  void Hint(AccessPattern pattern) override {
    if (pattern == kNormal) posix_fadvise(fd_, 0, 0, POSIX_FADV_NORMAL);
    if (pattern == kRandom) posix_fadvise(fd_, 0, 0, POSIX_FADV_RANDOM);
    if (pattern == kSequential) posix_fadvise(fd_, 0, 0, POSIX_FADV_SEQUENTIAL);
  }

 private:
  const int fd_;
  const std::string path_;
  const bool has_blobs_;
  mutable ReadRuns runs_;
};

class PageCacheFiles final : public rocksdb::FileSystemWrapper {
 public:
  PageCacheFiles() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}

  const char* Name() const override { return "henge.page_cache"; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& /*options*/,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* /*debug*/) override {
    if (only_page_cache != nullptr) return MissPageCache();
    const int fd = TEMP_FAILURE_RETRY(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (fd < 0) return FailedFileCall("open a file for random read", path);
    *file = std::make_unique<PageCacheFile>(fd, path);
    return rocksdb::IOStatus::OK();
  }
};

}  // namespace

std::unique_ptr<rocksdb::Env> MakeEnvWithPageCacheReads() {
  return rocksdb::NewCompositeEnv(std::make_shared<PageCacheFiles>());
}

OnlyPageCache::OnlyPageCache() { only_page_cache = this; }
OnlyPageCache::~OnlyPageCache() { only_page_cache = nullptr; }

}  // namespace henge
