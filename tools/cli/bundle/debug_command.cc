// debug: gathers what somebody else needs to understand a problem of this cluster.
#include <CLI/App.hpp>
#include <chrono>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/cli/bundle/bundle_files.h"
#include "tools/cli/bundle/tar_gz.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/size_option.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/output_file.h"

namespace henge::cli {
namespace {

constexpr char kFolder[] = "henge-bundle/";

struct DebugFlags {
  std::string file;
  uint32_t log_bytes = 256 << 10;
};

ExitCode WriteBundle(Context& context, const DebugFlags& flags) {
  const auto ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  const std::vector<MemberAnswer> answers = AskMembers(ring->state(), context.ForAdmin());
  const MemberDiagnoses diagnoses = DiagnoseMembers(
      ring->state(), answers, {.log_bytes_max = flags.log_bytes, .time_disk = true}, context.ForAdmin());
  const auto now = std::chrono::system_clock::now();
  TarGz archive(std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch()).count());
  for (const auto& [name, text] : MakeBundle(*ring, answers, diagnoses, now)) archive.Add(kFolder + name, text);
  const std::string bytes = archive.Finish();
  if (absl::Status written = WriteWholeFile(flags.file, bytes); !written.ok()) return context.Fail(written);
  std::vector<std::string> missing;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (!diagnoses[i].ok()) missing.push_back(answers[i].member->name);
  }
  const std::string summary =
      absl::StrCat(flags.file, ": ", HumanBytes(bytes.size()), ", without keys, values and secrets");
  if (IsStandardOutput(flags.file)) {
    context.Say(summary);
  } else if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"ok", true}, {"file", flags.file}, {"bytes", bytes.size()}, {"missing", missing}})
                  << '\n';
  } else {
    context.out() << summary << '\n';
  }
  if (!missing.empty()) {
    context.Say(absl::StrCat("incomplete, as the README.txt in it says: ", absl::StrJoin(missing, ", ")));
  }
  return ExitCode::kOk;
}

}  // namespace

void DeclareDebugCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<DebugFlags>();
  CLI::App* command = &AddSubcommand(
      AddCommandGroup(app, "debug", "Collect a diagnostic bundle from the cluster"), "bundle",
      "Write status, settings, findings and the ends of all logs to FILE, without keys, values and secrets", chosen,
      [flags](Context& context) { return WriteBundle(context, *flags); });
  command->add_option("FILE", flags->file, "The archive, such as henge.tar.gz")->type_name("FILE")->required();
  AddSizeOption(*command, "--log", flags->log_bytes, {.bytes_max = 1 << 20, .kib_max = 1024},
                "How much of the log of each node; a number up to 1024 means KiB");
}

}  // namespace henge::cli
