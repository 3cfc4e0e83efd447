// `henge incr`: adds to a counter in a typed or linearizable bucket.
#include <CLI/App.hpp>
#include <charconv>
#include <memory>

#include "absl/strings/str_cat.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

struct IncrFlags {
  std::string key;
  std::string by = "1";
  std::string ttl;
};

ExitCode Incr(Context& context, const IncrFlags& flags) {
  int64_t delta = 0;
  const char* const end = flags.by.data() + flags.by.size();
  if (const std::from_chars_result read = std::from_chars(flags.by.data(), end, delta);
      read.ec != std::errc() || read.ptr != end) {
    return context.UsageError(absl::StrCat("--by: '", Escape(flags.by), "' is no whole number of 64 bits"));
  }
  std::optional<Millis> ttl;
  if (!flags.ttl.empty()) {
    const absl::StatusOr<Millis> parsed = ParseTtl(flags.ttl);
    if (!parsed.ok()) return context.UsageError(absl::StrCat("--ttl: ", parsed.status().message()));
    ttl = *parsed;
  }
  absl::StatusOr<Client> client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  CallOptions options = context.CallOptionsFor(*client);
  options.ttl = ttl;
  const WriteResult result = client->Increment(flags.key, delta, options);
  if (context.output() == Output::kJson) {
    Json json = WriteJson(context.flags().bucket, flags.key, result);
    if (result.ok()) json["number"] = result.number;
    context.out() << PrettyJson(json) << '\n';
  } else if (result.ok()) {
    context.out() << result.number << '\n';
  }
  if (result.ok()) return ExitCode::kOk;
  const ExitCode code = context.Fail(result.status);
  if (result.outcome == Outcome::kUnknown)
    context.Say("the increment may still count: read the key before you repeat it");
  return code;
}

}  // namespace

void DeclareIncrCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<IncrFlags>();
  CLI::App* command =
      app.add_subcommand("incr", "Add to a number in a typed or linearizable bucket, and print the sum");
  command->add_option("KEY", flags->key, "The key; one without a value counts as 0")->required();
  command->add_option("--by", flags->by, "What to add; may be negative")->type_name("NUMBER");
  command->add_option("--ttl", flags->ttl, "If the key is new, it expires after this long")->type_name("DURATION");
  command->callback([&chosen, flags] { chosen = [flags](Context& context) { return Incr(context, *flags); }; });
}

}  // namespace henge::cli
