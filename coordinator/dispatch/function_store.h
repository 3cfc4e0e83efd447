// Reads and writes the libraries of Redis functions. They are stored in a bucket of their own, so they are as durable
// as keys, and backups include them.
//
// Runs on the dispatcher's loop, and caches what it has read for kFunctionsKeptFor. All pointers must stay valid until
// the task has ended.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "coordinator/dispatch/dispatch_call.h"
#include "redis/lua/function_library.h"
#include "redis/lua/script_engine.h"

namespace henge {

// How long a dispatcher caches the Redis functions that it has read. A command that changes functions waits this long
// before it replies, so that later calls see the change on every node.
inline constexpr Duration kFunctionsKeptFor = std::chrono::milliseconds(100);
inline constexpr size_t kLibrariesBytesMax = size_t{8} << 20;

struct StoredLibrary {
  std::string text;
  FunctionLibrary library;
};
using Libraries = std::map<std::string, std::shared_ptr<const StoredLibrary>>;  // Keyed by the library's name.

// Runs the bodies of the libraries that one command reads, within one budget of time and memory. It lets the loop serve
// other requests between libraries.
class LibraryReader {
 public:
  static constexpr Duration kTimeMax = std::chrono::seconds(2);
  // Maximum total size of the names and descriptions that the libraries register.
  static constexpr size_t kRegisteredBytesMax = size_t{32} << 20;

  explicit LibraryReader(const ShardEnvironment& env) : env_(env), engine_([&env] { return env.clock.Now(); }) {}

  // Runs the library `text`, and returns the functions that it registers. An error's message is the text of the error
  // reply. Returns RESOURCE_EXHAUSTED once the budget is used up.
  Task<absl::StatusOr<FunctionLibrary>> Read(std::string_view text);

 private:
  const ShardEnvironment& env_;
  ScriptEngine engine_;
  Duration time_{0};
  Duration time_at_pause_{0};
  size_t bytes_ = 0;
};

// An immutable snapshot of all libraries.
struct FunctionCatalog {
  BucketId bucket;
  int64_t version = 0;  // The version of the key that stores the libraries, as WATCH reports it.
  Libraries libraries = {};

  // Looks up `function`, ignoring case. Returns two nulls if there is no such function.
  std::pair<const StoredLibrary*, const LibraryFunction*> Find(std::string_view function) const;
};
using FunctionCatalogPtr = std::shared_ptr<const FunctionCatalog>;

// Returns the libraries, perhaps from a read up to `age` ago. An error's message is a complete RESP reply.
Task<absl::StatusOr<FunctionCatalogPtr>> ReadFunctions(DispatchCall* call, Duration age);
// Replaces the libraries of `before` with `after`. Returns false if another client has changed them since `before` was
// read. An error's message is a complete RESP reply.
Task<absl::StatusOr<bool>> WriteFunctions(DispatchCall* call, const FunctionCatalog* before, const Libraries* after);

}  // namespace henge
