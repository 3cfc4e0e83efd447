// `henge transact`: changes several keys of a typed bucket at once, or none of them.
#include <CLI/App.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "henge/transact.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/formats/text_lines.h"
#include "tools/cli/keys/transact_words.h"
#include "tools/cli/keys/write_report.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/shell/words.h"

namespace henge::cli {
namespace {

// No command line holds this many words.
constexpr int kTransactWordsMax = 1 << 20;
// A byte may take five characters, with its escape and the quoting of that. More input can't be a transaction.
constexpr uint64_t kTransactInputBytesMax = uint64_t{6} * kTransactionBytesMax;

constexpr char kTransactFooter[] =
    "Items:\n"
    "  put KEY VALUE          replaces what the key holds\n"
    "  delete KEY             deletes the key, if it is there\n"
    "  incr KEY [by NUMBER]   adds to a number, by default 1\n"
    "  check KEY              changes nothing, and needs a condition\n"
    "After an item may stand a ttl, and one of the two conditions:\n"
    "  ttl DURATION           for put and incr, as their --ttl\n"
    "  if-absent              only if the key has no value\n"
    "  if-unchanged CONTEXT   only if nobody has written the key since 'henge get -o json' printed this context\n"
    "The keys must have one hash tag, unless the bucket is a together one. If a condition doesn't hold, nothing\n"
    "changes, and the exit status is 5. For example:\n"
    "  henge -b shop transact put '{u7}:order:19' tea if-absent put '{u7}:open:19' '' ttl 7d incr '{u7}:orders'";

struct TransactFlags {
  std::vector<std::string> words;
  bool escaped = false;  // --escaped, which also holds for the words of standard input
  uint32_t sites = 0;
};

absl::Status ReadTransactLine(const std::string& line, bool escaped, std::vector<TransactItem>* items) {
  HENGE_ASSIGN_OR_RETURN(std::vector<std::string> words,
                         SplitWords(line, escaped ? Backslashes::kKept : Backslashes::kDropped));
  for (std::string& word : words) {
    if (!escaped) break;
    HENGE_ASSIGN_OR_RETURN(word, Unescape(word));
  }
  return ReadTransactWords(words, items);
}

absl::Status ReadTransactInput(Context& context, bool escaped, std::vector<TransactItem>* items) {
  if (context.terminal().in_is_terminal) context.Say("reading the items from the terminal; end them with Ctrl-D");
  TextInput input(context.terminal().in);
  TextLines lines(input, kTransactInputBytesMax);
  std::string line;
  uint64_t number = 0;
  uint64_t bytes = 0;
  for (bool too_long = false; lines.Next(&line, &too_long) && lines.status().ok();) {
    ++number;
    bytes += line.size() + 1;
    if (too_long || bytes > kTransactInputBytesMax) {
      return absl::InvalidArgumentError(absl::StrCat("the input is too long for a transaction, which has at most ",
                                                     kTransactionItemsMax, " items and ",
                                                     HumanBytes(kTransactionBytesMax), ": split it"));
    }
    const absl::Status read = ReadTransactLine(line, escaped, items);
    if (!read.ok()) return absl::InvalidArgumentError(absl::StrCat("line ", number, ": ", read.message()));
  }
  return lines.status();
}

Json TransactJson(const std::string& bucket, const std::vector<TransactItem>& items, const TransactResult& result) {
  Json json = result.ok() ? Json{{"ok", true}} : FailureJson(result.status);
  json["bucket"] = bucket;
  json["outcome"] = NameOfOutcome(result.outcome);
  if (result.failed_item.has_value()) {
    json["failed_item"] = *result.failed_item;
    SetBytes(json, "failed_key", items[*result.failed_item].key);
  }
  for (size_t i = 0; i < result.items.size(); ++i) {
    Json entry;
    SetBytes(entry, "key", items[i].key);
    if (items[i].kind == TransactItem::Kind::kIncrement) entry["number"] = result.items[i].number;
    entry["context"] = Base64(result.items[i].context);
    json["items"].push_back(std::move(entry));
  }
  json["facts"] = WriteFactsJson(result.facts);
  return json;
}

void PrintTransactForPeople(Context& context, const std::vector<TransactItem>& items, const TransactResult& result,
                            uint32_t sites) {
  context.out() << "ok: " << items.size() << (items.size() == 1 ? " item, " : " items, ")
                << CopiesOfWrite(result.facts, sites) << '\n';
  for (size_t i = 0; i < items.size(); ++i) {
    if (items[i].kind != TransactItem::Kind::kIncrement) continue;
    context.out() << Escape(items[i].key) << " = " << result.items[i].number << '\n';
  }
}

ExitCode ReportTransactFailure(Context& context, const TransactResult& result) {
  const ExitCode code = context.Fail(result.status);
  if (result.outcome == Outcome::kUnknown) {
    context.Say(
        "the transaction may still take effect, as a whole: repeat it only if it has a condition that its first run "
        "would break");
  }
  return code;
}

ExitCode RunTransaction(Context& context, const TransactFlags& flags) {
  std::vector<TransactItem> items;
  const absl::Status read = flags.words == std::vector<std::string>{"-"}
                                ? ReadTransactInput(context, flags.escaped, &items)
                                : ReadTransactWords(flags.words, &items);
  if (!read.ok()) return context.Fail(read);
  const absl::StatusOr<Client> client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  CallOptions options = context.CallOptionsFor(*client);
  options.sites = flags.sites;
  const TransactResult result = Transact(*client, items, options);
  if (context.output() == Output::kJson) {
    Json json = TransactJson(context.flags().bucket, items, result);
    if (flags.sites > 0) json["facts"]["sites"] = result.facts.sites;
    context.out() << PrettyJson(json) << '\n';
  } else if (result.ok()) {
    PrintTransactForPeople(context, items, result, flags.sites);
  }
  if (!result.ok()) return ReportTransactFailure(context, result);
  if (result.facts.partial) {
    context.Say("an owner has run the transaction without a majority: other nodes may have changed its keys, too");
  }
  return CheckSitesOfWrite(context, result.facts, flags.sites);
}

}  // namespace

void DeclareTransactCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<TransactFlags>();
  CLI::App* command = app.add_subcommand("transact", "Change several keys of a typed bucket at once, or none of them");
  // As for `henge redis`: CLI11 would split an extra argument such as '[a,b]' into two.
  command
      ->add_option("WORD", flags->words,
                   "The items; '-' alone: the lines of standard input, quoted as in 'henge shell'")
      ->required()
      ->take_all()
      ->allow_extra_args(false)
      ->expected(kTransactWordsMax, CLI::detail::expected_max_vector_size);
  AddSitesFlag(*command, flags->sites);
  command->footer(kTransactFooter);
  command->callback([&app, &chosen, flags] {
    flags->escaped = app.count("--escaped") > 0;
    chosen = [flags](Context& context) { return RunTransaction(context, *flags); };
  });
}

}  // namespace henge::cli
