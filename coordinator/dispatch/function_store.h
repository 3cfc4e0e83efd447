// The libraries of Redis functions. They lie in a bucket of their own, so they are as durable as keys, and in backups.
//
// On the dispatcher's loop, which keeps what it has read for a moment. All pointers must last until the task has ended.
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

// A dispatcher calls functions for so long after it has read them. So a change waits as long before its reply.
inline constexpr Duration kFunctionsKeptFor = std::chrono::milliseconds(100);
inline constexpr size_t kLibrariesBytesMax = size_t{8} << 20;

struct StoredLibrary {
  std::string text;
  FunctionLibrary library;
};
using Libraries = std::map<std::string, std::shared_ptr<const StoredLibrary>>;  // by name

// Runs the bodies of the libraries that one command reads, within one budget. The loop serves others between them.
class LibraryReader {
 public:
  static constexpr Duration kTimeMax = std::chrono::seconds(2);
  // Of the names and descriptions that they register.
  static constexpr size_t kRegisteredBytesMax = size_t{32} << 20;

  explicit LibraryReader(const ShardEnvironment& env) : env_(env), engine_([&env] { return env.clock.Now(); }) {}

  // The message of an error is the reply's text. RESOURCE_EXHAUSTED: the budget is used up.
  Task<absl::StatusOr<FunctionLibrary>> Read(std::string_view text);

 private:
  const ShardEnvironment& env_;
  ScriptEngine engine_;
  Duration time_{0};
  Duration time_at_pause_{0};
  size_t bytes_ = 0;
};

// Immutable.
struct FunctionCatalog {
  BucketId bucket;
  int64_t version = 0;  // as for WATCH
  Libraries libraries = {};

  // In any case of letters. Nulls if there is no such function.
  std::pair<const StoredLibrary*, const LibraryFunction*> Find(std::string_view function) const;
};
using FunctionCatalogPtr = std::shared_ptr<const FunctionCatalog>;

// The message of an error is a whole reply, here and below. It may return what was read up to `age` ago.
Task<absl::StatusOr<FunctionCatalogPtr>> ReadFunctions(DispatchCall* call, Duration age);
// False if somebody else has changed them since `before` was read.
Task<absl::StatusOr<bool>> WriteFunctions(DispatchCall* call, const FunctionCatalog* before, const Libraries* after);

}  // namespace henge
