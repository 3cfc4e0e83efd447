// `henge redis`: runs one Redis command, and prints its reply.
#include <CLI/App.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "core/base/quantity.h"
#include "core/model/messages/command_message.h"
#include "henge/redis.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

using RedisKind = RedisValue::Kind;

// Bounds the words of a command. No command line holds this many.
constexpr int kRedisWordsMax = 1 << 20;

struct RedisFlags {
  std::vector<std::string> words;
  std::optional<int> database;
};

// Formats `value` as redis-cli does. Lines after the first begin with `indent` spaces.
std::string RedisText(const RedisValue& value, size_t indent) {
  switch (value.kind) {
    case RedisKind::kNull:
      return "(nil)";
    case RedisKind::kString:
      return absl::StrCat("\"", absl::StrReplaceAll(Escape(value.text), {{"\"", "\\\""}}), "\"");
    case RedisKind::kStatus:
      return Escape(value.text);
    case RedisKind::kError:
      return "(error) " + Escape(value.text);
    case RedisKind::kInteger:
      return absl::StrCat("(integer) ", value.integer);
    case RedisKind::kBoolean:
      return value.integer != 0 ? "(true)" : "(false)";
    case RedisKind::kNumber:
      return "(number) " + Escape(value.text);
    case RedisKind::kArray:
    case RedisKind::kMap:
      break;
  }
  const bool map = value.kind == RedisKind::kMap;
  const size_t count = value.elements.size() / (map ? 2 : 1);
  if (count == 0) return map ? "(empty hash)" : "(empty array)";
  const auto digits = static_cast<int>(absl::StrCat(count).size());
  std::string text;
  for (size_t i = 0; i < count; ++i) {
    if (i > 0) text.append("\n").append(indent, ' ');
    std::string lead = absl::StrFormat("%*d%c ", digits, i + 1, map ? '#' : ')');
    if (map) lead += RedisText(value.elements[2 * i], indent + lead.size()) + " => ";
    absl::StrAppend(&text, lead, RedisText(value.elements[map ? 2 * i + 1 : i], indent + lead.size()));
  }
  return text;
}

void PrintRedisLines(const RedisValue& value, std::ostream& out) {
  if (value.kind == RedisKind::kArray || value.kind == RedisKind::kMap) {
    for (const RedisValue& element : value.elements) PrintRedisLines(element, out);
  } else if (value.kind == RedisKind::kInteger || value.kind == RedisKind::kBoolean) {
    out << value.integer << '\n';
  } else {
    out << value.text << '\n';
  }
}

// Converts `value` to JSON. A map becomes a list of pairs, since its names may be arbitrary bytes.
Json RedisJson(const RedisValue& value) {
  Json list = Json::array();
  switch (value.kind) {
    case RedisKind::kNull:
      return nullptr;
    case RedisKind::kString:
    case RedisKind::kStatus:
    case RedisKind::kNumber:
      return IsUtf8(value.text) ? Json(value.text) : Json{{"b64", Base64(value.text)}};
    case RedisKind::kError:
      return {{"error", value.text}};
    case RedisKind::kInteger:
      return value.integer;
    case RedisKind::kBoolean:
      return value.integer != 0;
    case RedisKind::kArray:
      for (const RedisValue& element : value.elements) list.push_back(RedisJson(element));
      break;
    case RedisKind::kMap:
      for (size_t i = 1; i < value.elements.size(); i += 2) {
        list.push_back(Json::array({RedisJson(value.elements[i - 1]), RedisJson(value.elements[i])}));
      }
  }
  return list;
}

ExitCode ReportRedisResult(Context& context, const RedisResult& result) {
  const Output output = context.output(Output::kTable, Output::kRaw);
  if (output == Output::kJson) {
    Json json = result.ok() ? Json{{"ok", true}, {"reply", RedisJson(result.value())}} : FailureJson(result.status);
    json["outcome"] = NameOfOutcome(result.outcome);
    json["exclusive"] = result.exclusive;
    context.out() << PrettyJson(json) << '\n';
  } else if (result.ok() && output == Output::kRaw) {
    PrintRedisLines(result.value(), context.out());
  } else if (result.ok()) {
    context.out() << RedisText(result.value(), 0) << '\n';
  }
  if (!result.exclusive) context.Say("an owner has answered without a majority: other nodes may see other values");
  if (result.ok()) return ExitCode::kOk;
  if (result.outcome == Outcome::kApplied) {
    context.Say(Escape(std::string(absl::StripTrailingAsciiWhitespace(result.status.message()))));
    if (result.value().text.starts_with("ERR unknown command")) {
      context.Say("commands about a connection or a server, such as MULTI and INFO, need the Redis port");
    }
    return ExitCode::kError;
  }
  const ExitCode code = context.Fail(result.status);
  if (result.outcome == Outcome::kUnknown) context.Say("the command may have run: read its keys before you repeat it");
  return code;
}

ExitCode RunRedisCommand(Context& context, const RedisFlags& flags) {
  const CommonFlags& common = context.flags();
  if (common.bucket_given && flags.database.has_value()) {
    return context.UsageError("--bucket and --db both say where the command runs: leave one out");
  }
  const absl::StatusOr<Client> client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  const Redis redis(*client, {.bucket = common.bucket_given ? common.bucket : "",
                              .database = flags.database.value_or(0),
                              .timeout = common.timeout_given ? std::optional(common.timeout) : std::nullopt});
  return ReportRedisResult(context, redis.Execute(flags.words));
}

}  // namespace

void DeclareRedisCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<RedisFlags>();
  CLI::App* command = app.add_subcommand("redis", "Run a Redis command in a database, or in the bucket of --bucket");
  // The words are declared as expected rather than as extra arguments. CLI11 would split an extra argument such as
  // '[a,b]' into two.
  command->add_option("WORD", flags->words, "The command and its arguments, such as: HSET user:1 name Ada")
      ->required()
      ->take_all()
      ->allow_extra_args(false)
      ->expected(kRedisWordsMax, CLI::detail::expected_max_vector_size);
  command->add_option("-n,--db", flags->database, "The number of the database; by default 0")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CLI::Range(0, kRedisDatabases - 1));
  command->callback(
      [&chosen, flags] { chosen = [flags](Context& context) { return RunRedisCommand(context, *flags); }; });
}

}  // namespace henge::cli
