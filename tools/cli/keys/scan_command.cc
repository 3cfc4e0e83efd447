// scan and range list the records of a bucket, for people and for other programs. delete-range deletes those of a
// range.
#include <CLI/App.hpp>
#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "core/base/status_macros.h"
#include "henge/range.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/keys/range_loop_command.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"
#include "tools/cli/transfer/record_walk.h"

namespace henge::cli {
namespace {

constexpr size_t kKeyColumnWidth = 60;
constexpr size_t kValueShownBytesMax = 50;

// When the first of the values expires; empty if none does.
std::string ExpiryText(const ScanItem& item) {
  std::optional<size_t> first;
  for (size_t i = 0; i < item.expiries.size(); ++i) {
    const bool expires = item.expires_at(i).has_value();
    if (expires && (!first.has_value() || *item.expires_at(i) < *item.expires_at(*first))) first = i;
  }
  if (!first.has_value()) return "";
  if (const std::optional<Millis> left = item.time_left(*first); left.has_value()) {
    return absl::StrCat("in ", HumanDuration(std::max(0.0, static_cast<double>(left->count()) / 1e3)));
  }
  // A node of release 0.1 doesn't tell its time.
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", absl::FromChrono(*item.expires_at(*first)), absl::UTCTimeZone());
}

void AddRow(const ScanItem& item, Table& table) {
  if (item.members_omitted) {
    table.AddRow({Escape(item.key), item.type, "1", "-", ExpiryText(item), "(read it with 'henge redis')"});
    return;
  }
  table.AddRow({Escape(item.key), item.type, absl::StrCat(std::max<size_t>(item.values.size(), 1)),
                absl::StrCat(ValueBytes(item)), ExpiryText(item),
                OneLine(item.values.empty() ? HashText(item.fields) : item.values[0], kValueShownBytesMax)});
}

std::string ListedJsonLine(const ScanItem& item) {
  if (!item.key_only) return ExportLine(item, /*with_context=*/true);
  Json json;
  SetBytes(json, "key", item.key);
  return OneLineJson(std::move(json));
}

// Prints records as they come, or as a table at the end, since its columns depend on all rows.
class Listing {
 public:
  // A table of keys alone is the list that programs get.
  explicit Listing(Context& context, bool keys_only = false)
      : context_(context), output_(context.output(Output::kTable, Output::kRaw)) {
    if (keys_only && output_ == Output::kTable) output_ = Output::kRaw;
  }

  void Add(const ScanItem& item) {
    if (item.members_omitted && item.type == "string") ++long_strings_;
    if (output_ == Output::kTable) return AddRow(item, table_);
    context_.out() << (output_ == Output::kJson ? ListedJsonLine(item) : Escape(item.key)) << '\n';
  }

  ExitCode End(const WalkResult& result) {
    if (output_ == Output::kTable) table_.Print(context_.out());
    if (long_strings_ > 0 && output_ != Output::kRaw) {
      context_.Say(absl::StrCat(long_strings_, long_strings_ == 1 ? " string is" : " strings are",
                                " too long for a scan, and listed without a value: 'henge export' has all values"));
    }
    return EndWalk(context_, result, output_ == Output::kJson);
  }

 private:
  Context& context_;
  Output output_;
  uint64_t long_strings_ = 0;
  Table table_{{{.title = "KEY", .width_max = kKeyColumnWidth},
                {.title = "TYPE", .only_if_used = true},
                {"VERSIONS", Table::Align::kRight},
                {"BYTES", Table::Align::kRight},
                {.title = "EXPIRES", .only_if_used = true},
                {"VALUE"}}};
};

ExitCode Scan(Context& context, const WalkFlags& flags) {
  auto position = StartOf(flags);
  if (!position.ok()) return context.Fail(position.status());
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  Listing listing(context);
  auto handle = [&](const ScanItem& item) { listing.Add(item); };
  auto on_page = [&](const WalkResult&) { return FlushStandardOutput(context); };
  WalkResult result;
  {
    Progress progress(context.terminal(), !context.terminal().out_is_terminal, "keys");
    result = WalkRecords(context, *client, flags, *std::move(position), progress, handle, on_page);
  }
  return listing.End(result);
}

struct RangeFlags {
  WalkFlags walk;
  RangeOptions keys;  // the bounds, the order and keys_only
  bool count = false;
};

absl::StatusOr<std::string> RangeCursorOf(const RangeFlags& flags) {
  HENGE_ASSIGN_OR_RETURN(WalkPosition position, StartOf(flags.walk));
  if (!position.last_key.has_value()) return std::move(position.cursor);
  return absl::InvalidArgumentError(
      "the cursor is not that of a range: pass on what an earlier run of this command printed");
}

ExitCode WorkOnRange(Context& context, RangeWork work, const RangeFlags& flags) {
  const absl::StatusOr<std::string> cursor = RangeCursorOf(flags);
  if (!cursor.ok()) return context.Fail(cursor.status());
  return RunRangeLoop(context, work, flags.walk.prefix,
                      {.start = flags.keys.start, .end = flags.keys.end, .cursor = *cursor});
}

ExitCode ListRange(Context& context, const RangeFlags& flags) {
  const absl::StatusOr<std::string> cursor = RangeCursorOf(flags);
  if (!cursor.ok()) return context.Fail(cursor.status());
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  const CallOptions call = context.CallOptionsFor(*client);
  RangeOptions options = flags.keys;
  options.bucket = call.bucket;
  options.limit = flags.walk.limit;
  options.cursor = *cursor;
  options.page_bytes = flags.walk.page_bytes;
  options.quorum = call.quorum;
  options.timeout = call.timeout;
  OrderedRange range(*client, flags.walk.prefix, std::move(options));
  Listing listing(context, flags.keys.keys_only);
  WalkResult result;
  for (const ScanItem& item : range) {
    listing.Add(item);
    ++result.records;
    if (!context.out()) break;
  }
  result.status = range.status();
  if (result.records > 0) result.status.Update(FlushStandardOutput(context));
  SayIfRangeIsPartial(context, range.facts(), "it may lack keys, and show deleted keys or older values");
  result.done = range.done();
  result.next = EncodePosition({.cursor = range.cursor(), .last_key = std::nullopt});
  return listing.End(result);
}

void AddRangeBounds(CLI::App& command, RangeFlags& flags) {
  command
      .add_option("PREFIX", flags.walk.prefix,
                  "Of the keys, with a whole hash tag: '{user7}:order:'; in a together bucket any prefix")
      ->required();
  command.add_option("--start", flags.keys.start, "The lower bound, a whole key; it is included")->type_name("KEY");
  command.add_option("--end", flags.keys.end, "The upper bound, a whole key; it is not included")->type_name("KEY");
}

void DeclareDeleteRange(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<RangeFlags>();
  CLI::App* erase = app.add_subcommand("delete-range", "Delete the keys that 'range' lists, and print their number");
  AddRangeBounds(*erase, *flags);
  erase->add_option("--cursor", flags->walk.cursor, "Continue where an earlier run stopped")->type_name("CURSOR");
  erase->footer(
      "The keys don't go at one instant, and one that is written meanwhile may stay. --timeout holds for each step.\n"
      "After a failure or Ctrl-C, the command prints the cursor with which to go on.");
  erase->callback([&chosen, flags] {
    chosen = [flags](Context& context) { return WorkOnRange(context, RangeWork::kDelete, *flags); };
  });
}

}  // namespace

void DeclareScanCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<WalkFlags>();
  CLI::App* scan = app.add_subcommand("scan", "List keys in ring order; one a line unless to a terminal");
  AddWalkOptions(*scan, *flags);
  scan->callback([&chosen, flags] { chosen = [flags](Context& context) { return Scan(context, *flags); }; });
}

void DeclareRangeCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<RangeFlags>();
  CLI::App* range = app.add_subcommand("range", "List the keys under a hash tag, sorted by their bytes, or count them");
  AddRangeBounds(*range, *flags);
  range->add_flag("--reverse", flags->keys.reverse, "Begin with the greatest key");
  range->add_flag("--keys-only", flags->keys.keys_only, "Fetch and print nothing but the keys");
  AddPagingOptions(*range, flags->walk);
  range->add_flag("--count", flags->count, "Print only the number of keys")
      ->excludes("--reverse", "--keys-only", "--limit", "--page-bytes");
  range->callback([&chosen, flags] {
    chosen = [flags](Context& context) {
      return flags->count ? WorkOnRange(context, RangeWork::kCount, *flags) : ListRange(context, *flags);
    };
  });
  DeclareDeleteRange(app, chosen);
}

}  // namespace henge::cli
