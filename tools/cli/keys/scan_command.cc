// scan: lists the records of a bucket, for people and for other programs.
#include <CLI/App.hpp>
#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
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

ExitCode Scan(Context& context, const WalkFlags& flags) {
  auto position = StartOf(flags);
  if (!position.ok()) return context.Fail(position.status());
  auto client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  const Output output = context.output(Output::kTable, Output::kRaw);
  Table table({{.title = "KEY", .width_max = kKeyColumnWidth},
               {.title = "TYPE", .only_if_used = true},
               {"VERSIONS", Table::Align::kRight},
               {"BYTES", Table::Align::kRight},
               {.title = "EXPIRES", .only_if_used = true},
               {"VALUE"}});
  auto handle = [&](const ScanItem& item) {
    // The table is printed at the end, as its columns depend on all rows.
    if (output == Output::kTable) return AddRow(item, table);
    context.out() << (output == Output::kJson ? ExportLine(item, true) : Escape(item.key)) << '\n';
  };
  auto on_page = [&](const WalkResult&) { return FlushStandardOutput(context); };
  WalkResult result;
  {
    Progress progress(context.terminal(), !context.terminal().out_is_terminal, "keys");
    result = WalkRecords(context, *client, flags, *std::move(position), progress, handle, on_page);
  }
  if (output == Output::kTable) table.Print(context.out());
  return EndWalk(context, result, output == Output::kJson);
}

}  // namespace

void DeclareScanCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<WalkFlags>();
  CLI::App* scan = app.add_subcommand("scan", "List keys in ring order; one a line unless to a terminal");
  AddWalkOptions(*scan, *flags);
  scan->callback([&chosen, flags] { chosen = [flags](Context& context) { return Scan(context, *flags); }; });
}

}  // namespace henge::cli
