// scan and range: list the records of a bucket, for people and for other programs.
#include <CLI/App.hpp>
#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "henge/range.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/output/encoding.h"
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

// Prints records as they come, or as a table at the end, since its columns depend on all rows.
class Listing {
 public:
  explicit Listing(Context& context) : context_(context), output_(context.output(Output::kTable, Output::kRaw)) {}

  void Add(const ScanItem& item) {
    if (item.members_omitted && item.type == "string") ++long_strings_;
    if (output_ == Output::kTable) return AddRow(item, table_);
    context_.out() << (output_ == Output::kJson ? ExportLine(item, true) : Escape(item.key)) << '\n';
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
  const Output output_;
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
  RangeOptions keys;  // the bounds and the order
};

ExitCode ListRange(Context& context, const RangeFlags& flags) {
  const auto position = StartOf(flags.walk);
  if (!position.ok()) return context.Fail(position.status());
  if (position->last_key.has_value()) {
    return context.UsageError("the cursor is not that of a range: pass on what an earlier run of 'range' printed");
  }
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  const CallOptions call = context.CallOptionsFor(*client);
  RangeOptions options = flags.keys;
  options.bucket = call.bucket;
  options.limit = flags.walk.limit;
  options.cursor = position->cursor;
  options.page_bytes = flags.walk.page_bytes;
  options.quorum = call.quorum;
  options.timeout = call.timeout;
  OrderedRange range(*client, flags.walk.prefix, std::move(options));
  Listing listing(context);
  WalkResult result;
  for (const ScanItem& item : range) {
    listing.Add(item);
    ++result.records;
    if (!context.out()) break;
  }
  result.status = range.status();
  if (result.records > 0) result.status.Update(FlushStandardOutput(context));
  if (range.facts().partial) {
    context.Say(absl::StrCat("only ", range.facts().primaries, " of the ", range.facts().needed,
                             " owners that the range asks for answered: it may lack keys, and show deleted keys or "
                             "older values"));
  }
  result.done = range.done();
  result.next = EncodePosition({.cursor = range.cursor(), .last_key = std::nullopt});
  return listing.End(result);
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
  CLI::App* range = app.add_subcommand("range", "List the keys under a hash tag, sorted by their bytes");
  range->add_option("PREFIX", flags->walk.prefix, "Of the keys, with a whole hash tag: '{user7}:order:'")->required();
  range->add_option("--start", flags->keys.start, "The lower bound, a whole key; it is included")->type_name("KEY");
  range->add_option("--end", flags->keys.end, "The upper bound, a whole key; it is not included")->type_name("KEY");
  range->add_flag("--reverse", flags->keys.reverse, "Begin with the greatest key");
  AddPagingOptions(*range, flags->walk);
  range->callback([&chosen, flags] { chosen = [flags](Context& context) { return ListRange(context, *flags); }; });
}

}  // namespace henge::cli
