// The caller of the C++ SDK. ../README.md has its arguments and its lines.
#include <fstream>
#include <iostream>
#include <sstream>

#include "absl/strings/str_split.h"
#include "tests/integration/sdks/cpp/caller.h"

namespace {

absl::StatusOr<std::string> TextOf(const std::string& path) {
  const std::ifstream file(path);
  if (!file) return absl::NotFoundError("can't read " + path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

henge::ClientOptions OptionsOf(std::map<std::string, std::string> settings) {
  henge::ClientOptions options;
  options.endpoints_only = settings.contains("endpoints_only");
  options.lazy = settings.contains("lazy");
  if (settings.contains("token")) options.token = [token = settings["token"]] { return token; };
  if (!settings.contains("in_memory")) {
    options.tls = {settings["ca"], settings["cert"], settings["key"]};
    options.token_file = settings["token_file"];
    return options;
  }
  if (settings.contains("token_file")) options.token = [path = settings["token_file"]] { return TextOf(path); };
  options.tls.ca_pem = TextOf(settings["ca"]).value_or("");
  options.tls.certificate_pem = TextOf(settings["cert"]).value_or("");
  options.tls.key_pem = TextOf(settings["key"]).value_or("");
  return options;
}

}  // namespace

int main(int argc, char** argv) {
  henge::SilenceGrpcLog();
  std::map<std::string, std::string> settings;
  for (int i = 2; i < argc; ++i) settings.merge(std::map<std::string, std::string>(absl::StrSplit(argv[i], '=')));
  henge::ClientOptions options = OptionsOf(std::move(settings));
  henge::caller::Reports reports;
  reports.Listen(&options);
  int milliseconds = 0;
  std::cin >> milliseconds;
  options.retry.patience = henge::Millis(milliseconds);
  absl::StatusOr<henge::Client> client = henge::Client::Connect(argc > 1 ? argv[1] : "", options);
  if (!client.ok()) {
    std::cout << absl::StatusCodeToString(client.status().code()) << ' ' << client.status().message() << '\n';
    return 1;
  }
  std::cout << "OK\n" << std::flush;
  henge::caller::Caller caller(*std::move(client), reports);
  for (henge::caller::Line line; std::cin >> line.call >> line.options.bucket >> line.word >> milliseconds;) {
    line.options.timeout = henge::Millis(milliseconds);
    std::cout << caller.Answer(line) << '\n' << std::flush;
  }
  return 0;
}
