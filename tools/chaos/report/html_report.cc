#include "tools/chaos/report/html_report.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "tools/chaos/history/timeline.h"
#include "tools/chaos/report/chart.h"
#include "tools/chaos/report/markup.h"

namespace henge::chaos {
namespace {

constexpr char kReportHead[] = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<style>
:root { color-scheme: light dark; --ground: #fff; --ink: #1c2128; --faint: #57606a; --rule: #d8dee4;
        --good: #17713a; --bad: #c0262d; --open: #8a5a00; }
@media (prefers-color-scheme: dark) {
  :root { --ground: #14181d; --ink: #e6edf3; --faint: #9da7b1; --rule: #353c45;
          --good: #56d07a; --bad: #ff8580; --open: #e3b341; }
}
html { background: var(--ground); color: var(--ink); font: 15px/1.45 Inter, system-ui, sans-serif; }
body { max-width: 900px; margin: 24px auto; padding: 0 16px; overflow-wrap: anywhere; }
h1 { font-size: 22px; margin: 0; } h2 { font-size: 17px; margin: 24px 0 6px; }
table { border-collapse: collapse; width: 100%; }
td, th { border-top: 1px solid var(--rule); padding: 3px 12px 3px 0; text-align: left; vertical-align: top; }
th, td:first-child { white-space: nowrap; } td:first-child { width: 6em; }
section td:nth-child(2) { width: 4em; } section td:nth-child(3) { width: 11em; }
code { white-space: pre-wrap; unicode-bidi: isolate; }
.holds { color: var(--good); } .violated { color: var(--bad); } .undecided { color: var(--open); }
#verdict, td[class] { font-weight: 600; }
figure { margin: 18px 0 0; overflow-x: auto; } svg { display: block; min-width: 600px; }
figcaption span { margin-left: 14px; color: var(--faint); }
i { display: inline-block; width: 14px; margin: 0 5px 4px 0; border-top: 3px solid; }
text { fill: var(--faint); font-size: 12px; text-anchor: middle; } .y { text-anchor: end; }
.grid { stroke: var(--rule); } .fault { fill: #e8a317; fill-opacity: .2; }
polyline { fill: none; stroke: currentColor; stroke-width: 1.8; stroke-linejoin: round; }
.c0 { color: #2f7de1; } .c1 { color: #e5534b; } .c2 { color: #2da44e; }
.c3 { color: #a371f7; } .c4 { color: #c98a00; } .c5 { color: #808a94; }
</style>
)";

std::string ClaimRow(Result result, const std::string& claim, const std::string& detail) {
  return absl::StrFormat("<tr><td class=\"%s\">%s<td>%s<td>%s\n", NameOf(result), NameOf(result), Markup(claim),
                         Markup(detail));
}

std::string ClaimTables(const History& history, const Verdict& verdict) {
  std::string page = "<h2>Checked in the history</h2><table id=\"promises\">\n";
  for (const auto& [promise, tally] : verdict.promises)
    page += ClaimRow(tally.result(), ClaimOf(promise), tally.Summary());
  if (!history.observations.empty()) page += "</table><h2>Observed during the run</h2><table id=\"observations\">\n";
  for (const Observation& seen : history.observations) {
    page += ClaimRow(ResultOf(seen), seen.claim, seen.detail);
  }
  return page + "</table>\n";
}

std::string EvidenceSection(const History& history, Promise promise, const Tally& tally) {
  if (tally.evidence().empty()) return "";
  std::string page = absl::StrFormat(R"(<section><h2 class="%s">%s: %s</h2>)", NameOf(tally.result()), ClaimOf(promise),
                                     NameOf(tally.result()));
  for (const Evidence& evidence : tally.evidence()) {
    absl::StrAppend(&page, "<p>Key <code>", Markup(Quote(evidence.operations.front()->key)),
                    "</code>: ", Markup(evidence.text), "</p><table><tr><th>Line<th>Client<th>Seconds<th>Operation\n");
    for (const Operation* operation : evidence.operations) {
      absl::StrAppendFormat(&page, "<tr><td>%d<td>%d<td>%.4f to %.4f<td><code>%s</code>\n", operation->line,
                            operation->client, InSeconds(operation->start - history.origin),
                            InSeconds(operation->end - history.origin), Markup(Describe(*operation)));
    }
    page += "</table>";
  }
  return page + "</section>\n";
}

std::string LoadCharts(const History& history, const Timeline& timeline, double seconds) {
  Chart throughput{"Operations per second", {{"served"}, {"failed or unknown"}}};
  Chart latency{"Latency in ms", {{"median"}, {"p99"}}, /*logarithmic=*/true};
  const double step = InSeconds(timeline.step);
  for (size_t i = 0; i < timeline.rows.size(); ++i) {
    const SecondRow& row = timeline.rows[i];
    const double time = (static_cast<double>(i) + 0.5) * step;
    throughput.lines[0].points.emplace_back(time, static_cast<double>(row.ok) / step);
    throughput.lines[1].points.emplace_back(time, static_cast<double>(row.failed_reads + row.failed_writes) / step);
    if (row.max_ms == 0) continue;
    latency.lines[0].points.emplace_back(time, row.p50_ms);
    latency.lines[1].points.emplace_back(time, row.p99_ms);
  }
  return DrawChart(throughput, history, seconds) + DrawChart(latency, history, seconds);
}

std::string UsageChart(const History& history, double seconds, const char* title, int64_t UsageSample::*field,
                       double unit) {
  std::map<std::string, ChartLine> nodes;
  for (const UsageSample& sample : history.usage) {
    const double value = static_cast<double>(sample.*field) / unit;
    nodes[sample.node].points.emplace_back(InSeconds(sample.time - history.origin), value);
  }
  Chart chart{title};
  for (auto& [name, line] : nodes) chart.lines.push_back({name, std::move(line.points)});
  return nodes.empty() ? "" : DrawChart(chart, history, seconds);
}

std::string Circumstances(const History& history) {
  std::string faults;
  for (const FaultSpan& fault : history.faults) {
    absl::StrAppendFormat(&faults, "<tr><td>%.1f to %.1f s<td>%s\n", InSeconds(fault.start - history.origin),
                          InSeconds(fault.end - history.origin), Markup(fault.text));
  }
  std::string settings;
  for (const auto& [name, value] : history.settings) {
    absl::StrAppend(&settings, "<tr><td>", Markup(name), "<td>", Markup(value), "\n");
  }
  return (settings.empty() ? "" : "<h2>Settings</h2><table id=\"settings\">" + settings + "</table>\n") +
         (faults.empty() ? "" : "<h2>Faults</h2><table id=\"faults\">" + faults + "</table>\n");
}

}  // namespace

std::string Conclusion(const History& history, const Verdict& verdict) {
  const bool too_slow =
      std::ranges::any_of(history.observations, [](const Observation& seen) { return seen.too_slow && !seen.holds; });
  const char* const result =
      verdict.result == Result::kHolds      ? "All promises hold"
      : verdict.result == Result::kViolated ? "A promise is violated"
      : too_slow ? "Undecided, since the machine was too slow before any fault (lower --rate or --clients)"
      : verdict.promises.empty() ? "Undecided, since no operation tests a promise"
                                 : "No violation was found, but a check is undecided";
  return absl::StrFormat("%s: %d operations, of which %d failed and %d had an unknown outcome.", result,
                         history.operations.size(),
                         std::ranges::count(history.operations, Ending::kFailed, &Operation::ending),
                         std::ranges::count(history.operations, Ending::kUnknown, &Operation::ending));
}

std::string HtmlReport(const History& history, const Verdict& verdict) {
  const std::string title = history.title.empty() ? "A history" : Markup(history.title);
  Timeline timeline = TimelineOf(history, history.origin);
  // Drop the last interval. The load ended within it, so it would look like a fall in throughput.
  if (timeline.rows.size() > 1) timeline.rows.pop_back();
  const double seconds = InSeconds(timeline.step) * static_cast<double>(timeline.rows.size());
  std::string page =
      absl::StrCat(kReportHead, "<title>", title, "</title>\n<h1>", title, R"(</h1><p id="verdict" class=")",
                   NameOf(verdict.result), "\">", Conclusion(history, verdict), "</p>\n",
                   LoadCharts(history, timeline, seconds), ClaimTables(history, verdict));
  for (const auto& [promise, tally] : verdict.promises) page += EvidenceSection(history, promise, tally);
  if (std::ranges::any_of(history.usage, [](const UsageSample& sample) { return sample.disk_bytes > 0; })) {
    page += UsageChart(history, seconds, "Data directory in MiB", &UsageSample::disk_bytes, 1 << 20);
  }
  return absl::StrCat(page, UsageChart(history, seconds, "Resident memory in MiB", &UsageSample::memory_bytes, 1 << 20),
                      UsageChart(history, seconds, "Open descriptors", &UsageSample::descriptors, 1),
                      Circumstances(history), "</html>\n");
}

}  // namespace henge::chaos
