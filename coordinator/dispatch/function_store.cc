#include "coordinator/dispatch/function_store.h"

#include <vector>

#include "coordinator/dispatch/command_routes.h"
#include "coordinator/dispatch/job_waves.h"
#include "core/model/messages/resp_value.h"
#include "core/model/ring/databases.h"
#include "core/runtime/timer_await.h"
#include "redis/lua/script_engine.h"
#include "redis/reply_writer.h"

namespace henge {
namespace {

absl::Status AsReply(const std::string& reply) { return absl::AbortedError(reply); }

// Runs `commands` as one transaction in the bucket of the functions, whatever role the client has there. Returns the
// elements of the reply, or no elements if a watched key has changed.
Task<absl::StatusOr<std::vector<RespValue>>> RunOnFunctions(DispatchCall* call, std::vector<CommandWords> commands,
                                                            std::vector<KeyVersion> watched) {
  for (;;) {
    const RingPtr ring = call->core().ring;
    const Bucket* const bucket = ring->state().FindBucket(kFunctionBucket);
    if (bucket == nullptr || !bucket->typed || bucket->cache.has_value()) {
      co_return AsReply(ErrorReply("ERR the functions need a typed bucket named redis-functions: drop the other one"));
    }
    RoutedJob routed{.route = std::string(RouteOf(*bucket, kLibrariesKey)),
                     .job = {},
                     .writes = !watched.empty(),
                     .shares_read = false};
    routed.job.databases.push_back({-1, bucket->id, Role::kWrite});
    routed.job.commands = commands;
    routed.job.transaction = true;
    routed.job.watched = watched;
    JobWave wave(*call, *bucket, {&routed, 1}, JobWave::Goal::kFirstReplies);
    const Completion<bool> ended = wave.Run();
    co_await ended;
    if (routed.replies.empty()) continue;
    absl::StatusOr<RespValue> reply = ParseRespValue(routed.replies.front());
    if (!reply.ok()) co_return AsReply(call->Fail(reply.status()));
    if (reply->kind == RespValue::Kind::kError) co_return AsReply(routed.replies.front());
    for (const RespValue& element : reply->elements) {
      if (element.kind == RespValue::Kind::kError) co_return AsReply(ErrorReply(element.text));
    }
    co_return std::move(reply->elements);
  }
}

// Builds the libraries from the stored hash. Fields that hold no valid library are skipped, since any client that may
// write the bucket can store anything there.
Task<absl::StatusOr<Libraries>> LibrariesOf(DispatchCore* core, std::vector<RespValue> fields) {
  const FunctionCatalogPtr former = core->functions;
  Libraries libraries;
  LibraryReader reader(core->env);
  for (size_t at = 1; at < fields.size(); at += 2) {
    const std::string& name = fields[at - 1].text;
    std::string& text = fields[at].text;
    if (former != nullptr && former->libraries.contains(name) && former->libraries.at(name)->text == text) {
      libraries[name] = former->libraries.at(name);
      continue;
    }
    // On a busy machine even a valid library may time out once, so it gets a second attempt.
    absl::StatusOr<FunctionLibrary> read = co_await reader.Read(text);
    if (absl::IsDeadlineExceeded(read.status())) read = co_await reader.Read(text);
    if (absl::IsResourceExhausted(read.status())) {
      // The libraries read so far are cached, so that the next command continues from here.
      core->functions = std::make_shared<const FunctionCatalog>(FunctionCatalog{BucketId(), 0, std::move(libraries)});
      co_return AsReply(ErrorReply("TRYAGAIN this node has not read all libraries of functions yet"));
    }
    if (read.ok() && read->name == name) {
      libraries[name] = std::make_shared<StoredLibrary>(StoredLibrary{std::move(text), *std::move(read)});
    }
  }
  co_return libraries;
}

Task<absl::Status> OpenFunctionBucket(DispatchCall* call) {
  DispatchCore& core = call->core();
  if (core.ring->state().FindBucket(kFunctionBucket) != nullptr) co_return absl::OkStatus();
  absl::Status status = CheckFeature("a function", kLevelOfLargeKeys, core.ring->state().level);
  if (status.ok()) {
    Completion<absl::Status> created;
    core.cluster.CreateFunctionBucket([created](absl::Status made) mutable { created.Set(std::move(made)); });
    status = co_await created;
  }
  co_return status.ok() ? status : AsReply(call->Fail(status));
}

}  // namespace

Task<absl::StatusOr<FunctionLibrary>> LibraryReader::Read(std::string_view text) {
  constexpr Duration kSlice = std::chrono::milliseconds(5);
  if (time_ > kTimeMax || bytes_ > kRegisteredBytesMax) {
    co_return absl::ResourceExhaustedError(
        "ERR the libraries take too much time or memory together: load fewer at once");
  }
  if (time_ - time_at_pause_ > kSlice) {
    time_at_pause_ = time_;
    co_await SleepUntil(env_.executor, env_.clock.Now() + kSlice);
  }
  const MonotonicTime begun = env_.clock.Now();
  absl::StatusOr<FunctionLibrary> library = engine_.ReadLibrary(text);
  time_ += env_.clock.Now() - begun;
  for (size_t i = 0; library.ok() && i < library->functions.size(); ++i) {
    const LibraryFunction& function = library->functions[i];
    bytes_ += sizeof(function) + function.name.size() + function.description.value_or("").size();
  }
  co_return library;
}

std::pair<const StoredLibrary*, const LibraryFunction*> FunctionCatalog::Find(std::string_view function) const {
  for (const auto& [name, stored] : libraries) {
    if (const LibraryFunction* const found = stored->library.Find(function); found != nullptr)
      return {stored.get(), found};
  }
  return {};
}

Task<absl::StatusOr<FunctionCatalogPtr>> ReadFunctions(DispatchCall* call, Duration age) {
  DispatchCore& core = call->core();
  const MonotonicTime asked_at = core.env.clock.Now();
  const Bucket* const bucket = core.ring->state().FindBucket(kFunctionBucket);
  if (bucket == nullptr) co_return std::make_shared<const FunctionCatalog>();
  const BucketId id = bucket->id;
  FunctionCatalogPtr catalog = core.functions;
  const bool is_known = catalog != nullptr && catalog->bucket == id;
  if (is_known && asked_at - core.functions_read_at < age) co_return catalog;
  std::vector<CommandWords> commands;
  commands.push_back({"watch", kLibrariesKey});
  absl::StatusOr<std::vector<RespValue>> read = std::vector<RespValue>();
  if (is_known) read = co_await RunOnFunctions(call, commands, {});
  if (read.ok() && (read->empty() || read->front().integer != catalog->version)) {
    commands.push_back({"hgetall", kLibrariesKey});
    read = co_await RunOnFunctions(call, commands, {});
    if (read.ok() && read->size() != commands.size()) read = AsReply(ErrorReply("ERR the libraries could not be read"));
    if (read.ok()) {
      absl::StatusOr<Libraries> libraries = co_await LibrariesOf(&core, std::move(read->back().elements));
      if (!libraries.ok()) co_return libraries.status();
      catalog =
          std::make_shared<const FunctionCatalog>(FunctionCatalog{id, read->front().integer, *std::move(libraries)});
    }
  }
  if (!read.ok()) co_return read.status();
  if (core.functions == nullptr || asked_at >= core.functions_read_at) {
    core.functions = catalog;
    core.functions_read_at = asked_at;
  }
  co_return catalog;
}

Task<absl::StatusOr<bool>> WriteFunctions(DispatchCall* call, const FunctionCatalog* before, const Libraries* after) {
  std::vector<CommandWords> commands;
  for (const auto& [name, stored] : before->libraries) {
    if (!after->contains(name)) commands.push_back({"hdel", kLibrariesKey, name});
  }
  for (const auto& [name, stored] : *after) {
    const bool stays = before->libraries.contains(name) && before->libraries.at(name)->text == stored->text;
    if (!stays) commands.push_back({"hset", kLibrariesKey, name, stored->text});
  }
  if (commands.empty()) co_return true;
  if (absl::Status opened = co_await OpenFunctionBucket(call); !opened.ok()) co_return opened;
  std::vector<KeyVersion> watched(1, {-1, kLibrariesKey, before->version});
  const absl::StatusOr<std::vector<RespValue>> written =
      co_await RunOnFunctions(call, std::move(commands), std::move(watched));
  if (!written.ok()) co_return written.status();
  if (written->empty()) co_return false;
  const ShardEnvironment& env = call->core().env;
  co_await SleepUntil(env.executor, env.clock.Now() + kFunctionsKeptFor);
  co_return true;
}

}  // namespace henge
