// put, get, delete, touch, persist: one key at a time.
#include <CLI/App.hpp>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/keys/condition_flags.h"
#include "tools/cli/keys/write_report.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

constexpr size_t kShownBytesMax = 120;

struct PutFlags {
  std::string key;
  std::string value;
  std::string literal;  // by --value
  enum class Source { kInput, kArgument, kLiteral } source = Source::kInput;
  bool blind = false;
  std::string context;  // base64
  std::string ttl;
  ConditionFlags condition;
  uint32_t sites = 0;
};

struct DeleteFlags {
  std::string key;
  std::string context;  // base64
  ConditionFlags condition;
  uint32_t sites = 0;
};

struct TouchFlags {
  std::string key;
  std::string ttl;
};

absl::StatusOr<std::string> DecodeContext(const std::string& text) {
  auto context = FromBase64(text);
  if (context.ok()) return context;
  return absl::InvalidArgumentError("--context is not base64: pass on the \"context\" that 'henge get -o json' prints");
}

// `sites`: the other sites that the write should have reached.
// `conditional`: the write had a condition.
ExitCode ReportWrite(Context& context, const std::string& key, const WriteResult& result, uint32_t sites = 0,
                     bool conditional = false) {
  if (context.output() == Output::kJson) {
    Json json = WriteJson(context.flags().bucket, key, result);
    if (sites > 0) json["facts"]["sites"] = result.facts.sites;
    context.out() << PrettyJson(json) << '\n';
  }
  if (!result.ok()) {
    ExitCode code = context.Fail(result.status);
    if (result.outcome == Outcome::kUnknown) {
      context.Say("the write may still take effect: read the key before you write it again");
    }
    return code;
  }
  if (context.output() == Output::kTable) {
    context.out() << "ok: " << CopiesOfWrite(result.facts, sites);
    context.out() << (result.facts.linearizable ? absl::StrCat(", version ", result.version) : "") << '\n';
  }
  if (result.blind) {
    context.Say("no owner of the key answers, so their values stay beside this one: put it again when they are back");
  } else if (result.facts.without_owner) {
    context.Say("no owner of the key answers: newer values than those in other nodes' hints are not touched");
  } else if (result.facts.partial) {
    context.Say("too few owners of the key answer: a value that only the others hold appears when they are back");
  }
  if (conditional && !result.facts.leased && !result.facts.linearizable && !result.facts.typed) {
    context.Say(
        "the write had no lease from a majority of the key's owners, so only those in reach checked its condition: "
        "another write may have passed elsewhere, and the two become siblings");
  }
  if (result.siblings > 1) {
    context.Say(absl::StrCat("the key now has ", result.siblings,
                             " concurrent versions; a put without --blind and --context replaces them all"));
  }
  return CheckSitesOfWrite(context, result.facts, sites);
}

// One byte more than a value may have, so that a longer one is refused and not cut.
absl::StatusOr<std::string> ReadValue(Context& context) {
  if (context.terminal().in_is_terminal) context.Say("reading the value from the terminal; end it with Ctrl-D");
  std::string value(kValueBytesMax + 1, '\0');
  context.terminal().in.read(value.data(), static_cast<std::streamsize>(value.size()));
  value.resize(static_cast<size_t>(context.terminal().in.gcount()));
  if (!context.terminal().in.bad()) return value;
  return absl::FailedPreconditionError("standard input can't be read, so nothing was written: is it closed?");
}

absl::Status CheckInput(const std::string& value) {
  if (value.size() <= kValueBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the value is longer than the limit of ", kValueBytesMax, " bytes: split it over several keys"));
}

ExitCode Put(Context& context, const PutFlags& flags) {
  if (flags.blind && !flags.context.empty()) return context.UsageError("--blind and --context exclude each other");
  auto causal = DecodeContext(flags.context);
  if (!causal.ok()) return context.UsageError(std::string(causal.status().message()));
  std::optional<std::chrono::milliseconds> ttl;
  if (!flags.ttl.empty()) {
    auto parsed = ParseTtl(flags.ttl);
    if (!parsed.ok()) return context.UsageError(absl::StrCat("--ttl: ", parsed.status().message()));
    ttl = *parsed;
  }
  const bool from_input = flags.source == PutFlags::Source::kInput;
  const absl::StatusOr<std::string> value = from_input                                    ? ReadValue(context)
                                            : flags.source == PutFlags::Source::kArgument ? flags.value
                                                                                          : flags.literal;
  if (!value.ok()) return context.Fail(value.status());
  if (absl::Status fits = CheckInput(*value); !fits.ok()) return context.Fail(fits);
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  CallOptions options = context.CallOptionsFor(*client);
  options.ttl = ttl;
  options.blind = flags.blind;
  options.sites = flags.sites;
  const std::optional<WriteCondition> condition = flags.condition.Condition(*causal);
  return ReportWrite(context, flags.key,
                     condition.has_value() ? client->PutIf(flags.key, *value, *condition, options)
                                           : client->Put(flags.key, *value, *causal, options),
                     flags.sites, condition.has_value());
}

ExitCode Delete(Context& context, const DeleteFlags& flags) {
  auto causal = DecodeContext(flags.context);
  if (!causal.ok()) return context.UsageError(std::string(causal.status().message()));
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  CallOptions options = context.CallOptionsFor(*client);
  options.sites = flags.sites;
  const std::optional<WriteCondition> condition = flags.condition.Condition(*causal);
  return ReportWrite(context, flags.key,
                     condition.has_value() ? client->DeleteIf(flags.key, *condition, options)
                                           : client->Delete(flags.key, *causal, options),
                     flags.sites, condition.has_value());
}

ExitCode Touch(Context& context, const TouchFlags& flags) {
  std::optional<std::chrono::milliseconds> ttl;
  if (!flags.ttl.empty()) {
    if (flags.ttl == "none") {
      return context.UsageError("--ttl: a touch needs a time; 'henge persist' keeps the value forever");
    }
    auto parsed = ParseTtl(flags.ttl);
    if (!parsed.ok()) return context.UsageError(absl::StrCat("--ttl: ", parsed.status().message()));
    ttl = *parsed;
  }
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  CallOptions options = context.CallOptionsFor(*client);
  options.ttl = ttl;
  return ReportWrite(context, flags.key, client->Touch(flags.key, options));
}

ExitCode Persist(Context& context, const std::string& key) {
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  return ReportWrite(context, key, client->Persist(key, context.CallOptionsFor(*client)));
}

// Text stays as it is, with its line breaks; any other value is escaped.
std::string ForPeople(const std::string& value) { return IsPlainText(value) ? value : Escape(value); }

void PrintReadForPeople(Context& context, const ReadResult& read) {
  if (!read.has_conflict()) {
    context.out() << ForPeople(read.values[0]) << '\n';
    return;
  }
  for (size_t i = 0; i < read.values.size(); ++i) {
    context.out() << "version " << i + 1 << " of " << read.values.size() << ":\n" << ForPeople(read.values[i]) << '\n';
  }
  context.Say("these versions are concurrent: put the merged value to replace them all");
}

ExitCode RefuseRawConflict(Context& context, const std::string& key, const ReadResult& read) {
  context.Say(
      absl::StrCat("'", Escape(key), "' has ", read.values.size(),
                   " concurrent versions, and raw output is for one; see all with -o json, or put the merged value:"));
  for (const std::string& value : read.values) {
    context.err() << "  " << HumanBytes(value.size()) << ": " << OneLine(value, kShownBytesMax) << '\n';
  }
  return ExitCode::kConflict;
}

ExitCode Get(Context& context, const std::string& key) {
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  auto read = client->Get(key, context.CallOptionsFor(*client));
  if (!read.ok()) return context.Fail(read.status());
  Output output = context.output(Output::kTable, Output::kRaw);
  if (output == Output::kJson) context.out() << PrettyJson(ReadJson(context.flags().bucket, key, *read)) << '\n';
  if (read->facts.without_owner) {
    context.Say("no owner of the key answers: this comes from other nodes' hints, and older values may be missing");
  } else if (read->facts.partial) {
    context.Say(absl::StrCat("only ", read->facts.primaries, " of the ", read->facts.needed,
                             " owners that the read asks for answered: the others may hold a newer value"));
  }
  if (!read->found()) {
    context.Say(absl::StrCat("'", Escape(key), "' is not in bucket '", context.flags().bucket, "'"));
    return ExitCode::kNotFound;
  }
  if (output == Output::kTable) PrintReadForPeople(context, *read);
  if (output == Output::kRaw) {
    if (read->has_conflict()) return RefuseRawConflict(context, key, *read);
    context.out() << read->values[0];
  }
  return ExitCode::kOk;
}

}  // namespace

void DeclareKeyCommands(CLI::App& app, Action& chosen) {
  auto put_flags = std::make_shared<PutFlags>();
  CLI::App* put = app.add_subcommand("put", "Write a value, in place of whatever the key holds");
  put->add_option("KEY", put_flags->key, "The key")->required();
  CLI::Option* value = put->add_option("VALUE", put_flags->value, "The value; without it, or for '-', standard input");
  CLI::Option* literal =
      put->add_option("--value", put_flags->literal, "The value as it stands: --value=- writes a dash")
          ->type_name("TEXT")
          ->excludes(value);
  put->add_flag("--blind", put_flags->blind, "Replace nothing: the value becomes a sibling of what is there");
  put->add_option("--context", put_flags->context, "Replace what this context of an earlier read covers")
      ->type_name("BASE64");
  put->add_option("--ttl", put_flags->ttl, "Expire after this long; none for never, whatever the bucket sets")
      ->type_name("DURATION");
  AddConditionFlags(*put, put_flags->condition, /*with_absent=*/true);
  AddSitesFlag(*put, put_flags->sites);
  put->callback([&chosen, put_flags, value, literal] {
    using Source = PutFlags::Source;
    if (value->count() > 0 && put_flags->value != "-") put_flags->source = Source::kArgument;
    if (literal->count() > 0) put_flags->source = Source::kLiteral;
    chosen = [put_flags](Context& context) { return Put(context, *put_flags); };
  });

  auto get_key = std::make_shared<std::string>();
  CLI::App* get = app.add_subcommand("get", "Read a value; prints its bare bytes unless to a terminal");
  get->add_option("KEY", *get_key, "The key")->required();
  get->callback([&chosen, get_key] { chosen = [get_key](Context& context) { return Get(context, *get_key); }; });

  auto delete_flags = std::make_shared<DeleteFlags>();
  CLI::App* erase = app.add_subcommand("delete", "Delete what the key holds");
  erase->add_option("KEY", delete_flags->key, "The key")->required();
  erase->add_option("--context", delete_flags->context, "Delete only what this context of an earlier read covers")
      ->type_name("BASE64");
  AddConditionFlags(*erase, delete_flags->condition, /*with_absent=*/false);
  AddSitesFlag(*erase, delete_flags->sites);
  erase->callback([&chosen, delete_flags] {
    chosen = [delete_flags](Context& context) { return Delete(context, *delete_flags); };
  });

  auto touch_flags = std::make_shared<TouchFlags>();
  CLI::App* touch = app.add_subcommand("touch", "Give what the key holds a new time to live");
  touch->add_option("KEY", touch_flags->key, "The key")->required();
  touch->add_option("--ttl", touch_flags->ttl, "Expire this long from now; without it, as the bucket sets")
      ->type_name("DURATION");
  touch->callback(
      [&chosen, touch_flags] { chosen = [touch_flags](Context& context) { return Touch(context, *touch_flags); }; });

  auto persist_key = std::make_shared<std::string>();
  CLI::App* persist = app.add_subcommand("persist", "Keep what the key holds forever: remove its time to live");
  persist->add_option("KEY", *persist_key, "The key")->required();
  persist->callback(
      [&chosen, persist_key] { chosen = [persist_key](Context& context) { return Persist(context, *persist_key); }; });
}

}  // namespace henge::cli
