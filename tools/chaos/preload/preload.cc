// libhenge-faults.so gives an unchanged henged a wrong clock or a full disk, without root. LD_PRELOAD puts its
// functions before those of the C library.
//
// The functions run on any thread, even inside malloc and before main(). They therefore neither allocate nor lock, and
// their state has to be global.
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdarg>
#include <cstdlib>
#include <ctime>

#include "tools/chaos/preload/machine_faults.h"

namespace {

using henge::chaos::MachineFaults;

// Deadlines between these bounds, in seconds, are wall-clock times. A smaller deadline is a monotonic time, since no
// machine has been up for 30 years. A larger deadline means "never".
constexpr time_t kWallTimeLeast = 1'000'000'000;
constexpr time_t kWallTimeMost = 9'000'000'000;

constexpr MachineFaults kNoFaults;
const volatile MachineFaults* faults = &kNoFaults;

[[gnu::constructor]] void MapFaults() {
  const char* path = std::getenv(henge::chaos::kFaultsVariable);
  const int file = path == nullptr ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  const void* mapped = mmap(nullptr, sizeof(MachineFaults), PROT_READ, MAP_SHARED, file, 0);
  if (mapped != MAP_FAILED) faults = static_cast<const MachineFaults*>(mapped);
  close(file);
}

template <auto Replacement>
auto Original(const char* name) {
  static std::atomic<void*> found = nullptr;
  if (found == nullptr) found = dlsym(RTLD_NEXT, name);
  return reinterpret_cast<decltype(Replacement)>(found.load());
}

// Removes the injected offset from a wall-clock deadline, because the kernel still has the right time.
timespec ForKernel(timespec deadline) {
  if (deadline.tv_sec > kWallTimeLeast && deadline.tv_sec < kWallTimeMost)
    deadline.tv_sec -= faults->clock_offset_seconds;
  return deadline;
}

// Returns whether a write to `file` must fail, and sets errno if so. Standard output and error are exempt, as if the
// log were on another disk.
bool IsDiskFull(int file) {
  struct stat about {};
  const bool full =
      faults->disk_is_full != 0 && file > STDERR_FILENO && fstat(file, &about) == 0 && S_ISREG(about.st_mode);
  if (full) errno = ENOSPC;
  return full;
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const int result = Original<clock_gettime>(__func__)(clock, now);
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) now->tv_sec += faults->clock_offset_seconds;
  return result;
}

int gettimeofday(timeval* now, void* zone) noexcept {
  const int result = Original<gettimeofday>(__func__)(now, zone);
  now->tv_sec += faults->clock_offset_seconds;
  return result;
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* deadline) {
  const timespec right = ForKernel(*deadline);
  return Original<pthread_cond_timedwait>(__func__)(condition, mutex, &right);
}

// Abseil's locks wait by calling futex through syscall().
long syscall(long number, ...) noexcept {
  long words[6];
  va_list list;
  va_start(list, number);
  for (long& word : words) word = va_arg(list, long);
  va_end(list);
  timespec right{};
  if (number == SYS_futex && (words[1] & FUTEX_CLOCK_REALTIME) != 0 && words[3] != 0) {
    right = ForKernel(*reinterpret_cast<const timespec*>(words[3]));
    words[3] = reinterpret_cast<long>(&right);
  }
  return Original<syscall>(__func__)(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}

int statvfs(const char* path, struct statvfs* disk) noexcept {
  const int result = Original<statvfs>(__func__)(path, disk);
  if (faults->disk_is_full != 0) disk->f_bfree = disk->f_bavail = 0;
  return result;
}

ssize_t write(int file, const void* bytes, size_t size) {
  return IsDiskFull(file) ? -1 : Original<write>(__func__)(file, bytes, size);
}

ssize_t pwrite(int file, const void* bytes, size_t size, off_t offset) {
  return IsDiskFull(file) ? -1 : Original<pwrite>(__func__)(file, bytes, size, offset);
}

}  // extern "C"
