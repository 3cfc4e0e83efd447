// access: tokens for clients that have no certificate.
#include <CLI/App.hpp>
#include <algorithm>
#include <memory>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "platform/tls/token.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/output_file.h"

namespace henge::cli {
namespace {

struct AccessFlags {
  std::string name;
  std::string file;  // empty: NAME.token
};

// The name as TOML has it: plain, or in quotes if it has a dot, as hosts do.
std::string SectionOf(const std::string& name) {
  const bool plain = std::all_of(name.begin(), name.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_';
  });
  return plain ? absl::StrCat("[", name, "]") : absl::StrCat("[\"", name, "\"]");
}

ExitCode MakeTokenFor(Context& context, const AccessFlags& flags) {
  if (flags.name.empty() || flags.name.find_first_of("/\"") != std::string::npos || Escape(flags.name) != flags.name) {
    return context.UsageError(absl::StrCat("'", Escape(flags.name), "' can't stand in an access file: use letters"));
  }
  const std::string file = flags.file.empty() ? flags.name + ".token" : flags.file;
  const absl::StatusOr<std::string> token = MakeToken();
  if (!token.ok()) return context.Fail(token.status());
  const absl::Status written =
      IsWrittenThrough(file) ? WriteWholeFile(file, *token + '\n') : WriteTokenFile(file, *token);
  if (!written.ok()) return context.Fail(written);
  const std::string hash = HashToken(*token);
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"name", flags.name}, {"file", file}, {"hash", hash}}) << '\n';
    return ExitCode::kOk;
  }
  context.out() << SectionOf(flags.name) << "\ntokens = [\"" << hash << "\"]\nbuckets = { default = \"read\" }\n";
  context.Say(absl::StrCat("the token is in ", file,
                           ". Put the lines above into the access file of each node, with the roles that ", flags.name,
                           " needs"));
  return ExitCode::kOk;
}

}  // namespace

void DeclareAccessCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<AccessFlags>();
  CLI::App* command =
      &AddSubcommand(AddCommandGroup(app, "access", "Make a token for a client that has no certificate"), "token",
                     "Write a new token into a file, and print its hash for the nodes", chosen,
                     [flags](Context& context) { return MakeTokenFor(context, *flags); });
  command->add_option("NAME", flags->name, "The client's name in the access file")->required();
  command->add_option("--file", flags->file, "Where to write the token; by default NAME.token")->type_name("FILE");
}

}  // namespace henge::cli
