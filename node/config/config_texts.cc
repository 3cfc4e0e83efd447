#include "node/config/config_texts.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/manual_page.h"
#include "core/base/quick_build.h"
#include "node/config/config_schema.h"
#include "node/config/config_sources.h"
#include "node/config/config_value.h"
#include "node/shards/version.h"

namespace henge {
namespace {

constexpr char kFileOption[] = "--config FILE";
constexpr char kFileOptionDoc[] = "Settings in TOML. HENGE_CONFIG does the same.";

std::string Quoted(const ConfigKey& key, const std::string& value) {
  if (key.kind == ConfigKind::kInteger && value != kConfigAuto) return value;
  std::string out = "\"";
  for (char c : value) {
    if (c == '"' || c == '\\') out.push_back('\\');
    out.push_back(c);
  }
  return out + "\"";
}

// `text` in lines of at most 100 characters, each after `indent`.
std::string Wrapped(std::string_view text, const std::string& indent) {
  constexpr size_t kWidth = 100;
  std::string out;
  while (!text.empty()) {
    size_t end = text.size();
    if (indent.size() + end > kWidth) {
      end = text.rfind(' ', kWidth - indent.size());
      if (end == std::string_view::npos || end == 0) end = text.size();
    }
    absl::StrAppend(&out, indent, std::string(text.substr(0, end)), "\n");
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

// "store" of store.block_cache; empty for a key without a section.
std::string SectionOf(const ConfigKey& key) {
  const size_t dot = key.name.find('.');
  return std::string(key.name.substr(0, dot == std::string_view::npos ? 0 : dot));
}

// The value of `key` in `config`, as people may see it.
std::string ShownValueOf(const ConfigKey& key, const NodeConfig& config) {
  std::string value = ConfigValueOf(key, config);
  return IsHidden(key) && !value.empty() ? "(set)" : value;
}

std::string Code(const std::string& text) { return text.empty() ? "" : absl::StrCat("`", text, "`"); }

}  // namespace

std::string HelpText() {
  std::string out =
      "henged: a node of a Henge cluster\n\n"
      "  henged                              a single node, data in ./henge-data\n"
      "  henged --name n1 --initial-cluster  n1=10.0.0.1:7400/10.0.0.1:7401,n2=...   a first member of a cluster\n"
      "  henged --join 10.0.0.1:7401         a new member of a running cluster\n\n";
  absl::StrAppend(&out, "  ", kFileOption, "\n", Wrapped(kFileOptionDoc, "      "));
  for (const ActionFlag& one : kActionFlags) {
    absl::StrAppend(&out, "  ", std::string(one.flag), "\n", Wrapped(one.doc, "      "));
  }
  out +=
      "\nEvery setting is a flag, a variable of the environment and a key of the file; the first of these that is "
      "given counts. A flag for no or yes may stand alone, and then means yes.\n\n";
  for (const ConfigKey& key : ConfigSchema()) {
    absl::StrAppend(&out, "  ", FlagOf(key), "  (", EnvironmentOf(key), "; ", std::string(key.name), ")",
                    DefaultOf(key).empty() ? "" : absl::StrCat("  default ", DefaultOf(key)), "\n",
                    Wrapped(key.doc, "      "));
  }
  return out;
}

std::string SampleConfig() {
  std::string out = "# Settings of henged. Flags and HENGE_* variables win over this file.\n";
  std::string section;
  for (const ConfigKey& key : ConfigSchema()) {
    if (SectionOf(key) != section) {
      section = SectionOf(key);
      absl::StrAppend(&out, "\n[", section, "]\n");
    }
    const std::string name(key.name.substr(section.empty() ? 0 : section.size() + 1));
    absl::StrAppend(&out, "\n", Wrapped(key.doc, "# "), "# ", name, " = ", Quoted(key, DefaultOf(key)), "\n");
  }
  return out;
}

std::string ReferencePage() {
  std::string out =
      "# Settings of henged\n\n"
      "`henged --print-reference` prints this page. `henged --check-config` prints the values that a node would run "
      "with,\nand where each is from. It also says why a node would not start with them.\n\n"
      "Each setting is a flag, a variable of the environment and a key of the TOML file that `--config` names. The "
      "first of\nthese that is given counts. `store.block_cache`, for example, is `--store-block-cache`, "
      "`HENGE_STORE_BLOCK_CACHE`, and\n`block_cache` in the section `[store]`.\n\n"
      "In the file, `no` and `yes` may be `false` and `true`, and a list with commas may be an array.\n\n"
      "A path with `~`, `$NAME` or other notation of a shell is refused, unless it exists under that very name. These\n"
      "differ between a service and a login, and a node that looks elsewhere finds no data.\n\n"
      "Reload: whether a running node takes a new value from its file after SIGHUP. The others need a restart.\n";
  std::string section = "none yet";
  for (const ConfigKey& key : ConfigSchema()) {
    if (SectionOf(key) != section) {
      section = SectionOf(key);
      absl::StrAppend(&out, "\n## ", section.empty() ? "The node" : section,
                      "\n\n| Setting | Default | Values | Reload | Meaning |\n|---|---|---|---|---|\n");
    }
    const std::string values = absl::StrReplaceAll(ExpectedOf(key), {{"|", ", "}});
    absl::StrAppend(&out, "| ", Code(std::string(key.name)), " | ", Code(DefaultOf(key)), " | ", values, " | ",
                    key.reloadable ? "yes" : "no", " | ", std::string(key.doc), " |\n");
  }
  return out;
}

std::string DescribeSettings(const Settings& settings, const NodeConfig& config) {
  std::string out = absl::StrCat("# this process may use ", config.memory_bytes >> 20, "MiB of memory\n");
  for (const ConfigKey& key : ConfigSchema()) {
    const Setting& setting = settings.at(std::string(key.name));
    const bool fitted = key.fit != nullptr && setting.value == kConfigAuto;
    absl::StrAppend(&out, std::string(key.name), " = ", Quoted(key, ShownValueOf(key, config)), "  # ", setting.origin,
                    fitted ? ", auto" : "", "\n");
  }
  return out;
}

std::string HengedManualPage() {
  ManualPage page("henged", 1, kHengeVersion, "node of a distributed key-value store");
  page.Section("SYNOPSIS");
  page.Text("henged [--config FILE] [--SETTING VALUE]...");
  page.Section("DESCRIPTION");
  page.Text(
      "A node keeps a part of the data of a Henge cluster and serves clients. Without settings it is a cluster of its "
      "own, with its data in ./henge-data. henge(1) reads and writes, and looks after the cluster.");
  page.Section("OPTIONS");
  page.Item(kFileOption, kFileOptionDoc);
  for (const ActionFlag& one : kActionFlags) page.Item(std::string(one.flag), std::string(one.doc));
  page.Section("SETTINGS");
  page.Text(
      "Each setting is a flag, a variable of the environment and a key of the file. The first of these that is given "
      "counts. A flag for no or yes may stand alone, and then means yes.");
  for (const ConfigKey& key : ConfigSchema()) {
    const std::string value = DefaultOf(key);
    page.Item(absl::StrCat(FlagOf(key), ", ", EnvironmentOf(key), ", ", std::string(key.name)),
              absl::StrCat(std::string(key.doc), value.empty() ? "" : absl::StrCat(" Default: ", value, ".")));
  }
  page.Section("EXIT STATUS");
  page.Text("0 after a clean end, 1 after a failure, 2 for settings that can't be used.");
  page.Section("SEE ALSO");
  page.Text("henge(1)");
  return page.text();
}

std::vector<ReportedSetting> ReportSettings(const NodeConfig& config) {
  std::vector<ReportedSetting> settings;
  for (const ConfigKey& key : ConfigSchema()) {
    ReportedSetting setting{.name = std::string(key.name), .value = ShownValueOf(key, config)};
    if (key.fit != nullptr) {
      NodeConfig fitted = config;
      SetConfigValue(key, std::string(kConfigAuto), &fitted);
      if (ConfigValueOf(key, fitted) == setting.value) setting.value = kConfigAuto;
    }
    // Texts are names, addresses and paths. The form of the log matters to whoever reads it on that machine.
    setting.own = key.kind == ConfigKind::kString || key.name == "ready_fd" || key.name == "log.format";
    settings.push_back(std::move(setting));
  }
  return settings;
}

std::string VersionText() { return absl::StrCat("henged ", kHengeVersion, QuickBuildLine(), "\n"); }

}  // namespace henge
