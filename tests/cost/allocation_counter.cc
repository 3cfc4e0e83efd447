// A library to preload into a node. It counts the allocations of all threads in the file $ALLOCATION_COUNT_FILE, as one
// integer of 64 bits that tests/cost/path_counts.py reads while the node runs.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdlib>

namespace {

// Maps the counter's file, or returns null if $ALLOCATION_COUNT_FILE is not set. This function must not allocate.
uint64_t* MapCount() {
  const char* const path = std::getenv("ALLOCATION_COUNT_FILE");  // NOLINT(concurrency-mt-unsafe): nobody sets it
  if (path == nullptr) return nullptr;
  const int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0 || ftruncate(file, sizeof(uint64_t)) != 0) std::abort();
  void* const mapped = mmap(nullptr, sizeof(uint64_t), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) std::abort();
  close(file);
  return static_cast<uint64_t*>(mapped);
}

void Count() {
  static uint64_t* const kCount = MapCount();
  if (kCount != nullptr) std::atomic_ref(*kCount).fetch_add(1, std::memory_order_relaxed);
}

using Allocate = void* (*)(size_t);

// Returns the function called `name` that the node would use without this library.
Allocate Next(const char* name) { return reinterpret_cast<Allocate>(dlsym(RTLD_NEXT, name)); }

}  // namespace

// The allocator's own operator new doesn't call malloc, so no allocation is counted twice.
extern "C" void* malloc(size_t size) noexcept {
  static const Allocate kNext = Next("malloc");
  Count();
  return kNext(size);
}

// NOLINTBEGIN(misc-new-delete-overloads): the allocator's operator delete frees what these return.
void* operator new(size_t size) { return malloc(size); }    // NOLINT(cppcoreguidelines-no-malloc)
void* operator new[](size_t size) { return malloc(size); }  // NOLINT(cppcoreguidelines-no-malloc)
// NOLINTEND(misc-new-delete-overloads)
