// `henge watch`: prints the values of a key or a prefix, and then their changes.
#include <CLI/App.hpp>
#include <memory>

#include "absl/strings/str_cat.h"
#include "core/base/quantity.h"
#include "henge/watch.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/coordination/stream_end.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

struct WatchFlags {
  WatchOptions scope;
  uint64_t count = 0;
};

std::string LineOfChange(const WatchedChange& change, Output output) {
  const char* const event = change.values.empty() ? "delete" : "put";
  if (output != Output::kJson) {
    std::string line = absl::StrCat(event, "\t", Escape(change.key));
    for (const std::string& value : change.values) absl::StrAppend(&line, "\t", Escape(value));
    return line;
  }
  Json json = {{"event", event}};
  SetBytes(json, "key", change.key);
  json["values"] = Json::array();
  for (const std::string& value : change.values) SetBytes(json["values"].emplace_back(), "value", value);
  if (change.version != 0) json["version"] = change.version;
  return OneLineJson(std::move(json));
}

ExitCode WatchKeys(Context& context, WatchFlags flags) {
  const absl::StatusOr<Client> client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  flags.scope.bucket = context.flags().bucket;
  StreamEnd end(context);
  uint64_t printed = 0;
  const auto print = [&](const WatchedChange& change) {
    if (flags.count != 0 && printed == flags.count) return;
    context.out() << LineOfChange(change, context.output()) << '\n';
    end.Flush();
    if (++printed == flags.count) end.Finish();
  };
  absl::Status status;
  {
    // The default is no timeout, because printing the initial values may take far longer than a request if there are
    // many, or if the output is read slowly.
    const Millis timeout = context.flags().timeout_given ? context.flags().timeout : Millis::max();
    const absl::StatusOr<LiveMap> keys = LiveMap::Open(*client, flags.scope, print, end.OnBreak(), timeout);
    status = keys.ok() ? end.Await() : keys.status();
  }
  return status.ok() ? ExitCode::kOk : context.Fail(status);
}

}  // namespace

void DeclareWatchCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<WatchFlags>();
  CLI::App* command = app.add_subcommand("watch", "Print the values of a key or a prefix, and then each change");
  CLI::Option* key = command->add_option("KEY", flags->scope.key, "The key");
  CLI::Option* prefix =
      command->add_option("--prefix", flags->scope.key, "Watch all keys that begin with this; --prefix= for all")
          ->excludes(key);
  command->add_option("--count", flags->count, "End after this many lines")
      ->transform(CLI::Validator(ReadWholeNumber, ""));
  command->callback([&chosen, flags, key, prefix] {
    flags->scope.prefix = prefix->count() > 0;
    const bool named = flags->scope.prefix || key->count() > 0;
    chosen = [flags, named](Context& context) {
      return named ? WatchKeys(context, *flags) : context.UsageError("'watch' needs a key, or --prefix");
    };
  });
}

}  // namespace henge::cli
